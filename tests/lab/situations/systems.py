"""One misconfiguration of a real system for each control that evaluates such systems."""

from __future__ import annotations

from dataclasses import dataclass

from evenkeel.kube.clusters.versions import IMAGES
from tests.lab.situations.mutations import Mutation, combined, created, patched, removed, rewritten
from tests.lab.situations.shop import manifest

HERE = "namespaces/reference"
APPS, CORE = f"/apis/apps/v1/{HERE}", f"/api/v1/{HERE}"
BUDGETS = f"/apis/policy/v1/{HERE}/poddisruptionbudgets"
POLICIES = f"/apis/networking.k8s.io/v1/{HERE}/networkpolicies"
ISTIO = "/apis/networking.istio.io/v1/namespaces/shop"
ROUTE, RULE = f"{ISTIO}/virtualservices/shop", f"{ISTIO}/destinationrules/shop"
INJECTOR = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/istio-sidecar-injector"

NOTHING = created()


@dataclass(frozen=True)
class Misconfiguration:
    """A mutation and the object that the control reports for it. The control passes without the mutation."""

    control: str
    what: str
    mutation: Mutation
    reported_object: str
    given: Mutation = NOTHING  # what must be there for the control to have something to judge


def replicas(kind: str, name: str, count: int, where: str = APPS) -> Mutation:
    return patched(f"{where}/{kind}/{name}", {"spec": {"replicas": count}})


def _foreign_endpoint() -> Mutation:
    """Return a mutation that adds an endpoint without a pod to the Redis Service."""
    each = manifest(
        "EndpointSlice",
        "redis-by-hand",
        "discovery.k8s.io/v1",
        namespace="reference",
        addressType="IPv4",
        endpoints=[{"addresses": ["192.0.2.1"], "conditions": {"ready": True}}],
        ports=[{"name": "redis", "port": 6379, "protocol": "TCP"}],
    )
    each["metadata"]["labels"] = {"kubernetes.io/service-name": "redis"}
    return created(each)


def _nxdomain_dns_pod() -> Mutation:
    """Return a mutation that adds a DNS pod that responds with NXDOMAIN to every query."""
    corefile = ".:53 {\n    template ANY ANY {\n        rcode NXDOMAIN\n    }\n}\n"
    server = {
        "name": "coredns",
        "image": IMAGES["coredns"],
        "args": ["-conf", "/etc/coredns/Corefile"],
        "volumeMounts": [{"name": "configuration", "mountPath": "/etc/coredns"}],
    }
    volume = {"name": "configuration", "configMap": {"name": "ignorant"}}
    pod = manifest("Pod", "ignorant", namespace="kube-system", spec={"containers": [server], "volumes": [volume]})
    pod["metadata"]["labels"] = {"k8s-app": "kube-dns"}
    return created(manifest("ConfigMap", "ignorant", namespace="kube-system", data={"Corefile": corefile}), pod)


def _volume_without_node_affinity() -> Mutation:
    """A volume without a node: its path is a different directory on each one."""
    spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/srv/data"}}
    return created(manifest("PersistentVolume", "by-hand", namespace="", spec=spec))


def hot_reloaded(name: str) -> Mutation:
    """A ConfigMap of Argo CD that must change without a restart."""
    annotations = {"evenkeel.dev/hot-reload": "true"}
    return patched(f"/api/v1/namespaces/argocd/configmaps/{name}", {"metadata": {"annotations": annotations}})


def wave(number: str) -> Mutation:
    annotations = {"argocd.argoproj.io/sync-wave": number}
    return patched("/apis/apps/v1/namespaces/orders/deployments/orders", {"metadata": {"annotations": annotations}})


