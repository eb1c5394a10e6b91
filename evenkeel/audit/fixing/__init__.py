"""Implements `evenkeel fix`, which edits manifests, overlays and Helm values to remove the causes of outages.

The repository is copied to a temporary workspace (`workspace.py`), and is rendered and audited there (`evaluation.py`).
Many causes in the resulting failure matrix come with a patch (`candidates.py`). `search.py` tries those patches:
`placement.py` chooses the file to edit, the workspace is audited again, and `verification.py` compares the two audits.
A fix is kept only if it improves something and makes nothing worse. The command prints the kept edits as a diff
(`diff.py`), and applies them to the real repository only with `--write` (`writing.py`).

Read `propose` in `proposal.py` first.
"""
