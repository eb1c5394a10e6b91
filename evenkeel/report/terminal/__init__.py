"""Renders results for the terminal.

Most modules take a result, such as a `Run` or a comparison of two runs, and return the text that a command prints.
`short_text.py` renders the default summary of a run, and `text.py` the full form that `--all` shows. Both lay out their
text on the buffered console of `console.py`. Read `text.py` first.
"""
