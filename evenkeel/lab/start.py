"""Starts the lab, new or from a checkpoint, and waits until all nodes are Ready and the application answers."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, RestError
from evenkeel.lab import addons, checkpoint, host, kubeadm, monitoring, readiness
from evenkeel.lab import state as states
from evenkeel.lab.artifacts import Artifacts, needs
from evenkeel.lab.artifacts.artifacts import Progress
from evenkeel.lab.layout import LabHome, Node, Topology
from evenkeel.lab.machines import fabric, power
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import serving
from evenkeel.lab.network import balancers, front
from evenkeel.lab.site import Site
from evenkeel.lab.stop import remains, tear_down
from evenkeel.timing.waiting import together

_PATIENCE_S = 180.0
_WORKLOADS = "/apis/apps/v1/namespaces"
_KUBE_PROXY = f"{_WORKLOADS}/kube-system/daemonsets/kube-proxy"
_BACKUP = "etcd-backup"
_APPLY = ["apply", "--server-side", "-f", "-"]


def up(lab: LabHome, topology: Topology, supply: Artifacts, progress: Progress, *, cold: bool = False) -> None:
    """Bring the lab up. Up already in this shape: nothing happens; in another: refused.

    What an earlier, killed lab left behind is removed first. Raises SupplyError or ClusterError; a lab that could not
    be brought up is left for a look at its logs, and the next `up` removes it.
    """
    needs.refuse_without_disk(lab.root, needs.DISK_TO_RUN)
    with states.changing(lab):
        current = states.load(lab)
        if current and _is_up(current):
            if current.topology != topology:
                raise ClusterError(
                    f"a lab is already running with {current.topology.describe()}; one machine runs one lab. "
                    f"Run `evenkeel lab down` before starting {topology.describe()}"
                )
            progress("the lab is already running")
            return
        if leftovers := remains(lab):
            progress(f"removing the remains of an earlier lab: {', '.join(leftovers)}")
            tear_down(lab)
        site = Site(lab, topology, supply)
        states.save(site, complete=False)
        host.adapt(lab.host)
        saved = checkpoint.path(site)
        if not cold and checkpoint.usable(saved):
            _warm(site, saved, progress)
        else:
            _cold(site, progress)
        states.save(site, complete=True)
        if not checkpoint.usable(saved):
            checkpoint.save(site, saved)


def _is_up(site: Site) -> bool:
    """Its front door and at least one node run. Others may be off: that is a fault's business."""
    return bool(serving(site.home.front)) and any(power.running(node.root) for node in site.nodes)


def settle(lab: LabHome, progress: Progress) -> None:
    """Have what audits read: a backup of etcd, and the metrics API, which needs two scrapes, ten seconds apart."""
    site, rest = states.load(lab), Rest.of(lab)
    if site is None:
        raise ClusterError("no lab is running")

    def save() -> None:
        """Now; later backups are the CronJob's own business."""
        machine.kubectl(site, _APPLY, addons.manifest(site.supply.images, [_BACKUP]))
        job = f"{_BACKUP}-{int(time.time())}"
        machine.kubectl(site, ["create", "job", job, f"--from=cronjob/{_BACKUP}", "--namespace=kube-system"])

    def unsaved() -> list[str]:
        status = rest.get(f"/apis/batch/v1/namespaces/kube-system/cronjobs/{_BACKUP}", dict).get("status") or {}
        return [] if status.get("lastSuccessfulTime") else ["no Job of it has succeeded yet"]

    _await(progress, "the API to take etcd's backup", save)
    _await(progress, "the first backup of etcd", unsaved)
    metrics = f"{_WORKLOADS}/kube-system/deployments/metrics-server"
    _await(progress, "the metrics API", lambda: readiness.workload_missing(rest, metrics))


