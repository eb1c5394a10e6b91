"""Recognizes the committed output of `helm template` for a chart that is in the same repository.

A part is the objects of one chart, kustomization or directory. It is `plain` if it is a directory of manifests.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from evenkeel.kube.objects.base import Object
from evenkeel.sources import chart_files, plain
from evenkeel.sources.directory_names import is_pre_production, side_directory, template_directory
from evenkeel.sources.model import SourceError
from evenkeel.sources.parts import Part

_SOURCE_COMMENT = re.compile(r"^# Source: ([^/\s]+)/", re.MULTILINE)
_CHART_LABEL = "helm.sh/chart"


def charts_with_committed_output(parts: Sequence[Part], top: Path) -> set[Path]:
    """Return the directories of the charts whose rendered output is also committed to the repository.

    Rendering such a chart with its defaults would repeat the committed workloads, so the two are evaluated separately.
    The committed output only counts if it may be deployed, and has at least as many workloads of each kind as the
    chart.
    """
    charts = {part: identity for part in parts if (identity := _chart_identity(part))}
    if not charts:
        return set()
    charts_per_name = Counter(name for name, _ in charts.values())
    name_of_label = {f"{name}-{version}".replace("+", "_"): name for name, version in charts.values()}
    committed_by_chart: dict[str, list[Object]] = defaultdict(list)
    # A committed workload names its chart in a label, or else in the `# Source:` comments of its file.
    for part in (part for part in parts if _may_be_deployed_manifests(part, top)):
        chart_of_file = {file: _commented_chart(part, file) for file in {obj.file for obj in part.workloads}}
        for workload in part.workloads:
            label = (workload.metadata.labels or {}).get(_CHART_LABEL, "")
            committed_by_chart[name_of_label.get(label) or chart_of_file[workload.file]].append(workload)
    return {
        part.path
        for part, (name, _) in charts.items()
        if charts_per_name[name] == 1 and part.workloads and _kinds(part.workloads) <= _kinds(committed_by_chart[name])
    }


def _kinds(workloads: Sequence[Object]) -> Counter[str]:
    return Counter(workload.kind for workload in workloads)


def _chart_identity(part: Part) -> tuple[str, str] | None:
    """Return the name and version of the part's chart. Return None unless it is a chart with only default values."""
    options = part.repository.options
    if part.plain or part.label or options.values or options.set_values:
        return None
    with suppress(SourceError):
        text = plain.read_text(part.repository, part.path / "Chart.yaml")
        metadata = chart_files.metadata({"Chart.yaml": text.encode()})
        if name := metadata.get("name"):
            return str(name), str(metadata.get("version"))
    return None


def _may_be_deployed_manifests(part: Part, top: Path) -> bool:
    path = part.path.relative_to(top)
    is_aside = side_directory(path.parts) or template_directory(path.parts) or is_pre_production(path.as_posix())
    return part.plain and not part.stray and not is_aside


def _commented_chart(part: Part, file: str) -> str:
    """Return the only chart that the `# Source:` comments of a file name, or an empty string."""
    with suppress(SourceError):
        names = set(_SOURCE_COMMENT.findall(plain.read_text(part.repository, Path(file))))
        return str(names.pop()) if len(names) == 1 else ""
    return ""
