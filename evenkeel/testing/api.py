"""The object behind the fixture `chaos`."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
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
from evenkeel.chaos.checks import evaluation
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.functions import journeys
from evenkeel.chaos.clients.functions.caller import name_of
from evenkeel.chaos.clients.functions.read_back import ReadBack
from evenkeel.chaos.clients.functions.schedule import Schedule
from evenkeel.chaos.clients.traffic import locustfile as locustfiles
from evenkeel.chaos.context.application import resolve
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.block_clients import BlockClients, Probes, StopProbes
from evenkeel.chaos.experiment.steps import preparation, stop_conditions
from evenkeel.chaos.faults.changes.patch import Patch
from evenkeel.chaos.faults.experiment import Experiment as Definition
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.pods.process_signal import ProcessChoice, ProcessSignal
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.load.scenario import PROBES_VARIANT
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.safety import interrupt
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.cli.chaos_text import result_text
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.signals import Signal
from evenkeel.kube.kubeconfig import contexts
from evenkeel.kube.prometheus.client import InstantSample
from evenkeel.kube.rest import Rest
from evenkeel.testing import aiming, changes, controls, load_outcome
from evenkeel.testing.block_record import BlockRecord
from evenkeel.testing.clients import (
    AnyClient,
    Client,
    FunctionClient,
    Journey,
    LocustClient,
    Writes,
    outage_over,
    running,
)
from evenkeel.testing.fault_block import FaultBlock, entered
from evenkeel.testing.load_outcome import LoadOutcome
from evenkeel.testing.metrics import Metrics
from evenkeel.testing.outcome import Outcome
from evenkeel.testing.pod_selector import PodSelector
from evenkeel.testing.probe_client import ProbeClient
from evenkeel.testing.running_test import Request
from evenkeel.testing.with_check import WithCheck

_HEADLINES = {
    Verdict.FAIL: "did not survive",
    Verdict.UNKNOWN: "is not known to survive",
    Verdict.NOT_APPLICABLE: "could not be tested on this cluster with",
}


class Chaos:
    """Runs faults and clients on one cluster. Tests, and fixtures of any scope, get it from the fixture `chaos`."""

    def __init__(
        self,
        settings: Settings,
        request: Request,
        before_fault: Callable[[], None] = lambda: None,
    ) -> None:
        self._settings = settings
        self._request = request
        self._before_fault = before_fault
        self._clients: list[Client] = []  # also those whose blocks have ended
        self._records: list[BlockRecord] = []
        self._faults: list[FaultTimes] = []
        self._with_check = WithCheck()
        self._metrics = Metrics(settings)

    @property
    def kubeconfig(self) -> Path:
        """The cluster's kubeconfig, for Helm or kr8s. If $KUBECONFIG lists several files, this is that list."""
        return self._settings.open_cluster().kubeconfig

    @property
    def context(self) -> str:
        """The cluster's context. Always pass it with `kubeconfig`, whose current context may be another."""
        return self._settings.context or contexts(self.kubeconfig)[0]

    def url(self, service: str, *, scheme: str = "http") -> str:
        """Return the `address` of a Service as a URL, such as "http://127.0.0.1:40123"."""
        __tracebackhide__ = True
        host, port = self.address(service)
        return f"{scheme}://{host}:{port}"

    def address(self, service: str) -> tuple[str, int]:
        """Return a host and a port on this machine that lead to a Service, for any protocol over TCP.

        A relay pod opens each connection to the Service, as a caller in the cluster does, so the address outlasts the
        Service's pods. It stays the same until pytest ends. If the relay is slow or interrupted while a client calls,
        that client's figures are not measured. The test fails if there is no such Service, or if no relay starts.

        Args:
            service: The Service, as [NAMESPACE/]NAME. If it has several ports, add ":" and a port's name or number.
        """
        __tracebackhide__ = True
        with self._connecting():
            return relay.connect(self._settings.open_cluster(), self._qualified(service))

    def _connect_policy(self) -> None:
        """Make the addresses work that the policy asks for."""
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

        The block begins when the fault is proven. Leaving it, in any way, rolls the fault back and waits for a healthy
        cluster. The test fails if the fault is refused or not proven, if a stop condition triggers, or if the cluster
        does not become healthy. An outage does not fail it: measure that with a client, and assert on it.
        A configured Prometheus must show the recovery too. It is asked after the test, so its scrapes delay no code.

        The block of a rollout lasts at least until that has finished. Its rollback is a second rollout. Every block
        ends only when the pods that it has replaced have shut down.

        Blocks nest. Their blast radii are combined, and the outer one waits for the health of what both have hit.
        A fault is refused if its rollback would end another one, as for two bad links on one node.

        A fault that lasts until its rollback stays until each open client has made three calls, or for about 2 seconds.
        One on dependencies begins when its filters are in place. The test fails if they hit no packet, if a new pod of
        the caller starts, or if the caller reaches the dependency at a new address.

        Args:
            name: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file, relative to the
                test's file. Its hypothesis and method run before the block, and its hypothesis and rollbacks after it.
            app: The application, as [KIND/]NAMESPACE/NAME. The default is the owner of the pod that `on` names, or else
                that of `--app`. A fault on a named node or zone, or on the control plane, needs none.
            on: The victim: "pod/NAME", "pod/NAMESPACE/NAME", "node/NAME" or "zone/NAME". A pod's namespace defaults to
                that of `app`, of `--app`, of `--namespace` or of the context. The test fails if it does not exist.
                `one_pod` and `all_pods` choose by label.
            target: One of the fault's targets, which are its variants.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            start: If False, the fault is only checked and prepared, and `FaultBlock.start` injects it.
            probes: If True, Evenkeel's own probes measure the block, which lasts at least until the recovery. The test
                then fails as with `assert_survives`, and `FaultBlock.outcome` has the measurements.

        Raises:
            ValueError: `on` is malformed, or the fault or its target can't be aimed at it.
        """
        __tracebackhide__ = True
        name = self._located(name)
        settings = self._settings_with(edges=edges, must_survive=probes, **self._aim(name, on, app, target))
        if app is None and not probes and not self._run_names_app():
            settings = aiming.without_unneeded_application(name, target, settings)
        target = target or aiming.default_target(name, settings)
        return self._block(*runner.find_experiment(name, target), settings, start=start)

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
        """Send a signal to one process of a container, as a `fault`. Like `container-kill`, it needs node access.

        The block begins when the process has ended or stopped, or has taken a signal that it handles. The test fails if
        the process ignores the signal, or is process 1 without a handler, which gets only SIGKILL and SIGSTOP.

        SIGSTOP and SIGTSTP last until the rollback sends SIGCONT. After any other signal, leaving the block waits for
        the process to exit: for the pod's grace period after SIGTERM, SIGINT and SIGQUIT, and else for 2 seconds. If
        the container ends with it, the block also waits for its restart.

        Args:
            name: The signal, such as "SIGKILL" or `signal.SIGHUP`. `app`, `on` and `start` are as for `fault`.
            container: A container or sidecar of the pod. The default is that of kubectl.
            process: The name of a process or, if none has that name, a part of its command line. The test fails if
                several match and there is no `nth`. The default is the container's main process.
            nth: Which of the matching processes, by age: 0 is the oldest, and -1 the newest.

        Raises:
            ValueError: The signal is unknown, `process` is empty, or `on` is not one pod.
        """
        __tracebackhide__ = True
        signal = Signal.named(name.name if isinstance(name, Signals) else str(name))
        fault = ProcessSignal(signal, ProcessChoice(container, process, nth))
        settings = self._settings_with(**self._aim(fault, on, app, ""))
        return self._block(runner.experiment_of(fault), fault, settings, start=start)

    def patched(
        self, name: str, patch: Mapping[str, Any], *, app: str | None = None, stuck: bool = False
    ) -> AbstractContextManager[FaultBlock]:
        """Keep an object patched during a `with` statement, with the same consent, proof and rollback as `fault`.

        For a workload, the block begins when its controller has seen the patch, and with 0 replicas when its pods are
        gone. The rollback restores only the fields that the patch changed. Until then, their values are in a private
        file in the state directory. The test fails if the patch changes nothing, if the API server ignores a part of
        it, or if something else reverts it. Disruption budgets don't limit a patch. A new template reaches the pods
        as the workload's update strategy says. Leaving the block waits for up to 120 seconds until that rollout has
        finished, and the test fails if it has not, or has reached no pod. No pod is restarted to read a patched
        ConfigMap or Secret: nest a `rolling-update` for that. The rollback removes the patched template from the
        history of a Deployment, StatefulSet or DaemonSet, and keeps what others have changed meanwhile.

        The rollback also replaces the pods that have started with a patched template, ConfigMap, Secret,
        ServiceAccount, LimitRange or Namespace: gracefully, one at a time, and within their disruption budgets. If that
        is not safe, as for the pod of a Job, the test fails and names them. In older pods, the kubelet restores a
        mounted file at its next sync.

        The object must be cluster-scoped, a workload, or in the namespace of `app` or one of `disruption.namespaces`.
        The blast radius is computed for a workload's replicas and template, a Service's selector, a budget's limits, a
        pod, and a node's labels, taints and cordon. Other patches need `--accept-outage`.

        Args:
            name: The object, as KIND/[NAMESPACE/]NAME. KIND is written as for kubectl, such as `deploy` or
                `clusters.postgresql.cnpg.io`. The namespace has the same default as in `fault`.
            patch: A JSON merge patch: None removes a field, and a list replaces the whole list.
            app: An application that must be healthy before and after. The default is the patched workload, or else
                that of `--app`.
            stuck: If True, the new template is a bad release. Leaving the block waits until a new pod crashes
                repeatedly or lacks its image or configuration, or until one is unready after 120 seconds without
                progress. The test fails if the rollout finishes.

        Raises:
            ValueError: `name` is malformed, or `stuck` is given for a patch without a template.
        """
        __tracebackhide__ = True
        named = changes.find_object(name, self._settings, app, self._run_names_app())
        settings = self._settings_with(app=app or (named.workload and (named.workload,)))
        settings = changes.with_applications(settings, named, names_app=app is not None or self._run_names_app())
        fault = Patch(
            named, patch, settings.open_cluster().confined_to, stuck=stuck, accept_outage=settings.accept_outage
        )
        return self._block(runner.experiment_of(fault), fault, settings)

    def observe(self, *, app: str | None = None) -> AbstractContextManager[FaultBlock]:
        """Follow an application while the code in a `with` statement changes it, such as by `helm upgrade`.

        Nothing is injected, and the change is neither checked nor undone. Leaving the block waits for up to 300 seconds
        until the rollout has finished, and then for a healthy cluster; `FaultBlock.wait_for_recovery` can wait longer.
        The test fails if that times out, if a stop condition triggers, or if nothing has happened to the application's
        pods 30 seconds after the code ends. Once a fault may explain their changes, its spec must have changed too.
        What a HorizontalPodAutoscaler or KEDA does is no change.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME. The default is that of `--app`.
        """
        __tracebackhide__ = True
        return self._with_check.expect("observe", changes.observing(self._block, self._settings_with(app=app)))

    def _block(
        self, experiment: Definition, fault: Fault, settings: Settings, *, start: bool = True
    ) -> AbstractContextManager[FaultBlock]:
        __tracebackhide__ = True
        self._before_fault()
        run = preparation.open_run(experiment, settings, fault)
        # A limit on outages protects the application whether or not the test has a client for it.
        unjudged = StopProbes if stop_conditions.outage_limit_s(run) else BlockClients
        clients = Probes(run) if settings.must_survive else unjudged(run)
        on_outage = stop_conditions.on_outage(run, partial(outage_over, self._clients, run.times))
        block = Block(run, [stop_conditions.on_watchdog(run), *on_outage], clients)
        statement = entered(
            block, self._clients, start=start, recording=self._recording(block), session=self._request.node.session
        )
        return self._with_check.expect(experiment.name, statement)

    @contextmanager
    def _recording(self, block: Block) -> Iterator[None]:
        record = BlockRecord(block)
        self._records.append(record)
        self._faults.append(block.run.times)
        try:
            yield
        finally:
            record.close(self._request.node, self._clients)

    def _client(self, client: AnyClient) -> AbstractContextManager[AnyClient]:
        return self._with_check.expect(f"client {client.name}", running(client, self._clients, self._faults))

    def probe(self, service: str, request: str | None = None) -> AbstractContextManager[Client]:
        """Send requests to a Service from a pod in the cluster during a `with` statement, as a `client`.

        An HTTP request is sent on new connections, on kept-alive ones without retries, and in a session with cookies.
        `Figures.request` has each manner under a name such as "GET / to shop/web (kept alive)". A response fails if it
        is later than the request's timeout, and has "timed out" if there is none within 10 seconds. The pod avoids the
        nodes of the Service's pods if it can.

        Args:
            service: The Service, as [NAMESPACE/]NAME.
            request: A method and a path, such as "GET /cart", which selects one of the policy's `probes`. A GET request
                need not be defined there. The default is all of the policy's; without any, it is `GET /` if the Service
                responds to that, or else its health check.
        """
        __tracebackhide__ = True
        self._before_fault()
        return self._client(ProbeClient(self._settings, self._qualified(service), request))

    def _qualified(self, service: str) -> str:
        if "/" in service:
            return service
        return f"{aiming.namespace(self._settings, None, self._run_names_app())}/{service}"

    def client(
        self, call: Callable[[], object], *, rate: float = 10, timeout_s: float = 5, name: str | None = None
    ) -> AbstractContextManager[Client]:
        """Call a function again and again during a `with` statement, and record what it experiences.

        The block begins after the first success, and the test fails if there is none. Within a fault's block, it
        begins after the first call, which may fail: assert on `errors` that it does so for the right reason. It then
        misses the fault's beginning, so it is refused within a kill, a rollout or a drain that has not recovered.

        Calls don't overlap, so one connection can serve them all. The exception is a plain function that exceeds
        `timeout_s`: it is left behind in its thread while the calls go on. An async one is cancelled. All async
        functions share one event loop, which is not the test's, so they must open their connections themselves.

        Args:
            call: A plain or async function. It fails by raising an exception, or by returning False, an HTTP response
                with a status of 400 or more, an exception, a failed `CompletedProcess`, a tuple that begins with False,
                or a list with one of the last four. A number fails if it is the non-zero exit code of a process that
                the call has started, as from `os.system`, or if it is 400 to 599 and every success has returned 200 to
                204. Any other value succeeds.
            rate: The calls a second. There are fewer while a call takes longer than the interval.
            timeout_s: The seconds after which a call has failed, whether or not it returns.
            name: Its name in messages and reports. The default is the function's.

        Raises:
            ValueError: `rate` or `timeout_s` is not a positive, finite number.
        """
        schedule = Schedule(name or name_of(call), lambda _: call(), rate, timeout_s)
        return self._client(FunctionClient(schedule))

    def writes(
        self, write: Callable[[int], object], *, read_back: ReadBack, rate: float = 10, timeout_s: float = 5
    ) -> AbstractContextManager[Writes]:
        """Write consecutive numbers during a `with` statement, as a `client` that also finds lost and duplicated ones.

        The first number is random and fits a signed 32-bit column, so rows that other tests have left don't matter.
        To test a crash, use `container-kill`: after `pod-kill`, a program still gets SIGTERM and can save its data.
        `DataStore` has both functions for seven kinds of databases and queues.

        Args:
            write: Stores the number that it gets. If it succeeds, the write is acknowledged.
            read_back: Returns every stored number once for each copy, as integers, texts or rows of one column. It is
                called when `lost` or `duplicated` is read, and again for 5 seconds while it fails or a write is absent.
                Only the replica that it reads is checked.
            rate: The writes a second.
            timeout_s: The seconds after which a write has failed. It may still be stored.

        Raises:
            ValueError: `rate` or `timeout_s` is not a positive, finite number.
        """
        return self._client(Writes(write, read_back, rate, timeout_s))

    def journey(
        self, source: str | Callable[[], object], *, rate: float = 2, timeout_s: float = 10
    ) -> AbstractContextManager[Journey]:
        """Repeat a function or an existing test during a `with` statement, as a `client` that also finds lost work.

        The function may return a check: a plain or async function that says later whether the accepted job is done, or
        the write is stored. A check holds if it returns a true value that is no failure as for `client`. One that is no
        lambda may assert instead, and return nothing. Checks run in several threads at once, beside the calls, so they
        must not share a connection that is not thread-safe.

        A test runs in a pytest process of its own, with the same fixtures each time. It has no check, and fails if it
        skips itself.

        Args:
            source: A plain or async function without arguments, or "PATH::NAME" with PATH relative to the test's file.
                If NAME starts with `test`, this is a pytest node id, which may have a class or parameters.
            rate: The calls a second.
            timeout_s: The seconds after which a call has failed, or a check has not answered.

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

        The block begins when all users run and, outside a fault's block, each request has succeeded. The test fails if
        that does not happen, if Locust or a user stops, or if a task raises an exception without a failed request.
        Omitted arguments come from pytest's options, and then from `traffic` in the policy, as does the timeout.

        Args:
            locustfile: Its path, relative to the test's file.
            host: The host for its users.
            users: The number of users.
            spawn_rate: The users that start each second.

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
        return self._client(LocustClient(traffic, locustfiles.default_host(settings)))

    def restarts(self, app: str) -> int:
        """Return how often the containers of an application's present pods have restarted since those were created.

        Args:
            app: The application, as [KIND/]NAMESPACE/NAME.

        Raises:
            ClusterError: There is no such application, or it can't be read.
        """
        cluster = self._settings.open_cluster()
        rest = Rest.for_cluster(cluster)
        application = resolve(rest, replace(self._settings, app=app).applications[0])
        return sum(pod.restarts for pod in ExperimentContext(cluster, rest, [application]).app_pods())

    def query(self, promql: str) -> list[InstantSample]:
        """Evaluate a PromQL expression now, and return its series, each with `labels` and a `value`.

        The list is empty only if Prometheus says that nothing matches. The test fails if no Prometheus is configured,
        or if it is unreachable, rejects the expression or has only a part of the data.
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
        """Inject a fault, roll it back, and fail the test unless the verdict is `pass`.

        The fault is over when this returns or raises. `unknown`, a refusal, and a fault that the cluster does not
        support all fail the test. Omitted arguments come from pytest's options, and then from the policy.

        Args:
            fault: A name or id from `evenkeel explain faults`, or a Chaos Toolkit file, relative to the test's file.
            app: The application, as [KIND/]NAMESPACE/NAME. Only that of `--app` gets the run's URL and traffic.
            on: The victim, as for `fault`. A worker or zone must run a pod of the application.
            target: One of the fault's targets. A zone outage hits the zone with most of the application's pods.
            edges: For a fault on dependencies, pairs of CALLER=DEPENDENCY as for `--edge`.
            locustfile: The traffic during the fault, relative to the test's file.
            host: The host for the locustfile.
            users: The number of its users.
            spawn_rate: The users that start each second.
            max_outage_s: The longest outage allowed for the application's probes and for each request of the
                locustfile. The default is the policy's limit, also where the tier need not survive this fault.

        Raises:
            ValueError: `max_outage_s` is negative or not finite, or `on` does not suit the fault.
        """
        __tracebackhide__ = True
        if max_outage_s is not None and not 0 <= max_outage_s < math.inf:
            raise ValueError(f"max_outage_s={max_outage_s} is not a limit: give a finite number of seconds, at least 0")
        self._before_fault()
        fault = self._located(fault)
        arguments = {
            **self._aim(fault, on, app, target),
            "edges": edges,
            "locustfile": None if locustfile is None else str(self._request.path.parent / locustfile),
            "locust_host": host,
            "locust_users": users,
            "locust_spawn_rate": spawn_rate,
            "max_outage_s": max_outage_s,
        }
        return self._survived(fault, target, self._settings_with(must_survive=True, **arguments))

    def measure(self, fault: str, *, app: str | None = None, target: str = "") -> Outcome:
        """Inject a fault under Evenkeel's own probes, wait for the recovery, roll it back, and judge it by the policy.

        This is `assert_survives` for controls. The application's tier decides whether it must survive the fault. Each
        missed objective and failed check becomes a finding, and a fault without a verdict makes the control `unknown`;
        the control goes on in both cases. A fault that the cluster does not support ends it as not applicable. In any
        other test, it is the same as `assert_survives`. A failed `assert` ends a control, so measure all faults first.

        A fault that has no verdict because other work starved the machine is injected once more.

        Args:
            fault: A name or id from `evenkeel explain faults`, or the path of a Chaos Toolkit file.
            app: The application, as [KIND/]NAMESPACE/NAME. The default is that of `--app`.
            target: One of the fault's targets, which are its variants.
        """
        __tracebackhide__ = True
        self._before_fault()
        fault = self._located(fault)
        settings = self._settings_with(app=app)
        if (expect := controls.collector(self._request)) is None:
            return self._survived(fault, target, replace(settings, must_survive=True))
        result = controls.run_experiment(self._request, fault, target, settings)
        evaluation.evaluate(result, expect)
        return Outcome(result, expect)

    def targets(self, fault: str) -> Iterator[str]:
        """Yield the targets of a fault that this cluster supports. A control's report names the others."""
        expect = controls.collector(self._request) or Expect()
        _, definition = runner.find_experiment(self._located(fault))
        return evaluation.available_targets(definition, self._settings.open_cluster(), expect)

    def load_test(
        self, name: str, *, variant: str = "", rates: tuple[float, float] | None = None, app: str | None = None
    ) -> LoadOutcome:
        """Run one of Evenkeel's load tests, which deploys a service, sends Locust's traffic to it, and removes it.

        In a control, each missed objective becomes a finding. Any other test fails unless the verdict is `pass`.

        Args:
            name: A name from `evenkeel explain load`.
            variant: One of its variants. The variant `own` of `autoscaling` loads `app` at `--app-url` instead. On a
                cluster that Evenkeel has created, `probes` loads it with the policy's requests or the run's locustfile.
            rates: For `autoscaling`, the requests a second outside the peak and during it.
            app: For those two, the Deployment as NAMESPACE/NAME. The default is that of `--app`.

        Raises:
            NotApplicable: In a control, the cluster lacks something that the load test needs.
        """
        __tracebackhide__ = True
        self._before_fault()
        settings = self._settings
        if app:  # the variant `probes` measures whether the run's locustfile reaches the application
            settings = replace(settings, app=app) if variant == PROBES_VARIANT else self._settings_with(app=app)
        return load_outcome.run(self._request, name, variant, rates, settings)

    def _survived(self, fault: str, target: str, settings: Settings) -> Outcome:
        __tracebackhide__ = True
        result = self._run(fault, target, settings)
        if result.verdict != Verdict.PASS:
            subject = settings.app if isinstance(settings.app, str) else settings.app[0]
            headline = f"{subject} {_HEADLINES[result.verdict]} {result.name}"
            pytest.fail(f"{headline}\n{result_text(result)}", pytrace=False)
        self._request.node.add_report_section("call", "evenkeel", result_text(result))
        return Outcome(result)

    def _located(self, fault: str) -> str:
        return str(self._request.path.parent / fault) if runner.names_file(fault) else fault

    def _aim(self, name: str | Fault, on: str | PodSelector | None, app: str | None, target: str) -> dict[str, Any]:
        __tracebackhide__ = True
        return aiming.arguments(
            name, self._settings, on=on, app=app, target=target, run_names_app=self._run_names_app()
        )

    def _run_names_app(self) -> bool:
        return self._settings.app != OPTIONS["app"].default or is_set(self._request.config, "app")

    def _settings_with(self, **arguments: Any) -> Settings:
        """Return the run's settings with those arguments of a test that are not None."""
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
        """Return the run's settings without those that describe its `--app`. The test fails if that is unclear."""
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

    def _run(self, fault: str, target: str, settings: Settings) -> Experiment:
        """Run the fault and record its result for the reports. A signal ends the session afterwards."""
        __tracebackhide__ = True
        target = target or aiming.default_target(fault, settings)
        with interrupt.track_signals() as was_interrupted:
            result = runner.run(fault, settings, target)
            self._request.node.user_properties.append((EXPERIMENT_REPORT_PROPERTY, msgspec.to_builtins(result)))
            if was_interrupted():
                pytest.exit(interrupt.MESSAGE)
        return result


def _locustfile(settings: Settings) -> str:
    return settings.locustfile or (settings.load_profile().traffic.locustfile if settings.policy_traffic else "")


def _same_application(run: Settings, test: Settings) -> bool:
    """Return whether both target the same workload, and not through two different Services."""
    targets_caller = test.edges and test.app == OPTIONS["app"].default
    named = {run.applications[0], test.named_edges[0].caller if targets_caller else test.applications[0]}
    if len(named) == 1:
        return True
    rest = Rest.for_cluster(run.open_cluster())
    first, second = (resolve(rest, app) for app in named)
    return str(first) == str(second) and not (first.service and second.service)
