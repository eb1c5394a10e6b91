"""Applies the `postBuild` section of a Flux Kustomization to what it has built."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

import yaml

from evenkeel.base.inputs.limits import MAX_RENDER_MIB, MIB
from evenkeel.kube.kubernetes_yaml import load_documents
from evenkeel.kube.unstructured import mapping, mappings, parse_embedded_yaml, text
from evenkeel.sources import unresolved
from evenkeel.sources.gitops import flux_envsubst
from evenkeel.sources.gitops.flux_data import Data, is_count_or_switch, read_data
from evenkeel.sources.gitops.installer import Context
from evenkeel.sources.model import Document, Manifest, Rendered, SourceError

_OPT_OUT_KEY = "kustomize.toolkit.fluxcd.io/substitute"
_UNLIMITED_WIDTH = 2**30


@dataclass(frozen=True)
class Variables:
    """The sources of variables, from the lowest precedence to the highest."""

    sources: list[Data]

    def lookup(self, name: str) -> str | None:
        """Return the value of a variable, an empty string if it is not set, or None if it can't be known."""
        for source in reversed(self.sources):
            if name in source.entries:
                value = source.entries[name]
                return None if value is None else value.replace("\n", "")
            if not source.complete:
                return None
        return ""

    def assume(self, name: str) -> str | None:
        """Return a best guess at a variable, which ignores that a source may have further, unknown keys.

        The result is the value in the last source that is known to have the variable, or None if there is none.
        """
        if not any(name in source.entries for source in self.sources):
            return None
        return Variables([replace(source, complete=True) for source in self.sources]).lookup(name)


@dataclass
class _Expander:
    """Expands the strings of one Kustomization, and limits how much they grow together."""

    added_characters: int = 0

    def expand(self, text: str, lookup: flux_envsubst.Lookup, *, assume_defaults: bool = False) -> str:
        if self.added_characters > MAX_RENDER_MIB.value * MIB:
            raise SourceError(str(MAX_RENDER_MIB.exceeded("its variables expand to more than")))
        expanded = flux_envsubst.expand(text, lookup, assume_defaults=assume_defaults)
        self.added_characters += len(expanded) - len(text)
        return expanded


def read_variables(kustomization: Document, context: Context) -> Variables:
    """Return the variables of a Kustomization. Later sources override earlier ones, and `substitute` overrides all.

    A value from a Secret stays a `${variable}` unless it is a small number or a boolean, so that no report shows it.

    Raises:
        MissingReferenceError: A ConfigMap or Secret may yet be rendered.
    """
    post_build = mapping(kustomization.content, "spec.postBuild")
    sources = []
    for reference in mappings(post_build, "substituteFrom"):
        data = read_data(reference, kustomization.namespace, context)
        if text(reference, "kind") == "Secret":
            data = replace(data, entries={name: _conceal(name, value) for name, value in data.entries.items()})
        sources.append(data)
    sources.append(Data({str(name): text(value) for name, value in mapping(post_build, "substitute").items()}))
    return Variables(sources)


def substitute(rendered: Rendered, variables: Variables) -> Rendered:
    """Return `rendered` with its variables replaced. Without any variable, Flux replaces nothing.

    A variable that can't be known takes its default if it has one. That is a gap if availability depends on it.
    """
    if all(source.complete and not source.entries for source in variables.sources):
        return rendered
    result = Rendered(gaps=list(rendered.gaps), inputs=rendered.inputs)
    expander = _Expander()
    for document in rendered.documents:
        try:
            result.extend(_substitute_document(document, variables, expander))
        except SourceError as error:
            result.gaps.append(document.gap(str(error)))
    return result


def _conceal(name: str, value: str | None) -> str | None:
    return value if value == "" or (value is not None and is_count_or_switch(value)) else f"${{{name}}}"


def _substitute_document(document: Document, variables: Variables, expander: _Expander) -> Rendered:
    """Return one object with its variables substituted, and a gap if its availability rests on a guess.

    The `certain` version has only the values that are known. If a source may have unknown keys, the `assumed` version
    is returned instead, which takes the visible values and the defaults of the expressions to be right.
    """
    metadata = mapping(document.content, "metadata")
    if any(mapping(metadata, field).get(_OPT_OUT_KEY) == "disabled" for field in ("labels", "annotations")):
        return Rendered([document])
    expand_certain = partial(expander.expand, lookup=variables.lookup)
    certain = replace(document, content=_substitute_value(document.content, expand_certain))
    # A nested Kustomization gets no guesses, because it would pass them on to its objects as known values.
    if all(source.complete for source in variables.sources) or document.kind == "Kustomization":
        return Rendered([certain])
    expand_assumed = partial(expander.expand, lookup=variables.assume, assume_defaults=True)
    assumed = replace(document, content=_substitute_value(document.content, expand_assumed))
    # If `assumed` still depends on an unknown value, a later step reports that gap.
    is_doubtful = assumed != certain and _depends_on_unknown(certain) and not _depends_on_unknown(assumed)
    gap = assumed.gap if document.kind in ("HelmRelease", "ConfigMap") else assumed.own_gap  # these hold Helm values
    return Rendered([assumed], [gap(unresolved.REASON)] if is_doubtful else [])


def _depends_on_unknown(document: Document) -> bool:
    """Return whether an unresolved variable may affect availability, in the object or in Helm values that it holds."""
    if document.kind == "HelmRelease":
        spec = mapping(document.content, "spec")
        post_renderers = mappings(spec, "postRenderers")
        patches = [patch for renderer in post_renderers for patch in mappings(renderer, "kustomize.patches")]
        parsed = [parse_embedded_yaml(text(patch, "patch")) for patch in patches]
        return unresolved.has_undecidable_values([spec.get("values"), *parsed])
    if document.kind == "ConfigMap":
        files = [text(value) for key, value in mapping(document.content, "data").items() if "values" in str(key)]
        return any(unresolved.has_undecidable_values(parse_embedded_yaml(file)) for file in files)
    return unresolved.is_undecidable(document)


def _substitute_value(value: Any, expand_text: Callable[[str], str]) -> Any:
    if isinstance(value, dict):
        return {expand_text(str(key)): _substitute_value(item, expand_text) for key, item in value.items()}
    if isinstance(value, list):
        return [_substitute_value(item, expand_text) for item in value]
    if not isinstance(value, str) or "$" not in value:
        return value
    if "\n" in value or "${" not in value:
        return expand_text(value)
    return _substitute_scalar(value, expand_text)


def _substitute_scalar(value: str, expand_text: Callable[[str], str]) -> Any:
    """Replace variables in the YAML text of a string, as Flux does. `${N}` may thus become a number or a list."""
    line = expand_text(yaml.safe_dump({"value": value}, width=_UNLIMITED_WIDTH, allow_unicode=True))
    try:
        parsed: list[Manifest] = [document for document, _ in load_documents(line)]
    except yaml.YAMLError:
        # The parser's message would quote the value.
        raise SourceError("is not valid YAML once its variables are substituted; quote their values") from None
    return parsed[0]["value"]
