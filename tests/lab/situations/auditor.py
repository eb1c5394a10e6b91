"""Audits the lab and compares the results of two audits."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from evenkeel.audit import catalogue, waivers
from evenkeel.audit.collectors import COLLECTORS
from evenkeel.audit.control import Control
from evenkeel.audit.fixtures import fixture_values
from evenkeel.audit.verdict import evaluate_control
from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile
from evenkeel.kube.client import connect
from evenkeel.kube.clusters import discovery
from evenkeel.kube.rest import Rest
from evenkeel.kube.snapshot import live
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.lab.lab import Lab
from evenkeel.lab.provider import PROVIDER

AUDITS = ("system", "application", "access", "lifecycle")
ControlResult = tuple[str, frozenset[str]]  # the verdict of a control, and the objects of its findings
Change = tuple[str, ...]  # the verdict now, the objects that were added to its findings, and -those that left them
Changes = Mapping[str, Change]

# The end of a generated name: the template's hash and five letters of Kubernetes' own alphabet.
_GENERATED = re.compile(r"(-[a-z0-9]{6,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}$")
PAUSE_S = 0.3
BASELINE_TIMEOUT_S = 90.0
NONDETERMINISTIC = frozenset({"SYS-07", "SYS-13", "LCM-20"})
"""Controls that depend on the host or on recent history: elections, disk latency and scrape failures."""
NOT_FOLLOWED = frozenset({"APP-43"})
"""Advice that the lab's workloads do not follow: its nodes share the host's disk, and they set no limit on it."""


def changes(before: Mapping[str, ControlResult], now: Mapping[str, ControlResult]) -> Changes:
    """Return the change of every control whose verdict or findings differ."""
    found: dict[str, Change] = {}
    for control, (verdict, objects) in now.items():
        former, known = before[control]
        if (verdict, objects) != (former, known):
            found[control] = (verdict, *sorted(objects - known), *(f"-{name}" for name in sorted(known - objects)))
    return found


def _is_comparable(control: Control) -> bool:
    """Return whether the control evaluates the cluster, not the run, and is deterministic."""
    is_of_audit = control.layer in AUDITS and control.set != "conformance"
    return is_of_audit and not control.last and control.id not in NONDETERMINISTIC | NOT_FOLLOWED


class Auditor:
    """Audits the lab, as `evenkeel audit --cluster lab` does, in this process."""

    def __init__(self, lab: Lab, profile: Profile) -> None:
        self.lab = lab
        self.rest = Rest.for_cluster(lab)
        self.profile = profile.with_prometheus_url(lab.external_urls().prometheus)
        self.controls = [c for c in catalogue.all_controls().values() if _is_comparable(c)]
        self._baselines: dict[bool, dict[str, ControlResult]] = {}
        self._client = connect(lab)
        self._waivers = waivers.Waivers(profiles.load(policy=PROVIDER.waivers).waivers)

    @classmethod
    def without_grace_periods(cls, lab: Lab, directory: Path) -> Auditor:
        """Return an auditor with the lab's profile that reports lasting conditions immediately."""
        file = directory / "impatient.yaml"
        file.write_text("extends: lab\napplication: {max_at_ceiling_s: 0.001}\nlifecycle: {stuck_s: 0.001}\n")
        return cls(lab, profiles.load(policy=file))

    def audit(self, *, evidence: bool = False) -> dict[str, ControlResult]:
        """Run one audit. Without `evidence`, only API objects are read, which takes half a second."""
        snapshot = live.read(
            self._client, discovery.read_facts(self.lab, self._client), collectors=COLLECTORS if evidence else None
        )
        arguments = fixture_values(snapshot, self.profile)
        return {control.id: self._evaluate(control, snapshot, arguments) for control in self.controls}

    def baseline(self, *, evidence: bool = False) -> Mapping[str, ControlResult]:
        """Return the first audit without findings. Leader elections after a start or a fault may delay it."""
        deadline = time.monotonic() + BASELINE_TIMEOUT_S
        while evidence not in self._baselines:
            found = self.audit(evidence=evidence)
            failed = {control: sorted(objects) for control, (_, objects) in found.items() if objects}
            if not failed:
                self._baselines[evidence] = found
            assert not failed or time.monotonic() < deadline, f"the lab is not well to begin with: {failed}"
        return self._baselines[evidence]

    def _evaluate(self, control: Control, snapshot: Snapshot, arguments: Mapping[str, Any]) -> ControlResult:
        outcome = evaluate_control(control, snapshot, arguments, waivers=self._waivers)
        assert outcome.error is None, f"{control.id}: {outcome.error!r}"
        return outcome.verdict, frozenset(_GENERATED.sub("-*", finding.object) for finding in outcome.open_findings)

    def until(
        self, before: Mapping[str, ControlResult], expected: Changes, *, within_s: float, evidence: bool = False
    ) -> Changes:
        """Audit until the changes equal `expected` or `within_s` has passed, and return the last changes."""
        deadline = time.monotonic() + within_s
        while True:
            found = changes(before, self.audit(evidence=evidence))
            if found == expected or time.monotonic() > deadline:
                return found
            time.sleep(PAUSE_S)
