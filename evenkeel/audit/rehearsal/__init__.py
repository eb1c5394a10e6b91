"""Rehearses disruptions on a local Kubernetes control plane, with KWOK in place of the kubelets.

`plan.py` chooses the disruptions, `control_plane.py` starts the control plane, and `copying.py` loads a snapshot into
it. `scenarios` causes each disruption while `observer.py` follows the Ready pods. Finally, `matrix.py` enters the
results into the estimated failure matrix. The cluster that the snapshot came from is not changed.

Read `runner.py` first: its class `Rehearsal` runs all of these steps. The parts can also be used directly:

    with ControlPlane(binaries.obtain(print)) as plane:   # or binaries.in_directory(path)
        plane.start_api()                                 # empty; calling it again starts over
        plane.api.create({"kind": "Node", ...})           # or copying.load(plane, snapshot)
        plane.start_controllers()                         # returns when all pods are placed and started
        snapshot = plane.snapshot()
        plane.checkpoint()
        drain = RehearsedDisruption(Scenario.DRAIN, ("a1",))
        zone_failure = RehearsedDisruption(Scenario.ZONE, ("a1", "a2"))
        for disruption in (drain, zone_failure):
            result = scenarios.rehearse(plane, disruption)   # starts from the checkpoint
            print(result.services["shop/web"].effect)
"""

DEFAULT_LIMIT = 20
"""How many disruptions a rehearsal chooses at most, unless it is told otherwise."""
