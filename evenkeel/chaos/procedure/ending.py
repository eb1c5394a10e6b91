"""The end of an experiment: read the remaining evidence, then remove everything it created."""

from __future__ import annotations

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.checks import acknowledged_writes, coupled_restarts, single_leader
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.observing.observer import LEASES, STATIC_PODS
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import clients
from evenkeel.chaos.result import UNKNOWN, Check, checked
from evenkeel.clusters.cluster import ClusterError
from evenkeel.data import judging, reading
from evenkeel.data.history import HistoryError
from evenkeel.data.system import DataError, address
from evenkeel.data.writer import Writer
from evenkeel.prober.outage import Interval
from evenkeel.prober.sample import SamplesError

DATA = "data"  # the check of a system that was written to


def look_back(run: ExperimentRun) -> None:
    """Check the acknowledged writes and the leaders before the evidence is removed."""
    if run.injected == NEVER:
        return
    _watched_throughout(run)
    if run.writer is not None:
        run.checks.append(_kept(run.writer, run.injected, run.healed))
    run.probed_until = run.clock.now()
    run.probing.stop()
    run.read_cpu_usage()  # only now, because entering the nodes can disturb the probes
    clients.read_back(run, run.probed_until)
    try:
        samples = run.probing.recording().samples
    except (OSError, SamplesError) as error:
        run.checks.append(checked(acknowledged_writes.NAME, None, f"the recorded probes can't be read: {error}"))
        return
    after = Aftermath(
        fault=run.fault.id,
        profile=run.profile,
        samples=samples,
        injected=run.injected,
        in_place=run.in_place,
        proven=run.proven,
        healing=run.healing,
        healed=run.healed,
    )
    if namespace := run.context.cluster.confined_to:
        message = f"only namespace {namespace} was observed: not nodes, the control plane or API writes"
        run.checks.append(Check(name="cluster", verdict=UNKNOWN, message=message, judged=False))
    else:
        run.checks.append(
            acknowledged_writes.check(
                run.context.rest,
                run.id,
                samples["api-write"],
                injected=run.injected,
                healed=run.healed,
                forgotten=Interval(run.injected, run.in_place) if run.fault.forgets else None,
            )
        )
    try:
        run.checks += run.fault.examine(run.context, run.victim, after)
    except ClusterError as error:
        run.checks.append(checked("afterwards", None, f"could not be checked: {error}"))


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


def _watched_throughout(run: ExperimentRun) -> None:
    """Checks that need only the observer, not the prober."""
    fault, seen = run.fault, run.observer
    if fault.watches_leaders:
        times = {"injected": run.injected, "until": run.clock.now()}
        run.checks.append(
            single_leader.judge(seen.elections, seen.sight(LEASES), **times, asked_to_end=fault.asks_to_end)
        )
        run.raft = (run.raft[0], etcd.known(run.context) if run.raft[0] is not None else None)
    if hit := set(fault.restarts(run.victim)):
        run.checks.append(coupled_restarts.judge(seen.changes, hit, run.injected, seen.sight(STATIC_PODS)))


def tidy(run: ExperimentRun) -> None:
    """Stop the prober, the observer and the writer, and undo everything that the experiment left in the journal."""
    if run.prober is not None:
        run.prober.stop()
    for client in run.clients:
        client.stop()
    run.observer.stop()
    if run.writer is not None:
        run.writer.abandon()
    if run.watch is not None:
        left = run.watch.tidy()
        run.troubles += [f"not undone: {text}; run `evenkeel chaos heal`" for text in left.failed]
