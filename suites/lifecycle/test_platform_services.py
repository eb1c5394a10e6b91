"""The platform's own services: delivery and configuration must not depend on one pod."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Profile, Workloads, control
from evenkeel.audit.lifecycle import members
from evenkeel.kube.snapshot.views.software import find_without_operator
from evenkeel.model.software.catalogue import product_of

IMAGES_BY_SERVICE_TYPE = {
    "configuration center": (
        "apollo-adminservice",
        "apollo-configservice",
        "apollo-portal",
        "nacos-server",
        "spring-cloud-config-server",
    ),
    "service registry": ("eureka", "eureka-server"),
    "image registry": (
        "registry",
        "distribution",
        "harbor-core",
        "harbor-jobservice",
        "harbor-portal",
        "harbor-registryctl",
        "registry-photon",
        "nginx-photon",
    ),
    "artifact registry": ("nexus3", "chartmuseum"),
    "CI server": ("jenkins", "drone", "gitlab-ce", "gitlab-ee", "gitlab-webservice-ce", "gitlab-webservice-ee"),
    "Git server": ("gitea", "forgejo", "gogs"),
    "secret store": ("vault",),
    "identity provider": ("keycloak", "keystone"),
}
"""Images by kind of service. Runners and agents, which only process jobs, are left out."""
SERVICE_TYPE_BY_IMAGE = {image: kind for kind, images in IMAGES_BY_SERVICE_TYPE.items() for image in images}


@control(
    "LCM-19",
    "Configuration center, registries and CI are redundant",
    severity="medium",
    for_services=True,
    reason="Without the image registry, nodes can't pull images for new pods. Without the configuration center, new "
    "pods can't start.",
    remedy="Set up the product's own mode for high availability (shared database, storage and sessions), and only then "
    "add a replica; waive those that have none (a Jenkins controller).",
)
def test_platform_services_are_redundant(workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """This control checks workloads in scope whose image is a configuration center (Nacos, Apollo), a service registry
    (Eureka), an image or artifact registry (Harbor, distribution, Nexus), a CI or Git server (Jenkins, GitLab, Drone,
    Gitea), a secret store or an identity provider. They must have at least the policy's `min_replicas`, or an odd
    number of at least three if they need a quorum. Runners, workloads scaled to zero and workloads that an operator
    owns are skipped. ACC-11 checks the heartbeats of service registries.
    """
    for software in find_without_operator(workloads.all(), SERVICE_TYPE_BY_IMAGE):
        product = product_of(software.name)
        needs_quorum = product is not None and product.needs_majority
        required = thresholds.MIN_QUORUM if needs_quorum else profile.min_replicas
        members.check_replicas(
            software.workload,
            required,
            expect,
            role=f"{SERVICE_TYPE_BY_IMAGE[software.name]} replica",
            needs_quorum=needs_quorum,
        )
