"""Reports gaps for files that are not manifests and are not rendered, but that probably affect what runs.

Examples are an Ansible task that contains a workload, an encrypted file, and Helm values that no chart was given.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

import yaml

from evenkeel.base.inputs import bounded_file
from evenkeel.base.result.coverage import CoverageGap
from evenkeel.base.result.model import SCHEMA
from evenkeel.kube.kubernetes_yaml import has_type_keys
from evenkeel.kube.placeholders import ENCRYPTED_PREFIX
from evenkeel.sources import plain, unresolved
from evenkeel.sources.directory_names import environment_label
from evenkeel.sources.formats import helm_chart
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.parts import Part
from evenkeel.sources.repository import Repository

_AVAILABILITY_KEY = re.compile(
    r"^ *\w{0,40}(replica|affinity|topologySpread|disruptionBudget|pdb|autoscaling)\w{0,40}:",
    re.IGNORECASE | re.MULTILINE,
)
_OWN_REPORT = f'{{"schema":"{SCHEMA}"'
"""How run.json begins. It quotes workloads, and `audit -o html` may write it into the audited directory."""
_API_VERSION = re.compile(r"^apiVersion:", re.MULTILINE)
_TYPE_IN_CLEAR = tuple(re.compile(rf"^{key}: *(?!ENC\[)\S", re.MULTILINE) for key in ("apiVersion", "kind"))
_MAY_BE_TAG = re.compile(r"!(?<![^\s\[{,]!)\S")
_WORKLOAD_KIND = re.compile(r"""kind"?: ?["']?(Deployment|StatefulSet|DaemonSet)\b""")


def embedded_workloads(repository: Repository, unused_files: Iterable[Path]) -> Iterator[Part]:
    """Yield a part with a gap for each file with a workload in something else, such as an Ansible task."""
    for file in unused_files:
        if _embeds_workload(repository, file):
            yield _gap(repository, file, "a workload in this file is not a manifest; audit what is applied")


def _embeds_workload(repository: Repository, file: Path) -> bool:
    with suppress(SourceError):
        text = plain.read_text(repository, file)
        if text.startswith(_OWN_REPORT):
            return False
        if _mentions_workload(text) and not _API_VERSION.search(text):
            parsed = plain.parse_text(repository, file, text)
            return not parsed.documents and not parsed.gaps
    return False


def _mentions_workload(text: str) -> bool:
    return "containers" in text and _WORKLOAD_KIND.search(text) is not None


def is_for_another_program(repository: Repository, file: Path) -> bool:
    """Return whether a file is valid YAML with tags, such as CloudFormation's `!Ref`, and holds no object."""
    try:
        text = plain.read_text(repository, file)
        if not _MAY_BE_TAG.search(text) or _API_VERSION.search(text) or _mentions_workload(text):
            return False
        return not has_type_keys(text)
    except SourceError, yaml.YAMLError:
        return False


def encrypted(repository: Repository, unused_files: Iterable[Path]) -> Iterator[Part]:
    """Yield a part with a gap for each file in which encryption hides a workload, values for one, or everything."""
    for file in unused_files:
        if _hides_workload(repository, file):
            yield _gap(repository, file, unresolved.ENCRYPTED)


def _hides_workload(repository: Repository, file: Path) -> bool:
    """Return whether a file is encrypted as a whole, or has encrypted values that may affect availability.

    A manifest whose `apiVersion` and `kind` are readable does not count, because it is evaluated as an object.
    """
    with suppress(OSError):
        content = bounded_file.read_regular_file(file, unresolved.MAX_ENCRYPTED_BYTES, repository.root) or b""
        if unresolved.is_encrypted_file(content):
            return True
        if ENCRYPTED_PREFIX.encode() in content:
            text = content.decode(errors="replace")
            if not all(field.search(text) for field in _TYPE_IN_CLEAR):
                return _AVAILABILITY_KEY.search(text) is not None or _may_decide_for_chart(repository, file)
    return False


def _may_decide_for_chart(repository: Repository, file: Path) -> bool:
    """Return whether the file is in the directory of a chart, and rendering that does not show it to be harmless."""
    directories = filter(repository.contains, file.parents)
    chart = next((directory for directory in directories if (directory / "Chart.yaml").is_file()), None)
    if chart is None:
        return False
    try:
        return bool(helm_chart.render(repository, chart, [*map(Path.resolve, repository.options.values), file]).gaps)
    except SourceError:
        return True


def _gap(repository: Repository, file: Path, reason: str) -> Part:
    gap = CoverageGap(name=f"file {repository.label(file)}", reason=reason, file=str(file))
    return Part(repository, file, Rendered(gaps=[gap]))


def unapplied_values(repository: Repository, unused_files: Iterable[Path], top: Path) -> Iterator[Part]:
    """Yield a part with a gap for each file below `top` that looks like values with an effect on availability."""
    for file in unused_files:
        segments = file.relative_to(top).with_suffix("").parts
        is_named_like_values = any("values" in segment for segment in segments) or environment_label(segments)
        if is_named_like_values and _affects_availability(repository, file):
            yield _gap(repository, file, "no chart was rendered with these values; run `evenkeel audit CHART -f FILE`")


def _affects_availability(repository: Repository, file: Path) -> bool:
    with suppress(SourceError):
        text = plain.read_text(repository, file)
        return _AVAILABILITY_KEY.search(text) is not None and _API_VERSION.search(text) is None
    return False
