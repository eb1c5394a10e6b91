"""Finds the Helm values that apply a fix, and renders the chart to prove that they change nothing else."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from typing import Any

from evenkeel.audit.fixing import helm_values, own_charts
from evenkeel.audit.fixing.helm_values import ChartValues
from evenkeel.audit.fixing.model import EditError, Fix, FixKey, TemplateError
from evenkeel.base.inputs import bounded_file, work_tree
from evenkeel.kube import merging
from evenkeel.kube.merging import FieldPath, value_at, with_value
from evenkeel.model.impact.cluster_version import without_newer_fields
from evenkeel.sources import helm, subcharts
from evenkeel.sources.model import Document, HelmValues, Manifest, SourceError
from evenkeel.sources.repository import Repository

MAX_CANDIDATES = 4
"""The number of paths in the values that are rendered for one field."""

_PREFERRED_SEPARATION = ("podAntiAffinity", "preferredDuringSchedulingIgnoredDuringExecution")
_BUDGET = "PodDisruptionBudget"
_BUDGET_NAMES = ("podDisruptionBudget", "pdb", "disruptionBudget")
_POD_SPEC = ("spec", "template", "spec")
SPREAD_CONSTRAINTS = (*_POD_SPEC, "topologySpreadConstraints")
_FOLLOW_REPLICAS = (("spec", "strategy", "rollingUpdate"), ("spec", "updateStrategy", "rollingUpdate"))
"""What a chart may derive from the number of pods. The audit of the copy judges its effect."""
_BUDGET_LIMITS = (("spec", "minAvailable"), ("spec", "maxUnavailable"))
_VALUE_NAMES = {
    "replicas": ("replicaCount", "replicas"),
    "minReplicas": ("minReplicas",),
    "strategy": ("strategy", "updateStrategy"),
    "updateStrategy": ("updateStrategy", "strategy"),
    "lifecycle": ("lifecycle", "lifecycleHooks"),
}
"""The usual names of the value for a field. Any other field is looked for under its own name."""

_Key = tuple[str, str, str]  # the kind, namespace and name
_Objects = dict[_Key, Manifest]
_Documents = dict[_Key, Document]


@dataclass
class ValuesFinder:
    """Finds values for the fixes of objects that charts render.

    `substitutes` says what the values do, for each fix that the chart can make only in another way than its remedy.
    """

    repository: Repository
    progress: Callable[[str], None]
    substitutes: dict[FixKey, str] = field(default_factory=dict)
    _charts: dict[Path, dict[str, bytes]] = field(default_factory=dict)
    _failures: dict[tuple[object, ...], str] = field(default_factory=dict)

    def find(self, fix: Fix, layer: HelmValues) -> Manifest:
        """Return the Helm values that make the fix when they are added to `layer`, where the release's values are set.

        A failure is remembered, so that the same attempt is not rendered again. It is retried if the number of replicas
        has changed, because some values have an effect only with two.

        Raises:
            EditError: No value has the effect of the fix and no other.
        """
        if not isinstance(layer.release, helm.Release):
            raise EditError("the values of its chart can't be changed here")
        self.substitutes.pop(fix.key, None)
        replicas = value_at(fix.document.content, ("spec", "replicas"))
        attempt = fix.key, layer.location.file, repr(replicas)
        if attempt in self._failures:
            raise TemplateError(self._failures[attempt])
        self.progress(f"trying values for {fix.cause.object} in {fix.environment}")
        try:
            if layer.chart not in self._charts:
                self._charts[layer.chart] = subcharts.assemble(self.repository, layer.chart).files
            release_values: Manifest = {}
            for values in layer.release.values:
                release_values = merging.combine(release_values, values)
            chart = helm_values.read_chart(self._charts[layer.chart], release_values)
            if fix.document.location.file.is_relative_to(layer.chart / "templates"):
                # The object is not from a subchart, so trying the values of subcharts would only waste renders.
                chart = chart.without_subcharts()
            proof = _Proof(self.repository, layer.release, chart, fix)
            found = proof.find()
        except (EditError, SourceError) as error:
            self._failures[attempt] = str(error)
            raise TemplateError(str(error)) from error
        if proof.substitute:
            self.substitutes[fix.key] = proof.substitute
        return found

    def budget_template(self, fix: Fix, layer: HelmValues, file: Path) -> str | None:
        """Return the text for the new template `file`, or None unless it adds the workload's budget and no more.

        A chart that has a template for a budget gets no second one, because a pod with two budgets can't be evicted.
        """
        if not isinstance(layer.release, helm.Release):
            return None
        location = fix.document.location
        try:
            files = subcharts.assemble(self.repository, layer.chart).files
            if any(name.startswith("chart/templates/") and _BUDGET.encode() in text for name, text in files.items()):
                return None
            template = bounded_file.read_text(location.file)
            text = own_charts.budget_template(template, location.line, fix.patch.manifest["spec"])
            proof = _Proof(self.repository, layer.release, ChartValues(), fix)
            work_tree.resolve(file).write_bytes(text.encode())
            try:
                return text if proof.follows_release() else None
            finally:
                file.unlink()
        except EditError, SourceError:
            return None


class _Proof:
    """Renders one release with different values, to find those that make one fix and change nothing else.

    The `target` is the object to fix, as the unchanged chart renders it, and `key` is its kind, namespace and name.
    `before` and `again` are two renders of the unchanged chart. A "budget" is a PodDisruptionBudget.
    """

    def __init__(self, repository: Repository, release: helm.Release, chart: ChartValues, fix: Fix) -> None:
        self.repository = repository
        self.release = release
        self.chart = chart
        self.fix = fix
        self.original = self._render([])
        self.before = _contents(self.original)
        self.again = _contents(self._render([{}]))  # what differs between these two is random
        document = fix.document
        named = [key for key in self.before if key[0] == document.kind and key[2] in document.name]
        if not named:
            raise EditError("its chart gives it another name in each render")
        self.key = max(named, key=lambda key: (len(key[2]), key[1] == document.namespace))
        self.target = self.before[self.key]
        template = document.location.file
        self.template = bounded_file.read_text(template) if template.is_file() else ""
        self.side_effect = ""
        self.substitute = ""  # what the values do, if that is not the remedy
        self.repeated_keys: Collection[FieldPath] = ()  # of the target, in the last attempt

    def find(self) -> Manifest:
        """Return the values that make the fix. Each field that the patch changes is searched for separately."""
        if self.fix.patch.new or self.key[0] == _BUDGET:
            return self._first_proven(self._budget_values(), self._has_budget, "adds or changes its disruption budget")
        values: Manifest = {}
        wanted = merging.merge(self.target, {"spec": self.fix.patch.manifest["spec"]})
        for path in dict.fromkeys(map(_whole_field, merging.changed_paths(self.target, wanted))):
            values = merging.combine(values, self._find_field(path, self._portable(path, value_at(wanted, path))))
        if not values:
            raise EditError("a patch overrides what its chart renders")
        return values

    def follows_release(self) -> bool:
        """Return whether a newly written template adds the budget and nothing else, for any release name.

        To test that, the chart is also rendered under another name and namespace. A budget must then still have the
        same namespace, name and selector as a workload.
        """
        if not self._has_budget(_contents(self._render([]))):
            return False
        renamed = helm.render(self.repository, replace(self.release, name="other", namespace="other")).documents
        kinds = (_BUDGET, self.key[0])
        budgets, workloads = (
            [(d.namespace, d.name, value_at(d.content, ("spec", "selector"))) for d in renamed if d.kind == kind]
            for kind in kinds
        )
        return any(budget in workloads for budget in budgets)

    def _portable(self, path: FieldPath, value: Any) -> Any:
        """Return `value` in a form that works for any release name, because a values file does not set that name.

        Only topology spread constraints are changed. Labels that depend on the release are removed from their
        selectors, and are listed in `matchLabelKeys` unless the constraint already has that field.
        """
        # Values with a `path` are inside a resource such as a HelmRelease, and so belong to one release only.
        if path != SPREAD_CONSTRAINTS or self.release.editable is None or self.release.editable.path:
            return value
        renamed = helm.render(self.repository, replace(self.release, name="other", namespace="other")).documents
        selectors = [value_at(document.content, ("spec", "selector", "matchLabels")) for document in renamed]
        constraints = []
        for constraint in value:
            labels = value_at(constraint, ("labelSelector", "matchLabels")) or {}
            stable = {k: v for k, v in labels.items() if any(value_at(selector, (k,)) == v for selector in selectors)}
            if labels and not stable:  # where matchLabelKeys is ignored, an empty selector would match every pod
                raise EditError("the labels of its pods depend on the release, so no value can select them")
            portable = with_value(constraint, ("labelSelector", "matchLabels"), stable)
            keys = constraint.get("matchLabelKeys") or [key for key in labels if key not in stable]
            constraints.append(constraint if stable == labels else {**portable, "matchLabelKeys": keys})
        return constraints

    def _find_field(self, path: FieldPath, value: Any) -> Manifest:
        """Return the Helm values that set the target's field at `path` to `value`, or raise `EditError`.

        If no value sets a spread constraint, a preferred pod anti-affinity is tried instead, and noted in `substitute`.
        """
        name = str(path[-1])
        value = without_newer_fields(value, self.fix.kubernetes_minor, name)

        def has_effect(after: _Objects) -> bool:
            actual = value_at(after.get(self.key), path)
            return _contains(actual, value) and self._changes_only(after, path)

        paths = self.chart.candidates(_VALUE_NAMES.get(name, (name,)), self.key[2], self.template)
        try:
            return self._first_proven(
                self._field_values(paths[:MAX_CANDIDATES], path, value), has_effect, f"sets its {name}"
            )
        except EditError as error:
            if path != SPREAD_CONSTRAINTS or not (affinity := self._anti_affinity(value[-1])):
                raise
            try:
                values = self._find_field((*_POD_SPEC, "affinity"), affinity)
            except EditError:
                raise error from None
        topology_key = value[-1]["topologyKey"]
        self.substitute = f"Spread the pods: add a preferred podAntiAffinity with topologyKey {topology_key}"
        return values

    def _field_values(self, candidates: Sequence[FieldPath], path: FieldPath, value: Any) -> Iterator[Manifest]:
        """Yield Helm values that put `value` at each of the `candidates`, which are paths in the chart's values.

        The caller renders each one before it asks for the next, and sets `repeated_keys` to the YAML keys that appeared
        twice, because the template writes them too. The same candidate is then yielded again without those keys.
        """
        for candidate in candidates:
            yield with_value({}, candidate, self._switched_on(candidate, value))
            reduced = merging.without(value, self.repeated_keys, path)
            if reduced != value:
                yield with_value({}, candidate, self._switched_on(candidate, reduced))

    def _switched_on(self, path: FieldPath, value: Any) -> Any:
        has_switch = isinstance(value, dict) and value_at(self.chart.current, (*path, "enabled")) is False
        return {"enabled": True, **value} if has_switch else value

    def _anti_affinity(self, constraint: Manifest) -> Manifest | None:
        """Return the target's affinity, with a preferred anti-affinity added that stands in for a spread constraint.

        Return None if the constraint is a strict one.
        """
        if constraint.get("whenUnsatisfiable") != "ScheduleAnyway":
            return None
        term = {key: constraint[key] for key in ("topologyKey", "labelSelector", "matchLabelKeys") if key in constraint}
        affinity = value_at(self.target, (*_POD_SPEC, "affinity"))
        rules = [*(value_at(affinity, _PREFERRED_SEPARATION) or ()), {"weight": 100, "podAffinityTerm": term}]
        extended: Manifest = with_value(affinity, _PREFERRED_SEPARATION, rules)
        return extended

    def _budget_values(self) -> Iterator[Manifest]:
        """Yield Helm values that may produce a budget that allows one eviction, the smallest change first.

        For each likely section of the values, the budget is first only switched on, and then also given a limit.
        """
        spec = self.fix.patch.manifest["spec"]
        for path in islice(self.chart.candidates(_BUDGET_NAMES, self.key[2], self.template), MAX_CANDIDATES):
            current = value_at(self.chart.current, path)
            if isinstance(current, bool):
                yield with_value({}, path, True)
                continue
            switches = [name for name in ("enabled", "create", "enable") if (*path, name) in self.chart.declared]
            settings: Manifest = {name: True for name in switches[:1] if not value_at(current, (name,))}
            policy = "unhealthyPodEvictionPolicy"
            if policy in spec and self.chart.declares((*path, policy)):
                settings[policy] = spec[policy]
            unset = {"minAvailable": None} if value_at(current, ("minAvailable",)) else {}
            for limit in ({}, {"maxUnavailable": 1, **unset}, {"minAvailable": 1}):
                if settings or limit:
                    yield with_value({}, path, settings | limit)

    def _has_budget(self, after: _Objects) -> bool:
        """Return whether the render `after` has the PodDisruptionBudget that the fix asks for, and no other change.

        The fix either adds one budget that selects the pods of the target workload, or changes the budget that is
        itself the target. The budget must have `maxUnavailable: 1`. A new one may instead have `minAvailable: 1`, or
        either limit at 50%, which is then noted in `substitute`.
        """
        labels = value_at(self.target, ("spec", "template", "metadata", "labels"))
        new = [key for key in after if key[0] == _BUDGET and key not in self.before]
        selecting = [key for key in new if _contains(labels, value_at(after[key], ("spec", "selector", "matchLabels")))]
        keys = selecting if self.fix.patch.new else [self.key]
        if len(keys) != 1 or after.get(keys[0]) == self.before.get(keys[0]) or keys[0] not in after:
            return False
        budget_key = keys[0]
        spec = after[budget_key].get("spec")
        limits = value_at(spec, ("maxUnavailable",)), value_at(spec, ("minAvailable",))
        is_usable = limits == (1, None) or (self.fix.patch.new and limits in ((None, 1), (None, "50%"), ("50%", None)))
        # A new budget must leave the workload as it is, so the path that may change is one that matches nothing.
        changeable_path = ("spec",) if budget_key == self.key else ("no field",)
        if not is_usable or not self._changes_only(after, changeable_path):
            return False
        if limits != (1, None):
            limit = "maxUnavailable" if limits[0] else "minAvailable"
            self.substitute = f"Add a disruption budget with {limit} {limits[0] or limits[1]}"
        return True

    def _first_proven(self, attempts: Iterator[Manifest], has_effect: Callable[[_Objects], bool], aim: str) -> Manifest:
        """Render the chart with each of the `attempts`, and return the first values for which `has_effect` holds.

        Values that make a YAML key appear twice are rejected. If none work, raise an `EditError` that mentions `aim`.
        """
        renders_key_twice = False
        for values in attempts:
            self.repeated_keys = ()
            try:
                after = self._render([values])
            except SourceError:
                continue  # the schema or a template rejects it
            if duplicates := self._new_duplicate_keys(after):
                self.repeated_keys = duplicates.get(self.key, ())
                renders_key_twice = True
            elif has_effect(_contents(after)):
                return values
        if self.side_effect:
            raise EditError(f"the value of its chart that {aim} also changes {self.side_effect}")
        condition = " without rendering a key twice" if renders_key_twice else ""
        raise EditError(f"no value of its chart was found that {aim}{condition}")

    def _new_duplicate_keys(self, after: _Documents) -> dict[_Key, frozenset[FieldPath]]:
        known = {key: document.duplicate_keys for key, document in self.original.items()}
        added = {key: document.duplicate_keys - known.get(key, frozenset()) for key, document in after.items()}
        return {key: paths for key, paths in added.items() if paths}

    def _changes_only(self, after: _Objects, path: FieldPath) -> bool:
        """Return whether the render `after` changes nothing but the target's field at `path`.

        The target is the object that is being fixed. Some side effects are tolerated: checksums, a new
        PodDisruptionBudget for the target, which many charts add when there are two replicas, and whatever is random,
        because it differs between the unchanged renders `before` and `again`. Any other is noted in `side_effect`.
        """
        random_kinds = {kind for kind, _, _ in self.before.keys() ^ self.again.keys()}
        for key in sorted(self.before.keys() | after.keys()):
            if key in self.before and key in after:
                random = set(merging.changed_paths(self.before[key], self.again.get(key)))
                changed = set(merging.changed_paths(self.before[key], after[key])) - random
                allowed = self._may_change(key, path)
                unrelated = [
                    field_path
                    for field_path in changed
                    if not any(field_path[: len(start)] == start for start in allowed)
                ]
                is_expected = all(
                    field_path[-1:] and str(field_path[-1]).startswith("checksum") for field_path in unrelated
                )
            else:
                is_expected = key[0] in random_kinds or (key in after and self._is_own_budget(after[key]))
            if not is_expected:
                self.side_effect = self.side_effect or ("other fields" if key == self.key else f"{key[0]} {key[2]}")
                return False
        return True

    def _may_change(self, key: _Key, path: FieldPath) -> Sequence[FieldPath]:
        """Return the fields of an object that may differ when the target's field at `path` is set."""
        is_scaled = path == ("spec", "replicas")
        if key == self.key:
            return (path, *_FOLLOW_REPLICAS) if is_scaled else (path,)
        return _BUDGET_LIMITS if is_scaled and self._is_own_budget(self.before[key]) else ()

    def _is_own_budget(self, manifest: Manifest) -> bool:
        labels = value_at(self.target, ("spec", "template", "metadata", "labels"))
        return manifest["kind"] == _BUDGET and _contains(
            labels, value_at(manifest, ("spec", "selector", "matchLabels"))
        )

    def _render(self, values: Sequence[Manifest]) -> _Documents:
        release = replace(self.release, values=[*self.release.values, *values])
        return {(d.kind, d.namespace, d.name): d for d in helm.render(self.repository, release).documents}


def _contents(documents: _Documents) -> _Objects:
    return {key: document.content for key, document in documents.items()}


def _whole_field(path: FieldPath) -> FieldPath:
    """Return the field of the spec, the pod or the container that holds `path`. A chart has one value for each."""
    if path[: len(_POD_SPEC)] != _POD_SPEC:
        return path[:2]
    return path[: len(_POD_SPEC) + (3 if path[len(_POD_SPEC)] == "containers" else 1)]


def _contains(actual: Any, expected: Any) -> bool:
    """Return whether `actual` has all that `expected` has. A chart may add to a value, as with a label selector."""
    if isinstance(expected, dict):
        return isinstance(actual, dict) and all(_contains(actual.get(name), value) for name, value in expected.items())
    if isinstance(expected, list):
        return (
            isinstance(actual, list)
            and len(actual) == len(expected)
            and all(map(_contains, actual, expected, strict=True))
        )
    return expected is not None and bool(actual == expected)
