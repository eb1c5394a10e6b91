"""Knative Services, and the custom resource that installs Knative Serving."""

from __future__ import annotations

from typing import Any

from evenkeel.kube.objects.base import CustomResource, Kind, Metadata, Model, Object, Status, default_instance
from evenkeel.kube.objects.pod import PodSpec


class RevisionSpec(PodSpec):
    """The spec of a Knative Revision."""

    container_concurrency: int | None = None
    timeout_seconds: int | None = None


class RevisionTemplate(Model):
    """The template from which a Knative Service creates Revisions."""

    metadata: Metadata = default_instance(Metadata)
    spec: RevisionSpec = default_instance(RevisionSpec)


class KnativeServiceSpec(Model):
    """The spec of a Knative Service."""

    template: RevisionTemplate = default_instance(RevisionTemplate)
    traffic: list[dict[str, Any]] | None = None


@Kind("services", "serving.knative.dev", name="Service", optional=True, creates_pods=True)
class KnativeService(Object):
    """A Knative Service resource."""

    spec: KnativeServiceSpec = default_instance(KnativeServiceSpec)
    status: Status = default_instance(Status)

    @property
    def reference(self) -> str:
        """The object's name in reports, prefixed with "Knative" to distinguish it from a core Service."""
        return f"Knative {super().reference}"

    def setting(self, *names: str) -> str:
        """Return the first of these `autoscaling.knative.dev/` annotations on the revision template, or ""."""
        annotations = self.spec.template.metadata.annotations or {}
        return next(
            (annotations[key] for name in names if (key := f"autoscaling.knative.dev/{name}") in annotations), ""
        )


@Kind("knativeservings", "operator.knative.dev", "v1beta1", other_versions=("v1alpha1",), creates_pods=True)
class KnativeServing(CustomResource):
    """A KnativeServing resource, from which the Knative operator installs Serving."""
