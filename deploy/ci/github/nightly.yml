# Copy to .github/workflows/. Every night, an environment of your evenkeel.yaml is audited, installed on a highly
# available kind cluster, and tested with faults and load. A weakness in the baseline keeps the night green. A new one
# turns it red, and so does anything that can't start.
name: Nightly high-availability test
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
concurrency: evenkeel-nightly
env:
  ENVIRONMENT: staging
  EVENKEEL_PACKAGE: "" # required, as Evenkeel is not on PyPI: the URL or path of its wheel or source archive
  EVENKEEL_RUNS: ${{ github.workspace }}/reports
jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - run: pip install --quiet "${EVENKEEL_PACKAGE:?set it to the URL or path of a wheel or source archive of Evenkeel}"
      - run: evenkeel --install-renderers
      # Build your images here, under the names that the environment uses.
      - name: Fetch the earlier nights
        uses: actions/cache/restore@v5
        with: {path: reports, key: evenkeel-nights-, restore-keys: evenkeel-nights-}
      - name: Test the environment on kind
        id: run
        # Add --suites=DIR for your own tests, and --fetch for charts from other repositories.
        run: |
          rm -f "$EVENKEEL_RUNS/latest" # so that last night's report is never published as tonight's
          evenkeel run --cluster=kind --environment="$ENVIRONMENT" --policy=evenkeel.yaml --allow-disruption
      - name: Compare with the earlier nights
        if: ${{ !cancelled() && steps.run.outcome != 'skipped' }}
        run: |
          cat "$EVENKEEL_RUNS/latest/summary.md" >> "$GITHUB_STEP_SUMMARY"
          find "$EVENKEEL_RUNS" -mindepth 1 -maxdepth 1 -type d -mtime +90 -exec rm -r {} +
          evenkeel report history --out="$EVENKEEL_RUNS/history.html" --fail-on=regression
      - name: Keep this night for the next
        if: ${{ !cancelled() && steps.run.outcome != 'skipped' }}
        uses: actions/cache/save@v5
        with: {path: reports, key: "evenkeel-nights-${{ github.run_id }}-${{ github.run_attempt }}"}
      - name: Publish the report
        if: ${{ !cancelled() && steps.run.outcome != 'skipped' }}
        uses: actions/upload-artifact@v7
        with:
          name: evenkeel
          path: |
            reports/latest/
            reports/history.html
      - name: Roll back what a cancelled or killed run has left
        if: ${{ always() && steps.run.outcome != 'skipped' }}
        run: evenkeel cluster heal
