"""Expands `${variable}` expressions as Flux does after a build.

Source: Flux documentation, "Kustomization", section "Post build variable substitution".
"""

from __future__ import annotations

import re
from collections.abc import Callable
from fnmatch import fnmatchcase

from evenkeel.sources.model import SourceError

Lookup = Callable[[str], str | None]
"""Returns the value of a variable, an empty string if it is not set, or None if it can't be known."""

_MAX_DEPTH = 16
_MAX_EXPANDED_CHARACTERS = 2**22
_MAX_TRIMMED_CHARACTERS = 1024  # Trimming tries every prefix.
_TOKEN = re.compile(r"\$\$|\$\{|\}")
_EXPRESSION = re.compile(r"(#?)(\w+)(:[-=?+]|=|\^\^?|,,?|##?|%%?|/[/#%]?|:|\Z)(.*)", re.DOTALL)
_DEFAULT_OPERATORS = frozenset({"=", ":=", ":-", ":?", ":+"})  # Unlike a shell, Flux treats them all alike.
_CASE_OPERATORS: dict[str, Callable[[str], str]] = {
    "^": lambda value: value[:1].upper() + value[1:],
    "^^": str.upper,
    ",": lambda value: value[:1].lower() + value[1:],
    ",,": str.lower,
}
_TOO_LARGE = "its variables are nested too deeply or expand to too much text; simplify them"


def expand(text: str, lookup: Lookup, *, assume_defaults: bool = False) -> str:
    """Return `text` with its expressions replaced. `$$` is a dollar sign, and `$name` stays as it is.

    An expression whose variable can't be known becomes `${name}`, or its default if `assume_defaults` is true.

    Raises:
        SourceError: The result exceeds a limit.
    """
    levels: list[list[str]] = [[]]  # a stack: the output, and then the text so far of each `${` that is still open
    position = 0
    size = 0
    for token in _TOKEN.finditer(text):
        levels[-1].append(text[position : token.start()])
        position = token.end()
        if token[0] == "${":
            levels.append([])
        elif token[0] == "}" and len(levels) > 1:
            value = _evaluate("".join(levels.pop()), lookup, assume_defaults)
            levels[-1].append(value)
            size += len(value)
        else:
            levels[-1].append(token[0][0])
        if len(levels) > _MAX_DEPTH or size > _MAX_EXPANDED_CHARACTERS:
            raise SourceError(_TOO_LARGE)
    return "${".join("".join(level) for level in levels) + text[position:]


def _evaluate(expression: str, lookup: Lookup, assume_defaults: bool) -> str:
    """Return the value of `expression`, the text between `${` and `}`, or `${name}` if that can't be known."""
    parts = _EXPRESSION.fullmatch(expression)
    if parts is None:
        return f"${{{expression}}}"
    length_prefix, name, operator, argument = parts.groups()
    value = lookup(name)
    if operator in _DEFAULT_OPERATORS and (value is not None or assume_defaults):
        return value or argument
    # A remaining `${` stands for an unknown value, to which no operator can be applied.
    if value is None or (expression != name and "${" in value + argument):
        return f"${{{name}}}"
    return str(len(value)) if length_prefix else _apply(value, operator, argument)


def _apply(value: str, operator: str, argument: str) -> str:
    if operator in _CASE_OPERATORS:
        return _CASE_OPERATORS[operator](value)
    if operator == ":":
        return _substring(value, argument)
    if operator.startswith("/"):
        return _replace(value, operator, argument)
    return _trim(value, operator, argument) if operator else value


def _substring(value: str, argument: str) -> str:
    bounds = re.fullmatch(r"(-?\d{1,9})(?::(-?\d{1,9}))?", argument)
    if bounds is None:
        return value
    rest = value[int(bounds[1]) :]
    return rest[: int(bounds[2])] if bounds[2] else rest


def _replace(value: str, operator: str, argument: str) -> str:
    pieces = [re.sub(r"\\([/\\])", r"\1", piece) for piece in re.split(r"(?<!\\)/", argument, maxsplit=1)]
    old = pieces[0]
    new = "".join(pieces[1:])
    if operator == "/#":
        return new + value.removeprefix(old) if value.startswith(old) else value
    if operator == "/%":
        return value.removesuffix(old) + new if value.endswith(old) else value
    if operator == "//" and value.count(old) * len(new) > _MAX_EXPANDED_CHARACTERS:
        raise SourceError(_TOO_LARGE)
    return value.replace(old, new, -1 if operator == "//" else 1)


def _trim(value: str, operator: str, pattern: str) -> str:
    if max(len(value), len(pattern)) > _MAX_TRIMMED_CHARACTERS:
        raise SourceError(_TOO_LARGE)
    lengths = range(1, len(value) + 1)
    for length in reversed(lengths) if operator in {"##", "%%"} else lengths:
        if operator[0] == "#" and fnmatchcase(value[:length], pattern):
            return value[length:]
        if operator[0] == "%" and fnmatchcase(value[-length:], pattern):
            return value[:-length]
    return value
