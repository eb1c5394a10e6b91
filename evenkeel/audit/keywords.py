"""The keywords that controls search for in free text.

When a snapshot is saved, these keywords are kept in its free text, and all other words are redacted.
"""

from __future__ import annotations

import ast
import hashlib
import json
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path

import evenkeel
from evenkeel.audit import suites
from evenkeel.kube.snapshot.redaction import WORD_PATTERN
from evenkeel.model.software.catalogue import search_terms

_PLAIN_WORD = re.compile(r"[A-Za-z][A-Za-z0-9]*(?:[_-][A-Za-z0-9]+)*")
_REGEX_ESCAPE = re.compile(r"\\[A-Za-z]")
_OPTIONAL_PART = re.compile(r"\(([\w-]+)\)\?|(\w)\?")


def control_keywords(custom_suite_dirs: Iterable[Path] = ()) -> frozenset[str]:
    """Return all words in the string literals of the controls and of the engine, and in the catalogue of products.

    Anything that a control or a recognizer searches for occurs there, in whichever package it is, so no list has to be
    maintained. The first call in an installation takes a few seconds.
    """
    return _built_in_keywords().union(*map(_words_of_code, custom_suite_dirs))


@cache
def _built_in_keywords() -> frozenset[str]:
    return (
        _cached_words_of_code(Path(evenkeel.__path__[0])) | _words_of_code(suites.SUITES_DIR) | _words(search_terms())
    )


def _cached_words_of_code(folder: Path) -> frozenset[str]:
    """Return the words in the string literals of `folder`, from a cache file if the code has not changed.

    The cache is in `__pycache__`, so that only someone who can change the code can change which words are not redacted.
    """
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sorted(folder.rglob("*.py")))).hexdigest()
    cache_file = folder / "__pycache__" / "keywords.cache"
    with suppress(OSError, ValueError, KeyError):  # also while another process is writing it
        return frozenset(json.loads(cache_file.read_bytes())[digest])
    words = _words_of_code(folder)
    with suppress(OSError):
        cache_file.write_text(json.dumps({digest: sorted(words)}))
    return words


def _words_of_code(folder: Path) -> frozenset[str]:
    trees = (ast.parse(file.read_text(encoding="utf-8")) for file in folder.rglob("*.py"))
    return _words({text for tree in trees for text in _string_literals(tree)})


def _words(texts: Iterable[str]) -> frozenset[str]:
    """Return the words of some texts, which may be regular expressions: `inf(inity)?` has "inf" and "infinity"."""
    text = "\n".join(texts)
    unescaped = _REGEX_ESCAPE.sub(" ", text)
    variants = (text, _OPTIONAL_PART.sub("", unescaped), _OPTIONAL_PART.sub(r"\1\2", unescaped))
    return frozenset(WORD_PATTERN.findall(text)).union(*map(_PLAIN_WORD.findall, variants))


def _string_literals(tree: ast.Module) -> Iterator[str]:
    """Yield the module's string literals, except the docstrings of modules, classes, functions and attributes."""
    docstring_ids = set()
    for node in ast.walk(tree):  # a statement comes before its value
        if isinstance(node, ast.Expr):
            docstring_ids.add(id(node.value))
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in docstring_ids:
            yield node.value