def _cold(site: Site, progress: Progress) -> None:
    first, *others = site.masters
    with _step(progress, f"booting {len(site.nodes)} nodes"):
        fabric.create(site.nodes)

        def make(node: Node) -> Boot:
            machine.prepare(site, node)
            return machine.power_on(site, node)

        boots = {node.name: boot for node, boot in together(make, site.nodes).items()}
    issuer = boots[first.name]
    with _step(progress, f"creating {len(site.masters)} control-plane node(s)"):
        kubeadm.make_authorities(issuer)
        with _balancing(site):
            for master in others:
                kubeadm.share_authorities(first, master)
            together(lambda master: kubeadm.make_control_plane(boots[master.name]), site.masters)
        kubeadm.write_kubeconfig(site.home, first)
    rest, since = Rest.of(site.home), readiness.rounded_now()
    _await(progress, "the lab's API", lambda: readiness.api_missing(rest))
    # Not earlier: a kubelet that finds no API doubles its waits, and would be seconds late once there is one.
    with _step(progress, f"creating {len(site.workers)} worker node(s)"):
        together(lambda worker: kubeadm.make_worker(boots[worker.name], issuer, worker), site.workers)
    with _step(progress, "installing RBAC and kube-proxy"):
        kubeadm.finish(issuer)
    _await(progress, "the nodes", lambda: readiness.nodes_missing(rest, site.nodes, since))
    with _step(progress, "labelling the other control planes"):
        together(lambda master: kubeadm.mark(boots[master.name]), others)
    # CoreDNS only now that every node is Ready: earlier both replicas would go to the first that is. And nothing before
    # kube-proxy, because what starts without services crashes once for nothing.
    _await(progress, "kube-proxy", lambda: readiness.workload_missing(rest, _KUBE_PROXY))
    manifests = f"{kubeadm.dns_manifest(issuer, site.timings)}\n---\n{addons.manifest(site.supply.images)}"
    what = "the API to take CoreDNS, metrics-server and the reference application"
    _await(progress, what, lambda: machine.kubectl(site, _APPLY, manifests))
    monitoring.start(site)
    _await(progress, "the workloads", lambda: _workloads_missing(rest, site))


def _warm(site: Site, saved: Path, progress: Progress) -> None:
    since = readiness.rounded_now()
    with _step(progress, f"restoring and booting {len(site.nodes)} nodes from a checkpoint"):
        fabric.create(site.nodes)
        together(lambda node: machine.prepare(site, node), site.nodes)
        checkpoint.restore(site, saved)
        kubeadm.write_kubeconfig(site.home, site.masters[0])
        with _balancing(site):
            together(lambda node: machine.power_on(site, node), site.masters)
    rest = Rest.of(site.home)
    _await(progress, "the lab's API", lambda: readiness.api_missing(rest))
    together(lambda node: machine.power_on(site, node), site.workers)
    # Candidates would wait a whole lease for leaders of an earlier life, which are known to be dead.
    for component in ("kube-controller-manager", "kube-scheduler"):
        with contextlib.suppress(RestError):
            rest.delete(f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{component}")
    _await(progress, "the nodes", lambda: readiness.nodes_missing(rest, site.nodes, since))
    monitoring.start(site)
    _await(
        progress,
        "the workloads",
        lambda: [
            *_workloads_missing(rest, site),
            *readiness.pods_missing(rest, "reference", "app=web", 4, since),
            *readiness.pods_missing(rest, "kube-system", "k8s-app=kube-dns", 2, since),
        ],
    )


@contextlib.contextmanager
def _balancing(site: Site) -> Iterator[None]:
    """The balancers and the door in front of them start while the block runs: nodes need not wait for them.

    The authority of the API servers' certificates must have been made, because the balancers trust no other.
    """

    def start() -> None:
        for balancer in site.balancers:
            balancers.write(site, balancer)
        together(lambda balancer: balancers.start(site, balancer), site.balancers)
        front.start(site.home, site.supply)

    with ThreadPoolExecutor(1) as pool:
        started = pool.submit(start)
        yield
        started.result()


def _workloads_missing(rest: Rest, site: Site) -> list[str]:
    workloads = (
        _KUBE_PROXY,
        f"{_WORKLOADS}/kube-system/deployments/coredns",
        f"{_WORKLOADS}/reference/deployments/web",
    )
    missing = [one for path in workloads for one in readiness.workload_missing(rest, path)]
    return [*readiness.static_pods_missing(rest, site.masters), *missing]


def _await(progress: Progress, what: str, missing: Callable[[], Sequence[str] | None]) -> None:
    with _step(progress, f"waiting for {what}"):
        readiness.wait_for(what, missing, _PATIENCE_S)


@contextlib.contextmanager
def _step(progress: Progress, what: str) -> Iterator[None]:
    progress(f"{what} …")
    began = time.monotonic()
    yield
    progress(f"{what}: {time.monotonic() - began:.1f} s")
