"""Collects etcd's status, by read-only `etcdctl` commands in one of its pods, and its metrics."""

from __future__ import annotations

from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

import msgspec

from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import FORBIDDEN, StreamError
from evenkeel.kube.snapshot.evidence import api, forward
from evenkeel.kube.snapshot.role import EVIDENCE_ROLE_HINT
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.control_plane import ETCD, NAMESPACE, flag_values, flags

TIMEOUT_S = 5
METRICS_PORT = 2381
METRIC_NAMES = (
    "etcd_server_leader_changes_seen_total",
    "process_start_time_seconds",
    "etcd_disk_wal_fsync_duration_seconds_bucket",
    "etcd_disk_backend_commit_duration_seconds_bucket",
)
LOCAL_ENDPOINT = "https://127.0.0.1:2379"


def collect(client: Client) -> dict[str, Any]:
    """Return `{members: […], statuses: […], alarms: […], errors: […]}` in the format of etcdctl's JSON output.

    `evenkeel.audit.system.etcd` interprets the result.

    Raises:
        Unreadable: etcd is not visible, as on a managed cluster, or pods/exec is not allowed.
    """
    failures: list[str] = []
    for pod in api.ready_component_pods(client, ETCD):
        try:
            return _query_from_pod(client, pod)
        except StreamError as error:
            if error.status == FORBIDDEN:  # the other pods would be forbidden too
                raise Unreadable(f"etcd could not be queried: {error}; {EVIDENCE_ROLE_HINT}") from error
            failures.append(f"{pod.name}: {error}")
    raise Unreadable(f"etcd could not be queried: {'; '.join(failures)}")


def _query_from_pod(client: Client, pod: Pod) -> dict[str, Any]:
    etcd_flags = flags(pod)
    etcdctl = [
        "etcdctl",
        f"--command-timeout={TIMEOUT_S}s",
        f"--endpoints={LOCAL_ENDPOINT}",
        f"--cacert={etcd_flags.get('trusted-ca-file', '/etc/kubernetes/pki/etcd/ca.crt')}",
        f"--cert={etcd_flags.get('cert-file', '/etc/kubernetes/pki/etcd/server.crt')}",
        f"--key={etcd_flags.get('key-file', '/etc/kubernetes/pki/etcd/server.key')}",
        "--write-out=json",
    ]
    members, _ = _run(client, pod, [*etcdctl, "member", "list"])
    if not isinstance(members, dict):
        raise StreamError("etcdctl member list printed no JSON")
    # An unresponsive member makes etcdctl fail, but only after it has printed the other members.
    statuses, errors = _run(client, pod, [*etcdctl, "endpoint", "status", "--cluster"])
    alarms, _ = _run(client, pod, [*etcdctl, "alarm", "list"])
    return {
        "members": members.get("members") or [],
        "statuses": statuses if isinstance(statuses, list) else [],
        "alarms": (alarms.get("alarms") or []) if isinstance(alarms, dict) else [],
        "errors": errors,
    }


def _run(client: Client, pod: Pod, command: list[str]) -> tuple[Any, list[str]]:
    """Run a command and return its decoded JSON output (None if invalid) and the lines of its standard error."""
    _, stdout, stderr = pod_stream.run(client, NAMESPACE, pod.name, "etcd", command, timeout_s=4 * TIMEOUT_S)
    errors = [line for line in stderr.splitlines() if line.strip()]
    try:
        return msgspec.json.decode(stdout), errors
    except msgspec.DecodeError:
        return None, errors or [stdout.strip()[:200]]


def collect_metrics(client: Client) -> dict[str, Any]:
    """Return `{pod: {sample: value}}` for the series in `METRIC_NAMES`.

    Raises:
        Unreadable: No member's metrics could be read.
    """
    samples_by_pod: dict[str, Any] = {}
    failures: list[str] = []
    for pod in api.ready_component_pods(client, ETCD):
        urls = [url for url in flag_values(pod, "listen-metrics-urls") if url.startswith("http://")]
        try:
            if not urls:
                raise Unreadable(
                    f"{pod.name}: --listen-metrics-urls has no http:// address; add one to expose etcd's metrics"
                )
            text = forward.http_get(client, pod, urlsplit(urls[0]).port or METRICS_PORT, "/metrics")
            samples_by_pod[pod.name] = parse_samples(text, METRIC_NAMES)
        except Unreadable as error:
            failures.append(str(error))
    if not samples_by_pod:
        raise Unreadable(f"etcd's metrics could not be read: {'; '.join(dict.fromkeys(failures))}")
    return samples_by_pod


def parse_samples(exposition: bytes, names: tuple[str, ...]) -> dict[str, float]:
    """Return the samples in Prometheus text format that start with one of `names`, keyed by name and labels."""
    from prometheus_client.parser import text_string_to_metric_families

    values: dict[str, float] = {}
    for line in exposition.decode(errors="replace").splitlines():
        if not line.startswith(names):  # only a few of the lines are needed, so the others are not parsed
            continue
        with suppress(ValueError, IndexError):
            [family] = text_string_to_metric_families(line)
            [sample] = family.samples
            labels = ",".join(f'{label}="{value}"' for label, value in sample.labels.items())
            values[f"{sample.name}{{{labels}}}" if labels else sample.name] = float(sample.value)
    return values
