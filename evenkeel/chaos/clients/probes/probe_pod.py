"""A probe pod, whose samples are read from its log.

The pod keeps probing while the API is down, and its log stays on the node, so missed lines can be read later. Outages
are measured on the pod's clock. The offset to the local clock comes from the log: every line in a response was written
before that response arrived.

The pod gets the prober from a ConfigMap, so any image will do, such as one that its node already has.
"""

from __future__ import annotations

import math
import secrets
import threading
from base64 import b64encode
from collections.abc import Iterator, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import Any

import msgspec

from evenkeel.base import progress
from evenkeel.base.confidentiality import redact
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.chaos.clients import helper_pods
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import LogError
from evenkeel.chaos.clients.probes import mesh, network_policy, pod_manifest, routes
from evenkeel.chaos.clients.probes.merging import Witness
from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL, Placement
from evenkeel.chaos.clients.probes.pod_manifest import CONTAINER
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeRecording, by_probe
from evenkeel.chaos.safety import run_namespace
from evenkeel.chaos.safety.preflight import allow
from evenkeel.chaos.safety.rollback import Rollback, rollback, rollback_action
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube import admission, hosting
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod, Terminated
from evenkeel.kube.rest import POLL_TIMEOUT_S, Rest, RestError, resource_path

PERMISSIONS = (
    *allow("create list deletecollection", "pods", "", NAMESPACE),
    *allow("get", "pods/log", "", NAMESPACE),
)
"""The permissions for probe pods, in addition to those for ConfigMaps that every experiment has."""
SECRET_PERMISSIONS = allow("create deletecollection", "secrets", "", NAMESPACE)
"""Only for the policy's probes, whose requests reach the pod in a Secret."""

PROGRAM = "/evenkeel/prober"
POLL_S = 0.3
START_POLL_S = 0.1
START_TIMEOUT_S = 30.0
SIDECAR_TIMEOUT_S = 30.0  # in addition, for a pod with injected containers
BLOCKED_AFTER_S = 5.0  # a request that a NetworkPolicy forbids counts as blocked after this long without a response
MAX_LAG_S = 3.0  # a log that is older does not show the current state
MIN_REPORTED_S = 0.5
FINAL_LOG_READ_TIMEOUT_S = 20.0  # for a pod's node to respond again after the recovery
END_TIMEOUT_S = 10.0  # for a kubelet to report that a deleted pod has ended; that of a lost node never does
LOG_OVERLAP_LINES = 50  # lines that each poll reads again
WHOLE_LOG_TAIL_LINES = 1_000_000  # more than any log has


