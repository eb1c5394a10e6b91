"""Reads a cluster dump as a snapshot of that cluster, with its placement and with gaps for what was not dumped."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, NoReturn

from evenkeel.base.inputs.limits import MAX_OBJECTS
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.wording import join_truncated
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Lease, Namespace, Node
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet
from evenkeel.kube.snapshot import field_lines, gc_pause
from evenkeel.kube.snapshot.manifests import STDIN_NAME
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.unread import declared_kinds
from evenkeel.kube.unstructured import parse_time
from evenkeel.model.simulation.builders.cluster import ADMISSION_KINDS
from evenkeel.sources.dumps import consistency, coverage, detection, parsing
from evenkeel.sources.dumps.parsing import Listing

COMPLETE_DUMP = (
    "for a complete one, run `evenkeel cluster snapshot FILE` or "
    "`kubectl get -A -o yaml $(kubectl api-resources --verbs=list -o name | grep -vx secrets | paste -sd, -)`"
)
NOT_DUMPED_NAME = "part of cluster"
TWO_CLUSTERS = "it is there twice with different uids, as in dumps of two clusters; audit each by itself"
MATRIX_KINDS = (PodDisruptionBudget, Node, Service, *ADMISSION_KINDS)
"""The kinds without which cells of the failure matrix are unknown."""
MATRIX_KINDS_IN_PART = (PodDisruptionBudget, Service, *coverage.WORKLOAD_KINDS)
"""Those of which a missing part makes cells unknown."""
MAX_DUMP_DURATION = timedelta(hours=1)
_LONG_LIVED_KINDS = (Namespace, Node, Service, Deployment, StatefulSet, DaemonSet)


def read_dump(paths: Sequence[Path], stdin_text: str | None = None) -> Snapshot | None:
    """Return the cluster that files, directories and the text of standard input show, or None if they are no dump.

    A dump has pods that are bound to nodes. Exported workloads without pods are manifests, and so is one exported Pod.

    Raises:
        LimitError: A file is too large, or there are too many objects.
        OSError: Invalid JSON hides whether they are a dump.
    """
    files = detection.find_dump(paths, stdin_text)
    name = ", ".join([*map(str, paths), *([STDIN_NAME] if stdin_text else [])])
    return None if files is None else read_files(files, stdin_text, name)


def read_files(files: detection.DumpFiles, stdin_text: str | None, name: str) -> Snapshot | None:
    """Return the snapshot called `name` of a possible dump, or None if the files don't show a cluster.

    They show one if they have several scheduled pods, or one together with a Node or a list that is not empty.
    """
    with gc_pause.paused():
        listings = list(_listings(files, stdin_text))
        objects, problems = _distinct_objects(listings)
        pods = [pod for pod in objects.get(Pod, ()) if isinstance(pod, Pod) and pod.spec.node_name]
        has_lists = any(listing.is_list and listing.objects for listing in listings)
        if not pods or not (len(pods) > 1 or has_lists or Node in objects):
            # As manifests, the same text would be read as YAML, and without the state of its pods.
            if broken := next((listing for listing in listings if listing.is_broken_json), None):
                raise OSError(f"{broken.problems[0]}; correct the dump, or make it again")
            return None
        return _snapshot(name, files, listings, objects, problems)


def _listings(files: detection.DumpFiles, stdin_text: str | None) -> Iterator[Listing]:
    if stdin_text:
        field_lines.register_text(STDIN_NAME, stdin_text)
        yield from parsing.parse(stdin_text.replace("\r\n", "\n"), STDIN_NAME, Path(STDIN_NAME))
    for file, path in files.objects.items():
        try:
            yield from parsing.parse(detection.read_text(file), str(file), path)
        except OSError as error:
            problem = Problem(file=str(file), message=f"could not be read: {error.strerror or error}")
            yield Listing(path, is_list=False, problems=[problem])


def _distinct_objects(listings: Sequence[Listing]) -> tuple[dict[type[Object], list[Object]], list[Problem]]:
    """Return the last copy of each object by kind, and the problems of the listings.

    If a long-lived object, such as a Node, occurs with two different uids, the dumps of two clusters seem to be mixed.
    That adds one more problem.
    """
    problems = [problem for listing in listings for problem in listing.problems]
    if sum(len(listing.objects) for listing in listings) + len(problems) > MAX_OBJECTS.value:
        raise MAX_OBJECTS.exceeded("the dump has more than")
    by_key: dict[type[Object], dict[tuple[str, str], Object]] = {}
    conflict = None
    for obj in (obj for listing in listings for obj in listing.objects):
        of_kind = by_key.setdefault(type(obj), {})
        earlier_uid = of_kind.get(obj.key, obj).metadata.uid
        if isinstance(obj, _LONG_LIVED_KINDS) and earlier_uid and obj.metadata.uid not in ("", earlier_uid):
            conflict = conflict or obj
        of_kind[obj.key] = obj
    if conflict is not None:
        problems.append(
            Problem(
                kind="Pod", object=conflict.reference, message=TWO_CLUSTERS, file=conflict.file, of_two_clusters=True
            )
        )
    return {model: list(of_kind.values()) for model, of_kind in by_key.items()}, problems


def _snapshot(
    name: str,
    files: detection.DumpFiles,
    listings: Sequence[Listing],
    objects: dict[type[Object], list[Object]],
    problems: list[Problem],
) -> Snapshot:
    """Return the snapshot of a dump, in which all that was not dumped is unknown instead of absent.

    A kind that the dump lacks is marked as unreadable. One that it lacks only in part is a problem instead,
    unless pods need it to start, like a ConfigMap.

    Workloads and namespaces whose pods were not dumped are left out, because they would seem to be down.
    """
    namespaces = coverage.dumped_namespaces(listings, objects)  # None if all were dumped
    unreadable = coverage.unreadable_kinds(listings, objects, files.has_layout)
    missing = list(coverage.missing_autoscalers(unreadable, objects))
    if not coverage.has_every_kind(objects, files.has_layout):
        for model, other_namespaces in coverage.missing_in_namespaces(listings, objects).items():
            if model in coverage.REFERENCED_KINDS:
                unreadable.setdefault(model, "the dump has only those of some namespaces")
            else:
                missing += (coverage.not_dumped(model, namespace) for namespace in other_namespaces)
    # Missing autoscalers are in `missing` instead, so that controls can still evaluate the dumped workloads.
    unreadable = {model: reason for model, reason in unreadable.items() if model not in coverage.AUTOSCALER_KINDS}
    as_dumped = Snapshot(objects, source="dump", unreadable=unreadable)
    consistency.fill_in_statuses(as_dumped)
    missing += consistency.missing_owners(as_dumped)
    problems = [*problems, *consistency.wrong_pod_counts(as_dumped)]
    without_pods = consistency.workloads_without_pods(as_dumped, namespaces)
    problems += (consistency.pods_problem(workload, "its pods are not in the dump") for workload in without_pods)
    left_out_ids = set(map(id, consistency.with_their_services(without_pods)))
    gaps = [
        *_incomplete(unreadable, missing, namespaces),
        *map(_problem_gap, problems),
        *(
            CoverageGap(name=file.name, reason="it is a manifest beside a dump; audit it by itself", file=str(file))
            for file in files.manifests
        ),
    ]
    covered = {
        model: [
            obj
            for obj in of_kind
            if id(obj) not in left_out_ids and (namespaces is None or not obj.namespace or obj.namespace in namespaces)
        ]
        for model, of_kind in objects.items()
        if model is not Node or Node not in unreadable
    }
    return Snapshot(
        covered,
        source="dump",
        taken=_time_of_dump(listings, objects),
        unreadable=unreadable,
        problems=[*problems, *missing],
        gaps=gaps,
        cluster=_facts(name, [node for node in objects.get(Node, ()) if isinstance(node, Node)], namespaces),
        evidence_source=_no_evidence,
    )


def _incomplete(
    unreadable: dict[type[Object], str], missing: Sequence[Problem], namespaces: frozenset[str] | None
) -> Iterator[CoverageGap]:
    """Yield one gap if kinds that the failure matrix needs, or some namespaces, were not dumped."""
    partly_missing = {problem.kind for problem in missing} & {model.__name__ for model in MATRIX_KINDS_IN_PART}
    kinds = [*sorted(partly_missing), *(by_model(model).name for model in MATRIX_KINDS if model in unreadable)]
    lacking = [join_truncated([f"{kind}es" if kind.endswith("s") else f"{kind}s" for kind in kinds])] if kinds else []
    if namespaces is not None:
        lacking.append(f"namespaces other than {join_truncated(sorted(namespaces))}")
    if lacking:
        reason = f"the dump lacks {', and '.join(lacking)}; {COMPLETE_DUMP}"
        yield CoverageGap(name=NOT_DUMPED_NAME, reason=reason, kinds=tuple(kinds) if namespaces is None else ())


def _problem_gap(problem: Problem) -> CoverageGap:
    name = problem.object or Path(problem.file).name
    namespaces = (problem.namespace,) if problem.namespace else ()
    return CoverageGap(
        name=name,
        reason=problem.message,
        file=problem.file,
        line=problem.line,
        kinds=declared_kinds(problem),
        namespaces=namespaces,
    )


def _time_of_dump(listings: Sequence[Listing], objects: coverage.Objects) -> datetime | None:
    """Estimate when the dump was taken: at the last renewal of a Lease, or else at the newest timestamp of any object.

    Leases may be dumped long before the other objects, and would then seem expired at the newest timestamp. Their time
    is therefore preferred, unless it is earlier by `MAX_DUMP_DURATION` or more.
    """
    newest = max(filter(None, (parse_time(listing.newest) for listing in listings)), default=None)
    renewals = (parse_time(lease.spec.renew_time) for lease in objects.get(Lease, ()) if isinstance(lease, Lease))
    renewed = max(filter(None, renewals), default=None)
    return renewed if newest and renewed and newest - renewed < MAX_DUMP_DURATION else newest


def _facts(name: str, nodes: list[Node], namespaces: frozenset[str] | None) -> dict[str, Any]:
    """Return the facts about the cluster, as `discovery.read_facts` does for a live one.

    The newest kubelet's version stands in for that of the API server, which is at least as new.
    """
    from evenkeel.kube.clusters.discovery import (  # imported late: the clients load slowly
        detect_distribution,
        node_facts,
    )

    versions = [node.status.node_info.kubelet_version for node in nodes]
    version = max(versions, key=lambda text: [int(number) for number in re.findall(r"\d{1,9}", text)], default="")
    return {
        "name": name,
        "provider": "dump",
        "distribution": detect_distribution(version, nodes),
        "version": version,
        "nodes": [node_facts(node) for node in nodes],
        "dumped_namespaces": sorted(namespaces or ()),
    }


def _no_evidence(name: str, *arguments: object) -> NoReturn:
    raise Unreadable(f"a dump has no {name} evidence; audit the live cluster")
