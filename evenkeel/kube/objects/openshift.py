"""OpenShift's Routes and DeploymentConfigs."""

from __future__ import annotations

from evenkeel.kube.objects.base import CustomResource, Kind, Model, Object, default_instance


class RouteTarget(Model):
    """A Service to which a Route sends requests. With the weight 0, it gets none."""

    name: str = ""
    weight: int | None = None


class OpenShiftRouteSpec(Model):
    """The backends of a Route. Its `tls` is not read, because it may hold a private key."""

    to: RouteTarget = default_instance(RouteTarget)
    alternate_backends: list[RouteTarget] | None = None


class RouteIngress(Model):
    """A router that has seen the Route."""

    router_name: str = ""


class OpenShiftRouteStatus(Model):
    """The status of a Route."""

    ingress: list[RouteIngress] | None = None


@Kind("routes", "route.openshift.io", name="Route", optional=True)
class OpenShiftRoute(Object):
    """An OpenShift Route resource."""

    spec: OpenShiftRouteSpec = default_instance(OpenShiftRouteSpec)
    status: OpenShiftRouteStatus = default_instance(OpenShiftRouteStatus)


@Kind("deploymentconfigs", "apps.openshift.io", creates_pods=True, manifests_only=True)
class DeploymentConfig(CustomResource):
    """An OpenShift DeploymentConfig resource. In a cluster, its ReplicationController is read instead."""
