"""Which binaries the lab needs, and which pinned Go module each is built from."""

from __future__ import annotations

from pathlib import Path

import msgspec

from evenkeel.lab.artifacts.artifacts import architecture
from evenkeel.lab.artifacts.cache import cache_root, key
from evenkeel.lab.artifacts.versions import AGNHOST, KUBERNETES, METRICS_SERVER

MODULES = Path(__file__).parent / "go"
_CLIENT_VERSION = "-X k8s.io/client-go/pkg/version.gitVersion"


class Binary(msgspec.Struct, frozen=True):
    """One program: its file name, and the Go package that it is."""

    name: str
    package: str
    outside: bool = False  # run on nodes or on the host as itself; the others only inside images
    ldflags: str = ""

    @property
    def of_kubernetes(self) -> bool:
        """Whether releases of Kubernetes have it, as they have kubelet and not agnhost."""
        return self.package.startswith("k8s.io/kubernetes/cmd/")

    def linker(self) -> str:
        return f"-s -w {self.ldflags}".strip()


class Product(msgspec.Struct, frozen=True):
    """Programs that are released together, built from one go.mod."""

    name: str
    binaries: tuple[Binary, ...]
    folder: str = ""  # of its go.mod, where another product has the same

    @property
    def module(self) -> Path:
        return MODULES / (self.folder or self.name)

    @property
    def home(self) -> Path:
        """Where its programs are in the cache once they were downloaded or built."""
        return cache_root() / "binaries" / self.name / self.key()

    def key(self) -> str:
        """Changes with go.mod, go.sum, programs of our own, the flags and the architecture.

        Not with the toolchain: go.mod pins the language, and a new patch release of the host's Go must not
        cost a rebuild, nor a machine with a filled cache a Go.
        """
        files = [self.module / "go.mod", self.module / "go.sum", *sorted(self.module.rglob("*.go"))]
        flags = [f"{b.name} {b.package} {b.linker()}" for b in self.binaries]
        return key([architecture(), *(file.read_bytes() for file in files), *flags])


def _kubernetes(name: str, outside: bool = False) -> Binary:
    version, (major, minor, _) = "-X k8s.io/component-base/version", KUBERNETES[1:].split(".")
    # kubeadm takes itself for v0.0.0 without these.
    flags = (
        f"{version}.gitVersion={KUBERNETES} {version}.gitMajor={major} {version}.gitMinor={minor} "
        f"{version}.gitTreeState=clean {_CLIENT_VERSION}={KUBERNETES}"
    )
    return Binary(name, f"k8s.io/kubernetes/cmd/{name}", outside, flags)


# One go.mod for both: two thirds of what etcd is made of are also in Kubernetes, and compiled once.
PRODUCTS: tuple[Product, ...] = (
    Product(
        "kubernetes",
        (
            _kubernetes("kube-apiserver"),
            _kubernetes("kubelet", outside=True),
            _kubernetes("kubeadm", outside=True),
            _kubernetes("kubectl", outside=True),
            _kubernetes("kube-controller-manager"),
            _kubernetes("kube-scheduler"),
            _kubernetes("kube-proxy"),
            Binary("agnhost", "k8s.io/kubernetes/test/images/agnhost", ldflags=f"-X main.Version={AGNHOST}"),
            Binary("resource-consumer", "k8s.io/kubernetes/test/images/resource-consumer"),
            Binary("consume-cpu", "k8s.io/kubernetes/test/images/resource-consumer/consume-cpu"),
            Binary(
                "metrics-server",
                "sigs.k8s.io/metrics-server/cmd/metrics-server",
                ldflags=f"{_CLIENT_VERSION}={METRICS_SERVER}",
            ),
            Binary("coredns", "./coredns"),
        ),
    ),
    Product(
        "etcd",
        (
            Binary("etcd", "go.etcd.io/etcd/server/v3"),
            Binary("etcdctl", "go.etcd.io/etcd/etcdctl/v3", outside=True),
            Binary("etcdutl", "go.etcd.io/etcd/etcdutl/v3", outside=True),
        ),
        folder="kubernetes",
    ),
)
ETCD = PRODUCTS[1]
