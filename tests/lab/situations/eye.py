"""What an audit says of the lab, in a form that two of them can be compared in."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from inspect import signature
from pathlib import Path
from typing import Any

from evenkeel import profile as profiles
from evenkeel.audit import catalogue, waivers
from evenkeel.audit.control import Control
from evenkeel.audit.nouns import given
from evenkeel.audit.verdict import judge
from evenkeel.clusters import reach
from evenkeel.clusters.providers.lab import PROVIDER
from evenkeel.kube.client import connect
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.profile import Profile
from evenkeel.snapshot import live
from evenkeel.snapshot.snapshot import Snapshot

AUDITS = ("system", "application", "access", "lifecycle")
Said = tuple[str, frozenset[str]]  # the verdict of a control, and the objects of its findings
Change = tuple[str, ...]  # the verdict now, the objects that were added to its findings, and -those that left them
Changes = Mapping[str, Change]

# The end of a generated name: the template's hash and five letters of Kubernetes' own alphabet.
_GENERATED = re.compile(r"(-[a-z0-9]{6,10})?-[bcdfghjklmnpqrstvwxz2456789]{5}$")
PAUSE_S = 0.3
CALM_S = 90.0
UNSTEADY = frozenset({"SYS-07", "SYS-13", "LCM-20"})
"""What the machine under the lab decides, or remembers: elections, the disk's latency, targets that were just away."""


def changes(before: Mapping[str, Said], now: Mapping[str, Said]) -> Changes:
    """Every control of which something else is said now."""
    found: dict[str, Change] = {}
    for control, (verdict, objects) in now.items():
        former, known = before[control]
        if (verdict, objects) != (former, known):
            found[control] = (verdict, *sorted(objects - known), *(f"-{name}" for name in sorted(known - objects)))
    return found


def _looks(control: Control) -> bool:
    """Whether it judges the cluster (rather than the run itself), and the same whenever nothing has changed."""
    of_the_run = "waivers" in signature(control.function).parameters
    return control.layer in AUDITS and not of_the_run and control.id not in UNSTEADY


class Eye:
    """Audits the lab, as `evenkeel audit --cluster lab` does, in this process."""

    def __init__(self, lab: Lab, profile: Profile) -> None:
        self.lab = lab
        self.rest = Rest.of(lab)
        self.profile = profile.with_prometheus_url(lab.entrances().prometheus)
        self.controls = [c for c in catalogue.controls().values() if _looks(c)]
        self._calm: dict[bool, dict[str, Said]] = {}
        self._client = connect(lab)
        self._waivers = waivers.read(PROVIDER.waivers)

    @classmethod
    def impatient(cls, lab: Lab, directory: Path) -> Eye:
        """With the lab's profile, but for what must have lasted a while: here it need not."""
        file = directory / "impatient.yaml"
        file.write_text("extends: lab\napplication: {max_at_ceiling_s: 0.001}\nlifecycle: {stuck_s: 0.001}\n")
        return cls(lab, profiles.load(str(file)))

    def look(self, *, evidence: bool = False) -> dict[str, Said]:
        """One audit. Without `evidence` only objects are judged: that takes half a second."""
        snapshot = live.read(self._client, reach.facts(self.lab, self._client), evidence=evidence)
        arguments = given(snapshot, self.profile)
        return {each.id: self._said(each, snapshot, arguments) for each in self.controls}

    def calm(self, *, evidence: bool = False) -> Mapping[str, Said]:
        """What is said while nothing is wrong; waited for, since after a start or a fault leaders must be found."""
        deadline = time.monotonic() + CALM_S
        while evidence not in self._calm:
            found = self.look(evidence=evidence)
            failed = {control: sorted(objects) for control, (_, objects) in found.items() if objects}
            if not failed:
                self._calm[evidence] = found
            assert not failed or time.monotonic() < deadline, f"the lab is not well to begin with: {failed}"
        return self._calm[evidence]

    def _said(self, control: Control, snapshot: Snapshot, arguments: Mapping[str, Any]) -> Said:
        outcome = judge(control, snapshot, arguments, waivers=self._waivers)
        assert outcome.error is None, f"{control.id}: {outcome.error!r}"
        return outcome.verdict, frozenset(_GENERATED.sub("-*", finding.object) for finding in outcome.open)

    def until(
        self, before: Mapping[str, Said], expected: Changes, *, within_s: float, evidence: bool = False
    ) -> Changes:
        """Look until exactly the expected has changed, and return what has; after `within_s` whatever has."""
        deadline = time.monotonic() + within_s
        while True:
            found = changes(before, self.look(evidence=evidence))
            if found == expected or time.monotonic() > deadline:
                return found
            time.sleep(PAUSE_S)
