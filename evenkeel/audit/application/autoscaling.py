"""Autoscalers and their targets."""

from __future__ import annotations

from evenkeel.kube.kinds import by_api
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, ScaledObject
from evenkeel.snapshot.snapshot import View
from evenkeel.snapshot.views.workloads import REPLICATED, Workload

Autoscaler = HorizontalPodAutoscaler | ScaledObject


class Autoscalers(View):
    """HorizontalPodAutoscalers and KEDA's ScaledObjects."""

    def written(self) -> list[Autoscaler]:
        """Those that users wrote: without the HorizontalPodAutoscalers that KEDA makes of ScaledObjects."""
        by_hand = (each for each in self.of(HorizontalPodAutoscaler) if not _by_keda(each))
        return [*by_hand, *self.of(ScaledObject)]

    def workload(self, scaler: Autoscaler) -> Workload | None:
        """The workload that it scales, of the built-in kinds; None when there is no such object."""
        for model in REPLICATED:
            if model.__name__ == scaler.target.kind:
                found = self.snapshot.named(model, scaler.namespace, scaler.target.name)
                return None if found is None else self.snapshot.derive(Workload, found)
        return None

    def exists(self, scaler: Autoscaler) -> bool | None:
        """Whether its target, which is no workload, exists; None for a kind that is not read."""
        target = scaler.target
        if any(model.__name__ == target.kind for model in REPLICATED):
            return False
        if isinstance(scaler, HorizontalPodAutoscaler):
            states = {condition.type: condition.status for condition in scaler.status.conditions or ()}
            if states.get("AbleToScale") == "True":
                return True
        known = by_api(target.api_version, target.kind)
        among = self.snapshot.others if known is None else self.snapshot.of(known.model)
        names = {(each.kind, each.namespace or "default", each.name) for each in among}
        return (target.kind, scaler.namespace, target.name) in names or None


def _by_keda(scaler: HorizontalPodAutoscaler) -> bool:
    owner = scaler.controller
    return owner is not None and owner.kind == "ScaledObject"
