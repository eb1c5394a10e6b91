"""References in manifests: images are pinned to versions, and servers are addressed by name."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from evenkeel.audit.application import addresses
from evenkeel.audit.fixtures import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.views.ports import ISTIO_AUTO_IMAGE
from evenkeel.kube.snapshot.views.workloads import is_hook

OFFICIAL_IMAGES = {
    *("alpine", "bash", "busybox", "curl"),
    *("adminer", "caddy", "cassandra", "centos", "consul", "couchdb", "debian", "docker", "drupal", "fedora", "ghost"),
    *("golang", "haproxy", "httpd", "influxdb", "mariadb", "memcached", "mongo", "mongo-express", "mysql", "nats"),
    *("neo4j", "nextcloud", "nginx", "node", "php", "phpmyadmin", "postgres", "python", "rabbitmq", "redis", "redmine"),
    *("registry", "ruby", "solr", "sonarqube", "telegraf", "tomcat", "traefik", "ubuntu", "wordpress", "zookeeper"),
}
"""Common images whose plain name is enough to pull them."""
MUTABLE_TAGS = frozenset(
    {"latest", "stable", "main", "master", "develop", "dev", "edge", "nightly", "canary", "current", "lts"}
)
"""Tags that usually move to each new image."""


@control(
    "APP-28",
    "Every image is pinned to a version",
    severity="medium",
    for_services=True,
    reason="When a tag moves to a new image, a restarted pod runs other code than the other replicas, and a rollback "
    "may bring no old version back.",
    remedy="Name the version that runs now in the tag; better, add its digest (image:1.2.3@sha256:…), which never "
    "changes.",
)
def test_images_are_pinned(workloads: Workloads, expect: Expect) -> None:
    """Every image must have a digest, or a tag that is not known to be mutable (latest, stable, main, master, develop,
    dev, edge, nightly, canary, current, lts). A missing tag means latest. This applies to all containers, including
    init containers, of workloads, Jobs and bare pods. An image that a build tool (ko://…), an OpenShift image trigger
    or Istio's injector (auto) replaces is unknown. In manifests, a plain name without a tag is unknown too
    unless it is a well-known image, because Skaffold or Kustomize may fill it in. The report notes how many images have
    a digest. Only the first container of a workload can fail the control. Sidecars, init containers, Jobs and bare pods
    get advice.
    """
    total = 0
    with_digest = 0
    for subject, path, spec in _pod_specs(workloads):
        is_service = subject.kind not in ("Job", "CronJob", "Pod")
        main = next(iter(spec.containers or ()), None)
        for container_path, container in spec.all_containers:
            reference = container.image
            has_unknown_tag = is_placeholder(reference.rpartition("/")[2]) or (
                not workloads.snapshot.live and _is_build_artifact(reference)
            )
            # A real image reference has no scheme, such as ko://.
            if "://" in reference or reference == ISTIO_AUTO_IMAGE or has_unknown_tag:
                expect.uncertain(
                    subject, f"image {reference} is a placeholder that is replaced later: audit the final manifests"
                )
            elif reference:  # APP-33 reports containers without an image
                name_and_tag, _, digest = reference.partition("@")
                tag = name_and_tag.rpartition("/")[2].partition(":")[2] or ("" if digest else "latest")
                total = total + 1
                with_digest = with_digest + bool(digest)
                pinned = digest or tag.lower() not in MUTABLE_TAGS
                name = f"container {container.name}: " if container.name else ""
                message = f"{name}image tag {tag!r} can move to another version"
                can_fail_control = is_service and container is main
                field = f"{path}.{container_path}.image"
                expect(subject, pinned, message, path=field, value=reference, minor=not can_fail_control)
    if total:
        expect.note(f"{with_digest} of {total} images are pinned by digest")


def _is_build_artifact(reference: str) -> bool:
    """Return whether the image is only a name such as `checkout`, which no registry would serve."""
    return re.fullmatch(r"[\w.-]+", reference) is not None and reference not in OFFICIAL_IMAGES


def _pod_specs(workloads: Workloads) -> Iterator[tuple[Workload | Object, str, PodSpec]]:
    """Yield the owner, field path and pod spec of workloads and bare pods."""
    for workload in workloads.all():
        yield workload, workload.spec_path, workload.spec
    for pod in workloads.list_objects(Pod):
        if pod.controller is None and not pod.static and not pod.finished and not is_hook(pod):
            yield pod, "spec", pod.spec


GENERATED_CONFIG_MAPS = frozenset({"kube-root-ca.crt"})


@control(
    "APP-35",
    "Nothing is configured with the address of a pod or a node",
    severity="medium",
    cluster_wide=True,
    reason="A replaced pod or node gets a new address. Whatever was configured with the old one keeps failing, even "
    "after the replacement is Ready.",
    remedy="Use the name of a Service; for a server outside the cluster, create an ExternalName Service, or a Service "
    "with EndpointSlices of your own.",
)
def test_no_hard_coded_pod_or_node_addresses(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """This control looks for literal IP addresses used as hosts in the environment variables and command lines of all
    containers, and in ConfigMaps (the whole of a short entry; in longer entries, what follows a scheme or precedes a
    port). On a cluster, an address is a finding if it belongs to a node or a pod, or lies in a node's pod CIDR; ACC-12
    checks other private addresses. Manifests don't show who owns an address, so there every private address (RFC 1918,
    RFC 6598, fc00::/7) is a finding, but only advice outside the default networks of pods and Services. Networks
    (10.0.0.0/8) and public, local and link-local addresses are skipped.
    """
    address_index = snapshot.derive(addresses.build_address_index) if snapshot.live else None
    for workload in workloads.all():
        expect(workload, True)
        for path, text in _address_candidates(workload):
            _check_addresses(workload, path, addresses.find_addresses(text), address_index, expect)
    for config_map in workloads.list_objects(ConfigMap):
        if config_map.name not in GENERATED_CONFIG_MAPS:
            expect(config_map, True)
            for key, text in (config_map.data or {}).items():
                _check_addresses(
                    config_map,
                    f"data[{key}]",
                    dict.fromkeys(addresses.find_addresses_in_file(text)),
                    address_index,
                    expect,
                )


def _address_candidates(workload: Workload) -> Iterator[tuple[str, str]]:
    """Yield the field path and value of each variable and argument that may contain an IP address."""
    for container_path, container in workload.spec.all_containers:
        path = f"{workload.spec_path}.{container_path}"
        for index, variable in enumerate(container.env or ()):
            if addresses.may_contain_address(variable.value):
                yield f"{path}.env[{index}].value", variable.value
        for name, words in (("command", container.command), ("args", container.args)):
            for index, word in enumerate(words or ()):
                if addresses.may_contain_address(word):
                    yield f"{path}.{name}[{index}]", word


def _check_addresses(
    subject: Workload | ConfigMap,
    path: str,
    literals: Iterable[str],
    address_index: addresses.AddressIndex | None,
    expect: Expect,
) -> None:
    """Report each of the `literals` that is the address of a pod or node.

    For manifests there is no `address_index`, and every private address is reported.
    """
    for text in literals:
        address = addresses.parse_address(text)
        if address is not None and address_index is not None and (owner := address_index.owner(address)):
            expect(subject, False, f"hard-codes {text}, the address of {owner}: use a DNS name", path=path, value=text)
        elif address is not None and address_index is None and addresses.is_private(address):
            message = f"hard-codes the private address {text}, which can change: use a DNS name"
            minor = not addresses.is_in_usual_cluster_network(address)
            expect(subject, False, message, path=path, value=text, minor=minor)
