"""Finds the comments in YAML text, which the parser drops."""

from __future__ import annotations

import yaml


def find(text: str) -> dict[int, str]:
    """Return the comments of a valid document, each with its `#`, by their line from 0."""
    comments = {}
    line = end = 0
    for token in yaml.scan(text, Loader=yaml.SafeLoader):
        assert token.start_mark is not None
        assert token.end_mark is not None
        for offset, between_tokens in enumerate(text[end : token.start_mark.index].split("\n")):
            if "#" in between_tokens:
                comments[line + offset] = between_tokens[between_tokens.index("#") :].rstrip()
        if token.end_mark.index >= end:
            line, end = token.end_mark.line, token.end_mark.index
    return comments


def carry_over(old: str, new: str) -> str:
    """Return the text `new`, preceded by those comments of `old` that it lacks."""
    present = set(find(new).values())
    return "".join(f"{comment}\n" for comment in find(old).values() if comment not in present) + new
