"""Istio: a service mesh with two control planes. Its own installer makes the objects from the settings in istio.yaml.

Only a commit between two releases can be had as a Go module, so versions and checksums stand in supply/go/istio alone.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts import binaries, gotools
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress, told
from evenkeel.lab.artifacts.dockersave import TMP, File, Recipe
from evenkeel.lab.artifacts.extras import envoy, program
from evenkeel.lab.artifacts.extras.extra import Extra
from evenkeel.lab.artifacts.images import closure
from evenkeel.lab.artifacts.products import Binary, Product
from evenkeel.lab.systems.system import Addition, Place, documents

VERSION = "1.31-dev.20260827"
NAMESPACE = "istio-system"
_MODULE = "istio.io/istio"
_LDFLAGS = f"-X {_MODULE}/pkg/version.buildVersion={VERSION}"
PRODUCT = Product(
    "istio",
    (
        Binary("pilot-discovery", f"{_MODULE}/pilot/cmd/pilot-discovery", ldflags=_LDFLAGS),
        Binary("pilot-agent", f"{_MODULE}/pilot/cmd/pilot-agent", ldflags=_LDFLAGS),
        Binary("istioctl", f"{_MODULE}/istioctl/cmd/istioctl", ldflags=_LDFLAGS),
    ),
)
PROXY = f"docker.io/istio/proxyv2:{VERSION}"
_INJECTOR = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/istio-sidecar-injector"


def _made_of(supply: Artifacts) -> Sequence[str | bytes]:
    return (PRODUCT.key(), *envoy.made_of(supply))


def _proxy(supply: Artifacts, scratch: Path, progress: Progress) -> Recipe:
    """Istio's agent, Envoy and nft. The agent uses nft to redirect a pod's connections to Envoy."""
    agent = binaries.built(PRODUCT, progress) / "pilot-agent"
    packaging = gotools.toolchain(progress).source(PRODUCT, _MODULE) / "tools" / "packaging" / "common"
    proxy, nft = envoy.fetched(supply, scratch, progress), supply.programs["nft"]
    return Recipe(
        reference=PROXY,
        files={
            "/usr/local/bin/pilot-agent": File(source=agent),
            "/usr/local/bin/envoy": File(source=proxy),
            "/usr/sbin/nft": File(source=nft),
            **closure(supply, proxy, nft),
            "/var/lib/istio/envoy/envoy_bootstrap_tmpl.json": File(
                source=packaging / "envoy_bootstrap.json", mode=0o644
            ),
        },
        directories={**TMP, "/etc/istio/proxy": 0o1777},
        user="1337:1337",
        entrypoint=("/usr/local/bin/pilot-agent",),
    )


class Mesh(Addition, frozen=True, kw_only=True):
    """What differs from other systems: `istioctl`, built with the rest, turns its settings into objects."""

    def objects(self) -> list[dict[str, Any]]:
        istioctl = str(self.built(PRODUCT.home / "istioctl"))
        command = [istioctl, "manifest", "generate", f"--filename={self.manifest}", f"--set=tag={VERSION}"]
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}
        return [namespace, *documents(told("istioctl can't write Istio's manifest", command))]


def _injects(place: Place) -> None:
    """Until the API server trusts istiod, no pod can be made in a namespace of the mesh."""
    hooks = place.rest.get(_INJECTOR, dict)["webhooks"]
    if not all(hook["clientConfig"].get("caBundle") for hook in hooks):
        raise RestError("istiod has not given the API server its certificate yet")


SYSTEM = Mesh(
    name="istio",
    title="Istio ×2",
    purpose="mesh",
    images=(
        program.of_go(f"docker.io/istio/pilot:{VERSION}", PRODUCT, "pilot-discovery"),
        Extra(reference=PROXY, made_of=_made_of, recipe=_proxy),
    ),
    once_ready=_injects,
    leaves=("configmaps", "--all-namespaces", "--selector=istio.io/config=true"),
    published=(2, 512 << 20),  # as istio.yaml asks for
)
