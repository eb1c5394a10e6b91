"""A real control plane on the loopback interface: etcd, API server, scheduler and controller manager, plus KWOK."""

from __future__ import annotations

import secrets
import shutil
from collections.abc import Mapping
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from typing import Self

import msgspec

from evenkeel.audit.rehearsal import canary, certificate, kubelets
from evenkeel.audit.rehearsal.api import LOOPBACK, Api, RehearsalError
from evenkeel.audit.rehearsal.processes import Processes, ProgramExitedError
from evenkeel.audit.rehearsal.settling import settle
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.base.ports import free_port
from evenkeel.base.timing.waiting import attempts
from evenkeel.kube import kubeconfig
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot import live
from evenkeel.kube.snapshot.snapshot import Snapshot

QUOTA_SYNC_PERIOD_S = 2
_START_TIMEOUT_S = 300.0
_PORT_ATTEMPTS = 3
# These are sockets in the private directory, so no other user can reach etcd. It wants a port in their names.
_ETCD_CLIENT_URL = "unix://etcd-client:0"
_ETCD_PEER_URL = "unix://etcd-peer:0"
_ETCD_FLAGS = (
    "--data-dir=etcd",
    f"--listen-client-urls={_ETCD_CLIENT_URL}",
    f"--advertise-client-urls={_ETCD_CLIENT_URL}",
    f"--listen-peer-urls={_ETCD_PEER_URL}",
    f"--initial-advertise-peer-urls={_ETCD_PEER_URL}",
    f"--initial-cluster=default={_ETCD_PEER_URL}",
    "--unsafe-no-fsync",
    "--heartbeat-interval=20",
    "--election-timeout=100",
    "--log-level=error",
)
_API_SERVER_FLAGS = (
    f"--etcd-servers={_ETCD_CLIENT_URL}",
    f"--bind-address={LOOPBACK}",
    f"--advertise-address={LOOPBACK}",
    "--endpoint-reconciler-type=none",
    "--tls-cert-file=tls.crt",
    "--tls-private-key-file=tls.key",
    "--token-auth-file=tokens",
    "--anonymous-auth=false",
    "--service-account-issuer=rehearsal",
    "--service-account-key-file=tls.key",
    "--service-account-signing-key-file=tls.key",
    "--service-cluster-ip-range=10.96.0.0/16",
    "--allow-privileged",
    "--enable-priority-and-fairness=false",
    "--profiling=false",
    # These need objects or fields that are not copied.
    "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition,PodSecurity,RuntimeClass",
    "--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook",  # so none can ever be called
)
# No garbage collector runs, because it would delete the pods whose owners are not copied.
_CONTROLLERS = (
    *("deployment", "replicaset", "replicationcontroller", "statefulset", "daemonset", "disruption"),
    *("endpointslice", "nodelifecycle", "taint-eviction-controller", "resourcequota", "persistentvolume-binder"),
)
_CONTROLLER_MANAGER_FLAGS = (
    "--kubeconfig=kubeconfig",
    "--secure-port=0",
    "--leader-elect=false",
    f"--controllers={','.join(_CONTROLLERS)}",
    "--kube-api-qps=1000",
    "--kube-api-burst=2000",
    # There are no heartbeats, so a slow machine can't make a healthy node fail. See scenarios/node_failure.py.
    "--node-monitor-grace-period=720h",
    "--node-monitor-period=500ms",
    "--node-eviction-rate=1000",
    "--secondary-node-eviction-rate=1000",
    f"--resource-quota-sync-period={QUOTA_SYNC_PERIOD_S}s",
    "--pvclaimbinder-sync-period=5s",
    "--flex-volume-plugin-dir=flex",
)
_KWOK_FLAGS = (
    "--kubeconfig=kubeconfig",
    "--config=stages.yaml",
    f"--manage-nodes-with-label-selector=!{kubelets.POWERED_OFF_LABEL}",
    "--node-lease-duration-seconds=0",
    "--cidr=10.128.0.0/12",
)
# KWOK v0.8.0 compiles its stages for nodes and for pods in two goroutines, which fill one map without a lock.
_KWOK_STARTUP_RACE = "fatal error: concurrent map"
_SCHEDULER_FLAGS = ("--config=scheduler.json", "--secure-port=0")
_SCHEDULER_CONFIG = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "clientConnection": {"kubeconfig": "kubeconfig", "qps": 1000, "burst": 2000},
    "leaderElection": {"leaderElect": False},
    "podMaxBackoffSeconds": 1,
}


