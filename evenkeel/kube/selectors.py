"""Evaluates label selectors as the API server and the controllers do."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import msgspec

from evenkeel.kube.objects.pod import LabelSelector, Requirement


def label_selector(value: Any) -> LabelSelector | None:
    """Convert unstructured data to a LabelSelector, or return None if it is absent or invalid."""
    if not isinstance(value, dict):
        return None
    try:
        return msgspec.convert(value, LabelSelector)
    except msgspec.ValidationError:
        return None


def matches_map(selector: Mapping[str, str] | None, labels: Mapping[str, str]) -> bool:
    """Return whether a Service's selector matches `labels`. An absent or empty selector matches nothing.

    Source: Kubernetes documentation, "Service", section "Services without selectors".
    """
    return bool(selector) and (selector or {}).items() <= labels.items()


def matches(selector: LabelSelector | None, labels: Mapping[str, str]) -> bool:
    """Return whether `labels` meet all requirements. An absent selector matches nothing, an empty one everything.

    Source: Kubernetes documentation, "Labels and Selectors".
    """
    if selector is None:
        return False
    if selector.match_labels and not selector.match_labels.items() <= labels.items():
        return False
    return not selector.match_expressions or all(matches_requirement(r, labels) for r in selector.match_expressions)


def matches_requirement(requirement: Requirement, labels: Mapping[str, str]) -> bool:
    """Return whether `labels` meet one In, NotIn, Exists or DoesNotExist expression.

    Source: Kubernetes documentation, "Labels and Selectors".
    """
    values = requirement.values or ()
    match requirement.operator:
        case "In":
            return requirement.key in labels and labels[requirement.key] in values
        case "NotIn":  # an absent key is not in any list
            return labels.get(requirement.key) not in values
        case "Exists":
            return requirement.key in labels
        case "DoesNotExist":
            return requirement.key not in labels
    return False  # the API server refuses other operators


def matches_or_absent(selector: LabelSelector | None, labels: Mapping[str, str]) -> bool:
    """Return whether the selector matches `labels` or is absent, which for a webhook means all objects."""
    return selector is None or matches(selector, labels)
