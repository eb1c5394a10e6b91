# Copy to .github/workflows/, and put the repository and the version of Evenkeel in place of OWNER and VERSION.
# A pull request can edit this file. Require it by a ruleset, or give .github/ a code owner.
name: High-availability audit
on: pull_request
permissions: {contents: read}
jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false} # the history, for the merge base
      - id: evenkeel
        uses: OWNER/evenkeel/deploy/ci/github@VERSION
        with: {manifests: deploy/}
      - if: always()
        uses: actions/upload-artifact@v7
        with: {name: evenkeel, path: "${{ steps.evenkeel.outputs.report }}"}
