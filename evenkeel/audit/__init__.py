"""Audits a cluster or its manifests: runs the controls on a snapshot, and computes their verdicts.

A control is a pytest test with the `control` decorator, and the built-in controls are in the repository's `suites/`
directory. `opening.py` reads the input as a snapshot and loads its policy. `plugin.py` passes views of the snapshot to
each control as fixtures, and the control reports findings through `expect.py`. `verdict.py` turns the findings into a
verdict, after `advice.py` has decided which of them count and `waivers.py` has accepted the known ones.
`matrix_plugin.py` adds the failure matrix, which estimates the effect of each failure scenario on each service.

`access`, `application`, `lifecycle` and `system` hold helpers for the suites with the same names. `fixing`,
`regressions` and `rehearsal` implement `evenkeel fix`, `evenkeel audit --base` and `evenkeel audit --rehearse`.

Read `control.py` first for an example of a control, and then `plugin.py`.
"""
