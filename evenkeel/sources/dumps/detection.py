"""Decides, without parsing, whether paths hold a cluster dump, and finds its files."""

from __future__ import annotations

import os
import pkgutil
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from importlib import import_module
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MAX_MANIFESTS_MIB, MIB
from evenkeel.kube.snapshot.manifests import FILE_SUFFIXES
from evenkeel.sources.dumps import layouts

LAYOUTS: tuple[layouts.Layout, ...] = tuple(
    import_module(f"{layouts.__name__}.{module.name}").LAYOUT for module in pkgutil.iter_modules(layouts.__path__)
)
MAX_LAYOUT_DEPTH = 3
"""How many directories an archive and a tool may put around the root of a layout."""
REDIRECTED_SUFFIXES = ("", ".txt", ".log", ".out", ".dump")
"""The names that people give to the redirected output of kubectl, besides those of YAML and JSON files."""
REPOSITORY_FILES = frozenset({"Chart.yaml", "kustomization.yaml", "kustomization.yml", "Kustomization"})
FIXTURE_DIRECTORIES = frozenset({"test", "tests", "testdata", "fixtures", "examples", "docs", "node_modules", "vendor"})
_KUBECTL_OUTPUT = re.compile(rb'\{\s*"(kind|apiVersion)"|apiVersion: \S+\s+items:')
_POD_PHASE = re.compile(r"""phase"?: ?["']?(?:Running|Pending)""")
_WORKLOAD = re.compile(r"""kind"?: ?["']?(?:Deployment|StatefulSet|DaemonSet|HelmRelease|Application)\b""")
_LIST = re.compile(r'\nitems:|\n {2,4}"items":')
_UID = re.compile(r'uid"?:')


@dataclass
class DumpFiles:
    """The files of a possible dump.

    `objects` maps each file with objects to its path within the dump, which may name their kind and namespace.
    `manifests` are hand-written files beside them, which don't describe the cluster.
    """

    objects: dict[Path, Path] = field(default_factory=dict)
    manifests: list[Path] = field(default_factory=list)
    has_layout: bool = False


def read_text(file: Path) -> str:
    """Return the text of a file. Logs may hold invalid bytes.

    Raises:
        OSError: The file can't be read.
        LimitError: The file is too large.
    """
    content = bounded_file.read_regular_file(file, MAX_MANIFESTS_MIB.value * MIB)
    if content is None:
        raise MAX_MANIFESTS_MIB.exceeded(f"{file} is larger than")
    return bounded_file.decode(content, "replace").replace("\r\n", "\n")


def find_dump(paths: Sequence[Path], stdin_text: str | None) -> DumpFiles | None:
    """Return the files of the dump that the input holds, or None if the input is not a dump.

    The input is a dump if it has a layout, which is the directory tree that a known tool writes. Without one, it must
    have more Running or Pending pods than hand-written workloads, and each hand-written file must be beside a file with
    pods. A Git repository is never a dump, and neither is a directory without a layout that has a chart or a
    kustomization.

    Raises:
        LimitError: A file is too large.
    """
    dump = DumpFiles()
    loose_files: dict[Path, Path] = {}
    for path in paths:
        if not path.is_dir():
            loose_files[path] = Path(path.name)
        elif os.path.lexists(path / ".git"):  # or a change could replace a whole repository with a made-up dump
            return None
        elif roots := list(_layout_roots(path, MAX_LAYOUT_DEPTH)):
            dump.has_layout = True
            for root, layout in roots:
                dump.objects |= {file: file.relative_to(root) for file in _layout_files(root, layout)}
        else:
            for file in _files(path):
                if file.name in REPOSITORY_FILES:
                    return None
                loose_files[file] = file.relative_to(path)
    pod_count = len(_POD_PHASE.findall(stdin_text or ""))
    if not (dump.has_layout or pod_count or any(_POD_PHASE.search(_text_or_empty(file)) for file in loose_files)):
        return None  # fast path for manifests
    manifest_count = _count_manifests(stdin_text or "", pod_count) if pod_count else 0
    pod_directories = set()
    for file, relative in loose_files.items():
        text = _text_or_empty(file)
        pods = len(_POD_PHASE.findall(text)) if FIXTURE_DIRECTORIES.isdisjoint(relative.parts[:-1]) else 0
        manifests = _count_manifests(text, pods)
        pod_count += pods
        manifest_count += manifests
        if pods:
            pod_directories.add(file.parent)
        if manifests and not pods:
            dump.manifests.append(file)
        else:
            dump.objects[file] = relative
    is_repository = any(file.parent not in pod_directories for file in dump.manifests)
    return dump if dump.has_layout or (pod_count > manifest_count and not is_repository) else None


