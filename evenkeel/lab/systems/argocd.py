"""Argo CD: delivery from Git. Its manifest is the project's own one for high availability, which comes with its source.

What the lab leaves out: Dex, and with it logins by another service; the web pages, which the module does not have; Helm
and Kustomize, so that only plain manifests are delivered; and signatures of commits.
"""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import msgspec

from evenkeel.lab.artifacts import binaries, gotools
from evenkeel.lab.artifacts.artifacts import Artifacts, Progress
from evenkeel.lab.artifacts.dockersave import File, Recipe
from evenkeel.lab.artifacts.extras import haproxy, packages
from evenkeel.lab.artifacts.products import Binary, Product
from evenkeel.lab.systems import redis
from evenkeel.lab.systems.system import Addition, documents

VERSION = "3.2.11"
NAMESPACE = "argocd"
PUBLISHED = "manifests/ha/install.yaml"
LEFT_OUT = "argocd-dex-server"
OF_ALL_NAMESPACES = ("ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition")
PROBE_S = 2  # between two probes, and before the first: the members of its Redis start one after the other
_MODULE = "github.com/argoproj/argo-cd/v3"
_AT = "/usr/local/bin/argocd"
# The program does what the name says by which it is called.
_NAMES = ("application-controller", "applicationset-controller", "cmp-server", "notifications", "repo-server", "server")
PRODUCT = Product("argocd", (Binary("argocd", f"{_MODULE}/cmd", ldflags=f"-X {_MODULE}/common.version={VERSION}"),))


def _with_program(base: Recipe, supply: Artifacts, progress: Progress) -> Recipe:
    """The manifest is kept with the program."""
    built = binaries.built(PRODUCT, progress)
    shutil.copyfile(gotools.toolchain(progress).source(PRODUCT, _MODULE) / PUBLISHED, _manifest())
    return msgspec.structs.replace(
        base,
        files={**base.files, _AT: File(source=built / "argocd")},
        links={**base.links, **{f"{_AT}-{name}": _AT for name in _NAMES}},
        env={**base.env, "ARGOCD_GPG_ENABLED": "false"},
        entrypoint=("/usr/bin/tini", "--"),
    )


IMAGE = packages.image(f"quay.io/argoproj/argocd:v{VERSION}", ["git", "tini"], user=("argocd", 999)).changed(
    lambda: (PRODUCT.key(),), _with_program
)


def _manifest() -> Path:
    return PRODUCT.home / "install.yaml"


class Delivery(Addition, frozen=True, kw_only=True):
    """Its objects are those that the Argo CD project publishes."""

    def objects(self) -> list[dict[str, Any]]:
        published = documents(self.built(_manifest()).read_text(encoding="utf-8"))
        kept = [one for one in published if not one["metadata"]["name"].startswith(LEFT_OUT)]
        return [*super().objects(), *map(_fitted, kept)]


def _fitted(one: dict[str, Any]) -> dict[str, Any]:
    """A published object as the lab can run it: in its namespace, and with images that the lab has."""
    if one["kind"] not in OF_ALL_NAMESPACES:
        one["metadata"]["namespace"] = NAMESPACE
    pod = one["spec"]["template"]["spec"] if one["kind"] in ("Deployment", "StatefulSet") else {}
    for container in [*pod.get("initContainers", ()), *pod.get("containers", ())]:
        container["imagePullPolicy"] = "IfNotPresent"
        if "/redis:" in container["image"] or container.get("command") == ["sh"]:  # the lab's HAProxy has no shell
            container["image"] = redis.IMAGE.reference
        elif "/haproxy:" in container["image"]:
            container["image"] = haproxy.REFERENCE
        for probe in {"startupProbe", "readinessProbe", "livenessProbe"} & container.keys():
            container[probe] |= {"initialDelaySeconds": PROBE_S, "periodSeconds": PROBE_S}
    return one


SYSTEM = Delivery(
    name="argocd",
    title="Argo CD in high availability",
    purpose="delivery",
    images=(IMAGE, redis.IMAGE, haproxy.IMAGE),
    published=(13, 0),
)
