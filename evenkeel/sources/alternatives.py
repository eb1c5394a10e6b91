"""Splits a directory of manifests into alternatives that are not applied together.

Files are alternatives if they define the same object, or if they are named after different stages, such as `dev` and
`prod`. A `Part` is a set of objects that are applied together.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from evenkeel.kube.objects.knative import KnativeService
from evenkeel.sources.directory_names import environment_label
from evenkeel.sources.model import Rendered
from evenkeel.sources.parts import Part

_DECIDING_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "PodDisruptionBudget", "HorizontalPodAutoscaler")
_MAX_ALTERNATIVES = 50  # each repeats the shared files; beyond this, the repeated definitions are gaps


def split(part: Part) -> Iterator[Part]:
    """Yield a directory of manifests once for each alternative, with the files that all alternatives share.

    The part is yielded unchanged if it is not a directory of plain manifests, has no alternatives, or has too many.
    """
    files_by_object: dict[str, set[str]] = defaultdict(set)
    for obj in part.objects if part.plain else ():
        if obj.kind in _DECIDING_KINDS or isinstance(obj, KnativeService):
            files_by_object[obj.reference].add(obj.file)
    conflicts = [files for files in files_by_object.values() if len(files) > 1]
    stages = {_stage_of(file) for files in files_by_object.values() for file in files} - {""}
    labels = _labels({obj.file for obj in part.objects}, conflicts) if conflicts or len(stages) > 1 else {}
    if not 0 < len(set(labels.values())) <= _MAX_ALTERNATIVES:
        yield part
        return
    for label in sorted(set(labels.values())):
        yield _alternative(part, label, labels)


def _stage_of(file: str) -> str:
    return environment_label(re.split(r"[-_.]", Path(file).stem))


def _labels(files: Iterable[str], conflicts: list[set[str]]) -> dict[str, str]:
    """Return the name of the alternative for each file that is not shared by all alternatives.

    Each set in `conflicts` has the files that define the same object. A file belongs to the stage in its name, or to
    "default" if it conflicts and names none. If that does not separate all conflicting files, each of them becomes an
    alternative of its own, and all other files are shared.
    """
    environments = {file: _stage_of(file) for file in files}
    conflicting = set().union(*conflicts)
    by_environment = {file: name or "default" for file, name in environments.items() if name or file in conflicting}
    if all(len({by_environment[file] for file in rivals}) == len(rivals) for rivals in conflicts):
        return by_environment
    return {file: Path(file).name for file in conflicting}


def _alternative(part: Part, label: str, labels: Mapping[str, str]) -> Part:
    """Return `part` without the files that `labels` assigns to an alternative other than `label`."""
    excluded = {file for file, other in labels.items() if other != label}
    documents = [document for document in part.rendered.documents if str(document.location.file) not in excluded]
    return Part(
        part.repository,
        part.path,
        Rendered(documents, [gap for gap in part.rendered.gaps if gap.file not in excluded], part.rendered.inputs),
        decoded=[obj for obj in part.decoded if obj.file not in excluded],
        problems=[problem for problem in part.problems if problem.file not in excluded],
        label=label,
        plain=True,
    )
