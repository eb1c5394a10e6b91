"""Renders a run in formats that other tools read: SARIF, OpenReports, OpenMetrics and CSV.

Each module has a function `render` that takes a `Run` and returns the text of one file. `EXPORT_FORMATS` in
`evenkeel.report.formats` registers them, and they are written only on request. Read `csv.py` first, which is the
shortest.
"""
