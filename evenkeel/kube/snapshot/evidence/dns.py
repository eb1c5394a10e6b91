"""Tests the cluster's DNS by resolving one well-known name on every Ready DNS pod, over TCP through a port-forward.

The measured latency includes the path through the API server and the kubelet.
"""

from __future__ import annotations

import re
import time
from typing import Any

import msgspec

from evenkeel.kube.client import Client
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.evidence import api, forward
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.cluster_dns import NAMESPACE

DNS_SERVICE_NAME = "kube-dns"
QUERY_NAME = "kubernetes.default.svc"
QUERIES_PER_POD = 5
TIMEOUT_S = 5.0
_DOMAIN = re.compile(r"^[ \t]*kubernetes[ \t]+([\w.-]+)", re.MULTILINE)


def collect(client: Client) -> dict[str, Any]:
    """Return `{name, answers: [{pod, seconds: […], code, addresses: […], error, refused}]}`.

    `code` is the DNS response code. `error` is set if the pod did not respond in time, and `refused` if it could not be
    queried.

    Raises:
        Unreadable: No Ready DNS pod was found.
    """
    namespace_path = f"/api/v1/namespaces/{NAMESPACE}"
    body = api.get(client, f"{namespace_path}/services/{DNS_SERVICE_NAME}")
    service = msgspec.json.decode(body, type=Service) if body else Service()
    if not service.spec.selector:
        raise Unreadable(
            f"no Service {NAMESPACE}/{DNS_SERVICE_NAME} with a selector was found, so the DNS pods can't be identified"
        )
    selector = ",".join(f"{key}={value}" for key, value in service.spec.selector.items())
    ready = [p for p in api.items(client, f"{namespace_path}/pods", Pod, {"labelSelector": selector}) if p.ready]
    if not ready:
        raise Unreadable(
            f"no pod behind {NAMESPACE}/{DNS_SERVICE_NAME} is Ready, so DNS can't be tested; check the DNS pods"
        )
    body = api.get(client, f"{namespace_path}/configmaps/coredns")
    corefile = msgspec.json.decode(body, type=ConfigMap) if body else ConfigMap()
    domain = _DOMAIN.search((corefile.data or {}).get("Corefile", ""))
    name = f"{QUERY_NAME}.{domain[1].rstrip('.') if domain else 'cluster.local'}"
    return {"name": name, "answers": [_probe_pod(client, pod, _dns_port(service, pod), name) for pod in ready]}


def _dns_port(service: Service, pod: Pod) -> int:
    target: int | str = next((p.target for p in service.spec.ports or () if (p.port, p.protocol) == (53, "TCP")), 53)
    if isinstance(target, int):
        return target
    declared = [p for c in pod.spec.running_containers for p in c.ports or ()]
    return next((p.container_port for p in declared if p.name == target), 53)


def _probe_pod(client: Client, pod: Pod, port: int, name: str) -> dict[str, Any]:
    """Resolve `name` several times on one DNS pod, and return every latency and the last answer.

    A timeout is recorded as `error`. Any other failure to query the pod is recorded as `refused`.
    """
    from dns.exception import DNSException  # imported late: most audits never query DNS

    result: dict[str, Any] = {"pod": pod.name, "seconds": [], "code": 0, "addresses": []}
    try:
        with forward.port_forward(client, pod, port) as stream:
            stream.settimeout(TIMEOUT_S)
            for _ in range(QUERIES_PER_POD):
                started = time.perf_counter()
                code, addresses = _query(stream, name, "A")
                result["seconds"].append(round(time.perf_counter() - started, 6))
                if not code and not addresses:
                    code, addresses = _query(stream, name, "AAAA")
                result["code"] = code
                result["addresses"] = addresses
    except Unreadable as error:
        result["refused"] = str(error)
    except TimeoutError:
        result["error"] = f"no response within {TIMEOUT_S:g} s"
    except (OSError, DNSException) as error:
        result["refused"] = f"{pod.name}: the connection broke: {error}"
    return result


def _query(stream: Any, name: str, record_type: str) -> tuple[int, list[str]]:
    """Send one query over a connected socket, and return the response code and the addresses."""
    import dns.message

    stream.sendall(dns.message.make_query(name, record_type).to_wire(prepend_length=True))
    length = int.from_bytes(_read_exactly(stream, 2), "big")  # the framing of RFC 1035, section 4.2.2
    return parse_response(_read_exactly(stream, length))


def _read_exactly(stream: Any, count: int) -> bytes:
    data = b""
    while len(data) < count:
        chunk = stream.recv(count - len(data))
        if not chunk:
            raise OSError("the connection was closed before the DNS response was complete")
        data += chunk
    return data


def parse_response(wire: bytes) -> tuple[int, list[str]]:
    """Return the response code of a DNS message, and the addresses of its A and AAAA records.

    Raises:
        dns.exception.DNSException: The message is malformed.
    """
    import dns.message
    from dns.rdatatype import AAAA, A

    response = dns.message.from_wire(wire, one_rr_per_rrset=True)
    addresses = [record.to_text() for rrset in response.answer if rrset.rdtype in (A, AAAA) for record in rrset]
    return int(response.rcode()), addresses
