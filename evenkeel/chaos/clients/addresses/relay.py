"""Keeps a relay pod running in the cluster, from the first time that a run needs an address until the run ends.

The relay pod is a probe pod that sends no probes. It passes admission, joins a service mesh and is removed in the same
way as other probe pods.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Collection
from contextlib import ExitStack, closing, suppress
from urllib.parse import urlencode

from evenkeel.artifacts.tools import ArtifactError
from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients import access
from evenkeel.chaos.clients.addresses import routes, variables
from evenkeel.chaos.clients.addresses.messages import LOOPBACK, Connected
from evenkeel.chaos.clients.addresses.process import TIMEOUT_S, AddressError, forwarder
from evenkeel.chaos.clients.probes import placements, startup
from evenkeel.chaos.clients.probes.pod_manifest import CONTAINER
from evenkeel.chaos.clients.probes.probe_pod import PROGRAM, ProbePod
from evenkeel.chaos.clients.probes.probe_pods import ProbePods
from evenkeel.chaos.context.application import SERVICE, Application, workloads_of
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.preflight import allow, require_permissions
from evenkeel.kube.clusters.cluster import Cluster, ClusterError
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.rest import Rest, RestError, resource_path

logger = logging.getLogger("evenkeel.experiments")

LIFETIME_S = 6 * 3600.0  # longer than a probe pod's, because replacing the pod breaks every connection
POLL_S = 2.0
REPLACE_AFTER_S = 5.0  # the pod is replaced after this long without a working stream
RECONNECT_S = 2.0  # for clients to replace their connections


class Relay:
    def __init__(self, cluster: Cluster) -> None:
        self._context = ExperimentContext(cluster, Rest.for_cluster(cluster), [])
        self._routes: dict[str, tuple[str, int] | None] = {}  # None: the Service was deleted
        self._pod: ProbePod | None = None
        self._avoided: Collection[str] = ()  # the nodes of the latest fault
        self._removal = ExitStack()
        self._lock = threading.Lock()
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._look_after, name="relay", daemon=True)

    def add(self, service: str) -> None:
        """Route the loopback address of a Service to that Service. The first call starts the relay pod."""
        with self._lock:
            try:
                self._routes[service] = routes.find(self._context.rest, service)
            except RestError:  # a fault may have stopped the API
                if service not in self._routes:
                    raise
            self._send_routes()
            if self._pod is None:
                self._start(service)

    def _start(self, service: str) -> None:
        context = self._context
        progress.report(f"starting a relay to {service}")
        context.applications = _nearby_application(context.rest, service, context.cluster.confined_to)
        session = safety_session.for_cluster(context.cluster)
        session.acquire_lease(context.rest)
        session.guard.check()
        with ExitStack() as removal:
            self._pods = removal.enter_context(closing(ProbePods(context, session, [], LIFETIME_S)))
            removal.callback(self._disconnect)
            pod = self._new_pod()
            if advice := startup.network_advice(context, pod.placement):
                logger.warning("If this cluster enforces it, %s", advice)
            self._use(pod)
            # Everything has worked, so postpone the clean-up until `close`.
            self._removal = removal.pop_all()
        self._thread.start()

    def avoid(self, nodes: Collection[str]) -> None:
        """Move the relay pod to another node if it runs on one of `nodes` and another node is available."""
        with self._lock:
            self._avoided = nodes
            if self._pod is not None and self._pod.node in nodes and placements.candidates(self._context, nodes):
                progress.report(f"moving the relay away from {self._pod.node}")
                self._use(self._new_pod())
                self._delete_unused_pods()
                clock.sleep(RECONNECT_S)

    def close(self) -> None:
        self._closed.set()
        with self._lock:
            self._removal.close()

    def _disconnect(self) -> None:
        self._pod = None
        forwarder.disconnect()

    def _new_pod(self) -> ProbePod:
        """Start a new relay pod and return it. The current pod keeps running.

        The preferences for its node are, in order: a node other than the current pod's, a node that `evenkeel prove`
        never disrupts, and a node without pods of the application.
        """
        context = self._context
        candidates = placements.candidates(context, self._avoided) or placements.candidates(context, ())
        for namespace in {placement.namespace for placement in candidates}:
            missing_permissions = require_permissions(context.rest, allow("create get", "pods/exec", "", namespace))
            if missing_permissions:
                raise AddressError(f"an address needs pods/exec in namespace {namespace}; grant `create` and `get`")
        app_nodes = {pod.spec.node_name for app in context.applications for pod in context.about(app).app_pods()}
        current_node = self._pod.node if self._pod else ""
        candidates.sort(
            key=lambda placement: (placement.name == current_node, not placement.is_spared, placement.name in app_nodes)
        )
        self._delete_unused_pods()
        # `start` returns all running pods, with the newest last.
        *_, pod = self._pods.start(candidates, len(self._pods.pods) + 1)
        if pod is self._pod:
            raise AddressError("no other relay pod starts; see the events of its namespace")
        return pod

    def _use(self, pod: ProbePod) -> None:
        """Raises `AddressError` if the forwarder does not connect to `pod` in time."""
        api = access.endpoint(self._context)
        query = {"command": [PROGRAM, "relay"], "container": CONTAINER, "stdin": "true", "stdout": "true"}
        path = resource_path("pods", pod.placement.namespace, pod.pod, "exec")
        url = f"{api.url}{path}?{urlencode(query, doseq=True)}"
        forwarder.configure(exec_url=url, api=api)
        self._pod = pod  # the forwarder keeps trying it after the timeout
        if not wait_until(lambda: forwarder.log().connected == Connected(url), TIMEOUT_S):
            error = forwarder.log().connected.error
            raise AddressError(f"the relay on {pod.node} can't be reached: {error}; check that `kubectl exec` works")

    def _delete_unused_pods(self) -> None:
        for pod in [pod for pod in self._pods.pods if pod is not self._pod]:
            self._pods.delete(pod)

    def _look_after(self) -> None:
        while not clock.wait(self._closed, POLL_S):
            # The next round tries again, and calls are unmeasured until then.
            with self._lock, suppress(ClusterError, ArtifactError):
                if not self._closed.is_set():
                    self._follow_services()
                    self._replace_lost_pod()

    def _follow_services(self) -> None:
        """Look up the route of each Service again, and send the routes to the forwarder.

        A Service that is deleted and recreated gets a new cluster IP, and another Service may get its old one.
        """
        for service in self._routes:
            try:
                self._routes[service] = routes.find(self._context.rest, service)
            except AddressError:
                self._routes[service] = None
        self._send_routes()

    def _send_routes(self) -> None:
        existing = {service: route for service, route in self._routes.items() if route}
        forwarder.configure(routes=existing, api=access.endpoint(self._context))

    def _replace_lost_pod(self) -> None:
        if _is_disconnected():
            pod = self._new_pod()
            if _is_disconnected():  # the old pod is kept if it has reconnected, as after an outage of the API
                self._use(pod)
            self._delete_unused_pods()


def _is_disconnected() -> bool:
    log = forwarder.log()
    return bool(log.connected.error) and clock.now() > log.confirmed_at + REPLACE_AFTER_S


def _nearby_application(rest: Rest, reference: str, confined_to: str) -> list[Application]:
    """Return a list with the workload that the relay pod is modelled on, or an empty list.

    The relay pod may use that workload's image and join its mesh. It is the workload behind the Service `reference` if
    there is one, and otherwise the workload behind another Service in the same namespace.
    """
    namespace, name, _ = routes.split(reference)
    namespace = confined_to or namespace  # the part of a night also has the addresses of the other parts
    others = (service.name for service in rest.items(resource_path("services", namespace), Service))
    for service in (name, *others):
        with suppress(ClusterError):
            return workloads_of(rest, Application(SERVICE, namespace, service))[:1]
    return []


_relays: dict[tuple[str, ...], Relay] = {}  # by cluster; there is at most one


def connect(cluster: Cluster, service: str) -> tuple[str, int]:
    """Return a loopback host and port that lead to the Service NAMESPACE/NAME[:PORT].

    This may create a pod, so the user must have permitted changes of the cluster.

    Raises:
        ClusterError: There is no such Service or port, or no relay starts.
        GuardError, JournalError, StateError, LeaseBusyError: As for any change of the cluster.
        ArtifactError: The relay can't be built.
    """
    key = safety_session.cluster_key(cluster)
    if _relays.keys() - {key}:
        raise AddressError("the addresses of this process lead to another cluster; test one cluster at a time")
    _relays.setdefault(key, Relay(cluster)).add(service)
    return LOOPBACK, forwarder.port(service)


def connect_policy(settings: Settings) -> None:
    """Export the policy's `addresses` as environment variables, and connect the Services that the policy names.

    The errors are the same as for `connect`.
    """
    profile = settings.load_profile()
    variables.export(profile.addresses)
    for service in profile.addressed_services:
        connect(settings.open_cluster(), service)


def avoid(cluster: Cluster, nodes: Collection[str]) -> None:
    """Keep the relay, if there is one, off the nodes that a fault is about to hit. Raises `ClusterError`."""
    if relay := _relays.get(safety_session.cluster_key(cluster)):
        relay.avoid(nodes)


def close(cluster: Cluster) -> None:
    if relay := _relays.pop(safety_session.cluster_key(cluster), None):
        relay.close()
