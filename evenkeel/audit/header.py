"""Builds the header of run.json, which describes the audited input and the profile that was applied to it."""

from __future__ import annotations

from typing import Any

import msgspec

from evenkeel.audit import inventory
from evenkeel.audit.opening import Input
from evenkeel.base.confidentiality import policy_values
from evenkeel.base.profile import Profile
from evenkeel.base.result.model import Part
from evenkeel.report.writer import RunHeader


def run_header(opened: Input, part: Part | None = None) -> RunHeader:
    """Return the header of a run on this input, with what has been read of it so far."""
    cluster = dict(opened.connection.facts) if opened.connection is not None else {}
    if name := opened.options.file_names:
        cluster = {"name": name, "provider": "snapshot" if opened.live else "manifests"}
    if opened.loaded_snapshot is not None:
        cluster |= opened.loaded_snapshot.cluster
    if (environment := opened.environment) is not None:
        cluster |= {"rendered_from": environment.rendered_from, "outside": list(environment.outside)}
        cluster |= {"gates": environment.gates, "declared": environment.is_declared}
        if opened.options.environment or environment.is_declared:
            cluster["environment"] = environment.name
    if part is not None:
        cluster["part"] = msgspec.to_builtins(part)
    problems = [str(problem) for problem in opened.new_problems()]
    snapshot = opened.loaded_snapshot if part is None else None  # one team's run does not list the others' workloads
    workloads = {} if snapshot is None else inventory.take(snapshot, opened.profile)
    return RunHeader(cluster, profile_header(opened.profile), problems, workloads)


def profile_header(profile: Profile) -> dict[str, Any]:
    """Return the name and the values of `profile` for run.json, without secrets."""
    values = msgspec.to_builtins(profile)
    for metadata_key in ("name", "extends", "description", "source", "waivers", "baseline", "environments"):
        del values[metadata_key]
    return {"name": profile.name, "policy": profile.source.file, "values": policy_values.public(values)}
