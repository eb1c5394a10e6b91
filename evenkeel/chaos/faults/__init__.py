"""The faults that Evenkeel can inject into a cluster, and the code that they share.

Each fault is a subclass of `Fault` in its own module. The subpackages group the faults by what they hit, and
`catalogue` discovers them. The modules at this level define the interface and hold helpers for several faults.

The runner in `evenkeel.chaos.experiment` takes a fault through these steps. `select` returns a `Victim`, and preflight
checks that victim against the fault's `Requirements` and `FaultDisruption`. The `rollback` is recorded in the journal
before `inject` changes anything. `verify` then compares the `evidence` from before and after the injection. A fault
whose evidence shows that it took effect is called proven. Meanwhile, the fault's observers collect an `Observation` of
the recovery, which its checks evaluate.

A fault runs either as an experiment, which ends by itself, or for the duration of a `with` statement in a test. The
body of that statement is called the fault's block.

Read `fault.py` first, and then `pods/pod_kill.py`, which is a short example.
"""
