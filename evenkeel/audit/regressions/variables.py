"""Finds invalid field values that pass validation only because a change writes them as variables.

A field with a `${variable}` is not validated, because a deployment tool may substitute the variable. If the base has no
such field, nothing shows that the repository uses such a tool, so the new fields are reported.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from evenkeel.audit.regressions.pairing import objects_by_reference
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.wording import relative_path
from evenkeel.kube.objects.base import FieldError, Object
from evenkeel.sources.model import Environment


def first_variables(base: Iterable[Environment], new: Environment) -> Iterator[Difference]:
    """Yield the fields that are invalid unless they are substituted, if the base has no such field."""
    if any(next(_unsubstituted(environment), None) for environment in base):
        return
    for obj, error in _unsubstituted(new):
        yield unevaluated(
            obj.reference,
            f"{obj.reference}: {error.path} {error.message}, and the API server rejects it as it is",
            SourceLine(file=relative_path(obj.file), line=obj.line or 1),
            "write the value, or define the variable in the repository",
        )


def _unsubstituted(environment: Environment) -> Iterator[tuple[Object, FieldError]]:
    for obj in objects_by_reference(environment).values():
        yield from ((obj, error) for error in obj.errors or () if error.has_variable)
