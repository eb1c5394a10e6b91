"""Tracks a cluster across runs: trends, regressions, and which problems are new, fixed or still open.

`stores.py` lists the run.json files in a directory or an S3 bucket, and `index.py` caches their results in SQLite.
`trends.py` reads the index and builds a `History`, using `shift.py` to detect recoveries that have become slower.
`text.py` renders the history for the terminal, and `page.py` as HTML. Read `trends.py` first.
"""
