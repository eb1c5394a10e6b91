"""The surroundings of a load test: its namespace and its traffic. Every change has an undo entry before it is made."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import urllib3

from evenkeel.chaos.settings import Settings
from evenkeel.chaos.watch import Watch
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.rest import Rest, resource
from evenkeel.load import manifests
from evenkeel.load.apply import Applier
from evenkeel.load.recording import Mark, Recording, Track
from evenkeel.load.sampler import Sampler, Workload, look
from evenkeel.load.traffic import Knocking, Traffic, stop_traffic
from evenkeel.profile import Profile
from evenkeel.safety.undo import Undo, rollback
from evenkeel.timing.waiting import attempts

SUBJECT = "subject"


class StageError(ClusterError):
    """The load test could not be carried out; the text says what timed out or was refused."""


class AbsentError(Exception):
    """The cluster lacks what the load test is about, so it does not apply."""


def address(cluster: Cluster, door: int = 0) -> str:
    """Where one of the node ports is reached. Raises `AbsentError` where nothing leads to it."""
    port = manifests.NODE_PORTS[door]
    url = cluster.door(port)
    if url is None:
        raise AbsentError(f"no address is known for NodePort {port} of cluster {cluster.name!r}, and it is needed")
    return url


@dataclass
class Stage:
    """One load test's surroundings. Its namespace is removed when it is over, by whoever is still alive then."""

    cluster: Cluster
    rest: Rest  # asks the watchdog before each change
    settings: Settings
    profile: Profile
    watching: Watch
    namespace: str
    variant: str
    record: Path  # where locust writes
    marks: list[Mark] = field(default_factory=list)
    values: dict[str, float] = field(default_factory=dict)
    samplers: dict[str, Sampler] = field(default_factory=dict)  # by track
    traffic: dict[str, Knocking] = field(default_factory=dict)

    def host(self, door: int = 0) -> str:
        """Where a NodePort Service made for the run is reached. Raises `AbsentError` where nothing leads to it."""
        return address(self.cluster, door)

    # What is changed ------------------------------------------------------------------------------------------------

    def manifest(self, application: str = SUBJECT, **words: object) -> list[dict[str, Any]]:
        """An application's objects for the play's namespace, to be applied as they are or changed."""
        return manifests.manifest(application, self.namespace, **words)

    def apply(self, *objects: Mapping[str, Any]) -> None:
        """Make objects in the play's namespace, which is removed with everything in it; their images come to the nodes.
        What is outside of the namespace: call `journal` before. Raises `ClusterError`."""
        pods = [one["spec"]["template"]["spec"] for one in objects if one["kind"] == "Deployment"]
        self.cluster.provide([container["image"] for pod in pods for container in pod["containers"]])
        Applier(self.rest).apply(objects, self.namespace)

    def serve(self, *objects: Mapping[str, Any], door: int = 0, every_s: float = 0.5, **seen: Any) -> Workload:
        """Make a Deployment and what belongs to it, watch it, and return when all its pods are Ready and it answers.
        `seen`: what else to look at, see `Workload`."""
        self.apply(*objects)
        (deployment,) = (one for one in objects if one["kind"] == "Deployment")
        workload = self.workload(deployment["metadata"]["name"], **seen)
        self.watch(workload, every_s)
        self.wait_ready(workload, deployment["spec"]["replicas"])
        self.wait_answering(door)
        return workload

    def patch(self, workload: Workload, body: Mapping[str, Any], *part: str) -> None:
        """Change a Deployment, or a part of it, with a merge patch."""
        self.rest.merge(resource("apps/v1/deployments", workload.namespace, workload.deployment, *part), body)

    def scale(self, workload: Workload, replicas: int) -> None:
        """As `kubectl scale` does it."""
        self.mark("acted", f"scaled to {replicas}")
        self.patch(workload, {"spec": {"replicas": replicas}}, "scale")

    def journal(self, undo: Undo) -> None:
        """Write down how something outside of the play's namespace is taken back, before it is changed."""
        self.watching.journal.record("", undo)

    def knock(self, track: str, traffic: Traffic) -> Knocking:
        """Traffic at a service from now on; returns when its first second is recorded. Raises `TrafficError`."""
        traffic.check(self.settings.app_url)
        self.watching.guard.check()
        knocking = self.traffic[track] = Knocking(traffic, self.record / track)
        text = f"end locust at {traffic.without_secrets().host}"
        self.journal(rollback(stop_traffic, text, args={"pid": knocking.pid, "began": knocking.began}))
        knocking.wait_begun()
        return knocking

    # What is looked at ----------------------------------------------------------------------------------------------

    def workload(self, deployment: str, **seen: Any) -> Workload:
        """A Deployment of the play's namespace."""
        return Workload(namespace=self.namespace, deployment=deployment, **seen)

    def watch(self, workload: Workload, every_s: float = 0.5) -> None:
        """Look at a Deployment from now on, for the track of its name."""
        self.samplers[workload.deployment] = Sampler(self.rest, workload, every_s)

    def mark(self, kind: str, what: str, at: float | None = None) -> float:
        """Remember a moment, by default this one; returns it."""
        self.marks.append(Mark(at=time.monotonic() if at is None else at, kind=kind, what=what))
        return self.marks[-1].at

    def wait(self, what: str, holds: Callable[[], bool], within_s: float, every_s: float = 0.1) -> None:
        """Until it holds. Raises `StageError` when it does not in time."""
        trouble = ""
        for _ in attempts(within_s, every_s):
            try:
                if holds():
                    return
                trouble = ""
            except Exception as error:  # what is asked changes: it may fail in any way, and is asked again
                trouble = f" (last error: {error})"
        raise StageError(f"timed out after {within_s:g} s waiting until {what}{trouble}")

    def wait_ready(self, workload: Workload, replicas: int, within_s: float = 60.0) -> None:
        """Until exactly so many pods are there and Ready, and the rollout is complete."""

        def there() -> bool:
            found = look(self.rest, workload)
            return found.settled and found.ready == found.total == replicas

        self.wait(f"{workload} has {replicas} Ready pods", there, within_s)

    def wait_answering(self, door: int = 0, within_s: float = 20.0, path: str = "/hostname") -> None:
        """Until the door in front of the cluster leads to the service: ten good answers in a row."""
        pool = urllib3.PoolManager(retries=False, timeout=1.0)
        url = f"{self.host(door)}{path}"
        self.wait(f"{url} answers", lambda: all(pool.request("GET", url).status == 200 for _ in range(10)), within_s)

    # What is left ---------------------------------------------------------------------------------------------------

    def stop(self) -> Recording:
        """End traffic and sampling; returns everything that was recorded."""
        for knocking in self.traffic.values():
            knocking.stop()
        for sampler in self.samplers.values():
            sampler.stop()
        tracks = []
        for track in dict.fromkeys([*self.samplers, *self.traffic]):
            made = Track(name=track)
            if track in self.samplers:
                made.workload, made.looks = str(self.samplers[track].workload), self.samplers[track].looks
            if track in self.traffic:
                knocking = self.traffic[track]
                made.traffic, made.died = knocking.traffic.without_secrets(), knocking.died
                made.seconds = knocking.seconds()
                made.until = knocking.until(made.seconds[0].t) if made.seconds else None
            tracks.append(made)
        return Recording(tracks=tracks, marks=self.marks, values=self.values)
