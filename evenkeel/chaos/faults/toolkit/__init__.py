"""Faults that Chaos Toolkit's runner injects, with actions of chaostoolkit-kubernetes.

Each fault selects its victim and reads its evidence like any other fault. To inject, it passes the victim to `shipped`,
which sets the variables of the fault's experiment file and runs that file through
`evenkeel.chaos.faults.files.execution`. Read `terminate_pods.py` first, and then `shipped.py`.
"""
