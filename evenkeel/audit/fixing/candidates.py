"""Selects the causes of outages in an audit that `evenkeel fix` should try to fix."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.audit.fixing.model import Audited, Fix
from evenkeel.base.result.matrix import Cause
from evenkeel.model.impact import remedies
from evenkeel.model.impact.cluster_version import cluster_minor


def open_causes(audited: Audited) -> Iterator[Cause]:
    """Yield the causes that `remedies.open_causes` selects from an audit."""
    controls = audited.run.controls
    waived = {(control.id, finding.object) for control in controls for finding in control.findings if finding.waiver}
    return remedies.open_causes(audited.rows, waived)


def is_held_back(cause: Cause, audited: Audited) -> bool:
    """Return whether the cause's patch adds a second pod, although nothing shows that the program tolerates one."""
    adds_pods = cause.patch is not None and remedies.adds_replicas(cause.patch)
    return adds_pods and audited.second_pod_evidence.get(cause.object) == ""


def find_fixes(environment: str, audited: Audited) -> Iterator[Fix]:
    """Yield a fix for each cause of an outage that should be fixed and has a safe patch.

    The object to patch must be defined in the repository. For a new object, that applies to its workload.
    """
    for cause in open_causes(audited):
        if cause.patch is None or is_held_back(cause, audited):
            continue
        manifest = cause.patch.manifest
        patched = f"{manifest['kind']} {remedies.namespace_of(cause)}/{manifest['metadata']['name']}"
        if document := audited.documents.get(cause.object if cause.patch.new else patched):
            yield Fix(environment, cause, cause.patch, document, audited.environment.snapshot.derive(cluster_minor))
