"""The invariants checked around every fault fail when another actor violates them.

During one experiment a write is deleted, a Lease is stolen, another component is killed and a misconfigured Service is
left behind. A different control detects each.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime

import msgspec
import pytest

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base import profile as profiles
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab.lab import Lab
from tests.chaos.recovery import seen_failing as seen
from tests.chaos.recovery.seen_failing import reasons, seen_failing

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
LEASE = f"{LEASES}/kube-controller-manager"
SERVICE = "/api/v1/namespaces/reference/services"
WRITES = f"/api/v1/namespaces/{NAMESPACE}/configmaps"


class _Metadata(msgspec.Struct):
    name: str


class _Named(msgspec.Struct):
    metadata: _Metadata


class Interferer(threading.Thread):
    """A thread that violates four invariants as soon as the leading controller-manager is killed."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(daemon=True)
        self.lab, self.rest = lab, Rest.for_cluster(lab)
        self.done: list[str] = []
        self.over = threading.Event()

    def run(self) -> None:
        control_planes = [n.name for n in self.lab.nodes() if n.role == "control-plane"]
        leader = self._leader()[0]
        known = self._pids(leader)
        while not self.over.is_set() and self._pids(leader) == known:
            time.sleep(0.05)
        if self.over.is_set():
            return
        self._steal()
        # One that leads would have to restart: it could not renew its Lease.
        scheduler = self._leader(f"{LEASES}/kube-scheduler")[0]
        self.lab.kill(next(m for m in control_planes if m != scheduler), "kube-scheduler")
        self.done.append("killed a scheduler")
        ports = [{"port": 80, "targetPort": "nobody-has-it"}]
        self.rest.post(
            SERVICE, {"metadata": {"name": "left-behind"}, "spec": {"selector": {"app": "web"}, "ports": ports}}
        )
        self.done.append("left a Service behind")
        written = self.rest.items(WRITES, _Named, {"limit": 5})
        # every namespace also has a ConfigMap with the cluster's authority
        self.rest.delete(f"{WRITES}/{next(w for w in written if w.metadata.name.startswith('write-')).metadata.name}")
        self.done.append("took a write away")

    def _leader(self, lease: str = LEASE) -> tuple[str, int]:
        spec = self.rest.get(lease, Lease).spec
        return (spec.holder_identity or "").rpartition("_")[0], spec.lease_transitions or 0

    def _pids(self, node: str) -> str:
        return self.lab.exec(node, ["pidof", "kube-controller-manager"]).stdout.strip()

    def _steal(self) -> None:
        """Acquire the Lease without waiting for it to expire."""
        now = datetime.now(UTC).isoformat(timespec="microseconds").replace("+00:00", "Z")
        spec = {"holderIdentity": "meddler_1", "acquireTime": now, "renewTime": now}
        self.rest.merge(LEASE, {"spec": {**spec, "leaseTransitions": self._leader()[1] + 1}})
        self.done.append("stole the Lease")


@pytest.fixture(scope="module")
def disturbed_result(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Result]:
    settings = runner.settings_for(lab, allow_disruption=True, run_directory=str(tmp_path_factory.mktemp("meddled")))
    interferer = Interferer(lab)
    interferer.start()
    try:
        result = runner.run("controller-manager-kill", settings, audits=runner.audits_for(settings))
        assert len(interferer.done) == 4, interferer.done
        yield result
    finally:
        interferer.over.set()
        with suppress(RestError):
            interferer.rest.delete(f"{SERVICE}/left-behind")
        runner.clean_up(settings)


def evaluate_recovery(control: str, result: Result) -> ControlOutcome:
    def never(name: str, target: str = "") -> Result:
        pytest.fail(f"{control} runs {name} itself")

    return seen.evaluate_recovery(control, never, profiles.load("lab"), [result])


@seen_failing("REC-40")
def test_leftover_object_is_detected(disturbed_result: Result) -> None:
    outcome = evaluate_recovery("REC-40", disturbed_result)
    assert outcome.verdict == "fail", outcome.reason
    assert "ACC-01 Service reference/left-behind" in reasons(outcome)


@seen_failing("REC-41")
def test_lost_acknowledged_write_is_detected(disturbed_result: Result) -> None:
    outcome = evaluate_recovery("REC-41", disturbed_result)
    assert outcome.verdict == "fail", outcome.reason
    assert "1 acknowledged but lost" in reasons(outcome)


@seen_failing("REC-42")
def test_lease_acquired_before_expiry_is_detected(disturbed_result: Result) -> None:
    outcome = evaluate_recovery("REC-42", disturbed_result)
    assert outcome.verdict == "fail", outcome.reason
    assert "kube-controller-manager: meddler_1 took over" in reasons(outcome)


@seen_failing("REC-46")
def test_restart_of_an_unrelated_component_is_detected(disturbed_result: Result) -> None:
    outcome = evaluate_recovery("REC-46", disturbed_result)
    assert outcome.verdict == "fail", outcome.reason
    assert "kube-scheduler" in reasons(outcome)
