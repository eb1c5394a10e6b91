"""Controls judge real systems: they pass, fail with one mistake in the objects, and pass again."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest

from evenkeel.audit import catalogue
from evenkeel.lab.lab import Lab
from evenkeel.timing.waiting import attempts
from tests.lab import test_delivery_on_the_lab as delivery
from tests.lab import test_mesh_on_the_lab as mesh
from tests.lab.added import added
from tests.lab.example import running
from tests.lab.situations.eye import PAUSE_S, Eye
from tests.lab.situations.systems import MISTAKES, Mistake

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

SEEN_S = 90.0
EXAMPLES = {"istio": (mesh.EXAMPLE, mesh.missing), "argocd": (delivery.EXAMPLE, delivery.undelivered)}


@pytest.fixture(scope="module")
def looking(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[str], Eye]]:
    """An eye on a lab with the systems that it is given; those of the test before are removed if they are others."""
    eye, there = Eye.impatient(lab, tmp_path_factory.mktemp("profile")), ""
    with ExitStack() as stack:

        def beside(systems: str) -> Eye:
            nonlocal there
            if systems != there:
                stack.close()
                there = ""
                for name in systems.split():
                    stack.enter_context(running(lab, name, *EXAMPLES[name]) if name in EXAMPLES else added(lab, name))
                there = systems
            return eye

        yield beside


def verdict(eye: Eye, mistake: Mistake, wanted: str, finds: str = "") -> str:
    """What the control says, once that is what is wanted, or after a while."""
    for _ in attempts(SEEN_S, every_s=PAUSE_S):
        found, objects = eye.look(evidence=True)[mistake.control]
        if found == wanted and (not finds or finds in objects):
            return wanted
    return f"{found} {sorted(objects)}"


@pytest.mark.parametrize(
    ("systems", "mistake"),
    [pytest.param(there, one, id=f"{one.control} {one.what}") for there, every in MISTAKES.items() for one in every],
)
def test_a_control_passes_and_finds_a_mistake(looking: Callable[[str], Eye], systems: str, mistake: Mistake) -> None:
    eye = looking(systems)
    eye.controls = [catalogue.controls()[mistake.control]]
    with mistake.given(eye.lab, eye.rest):
        assert verdict(eye, mistake, "pass") == "pass"
        with mistake.deed(eye.lab, eye.rest):
            assert verdict(eye, mistake, "fail", mistake.finds) == "fail"
        assert verdict(eye, mistake, "pass") == "pass"
