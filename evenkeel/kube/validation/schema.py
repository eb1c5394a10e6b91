"""Joins the OpenAPI schema of the built-in kinds with the rules for their fields. Types are prepared on first use.

`python -m benchmarks.validation schema RELEASE` writes schema.json. There, a field has a scalar type, the name of
another type, or `=A|B` for an enum. The prefix `[]` makes it a list of those, and `{}` a map.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cache
from importlib import resources

import msgspec

from evenkeel.kube.validation import fields, formats
from evenkeel.kube.validation.formats import Check
from evenkeel.kube.validation.object_rules import OBJECT_RULES
from evenkeel.kube.validation.pod_rules import POD_RULES
from evenkeel.kube.validation.rules import Rule


class Schema(msgspec.Struct):
    """The content of schema.json: the type of each `apiVersion kind`, and the fields of each type."""

    release: str
    kinds: dict[str, str]
    types: dict[str, dict[str, str]]


@dataclass(frozen=True, slots=True)
class Shape:
    """What a value must be: a scalar, a list or map of `item`, or an object of the type `type_name`."""

    python_types: tuple[type, ...]
    description: str
    zero: object = None  # what null means in a list or map
    decode_error: Check | None = None  # returns why a value of the right type still cannot be decoded, or ""
    checks: tuple[Check, ...] = ()  # for a map, these apply to the keys
    item: Shape | None = None
    type_name: str = ""
    validated: bool = True  # see `fields.ONLY_DECODED`

    @property
    def is_string(self) -> bool:
        """Whether the value can only be a string, as base64 data and timestamps are, but quantities are not."""
        return self.python_types == (str,)


@dataclass(frozen=True, slots=True)
class ObjectType:
    """The fields of a type, those that it requires, and the rule that relates them."""

    fields: dict[str, Shape]
    required: list[str]
    rule: Rule | None


_INT32 = formats.between(-(2**31), 2**31 - 1)
ANYTHING = Shape((), "anything")
_SCALARS: dict[str, tuple[tuple[type, ...], str, object, Check | None]] = {
    "string": ((str,), "a string", "", None),
    "boolean": ((bool,), "true or false", False, None),
    "int32": ((int,), "an integer", 0, _INT32),
    "int64": ((int,), "an integer", 0, formats.between(-(2**63), 2**63 - 1)),
    "int-or-string": ((int, str), "an integer or a string", 0, lambda v: _INT32(v) if isinstance(v, int) else ""),
    "quantity": ((str, int, float), "a quantity", 0, formats.quantity),
    "base64": ((str,), "a string", "", formats.base64),
    "time": ((str,), "a string", "", formats.timestamp),
}


@cache
def schema() -> Schema:
    """Return the schema that is shipped with Evenkeel."""
    return msgspec.json.decode(resources.files(__package__).joinpath("schema.json").read_bytes(), type=Schema)


@cache
def object_type(name: str, validated: bool) -> ObjectType:
    """Return the type with this name. Unless it is `validated`, only the types of its fields are checked."""
    shapes = {}
    for field, spelling in schema().types[name].items():
        if validated and fields.ONLY_DECODED.isdisjoint((field, f"{name}.{field}")):
            checks = (table.get(name, {}).get(field) for table in (fields.VALUES, fields.KEYS))
            shapes[field] = _shape(spelling, True, *checks)
        else:
            shapes[field] = _shape(spelling, False)
    if not validated:
        return ObjectType(shapes, [], None)
    return ObjectType(shapes, fields.REQUIRED.get(name, "").split(), POD_RULES.get(name) or OBJECT_RULES.get(name))


def _shape(
    spelling: str, validated: bool, check: Check | None = None, key_check: Check | None = None, *, in_list: bool = False
) -> Shape:
    """Return the shape for a field's type as schema.json spells it, such as `[]core.Container`.

    `check` applies to a scalar, or to each scalar in a list or map, and `key_check` to the keys of a map. Unless the
    field is `validated`, an enum accepts any string.
    """
    if spelling == "any":
        return ANYTHING
    if spelling.startswith("[]"):
        return Shape((list,), "a list", [], item=_shape(spelling[2:], validated, check, in_list=True))
    if spelling.startswith("{}"):
        key_checks = (key_check,) if key_check else ()
        return Shape((dict,), "a mapping", {}, checks=key_checks, item=_shape(spelling[2:], validated, check))
    if spelling in schema().types:
        return Shape((dict,), "a mapping", {}, type_name=spelling, validated=validated)
    checks = [check] if check else []
    if spelling.startswith("="):
        # An empty string selects the default of a field, but an entry of a list has none.
        values = spelling[1:].split("|") + ([] if in_list else [""])
        checks += [formats.one_of(*values)] if validated else []
        spelling = "string"
    return Shape(*_SCALARS[spelling], checks=tuple(checks))
