"""Faults for the changes that a test describes or makes itself. These faults are not in the catalogue.

`patch` applies a merge patch to any object. It first sends the patch as a dry run, from whose result `footprint` works
out which pods can be hit. It saves the difference as an `edit.Edit`, and `rollout` follows the rollout that the patch
may start. The rollback is `edit.undo`: it restores the object, removes the patched revision (`revision_history`), and
replaces the pods that still have patched values (`stale_pods`).

`observed` injects nothing, and only watches a change that the test makes, such as `helm upgrade`. Read `patch.py`
first.
"""
