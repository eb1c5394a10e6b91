"""Evaluates what was recorded during an experiment, and decides its verdict.

A `History` has everything that happened in one block, which is one fault from its preflight checks to its
rollback. `judge.judge` applies a policy to the history. It calls most other modules here, which measure the outages or
each contribute a check, and returns a `summary.Conclusion`. `verdict.decide` then derives the verdict from the
conclusion's `ExperimentRecord`. Judging does not read the cluster, so a saved history can be judged again with
another policy. Only `audits` and `audit_detection` read the cluster, while the experiment runs.

Read `judge` first, and then `verdict`. In this package, a "request" is usually a probe or another named request, or the
result that was measured for it.
"""
