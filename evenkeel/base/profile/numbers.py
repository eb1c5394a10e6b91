"""Reads the numbers and durations of a policy as people mean them.

PyYAML follows YAML 1.1, where `030` is 24 and `1:30` is 90. Manifests keep that reading, because Kubernetes has it.
"""

from __future__ import annotations

import re

import yaml

from evenkeel.base.timing.durations import duration_s

_TAG = "tag:yaml.org,2002:"
_PASSED_ON = ("set", "substitute")  # Helm and Flux get these values as they are written


def reinterpret(node: yaml.Node, keys: tuple[str, ...] = ()) -> None:
    """Make leading zeros decimal, base 60 a text, and durations the seconds that their keys hold, in place."""
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            reinterpret(value, (*keys, str(key.value)))
    elif isinstance(node, yaml.SequenceNode):
        for item in node.value:
            reinterpret(item, keys)
    else:
        _reinterpret_scalar(node, keys)


def _reinterpret_scalar(node: yaml.Node, keys: tuple[str, ...]) -> None:
    is_passed_on = keys[:1] == ("environments",) and any(key in _PASSED_ON for key in keys[2:])
    is_number = node.tag in (f"{_TAG}int", f"{_TAG}float")
    is_plain = isinstance(node, yaml.ScalarNode) and not node.style
    zeros = re.fullmatch(r"([-+]?)0[0_]*([0-9][0-9_]*)", node.value) if is_plain else None
    if (is_number and ":" in node.value) or (zeros and is_passed_on):
        node.tag = f"{_TAG}str"
    elif zeros and (is_number or _holds_seconds(keys) or keys[:1] in (("tiers",), ("behavior",))):  # 08 is a text
        node.tag, node.value = f"{_TAG}int", zeros[1] + zeros[2]
    elif (
        not is_number and not is_passed_on and _holds_seconds(keys) and (seconds := duration_s(node.value)) is not None
    ):
        node.tag, node.value = f"{_TAG}float", repr(seconds)


def _holds_seconds(keys: tuple[str, ...]) -> bool:
    """Return whether the value at a path of keys is a number of seconds."""
    if keys[:1] == ("budgets",):
        return keys[-1] != "failed-percent"
    return any(key.endswith("_s") for key in keys[-1:]) and keys[0] not in ("addresses", "environments")
