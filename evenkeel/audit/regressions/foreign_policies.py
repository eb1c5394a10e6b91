"""Finds changes to the network policies of Cilium, Calico and other plugins, which the model does not evaluate."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from evenkeel.audit.regressions.object_edits import ObjectEdits
from evenkeel.audit.regressions.unaudited import Change
from evenkeel.base.result.base_comparison import Difference, SourceLine, unevaluated
from evenkeel.base.wording import relative_path
from evenkeel.kube.objects.policy import NetworkPolicy
from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.sources.model import Manifest

_DIRECTIONS = ("ingress", "egress")
_DENYING_ACTIONS = ("Deny", "Drop", "Reject")


def changed_policies(change: Change, edits: ObjectEdits, *, strict: bool) -> Iterator[Difference]:
    """Yield a difference for each network policy of a network plugin that was added, edited or removed.

    The difference fails if the policy has a new rule that denies traffic, or if `strict` is set.
    """
    (old, new), (before, after) = edits.environments, edits.objects
    for name, obj in (before | after).items():
        if not obj.kind.endswith("NetworkPolicy") or isinstance(obj, NetworkPolicy):
            continue
        specs = _specs(change.manifest_of(new, obj)) if name in after else []
        old_specs = _specs(change.manifest_of(old, before[name])) if old and name in before else []
        if specs != old_specs:
            known = list(_denials(old_specs))
            denies = any(denial not in known for denial in _denials(specs))
            message = f"{name} {'denies traffic' if denies else 'was changed'}, and its effect is not evaluated"
            source = SourceLine(
                file=relative_path(str(change.tree.in_work_tree(Path(obj.file)))), line=obj.line or 1, edit="changed"
            )
            remedy = "try it on a cluster, and have a maintainer merge this change"
            yield unevaluated(name, message, source, remedy, fails=denies or strict)


def _specs(manifest: Manifest) -> list[Manifest]:
    return mappings(manifest, "specs") + list(filter(None, [mapping(manifest, "spec")]))


def _denials(specs: list[Manifest]) -> Iterator[tuple[Manifest, object]]:
    """Yield each rule that denies, with the pods that it is for. A policy without any rule denies by default."""
    for spec in specs:
        subject = {key: value for key, value in spec.items() if not str(key).startswith(_DIRECTIONS)}
        rules = [rule for direction in _DIRECTIONS for rule in mappings(spec, direction)]
        yield from ((subject, rule) for direction in _DIRECTIONS for rule in mappings(spec, f"{direction}Deny"))
        yield from ((subject, rule) for rule in rules if text(rule, "action") in _DENYING_ACTIONS)
        if not any(rules):
            yield subject, None