class ProbePod:
    """A probe pod and the thread that reads its log from `start` to `read_back`. `recording` is thread-safe."""

    def __init__(self, rest: Rest, run: str, placement: Placement, probes: Sequence[Probe]) -> None:
        self.node = placement.name
        self.probes = probes
        self.log_problem = ""  # why the log is incomplete; empty if it is complete
        self.clock_error_s = math.inf
        self.start_timeout_s = START_TIMEOUT_S
        self.may_have_wrong_architecture = False
        self.found_no_room = False
        self.created = clock.now()
        self.witness = Witness()
        self.first_read = math.inf  # the time of its newest line when its log was first examined
        self.behind_since = math.inf
        self.is_retired = False
        self._has_sidecars = False
        self._ready_at = -math.inf  # earlier probes may have failed because the pod's own proxy was starting
        self._rest = rest
        self._run = run
        self.placement = placement
        self._key = secrets.token_hex(8)  # identifies this prober's output in the log
        self.pod = f"client-{self._key[:10]}"
        self._lines: dict[int, inside.LogLine] = {}
        self._clock_offset = math.inf  # the prober's start on our monotonic clock
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._poll_s, self._timeout_s = POLL_S, POLL_TIMEOUT_S
        self._thread = threading.Thread(target=self._poll_log, name=f"client-{self.node}", daemon=True)

    def admitted_pod(self, lasts_s: float) -> dict[str, Any]:
        """Return a manifest that the cluster admits in a dry run. Raises `KeptOutError` or `RestError`."""
        source = {"secret": {"secretName": self.pod}} if self._is_confidential else {"configMap": {"name": self.pod}}
        pod = pod_manifest.render(
            self.placement,
            self.pod,
            {RUN_ID_LABEL: self._run},
            requests_volume={"name": "requests", **source},
            longest_s=round(lasts_s) + 60,
            command=[PROGRAM, *inside.arguments(self._key, lasts_s, self._local_probes())],
        )
        manifest, admitted = pod_manifest.admit(self._rest, self.placement, pod)
        file_kinds = ["ConfigMap", "Secret"] if self._is_confidential else ["ConfigMap"]
        for kind in file_kinds:
            pod_manifest.admit_files(self._rest, self.placement.namespace, kind, manifest["metadata"])
        connect_only = next(filter(mesh.always_succeeds, self.probes), None)
        if connect_only is not None and (self.placement.in_mesh or mesh.is_member(admitted)):
            raise pod_manifest.KeptOutError(
                f"a TCP connect to {connect_only.service} would always succeed through the probe pod's mesh proxy; "
                "give that Service a request with `expect_text` under `probes` in the policy"
            )
        return manifest

    @property
    def _is_confidential(self) -> bool:
        """Whether the requests may hold secrets, and so must reach the pod in a Secret."""
        return any(probe.from_profile for probe in self.probes)

    def _local_probes(self) -> list[Probe]:
        address = f"[{self.placement.address}]" if ":" in self.placement.address else self.placement.address
        return [
            msgspec.structs.replace(probe, url=probe.url.replace(routes.NODE_PLACEHOLDER, address))
            for probe in self.probes
        ]

    def create_pod(self, lasts_s: float, *, evictable: bool = False) -> None:
        """An `evictable` pod neither blocks nor delays a drain. Raises `ArtifactError`, `KeptOutError` or
        `RestError`.
        """
        pod = self.admitted_pod(lasts_s)
        binary = inside.binary(self.placement.architecture, progress.report)
        files = {"prober": b64encode(binary.read_bytes()).decode()}
        requests = {"requests": b64encode(b"".join(map(inside.request_entry, self._local_probes()))).decode()}
        common = {"apiVersion": "v1", "metadata": pod["metadata"]}
        public = files if self._is_confidential else files | requests
        config_map = self._create({**common, "kind": "ConfigMap", "binaryData": public})
        if self._is_confidential:
            self._create({**common, "kind": "Secret", "data": requests})
        if evictable:
            _make_evictable(pod, msgspec.json.decode(config_map, type=Object))
        self._has_sidecars = len(msgspec.json.decode(self._create(pod), type=Pod).spec.all_containers) > 1
        self.start_timeout_s += SIDECAR_TIMEOUT_S if self._has_sidecars else 0

    def _create(self, manifest: dict[str, Any]) -> bytes:
        path = resource_path(f"{manifest['kind'].lower()}s", self.placement.namespace)
        return self._rest.post(path, manifest, timeout_s=admission.TIMEOUT_S)

    def read_pod(self) -> Pod | None:
        pods = self._rest.items(
            resource_path("pods", self.placement.namespace), Pod, {"labelSelector": f"{RUN_ID_LABEL}={self._run}"}
        )
        return next((pod for pod in pods if pod.name == self.pod), None)

    def wait_until_running(self) -> str:
        """Return an empty string once the prober logs and any sidecars are ready, or else the pod's state.

        Raises `RestError`.
        """
        for _ in attempts(self.start_timeout_s, START_POLL_S):
            pod = self.read_pod()
            if pod is None:
                break
            self.found_no_room = hosting.found_no_room(pod)
            if self.found_no_room or hosting.lacks_image(pod):
                break
            if pod.status.phase != "Pending":
                self._try_reading_log()
            if (end := _prober_end(pod)) or pod.finished:
                # A program for another architecture fails before it writes a line.
                self.may_have_wrong_architecture = end is not None and end.reason == "Error" and not self._lines
                break
            if self._lines and (pod.ready or not self._has_sidecars):
                # Samples from before this time are dropped, because a sidecar proxy may still have been starting.
                self._ready_at = clock.now() - POLL_S if self._has_sidecars else -math.inf
                return ""
        return self.describe(pod)

    def describe(self, pod: Pod | None) -> str:
        details = ["the node has no room" if self.found_no_room else self.log_problem]
        if pod is not None:
            details += [
                f"{status.name}: {redact.message(waiting.message)}"
                for status in (*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ()))
                if (waiting := status.state.waiting) and waiting.message
            ]
            if self._has_sidecars and not pod.ready and not _prober_end(pod):
                injected = [container.name for _, container in pod.spec.all_containers if container.name != CONTAINER]
                details.append(f"not Ready, with the injected containers {', '.join(injected)}")
        return f"{helper_pods.pod_state(pod)} ({'; '.join(filter(None, details)) or 'its log is empty'})"

    def obstacles(self) -> list[network_policy.Obstacle]:
        """Return the NetworkPolicies that forbid its requests, enforced or not. Raises `RestError`."""
        return network_policy.obstacles(self._rest, self.placement, self.probes)

    def blocked_servers(self, obstacles: Sequence[network_policy.Obstacle]) -> set[str]:
        """Return the servers of `obstacles` that have not responded within `BLOCKED_AFTER_S` seconds.

        This shows whether the cluster really enforces the NetworkPolicies that forbid the requests.
        """

        def silent() -> set[str]:
            samples = self.recording().samples
            # The pod's own proxy responds with 502 to 504 if it can't connect.
            first_proxy_status = HTTPStatus.BAD_GATEWAY if self.placement.in_mesh else math.inf
            return {obstacle.server for obstacle in obstacles} & {
                network_policy.server_of(probe)
                for probe in self.probes
                if not probe.further_port
                and not any(sample.ok or 0 < sample.status < first_proxy_status for sample in samples[probe.name])
            }

        wait_until(lambda: not silent(), BLOCKED_AFTER_S)
        return silent()

    def delete(self) -> None:
        query = {"fieldSelector": f"metadata.name={self.pod}"}  # the permissions are for collections
        kinds = ["pods", "configmaps", "secrets"] if self._is_confidential else ["pods", "configmaps"]
        for kind in kinds:
            self._rest.delete(resource_path(kind, self.placement.namespace), query, {"gracePeriodSeconds": 0})

    def start(self, poll_s: float = POLL_S, timeout_s: float = POLL_TIMEOUT_S) -> None:
        self._poll_s, self._timeout_s = poll_s, timeout_s
        self._thread.start()

    def stop(self) -> None:
        self._stop.set()
        if self._thread.is_alive():
            self._thread.join(POLL_TIMEOUT_S * 3)

    def retire(self) -> None:
        """Stop reading the pod's log, and distrust its failures from around its last log line on."""
        self.is_retired = True
        self.stop()
        self.witness.doubt(max(self.last_line_at, self.created), math.inf)

    def _poll_log(self) -> None:
        while not clock.wait(self._stop, self._poll_s):
            self._try_reading_log()

    def _try_reading_log(self) -> None:
        try:
            self.read_log()
        except (ClusterError, LogError) as error:  # expected while the fault affects the API
            self.log_problem = str(error)

    def read_log(self, lines: int = 0) -> None:
        """Read the last `lines` lines, or by default the new ones. Raises `RestError` or `LogError`."""
        requested = clock.now()
        missed = math.ceil((requested - self.last_line_at) / inside.INTERVAL_S) if self._lines else 0
        path = resource_path("pods", self.placement.namespace, self.pod, "log")
        text = self._rest.request(
            "GET",
            path,
            {"container": CONTAINER, "tailLines": lines or missed + LOG_OVERLAP_LINES},
            timeout_s=self._timeout_s,
        )
        responded = clock.now()
        parsed = inside.parse_log(text.decode(errors="replace"), self._key, self.probes)
        # A request that was held up, as by an API server that is starting, gets a tail that begins too late.
        if not lines and parsed and self._lines and parsed[0].number > max(self._lines) + 1:
            self.read_log(WHOLE_LOG_TAIL_LINES)
            return
        with self._lock:
            self._lines |= {line.number: line for line in parsed}
            # Each response gives an upper bound for the prober's start on our clock. Keep the lowest bound so far.
            if parsed and responded - parsed[-1].written_at < self._clock_offset:
                self._clock_offset = responded - parsed[-1].written_at
                # The offset is uncertain by the duration of the request, plus the interval between two log lines.
                self.clock_error_s = responded - requested + inside.INTERVAL_S
        self.log_problem = ""

    @property
    def last_line_at(self) -> float:
        """The local monotonic time at which the newest line was written, or negative infinity if there is none."""
        with self._lock:
            return self._clock_offset + self._lines[max(self._lines)].written_at if self._lines else -math.inf

    @property
    def reported_s(self) -> float:
        """The seconds by which the log has advanced since `first_read`."""
        return self.last_line_at - self.first_read

    @property
    def is_starting(self) -> bool:
        """Whether the log has yet to advance. The pod's clock is unknown until then."""
        return self.reported_s < MIN_REPORTED_S

    def recording(self) -> ProbeRecording:
        """Return the samples read so far, with their times converted to the local monotonic clock."""
        with self._lock:
            offset = self._clock_offset
            samples = [sample for line in self._lines.values() for sample in line.samples]
        converted = [
            msgspec.structs.replace(sample, scheduled=offset + sample.scheduled, start=offset + sample.start)
            for sample in samples
            if offset + sample.scheduled >= self._ready_at
        ]
        return ProbeRecording(probes=self.probes, samples=by_probe(converted, self.probes))

    def checksums(self, name: str) -> list[str]:
        """Return those of the bodies that the probe `name` has got in its successful responses, the oldest first."""
        with self._lock:
            pairs = [pair for line in self._lines.values() for pair in zip(line.samples, line.checksums, strict=True)]
        return [checksum for sample, checksum in pairs if sample.name == name and sample.ok]

    def forget(self, before: float) -> None:
        """Free the lines that were written before that local time, except the newest."""
        with self._lock:
            newest = max(self._lines, default=0)
            self._lines = {
                number: line
                for number, line in self._lines.items()
                if number == newest or self._clock_offset + line.written_at >= before
            }

    def read_back(self, until: float) -> None:
        """Read the whole log up to the time `until`. If it stays incomplete, `log_problem` says why."""
        self.stop()
        clock.sleep(max(0.0, until + inside.INTERVAL_S - clock.now()))  # until its next line is written
        ended = ""
        for _ in attempts(FINAL_LOG_READ_TIMEOUT_S, POLL_S):
            try:
                pod = self.read_pod()
                if pod is None:
                    ended = "its pod was deleted"
                elif pod.finished or _prober_end(pod):
                    ended = f"its pod ended: {helper_pods.pod_state(pod)}"
                self.read_log(WHOLE_LOG_TAIL_LINES)
            except (RestError, LogError) as error:
                self.log_problem = str(error)
            if ended or self.last_line_at >= until:
                break
        if self.last_line_at < until:
            self.log_problem = ended or self.log_problem or "its log ends too early"
        elif missing := max(self._lines) + 1 - len(self._lines):  # the lines are numbered from 0
            self.log_problem = f"{missing} lines of its log are gone, as when a node begins a new file"