class ControlPlane:
    """A local control plane. Use it as a context manager, and call `start_api` first.

    `binaries` maps the names in `binaries.NAMES` to files. It needs no privileges. Its only TCP port is the API
    server's, a free one on the loopback interface, which requires a random token. All methods raise `RehearsalError` if
    a program exits or the cluster does not settle.
    """

    api: Api  # replaced by `start_api` and `reset`
    state: ClusterState  # likewise

    def __init__(self, binaries: Mapping[str, Path]) -> None:
        self.processes = Processes(binaries)
        self.disrupted = False  # whether a disruption has run since the last checkpoint or reset
        self._directory = self.processes.directory
        self._checkpoint = self._directory / "checkpoint"
        self.kubeconfig = self._directory / "kubeconfig"
        self._token = secrets.token_hex(32)
        self._certificate, key = certificate.self_signed()
        (self._directory / "tls.crt").write_text(self._certificate)
        (self._directory / "tls.key").write_text(key)
        (self._directory / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
        (self._directory / "scheduler.json").write_bytes(msgspec.json.encode(_SCHEDULER_CONFIG))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.processes.close()
        if hasattr(self, "api"):
            self.api.close()

    def start_api(self) -> None:
        """Start etcd and the API server without any objects. Everything from before is discarded."""
        shutil.rmtree(self._checkpoint, ignore_errors=True)
        self._restart_api()
        canary.create(self.api)

    def start_kubelets(self) -> None:
        """Start KWOK alone, and wait until the pods that are bound to a node have started."""
        self._start_once("kwok", _KWOK_FLAGS)
        settle(self.state, self.check_programs, controllers=False)

    def restart_kubelets(self, stages: str) -> None:
        """Let KWOK follow other stages until the next `start_api` or `reset`."""
        (self._directory / "stages.yaml").write_text(stages)
        self.processes.restart("kwok", _KWOK_FLAGS)

    def start_controllers(self, *, scheduler: bool = True) -> None:
        """Start KWOK, the controller manager and the scheduler, and wait until the cluster has settled.

        With `scheduler=False` this returns at once, so that the caller can bind pods itself before calling it again.
        """
        self._start_once("kwok", _KWOK_FLAGS)
        self._start_once("kube-controller-manager", _CONTROLLER_MANAGER_FLAGS)
        if scheduler:
            self._start_once("kube-scheduler", _SCHEDULER_FLAGS)
            self.settle()

    def settle(self, *, kubelets: bool = True, confirm: bool = False) -> None:
        """Wait until the controllers, the scheduler and the kubelets have nothing left to do.

        Pass `kubelets=False` while KWOK is paused. Pass `confirm=True` before concluding that something is stuck: the
        controllers and the scheduler then retry what they failed to do.
        """
        settle(self.state, self.check_programs, kubelets=kubelets, confirm=confirm)
        # The scheduler overlooks some events that satisfy an affinity, and tries such pods again only after five
        # minutes. A new scheduler tries them at once.
        if confirm and any(pod.spec.affinity.pod_affinity and not pod.spec.node_name for pod in self.state.list(Pod)):
            self.processes.restart("kube-scheduler", _SCHEDULER_FLAGS)
            settle(self.state, self.check_programs, kubelets=kubelets, confirm=confirm)

    def check_programs(self) -> None:
        """Raise `RehearsalError` if a program has exited. If KWOK crashed in its startup race, restart it instead."""
        try:
            self.processes.check()
        except ProgramExitedError as error:
            if error.name != "kwok" or not error.reason.startswith(_KWOK_STARTUP_RACE):
                raise
            self.processes.restart("kwok", _KWOK_FLAGS)

    def kubelets_paused(self) -> AbstractContextManager[None]:
        """Return a context in which no pod starts or finishes terminating.

        Real pods take longer to start than the controllers take to react. A disruption that begins in this context
        keeps that order however slow the machine is.
        """
        return self.processes.paused("kwok")

    def version(self) -> str:
        """Return the API server's version, such as `v1.36.3`."""
        return str(msgspec.json.decode(self.api.request("GET", "/version"))["gitVersion"])

    def snapshot(self) -> Snapshot:
        """Read the cluster as an audit does, but without the canary's namespace and without evidence."""
        client = Client(self._server_entry, {"token": self._token})
        snapshot = live.read(client, {"name": "rehearsal", "version": self.version()})
        snapshot.objects = {
            model: [obj for obj in objects if canary.NAME not in (obj.namespace, obj.name)]
            for model, objects in snapshot.objects.items()
        }
        return snapshot

    def checkpoint(self) -> None:
        """Save the current state of the cluster for `reset`."""
        shutil.rmtree(self._checkpoint, ignore_errors=True)
        with self.processes.paused("etcd"):
            shutil.copytree(self._directory / "etcd", self._checkpoint, ignore=shutil.ignore_patterns("*.tmp"))
        self.disrupted = False

    def reset(self) -> None:
        """Restart all programs with the state of the last `checkpoint`, and wait until the cluster has settled."""
        if not self._checkpoint.exists():
            raise RehearsalError("the control plane can't be reset without a checkpoint: call checkpoint() first")
        self._restart_api()
        self.start_controllers()

    def _start_once(self, name: str, flags: tuple[str, ...]) -> None:
        if name not in self.processes.pids:
            self.processes.start(name, flags)

    def _restart_api(self) -> None:
        """Restart only etcd and the API server, on a free port. The objects are those of the checkpoint, if any."""
        (self._directory / "stages.yaml").write_text(kubelets.STAGES)
        for attempt in range(1, _PORT_ATTEMPTS + 1):
            try:
                self._start_api_on(free_port())
                break
            except RehearsalError as error:
                # A program that does not use `free_port` can take the port before the API server binds it.
                if attempt == _PORT_ATTEMPTS or "address already in use" not in str(error):
                    raise
        self.state = ClusterState(self.api)
        self.disrupted = False

    def _start_api_on(self, port: int) -> None:
        """Stop all programs, reset etcd to the checkpoint or to empty, and start it and the API server on `port`."""
        self.processes.stop()
        if hasattr(self, "api"):
            self.api.close()
        shutil.rmtree(self._directory / "etcd", ignore_errors=True)
        if self._checkpoint.exists():
            shutil.copytree(self._checkpoint, self._directory / "etcd")
        self._server_entry = {
            "server": f"https://{LOOPBACK}:{port}",
            "certificate-authority": str(self._directory / "tls.crt"),
        }
        config = kubeconfig.document("rehearsal", self._server_entry, {"token": self._token})
        self.kubeconfig.write_bytes(msgspec.json.encode(config))
        self.api = Api(port, self._certificate, self._token)
        self.processes.start("etcd", _ETCD_FLAGS)
        self.processes.start("kube-apiserver", (*_API_SERVER_FLAGS, f"--secure-port={port}"))
        for _ in attempts(_START_TIMEOUT_S, 0.1):
            self.check_programs()
            with suppress(RehearsalError):
                self.api.request("GET", "/readyz")
                return
        raise RehearsalError(
            f"the local API server was not ready after {_START_TIMEOUT_S:.0f} s; try again on a less busy machine"
        )
