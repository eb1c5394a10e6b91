"""Finds weaknesses in what a fault has recorded. This reads no cluster, so a saved run can be judged again.

`diagnosis` checks the `invariants` for each disturbed service, and `causes` names the reason of a violation.
`confirmation` counts it as a weakness once it has been seen again, and `reproducers` writes its pytest file. No service
is blamed if the `control_group` shows that the cluster was overloaded.
"""
