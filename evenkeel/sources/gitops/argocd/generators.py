"""Evaluates the generators of an ApplicationSet, each of which yields sets of parameters.

Source: Argo CD documentation, "ApplicationSet", "Generators".
"""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.sources.gitops.argocd import git_generator, templates
from evenkeel.sources.gitops.argocd.clusters import IN_CLUSTER, Cluster, registered_clusters
from evenkeel.sources.gitops.argocd.documents import merge_patch, parse
from evenkeel.sources.gitops.argocd.parameters import Generation, check_count, flatten, is_selected
from evenkeel.sources.gitops.installer import MissingReferenceError
from evenkeel.sources.model import Manifest, SourceError

_UNKNOWN_CLUSTERS = "its clusters are not all known from the repository; add their Secrets, or audit the clusters"


def generator_kind(generator: Manifest) -> str:
    """Return the field that configures a generator, such as `git`.

    Raises:
        SourceError: There is not exactly one.
    """
    kinds = [str(key) for key, value in generator.items() if key != "selector" and value is not None]
    if len(kinds) != 1:
        raise SourceError("an entry of `generators` must have exactly one generator; correct it")
    return kinds[0]


def generate(generator: Manifest, generation: Generation, inherited: Manifest | None = None) -> list[Manifest]:
    """Return the sets of parameters that pass the generator's selector.

    `inherited` are the parameters of the first generator of a matrix, which the `values` of the second may use.

    Raises:
        MissingReferenceError: Further clusters may yet be rendered.
        SourceError: The generator needs something outside the repository, is invalid, or yields too much.
    """
    kind = generator_kind(generator)
    if kind not in _GENERATORS:
        raise SourceError(f"its {kind} generator needs more than the repository; audit the cluster")
    generation.generator_runs += 1
    check_count(generation.generator_runs)
    fields = mapping(generator.get(kind))
    parameter_sets = _GENERATORS[kind](fields, generation)
    check_count(len(parameter_sets))
    if values := mapping(fields, "values"):
        visible = [(inherited or {}) | parameters for parameters in parameter_sets]
        filled = templates.fill({"values": values}, visible, go_template=generation.go_template)
        parameter_sets = [
            parameters | generation.shaped(extra) for parameters, extra in zip(parameter_sets, filled, strict=True)
        ]
    if fields.get("flatList") is True:
        parameter_sets = [{"clusters": parameter_sets}]
    return [parameters for parameters in parameter_sets if is_selected(generator, flatten(parameters))]


def _list(fields: Manifest, generation: Generation) -> list[Manifest]:
    embedded: list[Manifest] = next(iter(parse(text(fields, "elementsYaml"), "its `elementsYaml`")), [])
    elements = fields.get("elements") or []
    if not all(isinstance(value, list) and mappings(value) == value for value in (elements, embedded)):
        raise SourceError("the elements of its list generator are not a list of mappings; correct them")
    return [generation.shaped(element) for element in elements + embedded]


def _clusters(fields: Manifest, generation: Generation) -> list[Manifest]:
    """Return a set of parameters for each selected cluster. Add a gap if none is registered, or one is encrypted."""
    # Any other resource may still render a cluster's Secret, so make the caller retry until the last attempt.
    if not generation.context.final:
        raise MissingReferenceError("the Secrets of its clusters are not in the input")
    registered = registered_clusters(generation.context)
    selected = [cluster for cluster in registered if is_selected(fields, flatten(cluster.metadata["labels"]))]
    readable = [cluster for cluster in selected if cluster.name and cluster.server]
    if not registered or readable != selected:
        generation.add_gap(_UNKNOWN_CLUSTERS)
    # Without a Secret, Argo CD's own cluster has no labels, and any selector leaves it out.
    if not any(mapping(fields, "selector").values()) and not any(cluster.is_local for cluster in registered):
        readable.append(IN_CLUSTER)
    return [generation.shaped(_cluster_parameters(cluster)) for cluster in readable]


def _cluster_parameters(cluster: Cluster) -> Manifest:
    return {
        "name": cluster.name,
        "nameNormalized": templates.normalize(cluster.name),
        "server": cluster.server,
        "project": cluster.project,
        "metadata": {key: mapping(cluster.metadata, key) for key in ("labels", "annotations")},
    }


def _matrix(fields: Manifest, generation: Generation) -> list[Manifest]:
    """Return each set of parameters of the first generator, combined with each that the second yields for it.

    The fields of the second generator are templates, which are filled in with the parameters of the first.
    """
    children = mappings(fields, "generators")
    if len(children) != 2:
        raise SourceError("its matrix generator does not have two generators; correct it")
    first_sets = generate(children[0], generation)
    kind = generator_kind(children[1])
    second = mapping(children[1], kind)
    # The second generator's `values` may also use its own parameters, so they are left for `generate` to fill in.
    without_values = children[1] | {kind: second | {"values": None}}
    filled = templates.fill(without_values, first_sets, go_template=generation.go_template)
    combined: list[Manifest] = []
    for first, generator in zip(first_sets, filled, strict=True):
        with_values = generator | {kind: mapping(generator, kind) | {"values": second.get("values")}}
        combined += [_combine(first, other, generation) for other in generate(with_values, generation, first)]
        check_count(len(combined))
    return combined


def _combine(first: Manifest, second: Manifest, generation: Generation) -> Manifest:
    if not generation.go_template and any(first.get(key, value) != value for key, value in second.items()):
        raise SourceError("both generators of its matrix set the same parameter; rename one, or set `pathParamPrefix`")
    return merge_patch(second, first)


def _merge(fields: Manifest, generation: Generation) -> list[Manifest]:
    keys = texts(fields, "mergeKeys")
    children = mappings(fields, "generators")
    if not keys or len(children) < 2:
        raise SourceError("its merge generator needs `mergeKeys` and at least two generators; correct it")
    base, *overrides = (_by_keys(generate(child, generation), keys) for child in children)
    for override in overrides:
        base = {key: merge_patch(parameters, override.get(key, {})) for key, parameters in base.items()}
    return list(base.values())


def _by_keys(parameter_sets: list[Manifest], keys: list[str]) -> dict[tuple[str | None, ...], Manifest]:
    indexed = {tuple(map(flatten(parameters).get, keys)): parameters for parameters in parameter_sets}
    if len(indexed) < len(parameter_sets):
        raise SourceError("the `mergeKeys` of its merge generator are not unique; add a key")
    return indexed


_GENERATORS: dict[str, Callable[[Manifest, Generation], list[Manifest]]] = {
    "clusters": _clusters,
    "git": git_generator.generate,
    "list": _list,
    "matrix": _matrix,
    "merge": _merge,
}
