"""What etcd says of itself: by `etcdctl` in one of its pods, which only reads, and by its metrics."""

from __future__ import annotations

from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

import msgspec

from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.pod_stream import FORBIDDEN, StreamError
from evenkeel.snapshot.evidence import api, forward
from evenkeel.snapshot.role import ALLOWED_BY
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.control_plane import ETCD, NAMESPACE, flags, listed

TIMEOUT_S = 5
METRICS_PORT = 2381
METRICS = (
    "etcd_server_leader_changes_seen_total",
    "process_start_time_seconds",
    "etcd_disk_wal_fsync_duration_seconds_bucket",
    "etcd_disk_backend_commit_duration_seconds_bucket",
)
LOCAL = "https://127.0.0.1:2379"


def ask(client: Client) -> dict[str, Any]:
    """`{members: […], statuses: […], alarms: […], errors: […]}`, as etcdctl's JSON has them
    (`evenkeel.audit.system.etcd`).

    Raises `Unreadable` where etcd is not to be seen (managed), or may not be asked (no exec).
    """
    refusals: list[str] = []
    for pod in api.ready(client, ETCD):
        try:
            return _through(client, pod)
        except StreamError as error:
            if error.status == FORBIDDEN:  # in the other pods, too
                raise Unreadable(f"etcd could not be asked: {error}; {ALLOWED_BY}") from error
            refusals.append(f"{pod.name}: {error}")
    raise Unreadable(f"etcd could not be asked: {'; '.join(refusals)}")


def _through(client: Client, pod: Pod) -> dict[str, Any]:
    given = flags(pod)
    base = [
        "etcdctl",
        f"--command-timeout={TIMEOUT_S}s",
        f"--endpoints={LOCAL}",
        f"--cacert={given.get('trusted-ca-file', '/etc/kubernetes/pki/etcd/ca.crt')}",
        f"--cert={given.get('cert-file', '/etc/kubernetes/pki/etcd/server.crt')}",
        f"--key={given.get('key-file', '/etc/kubernetes/pki/etcd/server.key')}",
        "--write-out=json",
    ]
    members, _ = _run(client, pod, [*base, "member", "list"])
    if not isinstance(members, dict):
        raise StreamError("etcdctl member list said nothing")
    # a member that does not answer makes etcdctl fail, after it has printed those that did
    statuses, complaints = _run(client, pod, [*base, "endpoint", "status", "--cluster"])
    alarms, _ = _run(client, pod, [*base, "alarm", "list"])
    return {
        "members": members.get("members") or [],
        "statuses": statuses if isinstance(statuses, list) else [],
        "alarms": (alarms.get("alarms") or []) if isinstance(alarms, dict) else [],
        "errors": complaints,
    }


def _run(client: Client, pod: Pod, command: list[str]) -> tuple[Any, list[str]]:
    """The command's JSON (None if it printed none) and the lines of its standard error."""
    _, out, said = pod_stream.run(client, NAMESPACE, pod.name, "etcd", command, timeout_s=4 * TIMEOUT_S)
    complaints = [line for line in said.splitlines() if line.strip()]
    try:
        return msgspec.json.decode(out), complaints
    except msgspec.DecodeError:
        return None, complaints or [out.strip()[:200]]


def metrics(client: Client) -> dict[str, Any]:
    """`{pod: {sample: value}}` of the series in `METRICS`. Raises `Unreadable` where no member's could be had."""
    found: dict[str, Any] = {}
    refusals: list[str] = []
    for pod in api.ready(client, ETCD):
        urls = [url for url in listed(pod, "listen-metrics-urls") if url.startswith("http://")]
        try:
            if not urls:
                raise Unreadable(f"{pod.name}: no plain --listen-metrics-urls")
            text = forward.http_get(client, pod, urlsplit(urls[0]).port or METRICS_PORT, "/metrics")
            found[pod.name] = samples(text, METRICS)
        except Unreadable as error:
            refusals.append(str(error))
    if not found:
        raise Unreadable(f"etcd's metrics could not be read: {'; '.join(dict.fromkeys(refusals))}")
    return found


def samples(exposition: bytes, names: tuple[str, ...]) -> dict[str, float]:
    """The samples of these series, each by its name and labels."""
    found: dict[str, float] = {}
    for line in exposition.decode(errors="replace").splitlines():
        if line.startswith(names):
            name, _, value = line.rpartition(" ")
            with suppress(ValueError):
                found[name] = float(value)
    return found
