"""Reads and renders Helmfiles.

`outline` finds a Helmfile's environments and the files that it names, without running anything. A Helmfile's templates
can start programs, so the remaining steps need the user's permission. `program` runs the real helmfile on a copy of the
repository to evaluate the releases, and `releases` renders them, in most cases with Helm.

Read `render` in `releases.py` first.
"""
