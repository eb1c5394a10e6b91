"""Implements `evenkeel audit --base`, which reports what a change, such as a pull request, makes better or worse.

"The base" is the merge base of the change and its target branch, and "the work tree" is the checkout with the change.
`base_tree.py` exports the base to a temporary directory, and `sides.py` renders the environments of both sides. Both
are audited with the base's policy (`settings.py`). `comparison.py` collects the differences in services, findings and
gaps (input that could not be evaluated), and `attribution.py` finds the changed line behind each difference. Several
other modules, such as `unaudited.py` and `redirects.py`, keep a change from passing by hiding something from the audit.

Read `compare` in `evenkeel.cli.base_audit` first, which calls these steps in order, and then `comparison.py`.
"""
