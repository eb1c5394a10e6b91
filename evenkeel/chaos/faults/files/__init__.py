"""Runs a Chaos Toolkit experiment file as a fault, with Evenkeel's safety checks, evidence and rollback.

`custom` reads the file and defines the fault. `activities` lists every call that the file would make, and uses
`commands` to inspect command lines. From those calls, `footprint` works out which pods can be hit, and `evidence` reads
the state that must change. `execution` then runs the file in a child process, whose code is in `child`. Read
`custom.py` first.
"""
