"""Custom resources from which controllers create Secrets, so that manifests need not contain any."""

from __future__ import annotations

from evenkeel.kube.objects.base import CustomResource, Kind


@Kind("externalsecrets", "external-secrets.io", "v1", other_versions=("v1beta1",))
class ExternalSecret(CustomResource):
    """An ExternalSecret resource of the External Secrets Operator."""


@Kind("certificates", "cert-manager.io")
class Certificate(CustomResource):
    """A cert-manager Certificate resource, whose key and certificate are stored in a Secret."""


@Kind("sealedsecrets", "bitnami.com", "v1alpha1")
class SealedSecret(CustomResource):
    """A Bitnami SealedSecret resource."""
