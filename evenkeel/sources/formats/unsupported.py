"""Reports a gap for each tool that generates manifests by running the repository's code. An audit must not run it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources import plain
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Rendered, SourceError
from evenkeel.sources.repository import Repository


class _Tool(NamedTuple):
    name: str
    command: str  # prints the manifests; empty if the tool has none
    file_name: str  # a regular expression, like `content`
    content: str = ""


_TEMPLATE = _Tool(
    "A template",
    "",
    r".*\.(j2|jinja2?|tmpl|tpl|tftpl|gotmpl|template|envsubst|erb|in)",
    r"(?m)^kind: *(Deployment|StatefulSet|DaemonSet)\b",
)
_ACTION = re.compile(r"\{\{|\{%|%\{|<%")
_TOOLS = (
    _Tool("Jsonnet", "jsonnet -y FILE", r".*\.jsonnet", r"[Dd]eployment|[Ss]tatefulSet|k\.libsonnet|tanka\.dev"),
    _Tool("CUE", "cue export --out yaml", r".*\.cue", r"k8s\.io/api/apps|apps/v1"),
    _Tool("cdk8s", "cdk8s synth --stdout", r"cdk8s\.yaml"),
    _Tool("Fleet", "", r"fleet\.yaml", r"(?m)^helm:"),
    _Tool("Pulumi", "", r"Pulumi\.yaml", r"(?i)kubernetes|k8s"),
    _Tool(
        "Terraform",
        "",
        r".*\.tf",
        r'provider\s+"helm"|resource\s+"(helm_release|kube\w+_(manifest|deployment|stateful_set|daemon_?set)\w*)"',
    ),
    _TEMPLATE,
    _Tool("ytt", "ytt -f .", r".*\.ya?ml", r'(?m)^#@ *(load\("@ytt:|overlay/)'),
    _Tool("A packaged chart", "helm template FILE", r".*-v?\d+\.\d+\.\d+[\w.+-]*\.tgz"),
)


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield one source, which can't be rendered, for each tool that has files in the directory."""
    for tool in _TOOLS:
        files = (directory / name for name in file_names if re.fullmatch(tool.file_name, name))
        files = (file for file in files if not has_only_placeholders(repository, file))
        if file := next((file for file in files if _uses_tool(repository, file, tool)), None):
            yield Source(file, "file", partial(_refuse, tool))


def has_only_placeholders(repository: Repository, file: Path) -> bool:
    """Return whether a file is named like a template, but has no logic and is a manifest of a workload as it is."""
    with suppress(SourceError):
        text = plain.read_text(repository, file) if re.fullmatch(_TEMPLATE.file_name, file.name) else ""
        if re.search(_TEMPLATE.content, text) and not _ACTION.search(text):
            reader = manifests.Reader()
            reader.add_text(text, str(file))
            objects = [obj for of_kind in reader.objects.values() for obj in of_kind]
            return bool(objects) and not reader.problems and not any(obj.errors for obj in objects)
    return False


def _uses_tool(repository: Repository, file: Path, tool: _Tool) -> bool:
    with suppress(SourceError):
        return re.search(tool.content, plain.read_text(repository, file)) is not None
    return not file.name.endswith(FILE_SUFFIXES) or not tool.content  # an unreadable manifest is a gap already


def _refuse(tool: _Tool) -> Rendered:
    next_step = f"run `{tool.command} | evenkeel audit -`" if tool.command else "audit its output or the cluster"
    raise SourceError(f"{tool.name} is not rendered; {next_step}")
