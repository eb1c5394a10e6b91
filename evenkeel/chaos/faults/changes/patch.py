"""A merge patch of any object as a fault. A dry run on the API server shows what it will change."""

from __future__ import annotations

import secrets
from base64 import b64encode
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from weakref import WeakValueDictionary

import msgspec
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.faults.changes import edit, one_way, revision_history, rollout, stale_pods
from evenkeel.chaos.faults.changes.edit import Edit, Field, Manifest
from evenkeel.chaos.faults.changes.footprint import deletes_volumes_when_scaled, footprints
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import BlockEnd, Evidence, Fault, Persistence, Timing, UnprovenError
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.irreversible import added_writers
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission, Refusal, allow
from evenkeel.chaos.safety.rollback import Rollback, rollback
from evenkeel.chaos.safety.state import state_directory
from evenkeel.kube import api_resources
from evenkeel.kube.api_resources import ApiResource
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.merging import value_at, with_value
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.rest import Rest, RestError, retry_on_conflict

PATCHED = "patched"
POLL_S = 0.5
# A patch of these changes what pods receive or may do, and deletes none.
_INERT_KINDS = (*stale_pods.KINDS, "Service", "Endpoints", "ResourceQuota")
_INERT_GROUPS = (
    "networking.k8s.io",
    "gateway.networking.k8s.io",
    "discovery.k8s.io",
    "rbac.authorization.k8s.io",
    "networking.istio.io",
    "security.istio.io",
)
_SCALABLE: dict[str, type[Deployment | StatefulSet]] = {"Deployment": Deployment, "StatefulSet": StatefulSet}

_applied: WeakValueDictionary[Path, Patch] = WeakValueDictionary()  # applied patches by edit file, oldest first


@dataclass(frozen=True)
class NamedObject:
    resource: ApiResource
    namespace: str
    name: str

    @classmethod
    def find(cls, rest: Rest, text: str, default_namespace: str) -> NamedObject:
        """Return the object that KIND/[NAMESPACE/]NAME names. It may not exist.

        Raises:
            ValueError: The text has another format, or does not fit the scope of its kind.
            ClusterError: The cluster has no such kind, or several.
        """
        kind, *names = text.split("/")
        if len(names) not in (1, 2) or not all((kind, *names)):
            raise ValueError(f"{text!r} names no object: write KIND/NAMESPACE/NAME, or KIND/NAME as for a node")
        resource = api_resources.find(rest, kind)
        implied_namespace = default_namespace if resource.namespaced else ""
        namespace = names[0] if len(names) == 2 else implied_namespace
        if bool(namespace) != resource.namespaced:
            raise ValueError(f"{text!r}: write {kind}/{'NAMESPACE/' if resource.namespaced else ''}{names[-1]}")
        return cls(resource, namespace, names[-1])

    @property
    def path(self) -> str:
        return self.resource.path(self.namespace, self.name)

    @property
    def workload(self) -> Application | None:
        is_workload = application.is_workload(self.resource.group, self.resource.kind)
        return Application(self.resource.kind, self.namespace, self.name) if is_workload else None

    @property
    def kind(self) -> str:
        """The kind, followed by its API group where needed, because a custom resource may also be called Node."""
        group, kind = self.resource.group, self.resource.kind
        return f"{kind}.{group}" if "." in group and not self.workload else kind


