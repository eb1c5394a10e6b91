# Audits the manifests of a pull request: findings become annotations, and the summary becomes the job summary.
#
#   - uses: actions/checkout@v6
#     with: {fetch-depth: 0, persist-credentials: false}
#   - uses: OWNER/evenkeel/deploy/ci/github@VERSION
#     with: {manifests: deploy/}
name: Evenkeel
description: Estimates how the failure of a pod, a node or a zone would affect each service in Kubernetes manifests
inputs:
  manifests:
    description: Files and directories, one per line
    default: .
  base:
    description: A Git ref, whose evenkeel.yaml applies; only what is new fails. By default the pull request's base
    default: ${{ github.base_ref && format('refs/remotes/origin/{0}', github.base_ref) || '' }}
  arguments:
    description: Additional options for `evenkeel audit`, such as --profile=managed
    default: ""
  evenkeel:
    description: URL or absolute path of the wheel or source archive to install; by default the source of this action
    default: ""
outputs:
  report:
    description: The directory with the reports of the audited environments, in subdirectories if there are several
    value: ${{ steps.audit.outputs.report }}
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with: {python-version: "3.15"}
    - id: audit
      shell: bash
      env:
        MANIFESTS: ${{ inputs.manifests }}
        BASE: ${{ inputs.base }}
        ARGUMENTS: ${{ inputs.arguments }}
        PACKAGE: ${{ inputs.evenkeel || format('{0}/../../..', github.action_path) }}
      run: |
        report="$RUNNER_TEMP/evenkeel"
        echo "report=$report" >> "$GITHUB_OUTPUT"
        (
          cd "$RUNNER_TEMP" # in the checkout, a pull request could plant a module or a package
          python -I -m venv evenkeel-venv
          evenkeel-venv/bin/pip install --quiet "$PACKAGE"
          mkdir -p evenkeel-renderers # Helm and Kustomize as pinned by their hashes, not the runner's
          evenkeel-venv/bin/python -I -m evenkeel.artifacts.renderers evenkeel-renderers
        )
        PATH="$RUNNER_TEMP/evenkeel-renderers:$PATH"
        read -ra options <<< "$ARGUMENTS"
        paths=()
        while read -r path; do
          [ -z "$path" ] || paths+=("$path")
        done <<< "$MANIFESTS"
        summary="$report/summary.md"
        if [ -n "$BASE" ]; then
          options+=("--base=$BASE")
          summary="$report/changes.md"
        fi
        code=0
        "$RUNNER_TEMP/evenkeel-venv/bin/evenkeel" audit "${options[@]}" --run-dir="$report" --output=github -- "${paths[@]}" || code=$?
        [ ! -f "$summary" ] || cat "$summary" >> "$GITHUB_STEP_SUMMARY"
        exit "$code"
