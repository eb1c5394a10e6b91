"""The end of an experiment: read the remaining evidence, then remove everything it created."""

from __future__ import annotations

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts, single_leader
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.observing.observer import LEASES, STATIC_PODS
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import clients
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.chaos.trial import Trial
from evenkeel.clusters.cluster import ClusterError
from evenkeel.data import judging, reading
from evenkeel.data.history import HistoryError
from evenkeel.data.system import DataError, address
from evenkeel.data.writer import Writer
from evenkeel.prober.outage import Interval
from evenkeel.prober.sample import SamplesError

DATA = "data"  # the check of a system that was written to


def look_back(trial: Trial) -> None:
    """Check the acknowledged writes and the leaders before the evidence is removed."""
    if trial.injected == NEVER:
        return
    _watched_throughout(trial)
    if trial.writer is not None:
        trial.checks.append(_kept(trial.writer, trial.injected, trial.healed))
    trial.probed_until = trial.clock.now()
    trial.probing.stop()
    trial.read_cpu_usage()  # only now, because entering the nodes can disturb the probes
    clients.read_back(trial, trial.probed_until)
    try:
        samples = trial.probing.recording().samples
    except (OSError, SamplesError) as error:
        trial.checks.append(checked(acknowledged_writes.NAME, None, f"the recorded probes can't be read: {error}"))
        return
    after = Aftermath(
        fault=trial.fault.id,
        profile=trial.profile,
        samples=samples,
        injected=trial.injected,
        in_place=trial.in_place,
        proven=trial.proven,
        healing=trial.healing,
        healed=trial.healed,
    )
    if namespace := trial.scene.cluster.confined_to:
        message = f"only namespace {namespace} was observed: not nodes, the control plane or API writes"
        trial.checks.append(Check(name="cluster", verdict=UNKNOWN, message=message, judged=False))
    else:
        trial.checks.append(
            acknowledged_writes.check(
                trial.scene.rest,
                trial.id,
                samples["api-write"],
                injected=trial.injected,
                healed=trial.healed,
                forgotten=Interval(trial.injected, trial.in_place) if trial.fault.forgets else None,
            )
        )
    try:
        trial.checks += trial.fault.examine(trial.scene, trial.victim, after)
    except ClusterError as error:
        trial.checks.append(checked("afterwards", None, f"could not be checked: {error}"))


def _kept(writer: Writer, injected: float, healed: float) -> Check:
    """Whether the system that was written to kept what it had acknowledged: everything is read back, and judged."""
    where = address(writer.url)
    try:
        writer.stop()
        reading.read_back(writer.path, writer.url)
        account = judging.judge(writer.path)
    except (DataError, HistoryError, OSError) as error:
        return Check(name=DATA, subject=where, verdict=UNKNOWN, message=f"{where} was not checked: {error}")
    said = "; ".join(judging.told(account, judging.untested(account, injected, healed)))
    verdict = judging.verdict(account, injected, healed)
    return Check(name=DATA, subject=where, verdict=verdict, message=f"{where}: {said}; history {writer.path.name}")


def _watched_throughout(trial: Trial) -> None:
    """Checks that need only the observer, not the prober."""
    fault, seen = trial.fault, trial.observer
    if fault.watches_leaders:
        times = {"injected": trial.injected, "until": trial.clock.now()}
        trial.checks.append(
            single_leader.judge(seen.elections, seen.sight(LEASES), **times, asked_to_end=fault.asks_to_end)
        )
        trial.raft = (trial.raft[0], etcd.known(trial.scene) if trial.raft[0] is not None else None)
    if hit := set(fault.restarts(trial.victim)):
        trial.checks.append(coupled_restarts.judge(seen.changes, hit, trial.injected, seen.sight(STATIC_PODS)))


def tidy(trial: Trial) -> None:
    """Stop the prober, the observer and the writer, and undo everything that the experiment left in the journal."""
    if trial.prober is not None:
        trial.prober.stop()
    for client in trial.clients:
        client.stop()
    trial.observer.stop()
    if trial.writer is not None:
        trial.writer.abandon()
    if trial.watch is not None:
        left = trial.watch.tidy()
        trial.troubles += [f"not undone: {text}; run `evenkeel chaos heal`" for text in left.failed]
