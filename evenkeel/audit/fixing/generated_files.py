"""Recognizes generated files. A fix in such a file would be lost the next time that the file is generated."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from pathlib import Path

from evenkeel.base.inputs import bounded_file

_HEADER = re.compile(r"(?:(?:#.*|---.*|[ \t\r]*)\n)*")
_NOTICE = re.compile(
    r"^#.*(do(n't| not) (edit|modify)|auto-?generated|automatically generated|"
    r"generated (by|from|with|file)|@generated)",
    re.IGNORECASE | re.MULTILINE,
)
_HELM_OUTPUT = re.compile(r"^# Source: (\S+?)/templates/", re.MULTILINE)
_NAME = re.compile(r"(^|[._-])(generated|rendered)\.|\.gen\.")
_GENERATED_ATTRIBUTE = {
    "linguist-generated": True,
    "linguist-generated=true": True,
    "linguist-generated=false": False,
    "-linguist-generated": False,
}


def source(file: Path, text: str, root: Path) -> str:
    """Return where to make a change instead of in `file`, or an empty string if the file is written by hand.

    The evidence is the file's name, the comments at the start of its `text`, and each .gitattributes up to `root`.
    """
    if file.name.startswith("gotk-"):
        return "a patch in the kustomization.yaml beside it, which `flux bootstrap` keeps"
    match = _HEADER.match(text)
    header = match[0] if match else ""
    if chart := _HELM_OUTPUT.search(header):
        return f"the values of chart {chart[1]}, and render it again"
    if _NOTICE.search(header) or (text and (_NAME.search(file.name) or _has_generated_attribute(file, root))):
        return "what it is generated from, and generate it again"
    return ""


def _has_generated_attribute(file: Path, root: Path) -> bool:
    """Return whether a .gitattributes file marks `file` as generated.

    The last matching line of the innermost such file decides. Source: Git documentation, "gitattributes".
    """
    for directory in (parent for parent in file.parents if parent.is_relative_to(root)):
        attributes_file = directory / ".gitattributes"
        if not attributes_file.is_file() or attributes_file.is_symlink():
            continue
        for line in reversed(bounded_file.read_text(attributes_file).splitlines()):
            pattern, *attributes = line.split() or [""]
            subject = file.relative_to(directory).as_posix() if "/" in pattern else file.name
            values = [_GENERATED_ATTRIBUTE[attribute] for attribute in attributes if attribute in _GENERATED_ATTRIBUTE]
            if values and fnmatchcase(subject, pattern.lstrip("/")):
                return values[-1]
    return False