class Patch(Fault):
    """Patches an object for the duration of a block. An instance runs once.

    If the patch changes a workload's pod template, the rollout must finish before the rollback. With `stuck=True`, the
    rollout must stall instead.
    """

    title = "patch an object"
    variants = {"object": "the object that the test names"}
    timing = Timing(observe_s=(0, 120), healthy_within_s=240, verify_timeout_s=120)  # pods may have to terminate

    def __init__(
        self,
        named: NamedObject,
        patch: Mapping[str, Any],
        confined_to: str = "",
        *,
        stuck: bool = False,
        accept_outage: bool = False,
        disposable_data: Sequence[str] = (),
    ) -> None:
        """Raises `ValueError` if `stuck` is set without a patch of a pod template. This sends no request.

        `accept_outage` lets the rollback delete a workload's only Ready pod.
        """
        self.id = "patch"
        self._named = named
        self._stuck = stuck
        self._accept_outage = accept_outage
        self._disposable_data = list(disposable_data)
        self._patch: Manifest = msgspec.json.decode(msgspec.json.encode(dict(patch)))  # as the server will see it
        if named.kind == "Secret":  # the server never returns `stringData`
            for key, text in (self._patch.pop("stringData", None) or {}).items():
                self._patch = with_value(self._patch, ("data", key), text and b64encode(text.encode()).decode())
        self._file = state_directory() / f"{secrets.token_hex(8)}.edit"
        self._before: Manifest = {}
        self._after: Manifest = {}
        self._old_revisions: set[str] = set()
        # The placeholder `APP_NAMESPACE` marks a permission that stays within the run's own namespace.
        scope = APP_NAMESPACE if confined_to and named.namespace == confined_to else named.namespace
        resource = named.resource
        needed = [Permission(verb, resource.name, resource.group, scope, named.name) for verb in ("get", "patch")]
        has_template = bool(value_at(self._patch, edit.TEMPLATE))
        self._adds_revision = has_template and resource.group == "apps" and named.kind in revision_history.RESOURCES
        if self._adds_revision:  # the rollback deletes the added revision
            needed += allow("list delete", revision_history.RESOURCES[named.kind], "apps", scope)
        if named.kind in stale_pods.KINDS or (has_template and named.kind in application.CONTROLLER_REVISION_KINDS):
            # The rollback deletes the pods that keep the patched values. For a Namespace, `scope` is empty.
            needed += allow("list delete", "pods", "", scope or named.name)
            needed += allow("list", "poddisruptionbudgets", "policy", scope or named.name)
        self.requirements = Requirements(permissions=tuple(needed))
        namespace = named.name if named.kind == "Namespace" else named.namespace
        self.disruption = FaultDisruption(
            safeguards=(self._require_kept_volumes,),
            footprints=lambda context, _: footprints(context, self._before, self._after),
            lasting_damage=self._lasting_damage,
            # The policy must permit disruption in the object's namespace, unless the object is a workload. Naming a
            # workload is permission enough, as with --app.
            namespaces=lambda _: [namespace] if namespace and not named.workload else [],
            may_delete_pods=named.kind not in _INERT_KINDS and resource.group not in _INERT_GROUPS,
            only_pods=namespace not in ("", "kube-system"),
        )
        self.persistence = Persistence(self._lasts)
        if named.workload and has_template:
            self.finish = self._await_rollout
        elif stuck:
            raise ValueError(f"stuck=True needs a patch of a workload's template, and {named.name} gets none")
        self.observers = (Until(_have_rolled_out),)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the object. Raises `UnprovenError` if the patch, or a part of it, would have no effect."""
        named = self._named
        retry_on_conflict(lambda: self._dry_run(context.rest))
        return Victim(
            named.kind,
            named.name,
            named.namespace,
            nodes=(named.name,) if named.kind == "Node" else (),
            uids=(self._uid,) if named.kind == "Pod" else (),
            reason=_names(self._changed_fields()),
            paths=(named.path,),
            fields=tuple(field for field in self._changed_fields() if field not in edit.SHARED_LISTS),
        )

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        """Return the rollback, and create the file that it reads. The edit in it stays empty until `inject`."""
        if not context.cluster.dry_run:
            Edit().save(self._file)
        arguments: dict[str, Any] = {"path": self._named.path, "uid": self._uid, "edit_file": str(self._file)}
        arguments["accept_outage"] = self._accept_outage
        arguments["disposable_data"] = self._disposable_data
        if self._adds_revision:
            arguments["revisions"] = list(revision_history.revisions(context.rest, self._before))
        return rollback(edit.undo, f"restore {victim}", context.cluster, arguments)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        if value_at(self._before, edit.TEMPLATE) != value_at(self._after, edit.TEMPLATE):
            self._old_revisions = self._revisions(context)
        retry_on_conflict(lambda: self._apply(context.rest))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return how far the patch has taken effect, without any value of the object."""
        return {"state": self._awaited(context) or PATCHED}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return before != after == {"state": PATCHED}

    def _lasting_damage(self, context: ExperimentContext, disposable_data: Sequence[str]) -> Iterator[Refusal]:
        named = self._named
        yield from one_way.refusals(f"{named.kind} {named.name}", self._before, self._after)
        rest, spec = context.rest, self._after.get("spec", {})
        workload: Deployment | StatefulSet | None
        if named.resource.group == "apps" and named.kind in _SCALABLE:
            workload = msgspec.convert(self._after, _SCALABLE[named.kind])
            yield from added_writers(
                rest, workload, spec["replicas"] - self._before["spec"]["replicas"], disposable_data
            )
        elif named.kind == "HorizontalPodAutoscaler" and (target := spec["scaleTargetRef"])["kind"] in _SCALABLE:
            path = application.api_path(Application(target["kind"], named.namespace, target["name"]))
            if workload := rest.find(path, _SCALABLE[target["kind"]]):
                added = spec["maxReplicas"] - desired_replicas(workload)
                yield from added_writers(rest, workload, added, disposable_data)

    def _require_kept_volumes(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """Return a refusal if the patch removes pods of a StatefulSet that deletes the volumes of removed pods."""

        def ordinals(workload: Manifest) -> set[int]:
            first = value_at(workload, ("spec", "ordinals", "start")) or 0
            return set(range(first, first + (value_at(workload, ("spec", "replicas")) or 0)))

        deletes = any(map(deletes_volumes_when_scaled, (self._before, self._after)))
        if not deletes or ordinals(self._before) <= ordinals(self._after):
            return []
        return [Refusal(str(victim), "the volumes of the removed pods would be deleted", "set whenScaled to Retain")]

    def _await_rollout(self, context: ExperimentContext, victim: Victim, end: BlockEnd) -> None:
        workload = self._named.workload
        # No rollout starts if the template is unchanged or had no pods (no `_old_revisions`), or if no pods remain.
        if not (workload and self._old_revisions) or value_at(self._after, ("spec", "replicas")) == 0:
            if self._stuck:
                raise UnprovenError(f"the patch of {victim} starts no rollout that could get stuck; check its values")
            return
        self._await_new_revision(context, victim, end)
        if self._stuck:
            rollout.await_stall(context.about(workload), self._old_revisions, end)
            return
        for _ in attempts(end.timeout_s, POLL_S):
            end.check()
            if rollout.has_finished(context.about(workload)):
                return
        raise ClusterError(
            f"the rollout of {victim} has not finished after {end.timeout_s:g} s; see its events, "
            "wait longer with wait_for_recovery(), or pass stuck=True if that is expected"
        )

    def _await_new_revision(self, context: ExperimentContext, victim: Victim, end: BlockEnd) -> None:
        """Raise `UnprovenError` unless a new template reaches a pod. The test may delete pods to bring that about."""
        for _ in attempts(self.timing.verify_timeout_s, POLL_S):
            end.check()
            if self._revisions(context) - self._old_revisions:
                return
        raise UnprovenError(
            f"no pod of {victim} has the patched template; resume it if it is paused, delete a pod within the block "
            "if its strategy is OnDelete, or else see its events"
        )

    def _revisions(self, context: ExperimentContext) -> set[str]:
        pods = context.about(app).app_pods() if (app := self._named.workload) else []
        return set(map(rollout.revision, pods))

    def _lasts(self, context: ExperimentContext, victim: Victim) -> bool:
        """Return whether the patch is still in place, ignoring what the patches of nested blocks have overridden."""
        current = context.rest.find(self._named.path, Manifest)
        if current is None:
            return True  # an autoscaler may remove a cordoned node
        # Undo the later patches of the same object in memory, newest first, and then look for this one's values.
        patches = [patch for patch in _applied.values() if patch._uid == self._uid]
        later_patches = patches[patches.index(self) + 1 :]
        for inner in reversed(later_patches):
            if inner._file.stat().st_size:  # the rollback of a patch empties its file
                current = Edit.between(inner._before, inner._after).undone(current)
        return self._is_patched(current)

    @property
    def _uid(self) -> str:
        return str(self._before["metadata"]["uid"])

    def _changed_fields(self) -> list[Field]:
        return [
            field for field in edit.fields(self._patch) if value_at(self._before, field) != value_at(self._after, field)
        ]

    def _is_patched(self, current: Manifest) -> bool:
        made = Edit.between(self._before, self._after)
        return all(made.is_in_place(current, field) for field in self._changed_fields())

    def _dry_run(self, rest: Rest) -> None:
        """Store the states before and after a dry run. Raises `UnprovenError` if the patch would prove nothing."""
        path, name = self._named.path, f"{self._named.kind} {self._named.name}"
        current = rest.get(path, Manifest)
        if self._before and current["metadata"]["uid"] != self._uid:
            raise UnprovenError(f"{name} was replaced before it could be patched; run the test again")
        self._after = edit.send(rest, path, current, self._patch, {"dryRun": "All", "fieldValidation": "Strict"})
        self._before = current
        changed = self._changed_fields()
        unchanged = [field for field in edit.fields(self._patch) if field not in changed]
        if dropped := [
            field for field in unchanged if not _has(value_at(current, field), value_at(self._patch, field))
        ]:
            raise UnprovenError(f"the API server ignores {_names(dropped)} in the patch of {name}; leave that out")
        if not changed:
            raise UnprovenError(f"the patch changes nothing in {name}, so it would prove nothing; check its values")

    def _apply(self, rest: Rest) -> None:
        """Save the edit first, with what the rollback needs to find the pods that start with the patched values."""
        consumers = stale_pods.consumers(rest, self._before)
        unready = stale_pods.unready_counts(rest, self._before) if consumers else {}
        self._dry_run(rest)
        replace(Edit.between(self._before, self._after), consumers=consumers, unready=unready).save(self._file)
        _applied[self._file] = self
        try:
            self._after = edit.send(rest, self._named.path, self._before, self._patch)
        except RestError as error:
            # A rejected patch leaves nothing to undo. After any other error, the patch may have been applied.
            if 400 <= error.status < 500:
                self._after = self._before
            raise
        finally:
            # Save the edit again. The real result can differ from the dry run, and if this process was paused, the
            # watchdog may have run the rollback and emptied the file.
            replace(Edit.between(self._before, self._after), consumers=consumers, unready=unready).save(self._file)

    def _awaited(self, context: ExperimentContext) -> str:
        """Return why the patch is not in effect yet, or an empty string if it is."""
        current = context.rest.get(self._named.path, Manifest)
        if not (self._changed_fields() and self._is_patched(current)):
            return "not patched"
        if (app := self._named.workload) is None:
            return ""
        # Not every operator reports `observedGeneration`. A custom resource without it counts as seen.
        observed = str(value_at(current, ("status", "observedGeneration")))
        has_seen = int(observed) >= self._after["metadata"]["generation"] if observed.isdigit() else app.is_custom
        if not has_seen:
            return "not seen by its controller"
        workload = application.workload(context.rest, app)
        left = [] if desired_replicas(workload) else application.pods_of(context.rest, app, workload.spec.selector)
        return f"{len(left)} pod(s) left" if left else ""


def _have_rolled_out(observation: Observation) -> bool:
    context = observation.context
    try:
        return all(rollout.has_finished(context.about(app)) for app in context.applications)
    except RestError:
        return False


def _has(stored: Any, wanted: Any) -> bool:
    """Return whether a field has the wanted value, apart from defaults that the server adds and zeros that it omits."""
    if isinstance(stored, dict) and isinstance(wanted, dict):
        return all(_has(stored.get(key), value) for key, value in wanted.items())
    if isinstance(stored, list) and isinstance(wanted, list):
        return len(stored) == len(wanted) and all(map(_has, stored, wanted, strict=True))
    return bool(stored == wanted) or not (stored or wanted)


def _names(fields: Iterable[Field]) -> str:
    return ", ".join(map(".".join, fields))
