"""One client in the cluster: a pod that probes, whose samples are read from its log, now and again afterwards.

The pod goes on when the API is gone, and its log stays on the node when the pod is: what could not be read meanwhile is
read later. Outages are as long as the client's own clock says. That clock is related to ours by the log itself: a line
that an answer of the API shows was written before the answer came.

Nothing has to be pulled: the image is one that the node has, and the program comes in a ConfigMap.
"""

from __future__ import annotations

import math
import secrets
import threading
import time
from base64 import b64encode
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from evenkeel.chaos.clients import ways
from evenkeel.chaos.clients.places import Place
from evenkeel.chaos.faults import own_pods
from evenkeel.clusters.cluster import Cluster
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import ANSWER_S, Rest, RestError, resource
from evenkeel.prober import inside
from evenkeel.prober.config import Target
from evenkeel.prober.inside import LogError
from evenkeel.prober.sample import Recording, Sample, by_target
from evenkeel.safety import ground
from evenkeel.safety.ground import NAMESPACE
from evenkeel.safety.preflight import allow
from evenkeel.safety.undo import undoes
from evenkeel.timing.waiting import attempts

LABEL = "evenkeel.dev/client-of"  # with the run's name: by it clients are found again, and taken away
PERMISSIONS = (
    *allow("create list deletecollection", "pods", "", NAMESPACE),
    *allow("get", "pods/log", "", NAMESPACE),
)
"""Beside those for ConfigMaps, which every experiment has."""
SECRET_PERMISSIONS = allow("create deletecollection", "secrets", "", NAMESPACE)
"""Only for the profile's probes, whose requests reach the pod in a Secret."""

ACCOUNT_WITHIN_S = 10.0  # a namespace just made has no service account yet
REMEDY = (
    "exempt the namespace {} from the policy that is named, or measure nothing from inside: `inside: []` in the profile"
)
CPU_LIMIT = "200m"  # ten times its request, so that it is not throttled
LOOK_S = 0.3
READ_BACK_S = 20.0  # for the node of a client to answer again, once all is healthy
AGAIN, WHOLE = 50, 1_000_000  # lines that are read once more with each look; more than any log has


