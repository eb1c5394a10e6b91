"""Describes which services were tested, which were only checked for reachability, and how to test the latter."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import yaml

from evenkeel.base.result.model import Control, Run, Verdict
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.services import Evidence, ServiceResult, missing
from evenkeel.base.result.verdict import VERDICTS
from evenkeel.base.wording import join_truncated, one_line

MAX_NAMES = 6
LAYER = "services"
TITLE = "Services that are not tested"
LABELS = {Evidence.TESTED: "tested", Evidence.REACHABLE: "only reachable", Evidence.NOT_REACHED: "not reached"}
_REMARKS = {Verdict.WAIVED: ", which the policy accepts", Verdict.ADVICE: ", but users are not known to call it"}


def summary(services: Sequence[ServiceResult], prefix: str = "") -> str:
    """Return a text such as "Tested: web. Only reachable: db.", with names that lack `prefix`."""
    sentences = []
    for evidence, label in LABELS.items():
        if names := [service.name.removeprefix(prefix) for service in services if service.evidence is evidence]:
            sentences.append(f"{label.capitalize()}: {join_truncated(names, MAX_NAMES)}.")
    return one_line(" ".join(sentences))


def describe(service: ServiceResult, prefix: str = "") -> str:
    """Return what is known about one service, and from which requests."""
    state = LABELS[service.evidence] + _REMARKS.get(service.verdict, "")
    return one_line(f"{service.name.removeprefix(prefix)} is {state} ({service.detail})")


def untested_lines(services: Sequence[ServiceResult], prefix: str = "") -> list[str]:
    """Return a line for each service that is not tested. Those that keep the run from passing come first."""
    ordered = sorted(services, key=lambda service: VERDICTS.index(service.verdict))
    return [describe(service, prefix) for service in ordered if service.evidence is not Evidence.TESTED]


def exit_reason(services: Sequence[ServiceResult]) -> str:
    """Return a phrase on the services that keep the run from passing; empty if there are none."""
    names = [service.name for service in missing(services)]
    return one_line(f"no real request has tested {join_truncated(names)}") if names else ""


def policy_advice(services: Sequence[ServiceResult], plan: PlanResult | None = None) -> str:
    """Return YAML to paste into the policy for the services that keep the run from passing; empty if there are none.

    The acceptance is commented out, so that pasting all of it never hides a service. For the same reason, a service in
    which `plan` has seen a weakness is left out.
    """
    weak = {weakness.service for weakness in (*plan.weaknesses, *plan.unconfirmed)} if plan else set()
    if not (untested := [service for service in missing(services) if service.name not in weak]):
        return ""
    policy: dict[str, Any] = {}
    for service in untested:
        for key, value in service.suggested_policy.items():
            policy[key] = policy.get(key, {}) | value if isinstance(value, dict) else value
    lines = []
    if policy:
        lines.append("# To test these services, add this to the policy. Replace values in capitals.")
        lines += _yaml_lines(policy)
    lines.append("# To accept that they are not tested:")
    lines += [f"# {line}" for line in _yaml_lines({"accept_untested": [service.name for service in untested]})]
    return "\n".join(lines)


def _yaml_lines(policy: dict[str, Any]) -> list[str]:
    return yaml.safe_dump(policy, default_flow_style=None, sort_keys=False, width=50).splitlines()


def with_controls(run: Run) -> list[Control]:
    """Return the run's controls and one for each service, for the formats that list nothing but results."""
    return run.controls + [
        Control(
            id=service.name,
            title="is tested with a real request",
            layer=LAYER,
            verdict=service.verdict,
            reason=describe(service),
            remedy="Define a request that it serves under `probes` in the policy, or list it in `accept_untested`.",
        )
        for service in run.services
    ]
