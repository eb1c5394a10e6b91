"""Creates and verifies evidence bundles: signed archives of runs and their measurements, for auditors.

`bundle.py` packs run.json files and their samples into a ZIP file, with a summary page (`page.py`) and checksums that
are signed with an SSH key (`signature.py`). Read `bundle.py` first.
"""
