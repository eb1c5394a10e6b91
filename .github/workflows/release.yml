# Publishes the tag vX.Y.Z: the wheel and sdist to PyPI, the image and the Helm chart to the GitHub Container Registry.
#
# Before the first release, create the GitHub environment `pypi` with required reviewers, and register this workflow and
# that environment as a pending trusted publisher on PyPI. No long-lived credential is needed.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions: {}
concurrency:
  group: release

jobs:
  test:
    name: Test
    permissions: {contents: read}
    uses: ./.github/workflows/ci.yml

  build:
    name: Build the wheel and sdist
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - name: Check that the tag is the version of the package and of the chart
        run: |
          version="${GITHUB_REF_NAME#v}"
          grep -Fx "version = \"$version\"" pyproject.toml
          grep -Fx "version: $version" deploy/helm/evenkeel/Chart.yaml
          grep -Fx "appVersion: $version" deploy/helm/evenkeel/Chart.yaml
      - name: Build with the locked build tools
        run: |
          python -m pip install --require-hashes --requirement requirements-uv.lock
          EVENKEEL_BUILD_PROBER=1 uv build --build-constraints requirements.lock --require-hashes
          test "$(unzip -Z1 dist/*.whl | grep -cE '/prober\.(amd64|arm64)$')" = 2
      - uses: actions/upload-artifact@v7
        with: {name: dist, path: dist/, if-no-files-found: error}

  pypi:
    name: Publish to PyPI
    needs: [test, build]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write # trusted publishing; this job runs none of the project's code
    steps:
      - uses: actions/download-artifact@v7
        with: {name: dist, path: dist/}
      - uses: pypa/gh-action-pypi-publish@release/v1

  image:
    name: Publish the image for amd64 and arm64
    needs: pypi # so that the environment's reviewers approve the whole release
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write # pushes the image
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: docker/setup-qemu-action@v3
        with: {platforms: arm64, cache-image: false}
      - uses: docker/setup-buildx-action@v3
        with: {cache-binary: false}
      - name: Build and push
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker buildx build --file deploy/image/Containerfile --platform linux/amd64,linux/arm64 \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --tag "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}" --push .

  chart:
    name: Publish the Helm chart
    needs: image
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write # pushes the chart
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - name: Package with the published image as its default, and push
        env:
          TOKEN: ${{ github.token }}
        run: |
          sed -i "s|^  repository: .*|  repository: ghcr.io/${GITHUB_REPOSITORY,,}|" deploy/helm/evenkeel/values.yaml
          helm package deploy/helm/evenkeel
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm push "evenkeel-${GITHUB_REF_NAME#v}.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
