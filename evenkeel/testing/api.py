"""The class `Chaos`, whose methods are the faults, clients and checks that a test gets from the fixture `chaos`."""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from signal import Signals
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.audit.expect import Expect
from evenkeel.audit.options import OPTIONS
from evenkeel.audit.pytest_options import is_set, usable_flag
from evenkeel.base.result.model import Experiment, Verdict
from evenkeel.base.wording import printable
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.functions.caller import name_of
from evenkeel.chaos.clients.functions.read_back import ReadBack
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.clients.traffic import locustfile as locustfiles
from evenkeel.chaos.context import container_starts
from evenkeel.chaos.context.application import any_owns, pods_of, workloads_of
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.steps import preparation, stop_conditions
from evenkeel.chaos.faults.experiment import Experiment as Definition
from evenkeel.chaos.faults.fault import Fault, experiment_of
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.follower import Follower
from evenkeel.chaos.history.pod_lives import PodLives
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.result_text import result_text
from evenkeel.chaos.safety import interrupt
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.signals import Signal
from evenkeel.kube.kubeconfig import contexts
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.prometheus.client import InstantSample
from evenkeel.testing import aiming
from evenkeel.testing.block_record import BlockRecord
from evenkeel.testing.clients import (
    Client,
    FunctionClient,
    Journey,
    LocustClient,
    Writes,
    outage_over,
    running,
)
from evenkeel.testing.fault_block import FaultBlock, entered
from evenkeel.testing.metrics import Metrics
from evenkeel.testing.outcome import Outcome
from evenkeel.testing.pod_selector import PodSelector
from evenkeel.testing.probe_client import ProbeClient
from evenkeel.testing.running_test import Request
from evenkeel.testing.with_check import WithCheck
lazy from evenkeel.chaos.checks import evaluation
lazy from evenkeel.chaos.clients.functions import journeys
lazy from evenkeel.chaos.experiment.measured_block import MeasuredBlock
lazy from evenkeel.chaos.faults.changes.patch import Patch
lazy from evenkeel.chaos.faults.pods.process_signal import ProcessChoice, ProcessSignal
lazy from evenkeel.chaos.load import autoscaler_states
lazy from evenkeel.chaos.load.scenario import PROBES_VARIANT
lazy from evenkeel.testing import changes, controls, load_outcome
lazy from evenkeel.testing.load_outcome import LoadOutcome
lazy from evenkeel.testing.namespace import TemporaryNamespace, temporary

_HEADLINES = {
    Verdict.FAIL: "did not survive",
    Verdict.UNKNOWN: "is not known to survive",
    Verdict.NOT_APPLICABLE: "could not be tested on this cluster with",
}