def _prober_end(pod: Pod) -> Terminated | None:
    statuses = pod.status.container_statuses or ()
    return next((status.state.terminated for status in statuses if status.name == CONTAINER), None)


def _make_evictable(pod: dict[str, Any], config_map: Object) -> None:
    """Change a pod's manifest so that no drain refuses it or waits for it, not even that of an unreachable node.

    Source: Kubernetes documentation, "kubectl drain", which needs --force for a pod without a controller; and the
    Cluster Autoscaler's FAQ, "What types of pods can prevent CA from removing a node?".
    """
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": config_map.name, "uid": config_map.metadata.uid}
    pod["metadata"]["ownerReferences"] = [owner | {"controller": True}]
    pod["metadata"]["annotations"] |= {"cluster-autoscaler.kubernetes.io/safe-to-evict": "true"}
    pod["spec"]["terminationGracePeriodSeconds"] = 0


def removals(cluster: Cluster, run: str, probes: Sequence[Probe], namespace: str) -> Iterator[Rollback]:
    yield rollback(remove, "remove the pods that probe from inside", cluster, {"run": run, "namespace": namespace})
    if any(probe.from_profile for probe in probes):
        yield rollback(remove_requests, "remove the probes' Secrets", cluster, {"run": run, "namespace": namespace})


@rollback_action("delete-probe-pods")
def remove(cluster: Cluster, run: str, namespace: str = "") -> None:
    """Return only once the pods send nothing any more. A deletion without a grace period would not show that."""
    rest = Rest.for_cluster(cluster)
    query = {"labelSelector": f"{RUN_ID_LABEL}={run}"}
    namespace = namespace or run_namespace.namespace(cluster)
    pods = resource_path("pods", namespace)
    rest.delete(pods, query, {"gracePeriodSeconds": 1}, timeout_s=30.0)
    with suppress(RestError):
        wait_until(lambda: all(map(_prober_end, rest.items(pods, Pod, query))), END_TIMEOUT_S)
    rest.delete(pods, query, {"gracePeriodSeconds": 0}, timeout_s=30.0)
    rest.delete(resource_path("configmaps", namespace), query, timeout_s=30.0)


@rollback_action("delete-probe-secrets")
def remove_requests(cluster: Cluster, run: str, namespace: str = "") -> None:
    Rest.for_cluster(cluster).delete(
        resource_path("secrets", namespace or run_namespace.namespace(cluster)),
        {"labelSelector": f"{RUN_ID_LABEL}={run}"},
        timeout_s=30.0,
    )