class Client:
    """Reads from `start` to `read_back`; `recording` may be asked at any time."""

    def __init__(self, rest: Rest, run: str, place: Place, targets: Sequence[Target], file: Path) -> None:
        """`file`: where its samples are kept afterwards."""
        self.node, self.file, self.targets = place.name, file, targets
        self.doubt = ""  # why not all of its log is there
        self.clock_error_s = math.inf
        self._rest, self._run, self._place = rest, run, place
        self._key = secrets.token_hex(8)  # with which its log begins
        self.pod = f"client-{self._key[:10]}"
        self._lines: dict[int, inside.Line] = {}
        self._zero = math.inf  # the prober's start on our monotonic clock
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._watch, name=f"client-{self.node}", daemon=True)

    def make(self, lasts_s: float) -> None:
        """Its pod. Raises `RestError`, with what would help where a policy refuses it."""
        place = self._place
        address = f"[{place.address}]" if ":" in place.address else place.address
        here = [msgspec.structs.replace(one, url=one.url.replace(ways.NODE, address)) for one in self.targets]
        files = {"prober": b64encode(inside.program(place.architecture)).decode()}
        requests = {"requests": b64encode(b"".join(map(inside.entry, here))).decode()}
        confidential = any(one.from_profile for one in here)
        source = {"secret": {"secretName": self.pod}} if confidential else {"configMap": {"name": self.pod}}
        program, pod = own_pods.objects(
            Path(__file__).with_suffix(".yaml"),
            name=self.pod,
            labels={LABEL: self._run, "app.kubernetes.io/managed-by": "evenkeel"},
            files=files if confidential else files | requests,
            requests_volume={"name": "requests", **source},
            node=self.node,
            longest_s=round(lasts_s) + 60,
            image=place.image,
            command=["/evenkeel/prober", *inside.arguments(self._key, lasts_s, here)],
        )
        if place.pull_secrets:
            pod["spec"]["imagePullSecrets"] = [{"name": name} for name in place.pull_secrets]
        self._rest.post(resource("configmaps", place.namespace), program)
        if confidential:
            secret = {"apiVersion": "v1", "kind": "Secret", "metadata": program["metadata"], "data": requests}
            self._rest.post(resource("secrets", place.namespace), secret)
        for _ in attempts(ACCOUNT_WITHIN_S, every_s=0.2):
            try:
                self._rest.post(resource("pods", place.namespace), pod)
                return
            except RestError as error:
                refused = error
                if "must specify limits.cpu" in str(error):  # a ResourceQuota demands it
                    pod["spec"]["containers"][0]["resources"]["limits"]["cpu"] = CPU_LIMIT
                elif "serviceaccount" not in str(error):
                    break
        if refused.status in (400, 403, 422):
            remedy = REMEDY.format(place.namespace)
            raise RestError(f"the cluster refuses a pod that probes from inside: {refused}. To go on, {remedy}")
        raise refused

    def found(self) -> Pod | None:
        """Its pod as it is now. Raises `RestError`."""
        ours = self._rest.items(resource("pods", self._place.namespace), Pod, {"labelSelector": f"{LABEL}={self._run}"})
        return next((pod for pod in ours if pod.name == self.pod), None)

    def fits_node(self) -> bool:
        """Return whether the program is known to run there. One for another architecture is briefly Running too."""
        if not self._place.guessed:
            return True
        with suppress(RestError, LogError):
            self.look()
        return bool(self._lines)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._stop.set()
        if self._thread.is_alive():
            self._thread.join(ANSWER_S * 3)

    def _watch(self) -> None:
        while not self._stop.wait(LOOK_S):
            try:
                self.look()
            except (RestError, LogError) as error:  # expected while the API is what is broken
                self.doubt = str(error)

    def look(self, lines: int = 0) -> None:
        """Read the newest lines: what was written since the last time, unless told how many. Raises `RestError`,
        `LogError`."""
        asked = time.monotonic()
        missed = math.ceil((asked - self.until) / inside.INTERVAL_S) if self._lines else 0
        path = resource("pods", self._place.namespace, self.pod, "log")
        text = self._rest.request("GET", path, {"tailLines": lines or missed + AGAIN}, timeout_s=ANSWER_S)
        answered = time.monotonic()
        found = inside.read(text.decode(errors="replace"), self._key)
        with self._lock:
            self._lines |= {line.number: line for line in found}
            if found and answered - found[-1].written < self._zero:
                self._zero = answered - found[-1].written
                # The next line was not there yet: it is written an interval later.
                self.clock_error_s = answered - asked + inside.INTERVAL_S
        self.doubt = ""

    @property
    def until(self) -> float:
        """When its newest line was written, on our monotonic clock; long ago when there is none."""
        with self._lock:
            return self._zero + self._lines[max(self._lines)].written if self._lines else -math.inf

    def recording(self) -> Recording:
        """Its probes so far, by our monotonic clock."""
        with self._lock:
            zero, samples = self._zero, [sample for line in self._lines.values() for sample in line.samples]
        ours = [
            Sample(s.seq, zero + s.scheduled, zero + s.started, zero + s.finished, s.outcome, s.status, s.target)
            for s in samples
            if s.target < len(self.targets)  # else its line is garbled
        ]
        return Recording(targets=self.targets, samples=by_target(ours, self.targets))

    def read_back(self, until: float) -> None:
        """Read again until everything is there that was written by then; if that fails, `doubt` says why."""
        self.stop()
        ended = ""
        for _ in attempts(READ_BACK_S, LOOK_S):
            try:
                pod = self.found()
                if pod is None:
                    ended = "its pod was deleted"
                elif pod.finished:
                    ended = f"its pod ended: {own_pods.state(pod)}"
                self.look(WHOLE)
            except (RestError, LogError) as error:
                self.doubt = str(error)
            if ended or self.until >= until:
                break
        if self.until < until:
            self.doubt = ended or self.doubt or "its log ends too early"
        elif missing := max(self._lines) + 1 - len(self._lines):
            self.doubt = f"{missing} lines of its log are gone, as when a node begins a new file"


@undoes
def remove(cluster: Cluster, run: str) -> None:
    """End a run's clients without grace, and remove their program; gone already is fine."""
    rest, ours = Rest.of(cluster), {"labelSelector": f"{LABEL}={run}"}
    namespace = ground.namespace(cluster)
    rest.delete(resource("pods", namespace), ours, {"gracePeriodSeconds": 0}, timeout_s=30.0)
    rest.delete(resource("configmaps", namespace), ours, timeout_s=30.0)


@undoes
def remove_requests(cluster: Cluster, run: str) -> None:
    """Delete the Secrets with the requests of a run's clients, if there are any."""
    Rest.of(cluster).delete(
        resource("secrets", ground.namespace(cluster)), {"labelSelector": f"{LABEL}={run}"}, timeout_s=30.0
    )
