"""The view of HorizontalPodAutoscalers and KEDA ScaledObjects, and of the workloads that they scale."""

from __future__ import annotations

from evenkeel.kube.kinds import by_api
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, ScaledObject
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.views.template_owners import equivalents
from evenkeel.kube.snapshot.views.workloads import REPLICATED_KINDS, Workload

Autoscaler = HorizontalPodAutoscaler | ScaledObject


class Autoscalers(View):
    """HorizontalPodAutoscalers and KEDA's ScaledObjects."""

    def user_defined(self) -> list[Autoscaler]:
        """Return all autoscalers, except the HorizontalPodAutoscalers that KEDA creates for ScaledObjects."""
        standalone = (scaler for scaler in self.list_objects(HorizontalPodAutoscaler) if not _is_owned_by_keda(scaler))
        return [*standalone, *self.list_objects(ScaledObject)]

    def workload(self, scaler: Autoscaler) -> Workload | None:
        """Return the workload that the autoscaler scales, or None if there is none."""
        for model in REPLICATED_KINDS:
            if model.__name__ == scaler.target.kind:
                target = self.snapshot.get_object(model, scaler.namespace, scaler.target.name)
                return None if target is None else self.snapshot.derive(Workload, target)
        custom = self.snapshot.derive(equivalents).get(f"{scaler.target.kind} {scaler.namespace}/{scaler.target.name}")
        return None if custom is None else self.snapshot.derive(Workload, custom.deployment)

    def target_exists(self, scaler: Autoscaler) -> bool | None:
        """Return whether a target that `workload` did not find exists, or None if that cannot be determined."""
        target = scaler.target
        if any(model.__name__ == target.kind for model in REPLICATED_KINDS):
            return False
        if isinstance(scaler, HorizontalPodAutoscaler):
            states = {condition.type: condition.status for condition in scaler.status.conditions or ()}
            if states.get("AbleToScale") == "True":
                return True
        kind = by_api(target.api_version, target.kind)
        candidates = self.snapshot.other_objects if kind is None else self.snapshot.list_objects(kind.model)
        names = {(candidate.kind, candidate.namespace or "default", candidate.name) for candidate in candidates}
        return (target.kind, scaler.namespace, target.name) in names or None


def _is_owned_by_keda(scaler: HorizontalPodAutoscaler) -> bool:
    owner = scaler.controller
    return owner is not None and owner.kind == "ScaledObject"
