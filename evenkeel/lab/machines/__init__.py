"""The lab's simulated machines, each of which is a set of Linux namespaces under one init process.

`node` prepares the directories that serve as a node's disks, and `power` boots the machine. A booted machine has its
own cgroups (`cgroups`) and a link to the lab's bridge (`fabric`). `processes` identifies the started processes, so that
a later command can find and stop them.

Read `power.py` first.
"""
