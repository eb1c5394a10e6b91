"""Decides whether a chart is maintained in the repository, and writes a PodDisruptionBudget template for it."""

from __future__ import annotations

import re
from pathlib import Path

from evenkeel.audit.fixing.model import EditError
from evenkeel.audit.fixing.workspace import read_if_present
from evenkeel.sources import chart_files, origins
from evenkeel.sources.model import Manifest
from evenkeel.sources.repository import Repository

_VENDORING_FILES = (".gitmodules", "vendir.yml", "chartfile.yaml")
_ACTION_LINES = r"(?:[ \t]*(?:\{\{.*\}\})?[ \t]*\n)*"
_OPENING = re.compile(r"\{\{-?\s*(?:if|with|range|define|block)\b")
_CLOSING = re.compile(r"\{\{-?\s*end\b")


def copy_sign(repository: Repository, chart: Path) -> str:
    """Return why a chart appears to be copied from elsewhere, as a clause for a message, or an empty string.

    A copy must not be edited, because its next update would undo the change.
    """
    for parent in (ancestor for ancestor in chart.parents if ancestor.is_relative_to(repository.root)):
        for file in (parent / name for name in _VENDORING_FILES):
            directories = re.findall(r"(?:path|directory)\s*[:=]\s*(\S+)", _text(repository, file))
            if any(chart.is_relative_to(parent / directory.strip("\"'")) for directory in directories):
                return f"{repository.label(file)} lists it"
    keys = list(_metadata(repository, chart))
    if "description" in keys and keys == sorted(keys):  # Helm sorts the keys; `helm create` and people don't
        return "its Chart.yaml is as `helm package` writes it"
    return ""


def is_own(repository: Repository, chart: Path) -> bool:
    """Return whether nothing suggests that a chart is maintained elsewhere.

    It must be no copy and no subchart. If it names a home or sources, one of them must be a remote of the repository.
    """
    if not repository.contains(chart) or copy_sign(repository, chart) or (chart.parent.parent / "Chart.yaml").exists():
        return False
    metadata = _metadata(repository, chart)
    sources = metadata.get("sources")
    urls = [str(url) for url in (metadata.get("home"), *(sources if isinstance(sources, list) else [sources])) if url]
    remotes = tuple(f"{origins.project_path(url)}/" for url in origins.remote_urls(repository))
    return not urls or any(f"{origins.project_path(url)}/".startswith(remotes) for url in urls)


def budget_template(template: str, line: int, spec: Manifest) -> str:
    """Return a template for a budget with `spec`, for the workload that starts at `line` of `template`.

    It repeats the workload's conditions, name, namespace and selector as they are written, so that it follows the
    release. Only a render can tell whether that worked.

    Raises:
        EditError: The template has a form that can't be repeated.
    """
    lines = template.replace("\r\n", "\n").splitlines(keepends=True)
    start = line - 1  # moves up over the lines with only template actions, such as `{{- if }}`, which become `head`
    while start and re.fullmatch(_ACTION_LINES, lines[start - 1]):
        start -= 1
    head, body = "".join(lines[start : line - 1]).lstrip("\n"), "".join(lines[line - 1 :]).partition("\n---")[0]
    metadata = re.search(r"^metadata:\n((?:[ {].*\n)+)", body, re.MULTILINE)
    selector = re.search(r"^  selector:.*\n(?:   .*\n|\{\{.*indent.*\n)*", body, re.MULTILINE)
    if not metadata or not selector or _depth("".join(lines[:start])) or _depth(body[: selector.start()]):
        raise EditError("its template has a form that a new one can't repeat")
    identity = "".join(re.findall(r"^  (?:name|namespace): .*\n", metadata[1], re.MULTILINE))
    limits = "".join(f"  {name}: {value}\n" for name, value in spec.items() if name != "selector")
    budget = f"apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata:\n{identity}spec:\n{limits}{selector[0]}"
    return head + ("---\n" if "range" in head else "") + budget + "{{- end }}\n" * _depth(head)


def _depth(template: str) -> int:
    """Return how many blocks, such as `if` and `range`, are still open at the end of the template text."""
    return len(_OPENING.findall(template)) - len(_CLOSING.findall(template))


def _metadata(repository: Repository, chart: Path) -> Manifest:
    return chart_files.metadata({"Chart.yaml": _text(repository, chart / "Chart.yaml").encode()})


def _text(repository: Repository, file: Path) -> str:
    is_readable = repository.contains(file) and file.is_file()
    return (read_if_present(file.resolve()) or b"").decode(errors="replace") if is_readable else ""
