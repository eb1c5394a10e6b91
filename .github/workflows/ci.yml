name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # a release runs these jobs first
permissions: {}
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lint:
    name: Lint
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - id: python
        uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - run: make lint
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}

  unit:
    name: Unit tests (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - id: python
        uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - run: make test-unit
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}

  full:
    name: Tests, with the lab
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - id: python
        uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      # The lab needs root. With CI=true, a test that can't start the lab fails instead of being skipped.
      - run: |
          sudo apt-get -q update
          sudo env CI=true "PATH=$PATH" "PYTHON=$PYTHON" make test
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}
