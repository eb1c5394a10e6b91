"""The versions and image references of the add-ons, the sample applications and the lab.

The Go modules from which the lab builds these images (`evenkeel/lab/artifacts/go/`) must pin the same versions.
"""

from __future__ import annotations

from importlib import metadata

KUBERNETES = "v1.36.3"
PACKAGED_KUBERNETES = "v1.34.3"  # conda-forge's newest
ETCD = "v3.6.8"  # the default of kubeadm v1.36.3
COREDNS = "v1.14.2"  # the default of kubeadm v1.36.3
METRICS_SERVER = "v0.9.0"
AGNHOST = "2.63.0"  # test/utils/image/manifest.go of Kubernetes v1.36.3
ENVOY = "1.40.2"

ENVOY_IMAGE = f"docker.io/envoyproxy/envoy:v{ENVOY}"
HAPROXY_IMAGE = "docker.io/library/haproxy:lts"  # each distribution ships its own version, and maintains it
PROMETHEUS_IMAGE = "docker.io/prom/prometheus:v3.5.0"

REGISTRY = "registry.k8s.io"
KUBERNETES_COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy")


def images(kubernetes: str) -> dict[str, str]:
    """Return the full image reference for each short name, given a Kubernetes version such as `v1.36.3`.

    The control-plane images are those of `kubeadm config images list`. The others are used by the end-to-end tests of
    Kubernetes.
    """
    return {
        **{name: f"{REGISTRY}/{name}:{kubernetes}" for name in KUBERNETES_COMPONENTS},
        "coredns": f"{REGISTRY}/coredns/coredns:{COREDNS}",
        "pause": f"{REGISTRY}/pause:3.10.2",  # the default of kubeadm v1.36.3
        "etcd": f"{REGISTRY}/etcd:{ETCD[1:]}-0",
        "metrics-server": f"{REGISTRY}/metrics-server/metrics-server:{METRICS_SERVER}",
        "agnhost": f"{REGISTRY}/e2e-test-images/agnhost:{AGNHOST}",
        "resource-consumer": f"{REGISTRY}/e2e-test-images/resource-consumer:1.14",  # from the same file as AGNHOST
    }


def locust_image() -> str:
    """Return the reference of the Locust image whose version matches the installed Locust."""
    return f"docker.io/locustio/locust:{metadata.version('locust')}"


IMAGES = images(KUBERNETES)