class Chaos:
    """Runs faults and clients on one cluster.

    Tests, and fixtures of any scope, get this object from the fixture `chaos`. The methods that return a context
    manager do nothing until a `with` statement enters it. The body of that statement is called a block.
    """

    def __init__(
        self,
        settings: Settings,
        request: Request,
        before_fault: Callable[[], None] = lambda: None,
    ) -> None:
        self._settings = settings
        self._request = request
        self._before_fault = before_fault
        self._clients: list[Client] = []  # includes the clients whose blocks have ended
        self._records: list[BlockRecord] = []
        self._faults: list[FaultTimes] = []
        self._with_check = WithCheck()
        self._metrics = Metrics(settings)

    @property
    def kubeconfig(self) -> Path:
        """The path of the cluster's kubeconfig, for tools such as Helm or kr8s.

        If $KUBECONFIG lists several files, the value is that whole list.
        """
        return self._settings.open_cluster().kubeconfig

    @property
    def context(self) -> str:
        """The name of the cluster's context in `kubeconfig`.

        Always pass it to your tools together with `kubeconfig`, because the file's current context may be another
        cluster.
        """
        return self._settings.context or contexts(self.kubeconfig)[0]

    def url(self, service: str, *, scheme: str = "http") -> str:
        """Return the `address` of a Service as a URL, such as "http://127.0.0.1:40123"."""
        __tracebackhide__ = True
        host, port = self.address(service)
        return f"{scheme}://{host}:{port}"

    def address(self, service: str) -> tuple[str, int]:
        """Return a host and a port on this machine that lead to a Service, for any protocol over TCP.

        Connections go through a relay pod, which connects to the Service as any caller in the cluster does. The address
        therefore keeps working when the Service's pods are replaced, and it stays the same until pytest ends.

        If the relay is slow or interrupted while a client makes calls, the figures of that client are not measured. The
        test fails if the Service does not exist, or if no relay pod starts.

        Args:
            service: The Service, as [NAMESPACE/]NAME. If it has several ports, add ":" and a port's name or number.
        """
        __tracebackhide__ = True
        with self._connecting():
            return relay.connect(self._settings.open_cluster(), self._qualified(service))

    def namespace(self) -> AbstractContextManager[TemporaryNamespace]:
        """Create a namespace with a new name for a `with` statement, in which a fixture can install what it tests.

        Evenkeel deletes it afterwards, also if pytest is killed. The test fails if it can't be created or deleted.
        """
        __tracebackhide__ = True
        self._before_fault()
        return self._with_check.expect("namespace", temporary(self._settings))

    def _connect_policy(self) -> None:
        __tracebackhide__ = True
        if self._settings.load_profile().addressed_services:
            with self._connecting():
                relay.connect_policy(self._settings)

    @contextmanager
    def _connecting(self) -> Iterator[None]:
        self._before_fault()
        try:
            preparation.require_permission(self._settings)
            yield
        except (ClusterError, RefusedError) as error:
            raise pytest.fail.Exception(f"address: {error}", pytrace=False) from None

    def fault(
        self,
        name: str,
        *,
        app: str | None = None,
        on: str | PodSelector | None = None,
        target: str = "",
        edges: Sequence[str] | None = None,
        start: bool = True,
        probes: bool = False,
    ) -> AbstractContextManager[FaultBlock]:
        """Keep a fault in place during a `with` statement.

        The block begins when the fault is proven, which means that Evenkeel has seen it take effect. However the block
        ends, Evenkeel rolls the fault back and waits for a healthy cluster. It also waits until the pods that the fault
        has replaced have shut down.

        The test fails if the fault is refused or not proven, if a stop condition triggers, or if the cluster does not
        become healthy. An outage does not fail the test by itself: measure the outage with a client, and assert on the
        client's figures. If a Prometheus is configured, its metrics must show the recovery too. Evenkeel queries it
        after the test, so that the test's code does not wait for scrapes.

        Blocks can be nested. Their blast radii are then combined, and the outer block waits until everything that
        either fault has hit is healthy. A fault is refused if its rollback would also end another fault, as with two
        faults on the network link of one node.

        The block of a rollout lasts at least until the rollout has finished, and its rollback is a second rollout. A
        fault that lasts until its rollback, such as a freeze, stays in place until each running client has made three
        calls, or for about 2 seconds.

        The block of a fault on dependencies begins when the packet filters are in place. The test fails if the filters
        hit no packet, if a new pod of the caller starts, or if the caller reaches the dependency at a new address.

        Args:
            name: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file, relative to the
                test's file. The file's steady-state hypothesis and method run before the block. Its hypothesis and its
                rollbacks run after the block.
            app: The application, as [KIND/]NAMESPACE/NAME. The default is the owner of the pod that `on` names, or else
                the application of `--app`. A fault on a named node or zone, or on the control plane, needs no
                application.
            on: The object to hit: "pod/NAME", "pod/NAMESPACE/NAME", "node/NAME" or "zone/NAME". To choose pods by
                label, pass `one_pod(...)` or `all_pods(...)`. A pod's default namespace comes from `app`, `--app`,
                `--namespace` or the context, in that order. The test fails if the object does not exist.
            target: The variant of the fault to run. Each fault has one or more variants, which are called targets.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            start: If False, the fault is only checked and prepared, and `FaultBlock.start` injects it.
            probes: If True, Evenkeel's own probes measure the application, and the block lasts at least until the
                recovery. The test then fails as with `assert_survives`, and `FaultBlock.outcome` has the measurements.

        Raises:
            ValueError: `on` is malformed, or the fault or its target can't be aimed at that object.
        """
        __tracebackhide__ = True
        chosen, fault = runner.find_experiment(self._located(name), target)
        settings = self._settings_with(edges=edges, must_survive=probes, **self._aim(chosen, fault, on, app, target))
        if app is None and not probes and not self._run_names_app():
            settings = aiming.without_unneeded_application(chosen, fault, settings)
        chosen = chosen if target else aiming.with_default_variant(chosen, fault, settings)
        return self._block(chosen, fault, settings, start=start)

    def signal(
        self,
        name: str | Signals,
        *,
        app: str | None = None,
        on: str | PodSelector | None = None,
        container: str | None = None,
        process: str | None = None,
        nth: int | None = None,
        start: bool = True,
    ) -> AbstractContextManager[FaultBlock]:
        """Send a signal to one process of a container, in a `with` statement that works like that of `fault`.

        Like the fault `container-kill`, this needs access to the pod's node. The block begins when the process has
        ended, has stopped, or has received a signal that it handles. The test fails if the process ignores the signal.
        It also fails if the process has PID 1 and no handler for the signal, because Linux then delivers only SIGKILL
        and SIGSTOP.

        After SIGSTOP or SIGTSTP, the process stays stopped until the rollback sends SIGCONT. After any other signal,
        leaving the block waits for the process to exit. That wait is limited to the pod's grace period after SIGTERM,
        SIGINT and SIGQUIT, and to 2 seconds after other signals. If the container exits with the process, the block
        also waits for the container to restart.

        Args:
            name: The signal, such as "SIGKILL" or `signal.SIGHUP`. `app`, `on` and `start` are as for `fault`.
            container: The name of a container or sidecar of the pod. The default is the container that kubectl would
                choose.
            process: The name of a process. If no process has that name, the text is searched for in the command lines.
                The test fails if several processes match and `nth` is not given. The default is the container's main
                process.
            nth: The index of the process among those that match, sorted by age: 0 is the oldest, and -1 the newest.

        Raises:
            ValueError: The signal is unknown, `process` is empty, or `on` is not one pod.
        """
        __tracebackhide__ = True
        signal = Signal.named(name.name if isinstance(name, Signals) else str(name))
        fault = ProcessSignal(signal, ProcessChoice(container, process, nth))
        settings = self._settings_with(**self._aim(experiment_of(fault), fault, on, app, ""))
        return self._block(experiment_of(fault), fault, settings, start=start)

    def patched(
        self, name: str, patch: Mapping[str, Any], *, app: str | None = None, stuck: bool = False
    ) -> AbstractContextManager[FaultBlock]:
        """Keep an object patched during a `with` statement, with the same consent, proof and rollback as `fault`.

        For a workload, the block begins when its controller has seen the patch. If the patch sets 0 replicas, the block
        begins when the pods are gone. The test fails if the patch changes nothing, if the API server ignores a part of
        it, or if something else reverts it. PodDisruptionBudgets don't limit a patch.

        A new pod template is rolled out according to the workload's update strategy. Leaving the block waits for up to
        120 seconds until that rollout has finished. The test fails if the rollout has not finished by then, or has
        reached no pod. Evenkeel does not restart pods to make them read a patched ConfigMap or Secret: nest the fault
        `rolling-update` in the block for that.

        The rollback restores only the fields that the patch changed, and keeps what others have changed meanwhile.
        Until the rollback, the original values are kept in a private file in the state directory. The rollback also
        removes the patched template from the revision history of a Deployment, StatefulSet or DaemonSet.

        Pods may have started while a template, ConfigMap, Secret, ServiceAccount, LimitRange or Namespace was patched.
        The rollback replaces these pods gracefully, one at a time, and within their disruption budgets. If a pod can't
        be replaced safely, such as the pod of a Job, the test fails and names the pod. In pods that started before the
        patch, the kubelet restores a mounted file at its next sync.

        The object must be cluster-scoped, be a workload, be in the namespace of `app`, or be in a namespace that the
        policy lists under `disruption.namespaces`. Evenkeel can compute the blast radius of a patch to a workload's
        replicas and template, a Service's selector, a disruption budget's limits, a pod, and a node's labels, taints
        and cordon. Any other patch needs `--accept-outage`.

        Args:
            name: The object, as KIND/[NAMESPACE/]NAME. KIND is written as for kubectl, such as `deploy` or
                `clusters.postgresql.cnpg.io`. The namespace has the same default as in `fault`.
            patch: A JSON merge patch: None removes a field, and a list replaces the whole list.
            app: An application that must be healthy before and after the block. The default is the patched workload, or
                else the application of `--app`.
            stuck: If True, the new template is expected to be a bad release, and the test fails if its rollout
                finishes. Leaving the block waits until a new pod crashes repeatedly, lacks its image or configuration,
                or is still not Ready after 120 seconds without progress.

        Raises:
            ValueError: `name` is malformed, or `stuck` is given for a patch without a template.
        """
        __tracebackhide__ = True
        named = changes.find_object(name, self._settings, app, self._run_names_app())
        settings = self._settings_with(app=app or (named.workload and (named.workload,)))
        settings = changes.with_applications(settings, named, names_app=app is not None or self._run_names_app())
        fault = Patch(
            named,
            patch,
            settings.open_cluster().confined_to,
            stuck=stuck,
            accept_outage=settings.accept_outage,
            disposable_data=settings.load_profile().disruption.disposable_data,
        )
        return self._block(experiment_of(fault), fault, settings)

    def observe(self, *, app: str | None = None) -> AbstractContextManager[FaultBlock]:
        """Watch an application while the code in a `with` statement changes it, for example with `helm upgrade`.

        Evenkeel injects no fault, and it neither checks nor rolls back your change. Leaving the block waits for up to
        300 seconds until the rollout has finished, and then waits for a healthy cluster. To allow more time, call
        `FaultBlock.wait_for_recovery`. The test fails if a wait times out, or if a stop condition triggers.

        The test also fails if the application's pods have not changed 30 seconds after the code ends. If a fault could
        explain the changes to the pods, the application's spec must have changed too. Scaling by a
        HorizontalPodAutoscaler or by KEDA does not count as a change.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME. The default is the application of `--app`.
        """
        __tracebackhide__ = True
        return self._with_check.expect("observe", changes.observing(self._block, self._settings_with(app=app)))

    def _block(
        self, experiment: Definition, fault: Fault, settings: Settings, *, start: bool = True
    ) -> AbstractContextManager[FaultBlock]:
        __tracebackhide__ = True
        self._before_fault()
        run = preparation.open_run(experiment, settings, fault)
        on_outage = stop_conditions.on_outage(run, partial(outage_over, self._clients, run.times))
        block = Block(run, [stop_conditions.on_watchdog(run), *on_outage])
        # A stop condition on outages needs probes, because it must hold even if the test has no client of its own.
        record = BlockRecord(block, MeasuredBlock(block) if settings.must_survive or on_outage else None)
        statement = entered(
            record, self._clients, start=start, recording=self._recording(record), session=self._request.node.session
        )
        return self._with_check.expect(experiment.name, statement)

    @contextmanager
    def _recording(self, record: BlockRecord) -> Iterator[None]:
        self._records.append(record)
        self._faults.append(record.run.times)
        try:
            yield
        finally:
            record.close(self._request.node, self._clients)

    def _client[AnyClient: Client](self, client: AnyClient) -> AbstractContextManager[AnyClient]:
        return self._with_check.expect(f"client {client.name}", running(client, self._clients, self._faults))

    def probe(
        self, service: str, request: str | None = None, *, in_flight: bool = False, avoid: Collection[str] = ()
    ) -> AbstractContextManager[Client]:
        """Send requests to a Service from a pod in the cluster during a `with` statement, and yield a `Client`.

        Each HTTP request is sent in three ways: on new connections, on kept-alive connections without retries, and in a
        session with cookies. To get the figures of one way, pass a name such as "GET / to shop/web (kept alive)" to
        `Figures.request`.

        A request fails if its response comes after the request's timeout. Its error is "timed out" if no response comes
        within 10 seconds. If possible, the probe pod runs on a node that has no pod of the Service.

        Args:
            service: The Service, as [NAMESPACE/]NAME.
            request: A method and a path, such as "GET /cart", which selects one of the policy's `probes`. A GET request
                need not be defined in the policy. By default, all of the policy's probes for the Service are sent. If
                the policy has none, `GET /` is sent if the Service responds to that, and otherwise the Service's health
                check.
            in_flight: Send a slow request often enough that about one is always running on a kept-alive connection. A
                pod that stops without waiting for its requests then fails some.
            avoid: The nodes on which the probe pod must not run, because a fault may hit them.
        """
        __tracebackhide__ = True
        self._before_fault()
        return self._client(
            ProbeClient(self._settings, self._qualified(service), request, in_flight=in_flight, avoid=avoid)
        )

    def _qualified(self, service: str) -> str:
        if "/" in service:
            return service
        return f"{aiming.namespace(self._settings, None, self._run_names_app())}/{service}"

    def client(
        self, call: Callable[[], object], *, rate: float = 10, timeout_s: float = 5, name: str | None = None
    ) -> AbstractContextManager[Client]:
        """Call a function repeatedly in the background during a `with` statement, and record the result of each call.

        The block begins after the first successful call, and the test fails if no call succeeds.

        If the client starts within the block of a fault, its block begins after the first call, even if that call
        fails. Assert on `errors` to check that calls fail for the reason that you expect. Such a client misses the
        beginning of the fault. It is therefore refused during a kill, a rollout or a drain from which the cluster has
        not yet recovered.

        Calls don't overlap, so they can all use one connection. The exception is a plain function that exceeds
        `timeout_s`: it keeps running in its thread while the next calls begin. An async function is cancelled instead.
        All async functions share one event loop, which is not the test's loop, so they must open their own connections.

        Args:
            call: A plain or async function without arguments. A call fails if it raises an exception or returns False.
                It also fails if it returns an HTTP response with a status of 400 or more, an exception, a failed
                `CompletedProcess`, a tuple that begins with False, or a list that contains any of these four. A
                returned number is a failure in two cases: it is the non-zero exit code of a process that the call has
                started, as with `os.system`, or it is between 400 and 599 and every successful call has returned 200 to
                204. Any other value is a success.
            rate: The number of calls per second. The actual rate is lower while a call takes longer than the interval.
            timeout_s: The time in seconds after which a call counts as failed, even if it returns later.
            name: The client's name in messages and reports. The default is the function's name.

        Raises:
            ValueError: `rate` or `timeout_s` is not a positive, finite number.
        """
        schedule = Schedule(name or name_of(call), lambda _: call(), rate, timeout_s)
        return self._client(FunctionClient(schedule))

    def writes(
        self, write: Callable[[int], object], *, read_back: ReadBack, rate: float = 10, timeout_s: float = 5
    ) -> AbstractContextManager[Writes]:
        """Write consecutive numbers during a `with` statement, and find the writes that were lost or duplicated.

        This works like `client`, and yields a `Writes`. The first number is random, so rows that other tests have left
        don't matter. It fits a signed 32-bit column. `DataStore` provides `write` and `read_back` for seven kinds of
        databases and queues.

        To test a crash, use the fault `container-kill`. With `pod-kill`, a program still gets SIGTERM and can save its
        data.

        Args:
            write: A function that stores the number that it gets. If the call succeeds, the write counts as
                acknowledged.
            read_back: A function that returns all stored numbers, as integers, strings or rows of one column. A number
                that is stored twice must be returned twice. The function is called when the test reads `lost` or
                `duplicated`, and is retried for 5 seconds while it fails or a write is missing. Only the replica that
                it reads from is checked.
            rate: The number of writes per second.
            timeout_s: The time in seconds after which a write counts as failed. Such a write may still be stored.

        Raises:
            ValueError: `rate` or `timeout_s` is not a positive, finite number.
        """
        return self._client(Writes(write, read_back, rate, timeout_s))

    def journey(
        self, source: str | Callable[[], object], *, rate: float = 2, timeout_s: float = 10
    ) -> AbstractContextManager[Journey]:
        """Repeat a function or an existing test during a `with` statement, and find accepted work that was lost.

        This works like `client`, and yields a `Journey`. The function may return a check, which is a plain or async
        function that Evenkeel calls later. For example, a journey submits a job, and its check says whether that job is
        done.

        A check passes if it returns a true value that `client` would not count as a failure. A check that is not a
        lambda may instead use `assert` and return nothing. Checks run in several threads at once, while the calls go
        on, so they must not share a connection that is not thread-safe.

        If `source` is a test, it runs in a separate pytest process, and all its runs use the same fixtures. A test
        returns no check, and a run in which it skips itself counts as failed.

        Args:
            source: A plain or async function without arguments, or "PATH::NAME" with PATH relative to the test's file.
                If NAME starts with `test`, the string is a pytest node id, which may include a class or parameters.
            rate: The number of calls per second.
            timeout_s: The time in seconds after which a call counts as failed, and a check counts as unanswered.

        Raises:
            ValueError: `rate` or `timeout_s` is not a positive, finite number.
        """
        if isinstance(source, str):
            file, separator, name = source.partition("::")
            source = f"{self._request.path.parent / file}{separator}{name}"
        journey = journeys.Journey(source, rate=rate, timeout_s=timeout_s)
        return self._client(Journey(journey, self._settings.load_profile().redelivery_s))

    def locust(
        self,
        locustfile: str | Path,
        *,
        host: str | None = None,
        users: int | None = None,
        spawn_rate: float | None = None,
    ) -> AbstractContextManager[Client]:
        """Run a locustfile during a `with` statement, with or without a fault.

        The block begins when all users are running. Outside the block of a fault, it also waits until each request has
        succeeded. The test fails if this does not happen, if Locust or a user stops, or if a task raises an exception
        without a failed request.

        Omitted arguments come from pytest's options, and then from `traffic` in the policy. The timeout of a request
        also comes from `traffic`. If the test fails, its report shows what the autoscalers in the application's
        namespace saw and decided during the block.

        Args:
            locustfile: The path of the locustfile, relative to the test's file.
            host: The base URL to which Locust's users send their requests.
            users: The number of users.
            spawn_rate: The number of users that start per second.

        Raises:
            ValueError: `users` or `spawn_rate` is out of range.
        """
        path = str(self._request.path.parent / locustfile)
        settings = self._settings_with(
            locustfile=path, locust_host=host, locust_users=users, locust_spawn_rate=spawn_rate
        )
        traffic = locustfiles.configured(settings, settings.load_profile())
        assert traffic is not None
        self._connect_policy()
        client = LocustClient(traffic, locustfiles.default_host(settings))
        return self._with_check.expect(f"client {client.name}", self._with_autoscalers(client))

    @contextmanager
    def _with_autoscalers(self, client: Client) -> Iterator[Client]:
        __tracebackhide__ = True
        with ExitStack() as stack:
            states = []
            with suppress(ClusterError):  # Locust needs no cluster
                profile = self._settings.load_profile()
                namespaces = {name.partition("/")[0] for name in (*profile.addressed_services, *profile.probes)}
                namespaces |= {aiming.namespace(self._settings, None, self._run_names_app()), *profile.night.namespaces}
                rest = Rest.for_cluster(self._settings.open_cluster())
                states = stack.enter_context(autoscaler_states.watching(rest, namespaces))
            try:
                with running(client, self._clients, self._faults):
                    yield client
            finally:
                if lines := list(map(autoscaler_states.line, autoscaler_states.shortened(states[:]))):
                    self._request.node.add_report_section("call", "autoscalers", printable("\n".join(lines)))

    def restarts(self, app: str) -> int:
        """Return the sum of the container restart counts of an application's current pods.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME.

        Raises:
            ClusterError: There is no such application, or it can't be read.
        """
        return sum(pod.restarts for pod in self._pods(app))

    @contextmanager
    def killed_pods(self, app: str) -> Iterator[list[str]]:
        """Yield a list that, after the `with` statement, names the pods that were killed when their grace period ended.

        Put a rollout, a drain or a graceful deletion inside the statement. This needs the permission to watch pods. The
        test fails if they could not be read throughout.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME.

        Raises:
            ClusterError: There is no such application, or it can't be read.
        """
        __tracebackhide__ = True
        rest = Rest.for_cluster(self._settings.open_cluster())
        named = replace(self._settings, app=app).applications[0]
        pods = PodLives({f"{named.namespace}/{named.name}": any_owns(rest, workloads_of(rest, named))})
        follower = Follower(rest, pods, nodes=False)
        follower.start()
        killed: list[str] = []
        try:
            yield killed
        finally:
            gaps = follower.stop()
        killed += sorted(pod.name for pod in pods.lives.values() if pod.killed < math.inf)
        if gaps and not killed:
            pytest.fail(f"a killed pod of {app} may have been missed, because {gaps[0].reason}; run the test again")

    def wait_for_container_probes(self, app: str) -> float:
        """Wait until the kubelet runs every liveness and readiness probe of an application's pods.

        Call this before a fault that may make them fail: in a young pod, a liveness probe waits for its
        `initialDelaySeconds`. Return the seconds that the slowest probe needs to reach its failure threshold, or 0
        without probes. The test fails if the pods are not Ready within 5 minutes.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME.

        Raises:
            ClusterError: There is no such application, or it can't be read.
        """
        __tracebackhide__ = True
        if not container_starts.await_liveness_probes(lambda: self._pods(app), container_starts.START_TIMEOUT_S):
            pytest.fail(f"the pods of {app} are not Ready, so their probes can't be tested; repair them first")
        return container_starts.slowest_failure_s(self._pods(app))

    def _pods(self, app: str) -> list[Pod]:
        rest = Rest.for_cluster(self._settings.open_cluster())
        workloads = workloads_of(rest, replace(self._settings, app=app).applications[0])
        return [pod for workload in workloads for pod in pods_of(rest, workload)]

    def query(self, promql: str) -> list[InstantSample]:
        """Evaluate a PromQL expression now, and return its series, each with `labels` and a `value`.

        The list is empty only if Prometheus responds that nothing matches. The test fails if no Prometheus is
        configured, or if Prometheus is unreachable, rejects the expression or returns only partial data.
        """
        __tracebackhide__ = True
        return self._metrics.query(promql)

    def assert_survives(
        self,
        fault: str,
        *,
        app: str | None = None,
        on: str | PodSelector | None = None,
        target: str = "",
        edges: Sequence[str] | None = None,
        locustfile: str | Path | None = None,
        host: str | None = None,
        users: int | None = None,
        spawn_rate: float | None = None,
        max_outage_s: float | None = None,
    ) -> Outcome:
        """Inject a fault under Evenkeel's own probes, roll it back, and fail the test unless the verdict is `pass`.

        The fault is over when this method returns or raises. The test also fails if the verdict is `unknown`, if the
        fault is refused, or if the cluster does not support the fault. Omitted arguments come from pytest's options,
        and then from the policy.

        Args:
            fault: A name or id from `evenkeel explain faults`, or a Chaos Toolkit file, relative to the test's file.
            app: The application, as [KIND/]NAMESPACE/NAME. The run's `--app-url` and locustfile apply only to the
                application of `--app`.
            on: The object to hit, as for `fault`. A worker node or a zone must run a pod of the application.
            target: The variant of the fault. By default, a zone outage hits the zone with the most pods of the
                application.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            locustfile: The path of a locustfile that runs during the fault, relative to the test's file.
            host: The host for the locustfile.
            users: The number of Locust's users.
            spawn_rate: The number of users that start per second.
            max_outage_s: The longest outage, in seconds, that is allowed for the application's probes and for each
                request of the locustfile. The default is the policy's limit, which applies here even if the
                application's tier does not have to survive this fault.

        Raises:
            ValueError: `max_outage_s` is negative or not finite, or `on` does not suit the fault.
        """
        __tracebackhide__ = True
        if max_outage_s is not None and not 0 <= max_outage_s < math.inf:
            raise ValueError(f"max_outage_s={max_outage_s} is not a limit: give a finite number of seconds, at least 0")
        self._before_fault()
        chosen, found = runner.find_experiment(self._located(fault), target)
        arguments = {
            **self._aim(chosen, found, on, app, target),
            "edges": edges,
            "locustfile": None if locustfile is None else str(self._request.path.parent / locustfile),
            "locust_host": host,
            "locust_users": users,
            "locust_spawn_rate": spawn_rate,
            "max_outage_s": max_outage_s,
        }
        return self._survived(chosen, found, target, self._settings_with(must_survive=True, **arguments))

    def measure(self, fault: str, *, app: str | None = None, target: str = "") -> Outcome:
        """Inject a fault under Evenkeel's own probes, wait for the recovery, roll it back, and judge it by the policy.

        This method is meant for controls, which are tests with the decorator `control`. In any other test, it does the
        same as `assert_survives`.

        In a control, the application's tier decides whether it must survive the fault. Each missed objective and each
        failed check becomes a finding, and a fault without a verdict makes the control `unknown`. In both cases the
        control keeps running. If the cluster does not support the fault, the control ends as not applicable. A failed
        `assert` also ends a control, so measure all faults before you assert.

        If a fault gets no verdict because other work starved the machine of CPU, it is injected once more.

        Args:
            fault: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file.
            app: The application, as [KIND/]NAMESPACE/NAME. The default is the application of `--app`.
            target: The variant of the fault to run, as for `fault`.
        """
        __tracebackhide__ = True
        self._before_fault()
        fault = self._located(fault)
        settings = self._settings_with(app=app)
        if (expect := controls.collector(self._request)) is None:
            return self._survived(*runner.find_experiment(fault, target), target, replace(settings, must_survive=True))
        result = controls.run_experiment(self._request, fault, target, settings)
        evaluation.evaluate(result, expect)
        return Outcome(result, expect)

    def targets(self, fault: str) -> Iterator[str]:
        """Yield the names of a fault's targets (its variants) that this cluster supports.

        In a control, the report names the targets that were left out.
        """
        expect = controls.collector(self._request) or Expect()
        _, definition = runner.find_experiment(self._located(fault))
        return aiming.available_variants(definition, self._settings.open_cluster(), expect)

    def load_test(
        self, name: str, *, variant: str = "", rates: tuple[float, float] | None = None, app: str | None = None
    ) -> LoadOutcome:
        """Run one of Evenkeel's load tests, which deploys a service, sends Locust's traffic to it, and removes it.

        In a control, each missed objective becomes a finding. Any other test fails unless the verdict is `pass`.

        Args:
            name: A name from `evenkeel explain load`.
            variant: The variant of the load test. Two variants of `autoscaling` test your own application instead of
                deploying a service. `own` sends the load to `app` at `--app-url`, or else to its Service in the
                policy's `probes` or `addresses`. `probes` sends the policy's requests or runs the run's locustfile,
                with more and more users up to `traffic.max_users`.
            rates: For `autoscaling`, the requests per second outside the peak and during the peak.
            app: For the variants `own` and `probes`, the Deployment as NAMESPACE/NAME. The default is the application
                of `--app`.

        Raises:
            NotApplicable: In a control, the cluster lacks something that the load test needs.
        """
        __tracebackhide__ = True
        self._before_fault()
        settings = self._settings
        if app:
            # `_settings_with` drops the run's locustfile for another application. The variant `probes` keeps it,
            # because it measures whether that traffic reaches the application.
            settings = replace(settings, app=app) if variant == PROBES_VARIANT else self._settings_with(app=app)
        return load_outcome.run(self._request, name, variant, rates, settings)

    def _survived(self, chosen: Definition, fault: Fault, variant: str, settings: Settings) -> Outcome:
        __tracebackhide__ = True
        result = self._run(chosen, fault, variant, settings)
        if result.verdict != Verdict.PASS:
            application = settings.app if isinstance(settings.app, str) else settings.app[0]
            headline = f"{application} {_HEADLINES[result.verdict]} {result.name}"
            pytest.fail(f"{headline}\n{result_text(result)}", pytrace=False)
        self._request.node.add_report_section("call", "evenkeel", result_text(result))
        return Outcome(result)

    def _located(self, fault: str) -> str:
        return str(self._request.path.parent / fault) if runner.names_file(fault) else fault

    def _aim(
        self, chosen: Definition, fault: Fault, on: str | PodSelector | None, app: str | None, variant: str
    ) -> dict[str, Any]:
        __tracebackhide__ = True
        return aiming.arguments(
            chosen, fault, self._settings, on=on, app=app, variant=variant, run_names_app=self._run_names_app()
        )

    def _run_names_app(self) -> bool:
        return self._settings.app != OPTIONS["app"].default or is_set(self._request.config, "app")

    def _settings_with(self, **arguments: Any) -> Settings:
        """Return the run's settings, overridden by a test's arguments. Arguments that are None are ignored.

        If the test names another application than the run, the run's URL and traffic don't apply to it.
        """
        __tracebackhide__ = True
        given = {name: value for name, value in arguments.items() if value is not None}
        settings = self._settings
        if not _same_application(settings, replace(settings, **given)):
            settings = self._for_another_application(has_locustfile="locustfile" in given)
        if not ("locustfile" in given or _locustfile(settings)):
            # These options are for the tests that have a locustfile.
            settings = replace(settings, locust_host="", locust_users=0, locust_spawn_rate=0.0)
        return replace(settings, **given)

    def _for_another_application(self, *, has_locustfile: bool) -> Settings:
        """Return the run's settings for a test whose application is not the one of `--app`.

        The run's URL and traffic are removed, because they belong to `--app`. If the run has no `--app`, it is unclear
        which application they are for, so the test fails if it would use them.
        """
        __tracebackhide__ = True
        settings = self._settings
        if self._run_names_app():
            settings = replace(settings, app_url="", app_header=[], app_ca="", app_expect="")
            return replace(settings, locustfile="", locust_host="", policy_traffic=False)
        if settings.app_url or (_locustfile(settings) and not has_locustfile):
            pytest.fail(
                f"the run's {'--app-url' if settings.app_url else 'locustfile'} may be for another application than "
                f"this test's: say which with {usable_flag(self._request.config, 'app')}=NAMESPACE/NAME",
                pytrace=False,
            )
        return settings

    def _run(self, chosen: Definition, fault: Fault, variant: str, settings: Settings) -> Experiment:
        """Run the fault and record its result for the reports. If SIGINT or SIGTERM has arrived, then end pytest."""
        __tracebackhide__ = True
        chosen = chosen if variant else aiming.with_default_variant(chosen, fault, settings)
        with interrupt.track_signals() as was_interrupted:
            result = runner.run_chosen(chosen, fault, settings)
            self._request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))
            if was_interrupted():
                pytest.exit(interrupt.MESSAGE)
        return result


def _locustfile(settings: Settings) -> str:
    return settings.locustfile or (settings.load_profile().traffic.locustfile if settings.policy_traffic else "")


def _same_application(run: Settings, test: Settings) -> bool:
    """Return whether the run's and the test's settings name the same application.

    Two different Services count as different applications, even if they lead to the same workload.
    """
    # A fault on dependencies without an application targets the caller of its first edge.
    targets_caller = test.edges and test.app == OPTIONS["app"].default
    named = {run.applications[0], test.named_edges[0].caller if targets_caller else test.applications[0]}
    if len(named) == 1:
        return True
    rest = Rest.for_cluster(run.open_cluster())
    first, second = (workloads_of(rest, app) for app in named)
    return list(map(str, first)) == list(map(str, second)) and not (first[0].service and second[0].service)
