"""Finds the components of Knative Serving, and the scaling bounds of Knative Services."""

from __future__ import annotations

from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.snapshot.snapshot import View
from evenkeel.kube.snapshot.views.indexes import budget_selects
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads

KNATIVE_NAMESPACE = "knative-serving"
REQUIRED_COMPONENTS = ("activator", "autoscaler", "controller", "webhook")


class Serverless(View):
    """The Knative Serving installation."""

    def components(self) -> dict[str, Workload]:
        """Return the required Deployments of Knative Serving, by name."""
        workloads = Workloads(self.snapshot, self.profile).in_all_namespaces()
        return {
            w.name: w
            for w in workloads
            if w.namespace == KNATIVE_NAMESPACE and w.replicated and w.name in REQUIRED_COMPONENTS
        }

    def budgets(self) -> list[PodDisruptionBudget]:
        """Return the PodDisruptionBudgets that select a Knative Serving component."""
        components = self.components().values()
        all_budgets = self.snapshot.list_objects(PodDisruptionBudget)
        return [
            b
            for b in all_budgets
            if b.namespace == KNATIVE_NAMESPACE
            and any(budget_selects(b, component.pod_labels) for component in components)
        ]

    def min_scale(self, service: KnativeService) -> tuple[int | None, str, str]:
        """Return the service's minimum pod count (None if invalid), and the field path and value that set it."""
        path = "spec.template.metadata.annotations[autoscaling.knative.dev/min-scale]"
        annotation = service.setting("min-scale", "minScale")
        if annotation:
            return int(annotation) if annotation.isdigit() else None, path, annotation
        config = self.snapshot.get_object(ConfigMap, KNATIVE_NAMESPACE, "config-autoscaler")
        settings = (config.data if config is not None else None) or {}
        cluster_default = settings.get("min-scale", "0")
        if not cluster_default.isdigit():
            return None, f"ConfigMap {KNATIVE_NAMESPACE}/config-autoscaler data[min-scale]", cluster_default
        keeps_one_pod = settings.get("enable-scale-to-zero", "true") == "false"
        return max(int(cluster_default), int(keeps_one_pod)), path, ""
