"""Provides the state and helpers that the generators of an ApplicationSet share."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from evenkeel.base.inputs.limits import MAX_GITOPS_RESOURCES
from evenkeel.kube.selectors import label_selector, matches
from evenkeel.kube.unstructured import get_nested, mapping, text
from evenkeel.sources.gitops.installer import Context
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError


@dataclass
class Generation:
    """The evaluation of one ApplicationSet. `result` collects its Applications, gaps and inputs."""

    application_set: Document
    context: Context
    result: Rendered = field(default_factory=Rendered)
    generator_runs: int = 0

    @property
    def go_template(self) -> bool:
        """Whether templates are Go templates, whose parameters are nested."""
        return get_nested(self.application_set.content, "spec.goTemplate") is True

    def add_gap(self, reason: str) -> None:
        """Record that some Applications are missing or may differ."""
        gap = self.application_set.gap(reason)
        if gap not in self.result.gaps:
            self.result.gaps.append(gap)

    def shaped(self, parameters: Manifest) -> Manifest:
        """Return nested parameters in the shape that the templates expect."""
        return parameters if self.go_template else flatten(parameters)


def check_count(count: int) -> None:
    """Limit the fan-out of generators.

    Raises:
        SourceError: `count` is above the limit.
    """
    if count > MAX_GITOPS_RESOURCES.value:
        raise SourceError(str(MAX_GITOPS_RESOURCES.exceeded("it generates more than")))


def flatten(parameters: Manifest) -> dict[str, str]:
    """Return the scalars of nested parameters by their dotted paths, such as `cluster.zones.0`."""
    return dict(_scalars(parameters, ()))


def is_selected(generator: Manifest, labels: dict[str, str]) -> bool:
    """Return whether the `selector` of a generator matches. An absent one does.

    Raises:
        SourceError: The selector is invalid.
    """
    fields = mapping(generator, "selector")
    selector = label_selector(fields | {"matchLabels": flatten(mapping(fields, "matchLabels"))})
    if selector is None:
        raise SourceError("the selector of a generator is not valid; correct it")
    return matches(selector, labels)


def _scalars(value: Any, path: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _scalars(item, (*path, str(key)))
    else:
        yield ".".join(path), text(value)
