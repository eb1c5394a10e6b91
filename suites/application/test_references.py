"""What manifests refer to: images by their versions, and servers by their names."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from evenkeel.audit.application import addresses
from evenkeel.audit.nouns import Expect, Snapshot, Workload, Workloads, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.snapshot.views.ports import INJECTED
from evenkeel.snapshot.views.workloads import HELMS_HOOK

MOVING = frozenset(
    {"latest", "stable", "main", "master", "develop", "dev", "edge", "nightly", "canary", "current", "lts"}
)
"""Tags that usually move to each new image."""


@control(
    "APP-28",
    "Every image is pinned to a version",
    severity="medium",
    reason="When a tag moves to a new image, a restarted pod runs other code than the other replicas, and a rollback "
    "may bring no old version back.",
    remedy="Name a version in the tag; better, add its digest (image:1.2.3@sha256:…), which never changes.",
    source="S1-10, S0-2",
)
def test_images_pinned(workloads: Workloads, expect: Expect) -> None:
    """Every container of every workload, Jobs and init containers too, of pods without one, and in manifests of Knative
    services: its image has a digest, or a tag that is not known to move (latest, stable, main, master, develop, dev,
    edge, nightly, canary, current, lts). No tag means latest. What a build tool (ko://…) or Istio's injector (auto)
    replaces is unknown. The report notes how many have a digest.
    """
    total, exact = 0, 0
    for subject, path, spec in _specs(workloads):
        for place, container in spec.all_containers:
            reference = container.image
            if "://" in reference or reference == INJECTED:  # a real reference has no scheme
                expect.uncertain(subject, f"{reference} is replaced later: audit what comes of it")
            elif reference:  # APP-33 names those without
                named, _, digest = reference.partition("@")
                tag = named.rpartition("/")[2].partition(":")[2] or ("" if digest else "latest")
                total, exact = total + 1, exact + bool(digest)
                pinned = digest or tag.lower() not in MOVING
                name = f"container {container.name}: " if container.name else ""
                message = f"{name}tag {tag!r} can move to another version"
                expect(subject, pinned, message, path=f"{path}.{place}.image", value=reference)
    if total:
        expect.note(f"{exact} of {total} images are pinned by digest")


def _specs(workloads: Workloads) -> Iterator[tuple[Workload | Object, str, PodSpec]]:
    """With owner and field: of workloads, of pods without one and, in manifests, of Knative services."""
    for workload in workloads.all():
        yield workload, workload.spec_path, workload.spec
    for pod in workloads.of(Pod):
        if pod.controller is None and not pod.static and not pod.finished and HELMS_HOOK not in pod.annotations:
            yield pod, "spec", pod.spec
    for service in workloads.of(KnativeService) if not workloads.snapshot.live else ():
        yield service, "spec.template.spec", service.spec.template.spec


MADE_BY_KUBERNETES = frozenset({"kube-root-ca.crt"})


@control(
    "APP-35",
    "Nothing is configured with the address of a pod or a node",
    severity="medium",
    cluster_wide=True,
    reason="A replaced pod or node gets a new address. Whatever was configured with the old one keeps failing, even "
    "after the replacement is Ready.",
    remedy="Use the name of a Service; for a server outside the cluster, make an ExternalName Service, or a Service "
    "with EndpointSlices of your own.",
    source="S4-3, S4-33",
)
def test_no_addresses(workloads: Workloads, snapshot: Snapshot, expect: Expect) -> None:
    """Literal addresses used as hosts in the variables and command lines of all containers, and in ConfigMaps (the
    whole of a short entry; in longer ones what follows a scheme or comes before a port). On a cluster, an address is a
    finding if a node or a pod has it, or if it lies in a node's pod network; ACC-12 checks other private addresses.
    Manifests don't show whose address it is: there every private address (RFC 1918, RFC 6598, fc00::/7) is a finding.
    Networks (10.0.0.0/8) and public, local and link-local addresses are left out.
    """
    known = snapshot.derive(addresses.cluster) if snapshot.live else None
    for workload in workloads.all():
        expect(workload, True)
        for path, text in _texts(workload):
            _judge(workload, path, addresses.hosts(text), known, expect)
    for each in workloads.of(ConfigMap):
        if each.name not in MADE_BY_KUBERNETES:
            expect(each, True)
            for key, text in (each.data or {}).items():
                _judge(each, f"data[{key}]", dict.fromkeys(addresses.hosts_in_file(text)), known, expect)


def _texts(workload: Workload) -> Iterator[tuple[str, str]]:
    """Field and value of what may hold an address."""
    for place, container in workload.spec.all_containers:
        path = f"{workload.spec_path}.{place}"
        for number, variable in enumerate(container.env or ()):
            if addresses.possible(variable.value):
                yield f"{path}.env[{number}].value", variable.value
        for name, words in (("command", container.command), ("args", container.args)):
            for number, word in enumerate(words or ()):
                if addresses.possible(word):
                    yield f"{path}.{name}[{number}]", word


def _judge(
    subject: Workload | ConfigMap, path: str, found: Iterable[str], known: addresses.Cluster | None, expect: Expect
) -> None:
    for text in found:
        address = addresses.parsed(text)
        if address is not None and known is not None and (owner := known.owner(address)):
            expect(subject, False, f"{text} is the address of {owner}", path=path, value=text)
        elif address is not None and known is None and addresses.private(address):
            message = f"{text} is a private address, which can change: use a name"
            expect(subject, False, message, path=path, value=text)
