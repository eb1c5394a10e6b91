"""Checks the order of deployment: declared dependencies, sync waves, and init containers that wait for Services."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter
from typing import Any

from evenkeel.audit.expect import Expect
from evenkeel.kube.objects.delivery import VelaApplication
from evenkeel.kube.snapshot.views.workloads import ARGO_HOOK_ANNOTATION, HELM_HOOK_ANNOTATION, Workload
from evenkeel.kube.unstructured import mapping, mappings, text, texts

SYNC_WAVE_ANNOTATION = "argocd.argoproj.io/sync-wave"
HOOK_PHASE_ORDER = {"PreSync": -1, "pre-install": -1, "PostSync": 1, "post-install": 1, "SyncFail": 1}
INTEGER_PATTERN = re.compile(r"[+-]?\d+")
DNS_LABEL_PATTERN = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_SERVICE_DNS_NAME = re.compile(rf"\b(?P<name>{DNS_LABEL_PATTERN})\.(?P<namespace>{DNS_LABEL_PATTERN})\.svc\b")
_WAIT_COMMAND = re.compile(
    rf"\b(?:nc\s+(?:-\w+\s+(?:\d+\s+)?)*|nslookup\s+|getent\s+(?:a?hosts(?:v4)?)\s+|wait-for(?:-it)?(?:\.sh)?\s+"
    rf"|(?:pg_isready|mysqladmin|redis-cli)\b[^;&|\n]{{0,200}}?-h[\s=]*)(?P<host>{DNS_LABEL_PATTERN}(?:\.{DNS_LABEL_PATTERN})*)"
)


def find_cycle[K](graph: Mapping[K, Iterable[K]]) -> list[K]:
    """Return a dependency cycle, each node before its dependency and the first repeated at the end, or []."""
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return list(reversed(error.args[1]))
    return []


def _check_depends_on(
    application: VelaApplication, entries: Sequence[Mapping[str, Any]], path: str, expect: Expect
) -> None:
    """Expect each dependsOn to name an existing entry, without cycles."""
    graph = {text(entry, "name"): texts(entry, "dependsOn") for entry in entries}
    for index, entry in enumerate(entries):
        for name in texts(entry, "dependsOn"):
            message = f"depends on {name}, which does not exist"
            expect(application, name in graph, message, path=f"{path}[{index}].dependsOn", value=name)
    cycle = find_cycle(graph)
    message = f"circular dependency: {' → '.join(cycle)}"
    expect(application, not cycle, message, path=f"{path}[].dependsOn", value=cycle)


def workflow_steps(application: VelaApplication) -> list[dict[str, Any]]:
    """Return the workflow's steps and their sub-steps, in manifest order."""
    top_level = mappings(application.spec, "workflow.steps")
    return [entry for step in top_level for entry in (step, *mappings(step, "subSteps"))]


def check_vela_application(application: VelaApplication, expect: Expect) -> None:
    """Check that a KubeVela Application's dependencies, policies and inputs exist, and that steps ran in order."""
    entries = {
        "spec.components": mappings(application.spec, "components"),
        "spec.workflow.steps": workflow_steps(application),
    }
    policies = {text(entry, "name") for entry in mappings(application.spec, "policies")}
    outputs = {text(o, "name") for section in entries.values() for entry in section for o in mappings(entry, "outputs")}
    for section_path, section in entries.items():
        _check_depends_on(application, section, section_path, expect)
        for index, entry in enumerate(section):
            for name in texts(entry, "properties.policies") if entry.get("type") == "deploy" else ():
                message = f"a deploy step of its workflow refers to policy {name}, which does not exist"
                path = f"{section_path}[{index}].properties.policies"
                expect(application, name in policies, message, path=path, value=name)
            for source in (text(step_input, "from") for step_input in mappings(entry, "inputs")):
                message = f"uses input {source}, which no workflow step declares as an output"
                resolves = not source or "." in source or source in outputs
                expect(application, resolves, message, path=f"{section_path}[{index}].inputs[].from", value=source)
    _check_executed_order(application, expect)


def _check_executed_order(application: VelaApplication, expect: Expect) -> None:
    """Expect that no workflow step of a live Application ran before a step that it depends on."""
    statuses = mappings(application.status, "workflow.steps")
    phases = {text(s, "name"): text(s, "phase") for step in statuses for s in (step, *mappings(step, "subStepsStatus"))}
    for step in workflow_steps(application):
        name = text(step, "name")
        for dependency in texts(step, "dependsOn") if phases.get(name) in ("running", "succeeded") else ():
            dependency_phase = phases.get(dependency, "")
            message = (
                f"workflow step {name} ran before its dependency {dependency}, "
                f"which is {dependency_phase or 'not started'}"
            )
            path = f"status.workflow.steps[{name}].phase"
            expect(application, dependency_phase in ("succeeded", "skipped"), message, path=path, value=phases[name])


def requires_approval(application: VelaApplication) -> bool:
    """Return whether the Application's workflow waits for an approval before it deploys."""
    waiting = False
    for step in workflow_steps(application):
        kind = text(step, "type")
        if kind == "suspend" or (kind == "deploy" and mapping(step, "properties").get("auto") is False):
            waiting = True
        if waiting and kind != "suspend":
            return True
    return False


def has_sync_order(annotations: Mapping[str, str]) -> bool:
    """Return whether the annotations set a sync wave or a hook phase."""
    return bool(annotations) and not annotations.keys().isdisjoint(
        (SYNC_WAVE_ANNOTATION, ARGO_HOOK_ANNOTATION, HELM_HOOK_ANNOTATION)
    )


def sync_order(annotations: Mapping[str, str]) -> tuple[int, int]:
    """Return the (phase, wave) in which an object is applied. The phase is -1, 0 or 1: before, in or after the sync."""
    hooks = f"{annotations.get(ARGO_HOOK_ANNOTATION, '')},{annotations.get(HELM_HOOK_ANNOTATION, '')}".split(",")
    phase = next((HOOK_PHASE_ORDER[hook.strip()] for hook in hooks if hook.strip() in HOOK_PHASE_ORDER), 0)
    wave = annotations.get(SYNC_WAVE_ANNOTATION, "0")
    return phase, int(wave) if INTEGER_PATTERN.fullmatch(wave) else 0


def awaited_services(workload: Workload) -> Iterator[tuple[str, str, str]]:
    """Yield (namespace, name, field path) for each Service that the workload's init containers wait for."""
    for index, container in enumerate(workload.spec.init_containers or ()):
        script = " ".join([*(container.command or ()), *(container.args or ())])
        path = f"{workload.spec_path}.initContainers[{index}].command"
        services: set[tuple[str, str]] = {
            (match["namespace"], match["name"]) for match in _SERVICE_DNS_NAME.finditer(script)
        }
        for match in _WAIT_COMMAND.finditer(script):
            parts = match["host"].split(".")
            if len(parts) <= 2 or parts[2] == "svc":
                services.add((parts[1] if len(parts) > 1 else workload.namespace, parts[0]))
        for namespace, name in sorted(services):
            if name not in ("localhost", "kubernetes") and not name.isdigit():
                yield namespace, name, path