def exported_files(files: Sequence[Path], top: Path) -> DumpFiles:
    """Return those files of a repository that a dump wrote, if one of them has running pods.

    These are the files of a known tool's directory layout around the pods, and all lists that were exported from a
    cluster. Such a list has a `resourceVersion`, and also a `uid` if it has workloads.
    """
    with_pods = [file for file in files if _POD_PHASE.search(_text_or_empty(file))]
    directories = {parent for file in with_pods for parent in file.parents if parent.is_relative_to(top)}
    dump = DumpFiles()
    for root, layout in (found for directory in sorted(directories) for found in _layout_roots(directory, 0)):
        dump.objects |= {file: file.relative_to(root) for file in _layout_files(root, layout)}
        dump.has_layout = True
    for file in files if with_pods else ():
        text = _text_or_empty(file) if file not in dump.objects else ""
        is_exported_list = (
            _LIST.search(text) and (_UID.search(text) or not _WORKLOAD.search(text)) and "resourceVersion" in text
        )
        if is_exported_list:
            dump.objects[file] = file.relative_to(top)
    return dump


def _text_or_empty(file: Path) -> str:
    """Return the text of a file. An error is reported when the file is read for its objects."""
    try:
        return read_text(file)
    except OSError:
        return ""


def _count_manifests(text: str, pod_count: int) -> int:
    """Estimate how many workloads in a text are hand-written, and not exported from a cluster.

    In a text without pods, all are, unless it has a `uid` or `resourceVersion`. In one with pods, each `uid` accounts
    for one mention of a workload's kind, and each pod for two more, because it may name two owners without a uid.
    """
    workload_count = len(_WORKLOAD.findall(text))
    if workload_count and not pod_count:
        return 0 if _UID.search(text) or "resourceVersion" in text else workload_count
    return workload_count and max(0, workload_count - len(_UID.findall(text)) - 2 * pod_count)


def _layout_roots(directory: Path, depth: int) -> Iterator[tuple[Path, layouts.Layout]]:
    """Yield each directory that a known dump tool wrote, with its layout, at most `depth` levels below `directory`.

    A dump inside a repository is taken for a test fixture. The search therefore does not descend from a directory that
    has `.git` or YAML files, and yields nothing from one whose other subdirectories have hand-written manifests.
    """
    for layout in LAYOUTS:
        if any(next(directory.glob(marker), None) for marker in layout.markers):
            yield directory, layout
            return
    _, folders, names = next(os.walk(directory), ("", [], []))
    if depth and ".git" not in (*folders, *names) and not any(name.endswith((".yaml", ".yml")) for name in names):
        subdirectories = [directory / name for name in sorted(folders) if name[0] != "."]
        roots = {
            path: list(_layout_roots(path, depth - 1))
            for path in subdirectories
            if path.name not in FIXTURE_DIRECTORIES and not path.is_symlink()
        }
        other_files = (file for path in subdirectories if not roots.get(path) for file in _files(path))
        if any(roots.values()) and not any(map(_is_hand_written, other_files)):
            yield from (root for of_path in roots.values() for root in of_path)


def _is_hand_written(file: Path) -> bool:
    return file.name in REPOSITORY_FILES or _count_manifests(_text_or_empty(file), 0) > 0


def _layout_files(root: Path, layout: layouts.Layout) -> Iterator[Path]:
    for pattern in layout.objects:
        for directory in sorted(root.glob(pattern)):
            if directory.resolve().is_relative_to(root.resolve()):
                yield from (file for file in _files(directory) if file.suffix in FILE_SUFFIXES)


def _files(directory: Path) -> Iterator[Path]:
    """Yield the files that may hold objects, in order. Links, which may lead anywhere, are skipped."""
    for parent, folders, names in os.walk(directory):
        folders[:] = sorted(name for name in folders if name[0] != "." and name != "__MACOSX")
        for name in sorted(names):
            suffix = os.path.splitext(name)[1]  # noqa: PTH122 - a Path for each file of a repository is slow
            if name[0] == "." or suffix not in (*FILE_SUFFIXES, *REDIRECTED_SUFFIXES):
                continue
            file = Path(parent, name)
            if file.is_symlink() or not file.is_file():
                continue
            if suffix in FILE_SUFFIXES or name in REPOSITORY_FILES or _is_kubectl_output(file):
                yield file


def _is_kubectl_output(file: Path) -> bool:
    try:
        with bounded_file.open_regular_file(file) as content:
            head = bounded_file.decode(content.read(200), "replace").encode()
    except OSError:
        return False
    return _KUBECTL_OUTPUT.match(head) is not None and file.name != "logs.txt"
