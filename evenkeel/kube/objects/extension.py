"""Resources that extend the API: admission webhooks, APIServices and CustomResourceDefinitions."""

from __future__ import annotations

from typing import Any

import msgspec

from evenkeel.kube.objects.base import Condition, FreeText, Kind, Model, Object, Reference, Status, default_instance
from evenkeel.kube.objects.pod import LabelSelector


class ServiceReference(Reference):
    """A reference to the Service behind a webhook or an APIService."""

    path: FreeText | None = None
    port: int | None = None

    @property
    def key(self) -> tuple[str, str]:
        """The Service's namespace and name."""
        return self.namespace, self.name


class WebhookClient(Model):
    """A webhook's `clientConfig`: a Service or an external `url`. `ca_bundle` is base64 and not secret."""

    service: ServiceReference | None = None
    url: FreeText | None = None
    ca_bundle: str | None = None


class WebhookRule(Model):
    """A rule that selects the API requests for which an admission webhook is called."""

    api_groups: list[str] | None = None
    api_versions: list[str] | None = None
    operations: list[str] | None = None
    resources: list[str] | None = None
    scope: str = "*"


class Webhook(Model):
    """One admission webhook, with the defaults of admissionregistration.k8s.io/v1.

    Source: Kubernetes documentation, "Dynamic Admission Control".
    """

    name: str = ""
    client_config: WebhookClient = default_instance(WebhookClient)
    rules: list[WebhookRule] | None = None
    failure_policy: str = "Fail"
    timeout_seconds: int = 10
    namespace_selector: LabelSelector | None = None
    object_selector: LabelSelector | None = None
    match_conditions: list[dict[str, Any]] | None = None


class WebhookConfiguration(Object):
    """The base class of validating and mutating webhook configurations."""

    webhooks: list[Webhook] | None = None


@Kind("validatingwebhookconfigurations", "admissionregistration.k8s.io", namespaced=False)
class ValidatingWebhookConfiguration(WebhookConfiguration):
    """A ValidatingWebhookConfiguration resource."""


@Kind("mutatingwebhookconfigurations", "admissionregistration.k8s.io", namespaced=False)
class MutatingWebhookConfiguration(WebhookConfiguration):
    """A MutatingWebhookConfiguration resource."""


class APIServiceSpec(Model):
    """The spec of an APIService. `service` is None if the API server serves the group itself."""

    service: ServiceReference | None = None
    group: str = ""
    version: str = ""
    ca_bundle: str | None = None
    insecure_skip_tls_verify: bool = msgspec.field(default=False, name="insecureSkipTLSVerify")


@Kind("apiservices", "apiregistration.k8s.io", namespaced=False)
class APIService(Object):
    """An APIService resource."""

    spec: APIServiceSpec = default_instance(APIServiceSpec)
    status: Status = default_instance(Status)

    @property
    def available(self) -> Condition | None:
        """The Available condition, or None."""
        return self.status.condition("Available")


@Kind("customresourcedefinitions", "apiextensions.k8s.io", namespaced=False, metadata_only=True)
class CustomResourceDefinition(Object):
    """The metadata of a CustomResourceDefinition. Its schemas are very large, and no control reads them."""