MISCONFIGURATIONS: dict[str, list[Misconfiguration]] = {
    "": [
        Misconfiguration("ACC-10", "a pod of DNS that knows no name", _nxdomain_dns_pod(), "Pod kube-system/ignorant")
    ],
    "etcd": [
        Misconfiguration(
            "ACC-11", "an even number of members", replicas("statefulsets", "etcd", 2), "StatefulSet reference/etcd"
        ),
        Misconfiguration(
            "LCM-06",
            "no network policy",
            combined(removed(f"{POLICIES}/default-deny"), removed(f"{POLICIES}/etcd")),
            "Namespace reference",
        ),
    ],
    "redis": [
        Misconfiguration("ACC-03", "an address of nobody", _foreign_endpoint(), "Service reference/redis"),
        Misconfiguration(
            "ACC-04",
            "requests stay on their node",
            patched(f"{CORE}/services/redis", {"spec": {"internalTrafficPolicy": "Local"}}),
            "Service reference/redis",
        ),
        Misconfiguration(
            "ACC-05",
            "clients get members that are not Ready",
            patched(f"{CORE}/services/redis", {"spec": {"publishNotReadyAddresses": True}}),
            "Service reference/redis",
        ),
        Misconfiguration(
            "LCM-17",
            "no limit of memory",
            rewritten(f"{CORE}/configmaps/redis", ("maxmemory 96mb", "")),
            "StatefulSet reference/redis",
        ),
    ],
    "etcd seaweedfs": [
        Misconfiguration("LCM-11", "a volume on any node", _volume_without_node_affinity(), "PersistentVolume by-hand")
    ],
    "rabbitmq": [
        Misconfiguration(
            "LCM-16",
            "both parts of a divided cluster go on",
            rewritten(f"{CORE}/configmaps/rabbitmq", ("pause_minority", "ignore")),
            "StatefulSet reference/rabbitmq",
        ),
    ],
    "kafka": [
        Misconfiguration(
            "LCM-16",
            "one copy is enough",
            rewritten(f"{CORE}/configmaps/kafka", ("min.insync.replicas=2", "min.insync.replicas=1")),
            "StatefulSet reference/kafka",
        ),
    ],
    "postgresql": [
        Misconfiguration(
            "LCM-18",
            "no backup",
            patched(f"/apis/batch/v1/{HERE}/cronjobs/postgresql-backup", {"spec": {"suspend": True}}),
            "StatefulSet reference/postgresql",
        ),
    ],
    "alertmanager prometheus victorialogs jaeger": [
        Misconfiguration(
            "LCM-09",
            "an agent on one node only",
            patched(
                f"{APPS}/daemonsets/vlagent",
                {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "worker-1"}}}}},
            ),
            "Node worker-2",
        ),
        Misconfiguration(
            "LCM-10",
            "an agent forgets what it has read",
            combined(
                patched(f"{APPS}/daemonsets/vlagent", {"spec": {"updateStrategy": {"type": "OnDelete"}}}),
                rewritten(f"{APPS}/daemonsets/vlagent", ("-tmpDataPath=/data", "-tmpDataPath=/tmp")),
            ),
            "DaemonSet reference/vlagent",
        ),
        Misconfiguration(
            "LCM-12",
            "a single Prometheus",
            replicas("statefulsets", "prometheus", 1),
            "StatefulSet reference/prometheus",
        ),
        Misconfiguration(
            "LCM-14",
            "a rule that is none",
            rewritten(f"{CORE}/configmaps/prometheus", ("has_leader == 0", "has_leader = 0")),
            "ConfigMap reference/prometheus",
        ),
        Misconfiguration(
            "LCM-15",
            "traces are thrown away with their pod",
            rewritten(f"{CORE}/configmaps/jaeger", ("ephemeral: false", "ephemeral: true")),
            "StatefulSet reference/jaeger",
        ),
    ],
    "etcd traefik redis postgresql rabbitmq shop": [
        Misconfiguration(
            "ACC-06",
            "a route to nobody",
            rewritten(
                f"/apis/gateway.networking.k8s.io/v1/{HERE}/httproutes/shop", ('"name": "shop-v1"', '"name": "shop-v0"')
            ),
            "HTTPRoute reference/shop",
        ),
        Misconfiguration(
            "ACC-07", "a gateway without a budget", removed(f"{BUDGETS}/traefik"), "Deployment reference/traefik"
        ),
    ],
    "argocd": [
        Misconfiguration(
            "LCM-08",
            "variables don't change",
            hot_reloaded("argocd-cmd-params-cm"),
            "StatefulSet argocd/argocd-application-controller",
            given=hot_reloaded("argocd-ssh-known-hosts-cm"),
        ),
        Misconfiguration(
            "LCM-22", "a wave that is no number", wave("late"), "Deployment orders/orders", given=wave("1")
        ),
    ],
    "istio": [
        Misconfiguration(
            "ACC-20",
            "a single istiod",
            replicas("deployments", "istiod", 1, "/apis/apps/v1/namespaces/istio-system"),
            "Deployment istio-system/istiod",
        ),
        Misconfiguration(
            "ACC-21",
            "a gateway without a budget",
            removed("/apis/policy/v1/namespaces/shop/poddisruptionbudgets/gateway"),
            "Deployment shop/gateway",
        ),
        Misconfiguration(
            "ACC-09",
            "no rate limit",
            removed("/apis/networking.istio.io/v1alpha3/namespaces/shop/envoyfilters/limit"),
            "VirtualService shop/shop",
        ),
        Misconfiguration(
            "ACC-22", "a subset of nobody", rewritten(ROUTE, ('"v2"', '"v3"')), "VirtualService shop/shop"
        ),
        Misconfiguration(
            "ACC-23",
            "all weights are zero",
            rewritten(ROUTE, ('"weight": 80', '"weight": 0'), ('"weight": 20', '"weight": 0')),
            "VirtualService shop/shop",
        ),
        Misconfiguration(
            "ACC-24",
            "one pod for a subset",
            replicas("deployments", "shop-v2", 1, "/apis/apps/v1/namespaces/shop"),
            "DestinationRule shop/shop",
        ),
        Misconfiguration(
            "ACC-25",
            "two rules for one host",
            created(
                manifest(
                    "DestinationRule",
                    "second",
                    "networking.istio.io/v1",
                    namespace="shop",
                    spec={"host": "shop.shop.svc.cluster.local", "trafficPolicy": {"tls": {"mode": "ISTIO_MUTUAL"}}},
                )
            ),
            "DestinationRule shop/second",
        ),
        Misconfiguration(
            "ACC-26",
            "endpoints that fail stay",
            patched(RULE, {"spec": {"trafficPolicy": {"outlierDetection": None}}}),
            "DestinationRule shop/shop",
        ),
        Misconfiguration(
            "ACC-27",
            "no limit of requests",
            patched(RULE, {"spec": {"trafficPolicy": {"connectionPool": None}}}),
            "DestinationRule shop/shop",
        ),
        Misconfiguration(
            "ACC-28",
            "too many attempts",
            rewritten(ROUTE, ('"attempts": 2', '"attempts": 20')),
            "VirtualService shop/shop",
        ),
        Misconfiguration(
            "ACC-29",
            "plain text is accepted",
            patched(
                "/apis/security.istio.io/v1/namespaces/istio-system/peerauthentications/default",
                {"spec": {"mtls": {"mode": "PERMISSIVE"}}},
            ),
            "PeerAuthentication istio-system/default",
        ),
        Misconfiguration(
            "ACC-30",
            "nobody has this name",
            rewritten(
                "/apis/security.istio.io/v1/namespaces/shop/authorizationpolicies/shop", ("sa/gateway", "sa/nobody")
            ),
            "AuthorizationPolicy shop/shop",
        ),
        Misconfiguration(
            "ACC-31",
            "a pod made while nobody added sidecars",
            combined(removed(INJECTOR), replicas("deployments", "shop-v2", 3, "/apis/apps/v1/namespaces/shop")),
            "Pod shop/shop-v2-*",
        ),
        Misconfiguration(
            "ACC-32",
            "a value that was replaced",
            patched(RULE, {"spec": {"trafficPolicy": {"loadBalancer": {"simple": "LEAST_CONN"}}}}),
            "DestinationRule shop/shop",
        ),
    ],
}
"""The misconfigurations, by the space-separated names of the systems that they need."""
