"""Parses the text of a dump into lists of objects with their line numbers. An invalid item does not affect the rest."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.base.inputs.json_stream import JsonValue, json_values, without_logs
from evenkeel.kube import decode, unstructured
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL_KINDS, by_api
from evenkeel.kube.kubernetes_yaml import load_documents, split_documents
from evenkeel.kube.objects.base import Kind, Object
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.snapshot.manifests import yaml_problem

REDACTED = "***HIDDEN***"
"""What troubleshoot.sh puts in place of a value, also where that makes the YAML or JSON invalid."""
_PLAIN_REDACTED = "(hidden)"
_BARE_REDACTED_JSON = re.compile(r'(?<=": )\*\*\*HIDDEN\*\*\*(?=,?\n)')
_KUBECTL_COMMAND = re.compile(r"\s*([^\s#{\[][^\n]{0,80}[$#%>] +|[$%>] )?(kubectl|k|oc) ([^\n]{0,200} )?get .*")
_JSON_START = re.compile(r'\s*(\{\s*["}]|\[|null\s*$)')
_JSON_FIRST_ITEM = re.compile(r'(?:\A|"items": )\[(\n[ \t]+\{)\n')
_YAML_ITEMS = re.compile(r"^items:\n(?=- )", re.MULTILINE)
_YAML_AFTER_ITEMS = re.compile(r"\n(?=[^\s#-])")
_YAML_ITEM_KIND = re.compile(r"^[- ] kind: (\w+)$", re.MULTILINE)
_YAML_ALIAS = re.compile(r"[:-] \*\w+\n")
_KIND_NAMES = frozenset(kind.name for kind in ALL_KINDS)
_SHORT_NAMES = {
    "pdb": "poddisruptionbudgets",
    "hpa": "horizontalpodautoscalers",
    "pvc": "persistentvolumeclaims",
    "pv": "persistentvolumes",
    "sts": "statefulsets",
    "svc": "services",
    "crd": "customresourcedefinitions",
}
_BUILT_IN = {name: kind for kind in ALL_KINDS if not kind.optional for name in (kind.plural, kind.name.lower())}
_KINDS_BY_FILE_NAME = {
    **_BUILT_IN,
    **{f"{short}{suffix}": _BUILT_IN[plural] for short, plural in _SHORT_NAMES.items() for suffix in ("", "s")},
    **{f"{kind.plural}.{kind.group}".replace("-", ""): kind for kind in ALL_KINDS},
}


@dataclass
class Listing:
    """One List of a dump, or one object by itself.

    `path` is the place of its file within the dump. `kind` is set if the list is known to be of one kind, so that an
    empty one shows that there are no such objects. `newest` is the latest timestamp of something that has happened.
    """

    path: Path
    kind: Kind | None = None
    is_list: bool = True
    objects: list[Object] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)
    newest: str = ""
    is_broken_json: bool = False


def parse(text: str, file: str, path: Path) -> list[Listing]:
    """Return the lists in the text of `file`, whose place within the dump is `path`."""
    if command := _KUBECTL_COMMAND.match(text):  # copied from a terminal together with its output
        text = "\n" * command[0].count("\n") + text[command.end() :]
    text = without_logs(text)
    if file.lower().endswith(".json") or _JSON_START.match(text):
        listings = list(_json_listings(_BARE_REDACTED_JSON.sub(f'"{REDACTED}"', text), file, path))
    else:
        pieces = split_documents(text.replace(REDACTED, _PLAIN_REDACTED))
        listings = [listing for piece, line in pieces for listing in _yaml_listings(piece, line, file, path)]
    # Errors don't matter in a file of Events, or in one that shows no sign of Kubernetes objects.
    is_irrelevant = "events" in (path.stem, path.parent.name) or ("metadata" not in text and not _kind_in_path(path))
    return [listing for listing in listings if not listing.problems or not is_irrelevant]


def _json_listings(text: str, file: str, path: Path) -> Iterator[Listing]:
    try:
        for document in json_values(text):
            yield _listing(document.value, document.line, _json_item_lines(text, document), file, path)
    except json.JSONDecodeError as error:
        listing = _broken(Problem(file=file, line=error.lineno, message=f"broken JSON: {error.msg}"), path)
        listing.is_broken_json = True
        yield listing


def _json_item_lines(text: str, document: JsonValue) -> list[int]:
    """Return the line number at which each item of an indented JSON list starts.

    The text is split at each `{` that begins a line with the same indentation as the first item.
    """
    content = text[document.start : document.end]
    first_item = _JSON_FIRST_ITEM.search(content)
    lines = []
    line = document.line
    for preceding in content.split(first_item[1])[:-1] if first_item else ():
        line += preceding.count("\n") + 1
        lines.append(line)
    return lines


def _yaml_listings(text: str, first: int, file: str, path: Path) -> Iterator[Listing]:
    """Yield the listing of one YAML document, which starts at line `first` of `file`.

    A whole List may be too large to parse. Its `items` are therefore cut out of the text and parsed one by one, unless
    the document has YAML aliases, which may refer from one item to another.
    """
    items_key = None if _YAML_ALIAS.search(text) else _YAML_ITEMS.search(text)
    after_items = items_key and _YAML_AFTER_ITEMS.search(text, items_key.end())
    items_end = after_items.end() if after_items else len(text)
    without_items = f"{text[: items_key.end()]}{text[items_end:]}" if items_key else text
    try:
        documents = list(load_documents(without_items, first))
    except yaml.YAMLError as error:
        yield _broken(yaml_problem(error, file, "", first), path)
        return
    for document, line in documents:
        listing = _listing(document, line, [], file, path)
        is_of_other_kind = listing.kind is None and unstructured.text(document, "kind") not in ("", "List")
        if items_key and not is_of_other_kind:
            _add_yaml_items(
                listing, text[items_key.end() : items_end], first + text.count("\n", 0, items_key.end()), file
            )
            # kubectl prints `apiVersion` before the items, and `kind` after them.
            if unstructured.text(document, "apiVersion") and not unstructured.text(document, "kind"):
                listing.problems.append(Problem(file=file, line=line, message="the List is cut off: it has no kind"))
        yield listing


def _add_yaml_items(listing: Listing, text: str, line: int, file: str) -> None:
    """Parse the items in `text`, which starts at `line`, one by one into the listing. Unknown kinds are skipped."""
    for item in f"\n{text}".split("\n- ")[1:]:
        item_text = f"  {item}\n"
        kind = _YAML_ITEM_KIND.search(item_text)
        if kind is None or kind[1] in _KIND_NAMES:
            try:
                for raw, _ in load_documents(item_text, line):
                    _add_object(listing, raw, file, line)
            except yaml.YAMLError as error:
                kind_name = kind[1] if kind else listing.kind.name if listing.kind else ""
                listing.problems.append(msgspec.structs.replace(yaml_problem(error, file, "", line), kind=kind_name))
        line += item_text.count("\n")


def _broken(problem: Problem, path: Path) -> Listing:
    kind = _kind_in_path(path)
    return Listing(path, is_list=False, problems=[msgspec.structs.replace(problem, kind=kind.name if kind else "")])


def _listing(document: Any, line: int, item_lines: list[int], file: str, path: Path) -> Listing:
    """Return the objects of a parsed document, which is a Kubernetes List, a bare array of objects, or one object.

    If the document does not say which kind it holds, the kind is guessed from `path`. `item_lines` has the line of each
    item. If it does not match the items, all get the `line` of the document.
    """
    kind_name = unstructured.text(document, "kind")
    is_list_object = (
        isinstance(document, dict) and "items" in document and (not kind_name or kind_name.endswith("List"))
    )
    if not is_list_object and not isinstance(document, list):
        listing = Listing(path, None if kind_name else _kind_in_path(path), is_list=False)
        _add_object(listing, document, file, line)
        return listing
    items = document["items"] if is_list_object else document
    items = items if isinstance(items, list) else []
    if not all(isinstance(item, dict) and "metadata" in item for item in items) and not is_list_object:
        return Listing(path, is_list=False)  # such as the error messages of a collector
    if kind_name in ("", "List"):
        listing = Listing(path, _kind_in_path(path))
    else:
        listing = Listing(path, by_api(unstructured.text(document, "apiVersion"), kind_name.removesuffix("List")))
    lines = item_lines if len(item_lines) == len(items) else [line] * len(items)
    for item, item_line in zip(items, lines, strict=True):
        _add_object(listing, item, file, item_line)
    return listing


def _kind_in_path(path: Path) -> Kind | None:
    """Return the kind after which a file or its directory is named, such as `pdb.yaml` or `pods/default.json`."""
    if path.stem.endswith("-errors"):
        return None
    names = (name.lower().replace("-", "").replace("_", "") for name in (path.stem, path.parent.name))
    return next((_KINDS_BY_FILE_NAME[name] for name in names if name in _KINDS_BY_FILE_NAME), None)


def _add_object(listing: Listing, raw: Any, file: str, line: int) -> None:
    """Decode an object into the listing, or add a problem. One without a name or of an unknown kind is skipped.

    An item of a list may omit its `kind` and `apiVersion`, and then has those of the listing.
    """
    if not unstructured.text(raw, "metadata.name"):
        return
    listing.newest = max(listing.newest, *_timestamps(raw))
    kind_name = unstructured.text(raw, "kind")
    kind = listing.kind
    if kind_name and (kind is None or kind_name != kind.name or raw.get("apiVersion")):
        kind = by_api(unstructured.text(raw, "apiVersion"), kind_name)
    if kind is None:
        return
    try:
        obj = _decode(kind, raw)
    except msgspec.ValidationError as error:
        listing.problems.append(decode.validation_problem(kind.name, raw | {"kind": kind.name}, error, file, line))
        return
    except RecursionError:
        listing.problems.append(Problem(kind=kind.name, file=file, line=line, message="nested too deeply to be read"))
        return
    if isinstance(obj, Secret):
        obj.metadata.annotations = None  # some tools keep a copy of the data there
    obj.file = file
    obj.line = line
    listing.objects.append(obj)


def _decode(kind: Kind, raw: dict[str, Any]) -> Object:
    try:
        return decode.from_dict(kind, raw)
    except msgspec.ValidationError:
        return decode.from_dict(kind, _without_redacted(raw))


def _without_redacted(value: Any) -> Any:
    """Replace redacted values by null, because they are strings even where the field is a number or a list."""
    if isinstance(value, dict):
        return {key: _without_redacted(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_without_redacted(item) for item in value]
    return None if value in (REDACTED, _PLAIN_REDACTED) else value


def _timestamps(raw: dict[str, Any]) -> Iterator[str]:
    yield unstructured.text(raw, "metadata.creationTimestamp")
    yield unstructured.text(raw, "lastTimestamp")
    yield unstructured.text(raw, "spec.renewTime")
    for condition in unstructured.mappings(raw, "status.conditions"):
        yield unstructured.text(condition, "lastHeartbeatTime") or unstructured.text(condition, "lastTransitionTime")
