"""Finds validating and mutating admission webhooks, and the objects that they apply to."""

from __future__ import annotations

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.extension import (
    MutatingWebhookConfiguration,
    ValidatingWebhookConfiguration,
    Webhook,
    WebhookConfiguration,
)
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot

NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"


def all_webhooks(snapshot: Snapshot) -> list[tuple[WebhookConfiguration, str, Webhook]]:
    """Return each admission webhook as (configuration, field path, webhook)."""
    return [
        (configuration, path, webhook)
        for kind in (ValidatingWebhookConfiguration, MutatingWebhookConfiguration)
        for configuration in snapshot.list_objects(kind)
        for path, webhook in with_field_paths("webhooks", configuration.webhooks)
    ]


def selects_namespace(webhook: Webhook, namespace: str, snapshot: Snapshot) -> bool:
    """Return whether the webhook's namespaceSelector matches the namespace.

    Source: Kubernetes documentation, "Dynamic Admission Control".
    """
    namespace_object = snapshot.get_object(Namespace, "", namespace)
    labels = namespace_object.labels if namespace_object is not None else {}
    return selectors.matches_or_absent(webhook.namespace_selector, {NAMESPACE_NAME_LABEL: namespace, **labels})


def intercepts_pod_creation(webhook: Webhook) -> bool:
    """Return whether one of the webhook's rules matches the creation of a pod."""
    return any(
        {"pods", "*", "*/*"}.intersection(rule.resources or ())
        and {"", "*"}.intersection(rule.api_groups or ())
        and {"CREATE", "*"}.intersection(rule.operations or ())
        for rule in webhook.rules or ()
    )


def selects_any_pod(webhook: Webhook, namespace: str, snapshot: Snapshot) -> bool | None:
    """Return whether the webhook's objectSelector matches a pod of the namespace, or None if no pod is known there."""
    pods = snapshot.list_in_namespace(Pod, namespace)
    return any(selectors.matches_or_absent(webhook.object_selector, pod.labels) for pod in pods) if pods else None
