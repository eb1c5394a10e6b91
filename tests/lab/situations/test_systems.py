"""Controls pass on real systems, fail after one misconfiguration, and pass again when it is reverted."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest

from evenkeel.audit import catalogue
from evenkeel.base.timing.waiting import attempts
from evenkeel.lab.lab import Lab
from tests.lab import test_delivery_on_the_lab as delivery
from tests.lab import test_mesh_on_the_lab as mesh
from tests.lab.example import running
from tests.lab.reference_systems import installed_system
from tests.lab.situations.auditor import PAUSE_S, Auditor
from tests.lab.situations.systems import MISCONFIGURATIONS, Misconfiguration

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="controls")]

DETECTION_TIMEOUT_S = 90.0
EXAMPLES = {"istio": (mesh.EXAMPLE, mesh.missing), "argocd": (delivery.EXAMPLE, delivery.delivery_problems)}


@pytest.fixture(scope="module")
def auditor_for(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[str], Auditor]]:
    """Yield a function that installs the named systems in place of the previous ones and returns an auditor."""
    auditor, installed = Auditor.without_grace_periods(lab, tmp_path_factory.mktemp("profile")), ""
    with ExitStack() as stack:

        def with_systems(systems: str) -> Auditor:
            nonlocal installed
            if systems != installed:
                stack.close()
                installed = ""
                for name in systems.split():
                    stack.enter_context(
                        running(lab, name, *EXAMPLES[name]) if name in EXAMPLES else installed_system(lab, name)
                    )
                installed = systems
            return auditor

        yield with_systems


def verdict(auditor: Auditor, misconfiguration: Misconfiguration, wanted: str, reported_object: str = "") -> str:
    """Poll the control until it has the wanted verdict. After a timeout, return its verdict and objects."""
    for _ in attempts(DETECTION_TIMEOUT_S, every_s=PAUSE_S):
        found, objects = auditor.audit(evidence=True)[misconfiguration.control]
        if found == wanted and (not reported_object or reported_object in objects):
            return wanted
    return f"{found} {sorted(objects)}"


@pytest.mark.parametrize(
    ("systems", "misconfiguration"),
    [
        pytest.param(installed, one, id=f"{one.control} {one.what}")
        for installed, every in MISCONFIGURATIONS.items()
        for one in every
    ],
)
def test_control_fails_only_while_the_system_is_misconfigured(
    auditor_for: Callable[[str], Auditor], systems: str, misconfiguration: Misconfiguration
) -> None:
    auditor = auditor_for(systems)
    auditor.controls = [catalogue.all_controls()[misconfiguration.control]]
    with misconfiguration.given(auditor.lab, auditor.rest):
        assert verdict(auditor, misconfiguration, "pass") == "pass"
        with misconfiguration.mutation(auditor.lab, auditor.rest):
            assert verdict(auditor, misconfiguration, "fail", misconfiguration.reported_object) == "fail"
        assert verdict(auditor, misconfiguration, "pass") == "pass"
