"""Argo CD, deployed from the high-availability manifest in its source code.

The lab omits Dex and therefore single sign-on, the web UI (which the Go module lacks), Helm and Kustomize (so only
plain manifests are delivered), and the verification of commit signatures.
"""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.artifacts import gotools
from evenkeel.artifacts.products import Binary, Product
from evenkeel.artifacts.tools import Progress
from evenkeel.lab.artifacts.artifacts import Artifacts
from evenkeel.lab.artifacts.dockersave import Recipe
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.systems import redis
from evenkeel.lab.systems.system import Component, parse_documents

VERSION = "3.2.11"
NAMESPACE = "argocd"
UPSTREAM_MANIFEST = "manifests/ha/install.yaml"
OMITTED_COMPONENT = "argocd-dex-server"
CLUSTER_SCOPED_KINDS = ("ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition")
PROBE_PERIOD_S = 2  # the period and initial delay of probes, because its Redis members start one after another
# An Application whose Git server was not up yet stays Unknown until the next reconciliation, by default for 2 to 3 min.
SETTINGS = {"timeout.reconciliation": "15s", "timeout.reconciliation.jitter": "0s"}
_MODULE = "github.com/argoproj/argo-cd/v3"
_BINARY_PATH = "/usr/local/bin/argocd"
# The binary acts as the component under whose name it is called.
_COMPONENTS = (
    "application-controller",
    "applicationset-controller",
    "cmp-server",
    "notifications",
    "repo-server",
    "server",
)
PRODUCT = Product("argocd", (Binary("argocd", f"{_MODULE}/cmd", ldflags=f"-X {_MODULE}/common.version={VERSION}"),))


def _as_upstream(base: Recipe, artifacts: Artifacts, progress: Progress) -> Recipe:
    """Link the binary under each component's name, and copy the upstream manifest next to it in the cache."""
    shutil.copyfile(gotools.toolchain(progress).source(PRODUCT, _MODULE) / UPSTREAM_MANIFEST, _manifest_path())
    return msgspec.structs.replace(
        base,
        links={**base.links, **{f"{_BINARY_PATH}-{name}": _BINARY_PATH for name in _COMPONENTS}},
        env={**base.env, "ARGOCD_GPG_ENABLED": "false"},
        entrypoint=("/usr/bin/tini", "--"),
    )


IMAGE = (
    packages.image(f"quay.io/argoproj/argocd:v{VERSION}", ["git", "tini"], user=("argocd", 999))
    .with_go_binary(PRODUCT, "argocd")
    .modified(lambda: (), _as_upstream)
)


def _manifest_path() -> Path:
    return PRODUCT.home / "install.yaml"


class ArgoCD(Component, frozen=True, kw_only=True):
    """Argo CD, whose objects come from the manifest that its project publishes."""

    def objects(self) -> list[dict[str, Any]]:
        upstream = parse_documents(self.require_built(_manifest_path()).read_text(encoding="utf-8"))
        kept = [item for item in upstream if not item["metadata"]["name"].startswith(OMITTED_COMPONENT)]
        return [*super().objects(), *map(_adapt_to_lab, kept)]


def _adapt_to_lab(item: dict[str, Any]) -> dict[str, Any]:
    """Adapt an upstream object to the lab: set its namespace, shorten its periods, and use the lab's images."""
    if item["kind"] not in CLUSTER_SCOPED_KINDS:
        item["metadata"]["namespace"] = NAMESPACE
    if (item["kind"], item["metadata"]["name"]) == ("ConfigMap", "argocd-cm"):
        item["data"] = item.get("data", {}) | SETTINGS
    pod = item["spec"]["template"]["spec"] if item["kind"] in ("Deployment", "StatefulSet") else {}
    for container in [*pod.get("initContainers", ()), *pod.get("containers", ())]:
        container["imagePullPolicy"] = "IfNotPresent"
        # The lab's HAProxy image has no shell, so a container that runs `sh` gets the Redis image instead.
        if "/redis:" in container["image"] or container.get("command") == ["sh"]:
            container["image"] = redis.IMAGE.reference
        elif "/haproxy:" in container["image"]:
            container["image"] = haproxy.REFERENCE
        for probe in {"startupProbe", "readinessProbe", "livenessProbe"} & container.keys():
            container[probe] |= {"initialDelaySeconds": PROBE_PERIOD_S, "periodSeconds": PROBE_PERIOD_S}
    return item


SYSTEM = ArgoCD(
    name="argocd",
    title="Argo CD in high availability",
    purpose="delivery",
    images=(IMAGE, redis.IMAGE, haproxy.IMAGE),
    generated_size=(13, 0),
)
