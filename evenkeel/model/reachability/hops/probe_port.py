"""Checks the ports of the kubelet's probes. A pod whose probes fail does not become or stay an endpoint."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.dependencies.inventory import Component
from evenkeel.model.reachability.request import Break, Certainty
from evenkeel.model.software.probe_checks import stray_probes


def check_workload(snapshot: Snapshot, component: Component) -> list[Break]:
    """Return a possible break for each probe on whose port nothing may listen."""
    workload = snapshot.derive(_by_reference).get(component.reference)
    return [
        Break(
            subject=component.object,
            code=CauseCode.WRONG_TARGET_PORT,
            control="APP-08",
            what=what,
            certainty=Certainty.POSSIBLE,
            path=path,
        )
        for path, what in (stray_probes(workload) if workload is not None else ())
    ]


def _by_reference(snapshot: Snapshot) -> dict[str, Workload]:
    return {workload.reference: workload for workload in snapshot.derive(all_workloads)}
