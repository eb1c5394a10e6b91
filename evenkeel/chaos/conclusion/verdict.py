"""The result of a trial. It never passes if the fault is not proven or was not measured."""

from __future__ import annotations

from evenkeel.chaos import access, node_replacement, starvation
from evenkeel.chaos.conclusion import inside, leaders, observed
from evenkeel.chaos.corroboration import grafana
from evenkeel.chaos.corroboration.corroborate import corroborate
from evenkeel.chaos.experiment_run import NOBODY, ExperimentRun
from evenkeel.chaos.measurement import doubts, targets
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.result import (
    FAIL,
    NOT_APPLICABLE,
    PASS,
    UNKNOWN,
    Check,
    Phase,
    Proof,
    Result,
    Verdict,
    explain,
    unix,
)
from evenkeel.prober.sample import SamplesError
from evenkeel.result.probed import with_probes

ORDER = ("detected", "acted", "recovered")


def conclude(run: ExperimentRun) -> Result:
    """The result of a finished trial."""

    def text(at: float) -> str | None:
        return None if at == NEVER else run.clock.text(at)

    result = Result(
        name=run.experiment.name,
        fault=run.fault.id,
        title=run.experiment.title,
        target=run.experiment.target if run.victim is NOBODY else str(run.victim),
        variant=run.experiment.target,
        driver=run.context.cluster.provider if run.fault.needs else "any",
        application=run.context.app,
        verdict=UNKNOWN,  # until all is known that it depends on
        proof=Proof(what=", ".join(run.before), before=run.before, after=run.after, proven=run.proven < NEVER),
        started=text(run.started),
        injected=text(run.injected),
        proven=text(run.proven),
        healed=text(run.healed),
        healthy=text(run.healthy),
        finished=text(run.clock.now()),
        checks=list(run.checks),
        blast_radius=run.blast_radius,
    )
    if run.injected < NEVER:
        _measured(run, result)
        if contention := starvation.contention(run.cpu_usage):
            starvation.account_for(result, contention)
    result.verdict, result.reason = verdict(run, result)
    if result.starvation and result.verdict == UNKNOWN:
        result.reason = f"{result.starvation}; {result.reason}"
    _record_stop(run, result)
    result.reason = with_probes(result.reason, result)
    result.reason += "".join(f"; {check.message}" for check in result.checks if check.name == node_replacement.CHECK)
    grafana_config = run.profile.grafana.at(run.settings.grafana_url)
    if grafana_config.url:
        written = grafana.annotate(grafana_config, result, run.context.cluster)
        result.checks += [written] if written else []
    return result


def _record_stop(run: ExperimentRun, result: Result) -> None:
    """A stopped experiment never passes. It fails if the condition was met during the fault."""
    trigger = run.monitor.trigger
    if trigger is None:
        return
    during_fault = run.injected <= trigger.at
    when = f"{trigger.at - run.injected:.1f} s after the injection" if during_fault else "before the injection"
    result.stopped = f"stopped {when} by a stop condition: {trigger.message}"
    verdict = FAIL if trigger.met and during_fault else UNKNOWN
    result.checks.append(Check(name="stop-condition", verdict=verdict, message=result.stopped))
    result.reason = result.stopped if result.verdict == PASS else f"{result.stopped}; {result.reason}"
    if result.verdict != FAIL:
        result.verdict = verdict


def _measured(run: ExperimentRun, result: Result) -> None:
    """Add the phases, checks, targets and leaders to the result."""
    if lapse := access.lapse(run.context.rest, run.injected):
        run.troubles.insert(0, lapse)
        run.cut_short = True  # a step that was not seen may have happened meanwhile
    result.checks += [*observed.checks(run), *inside.remark(run)]
    try:
        recording = run.probing.recording()
        result.targets = [*targets(run, recording, run.samples_path), *inside.targets(run)]
        run.troubles += doubts(run, recording)
        _coverage(run, result)
    except (OSError, SamplesError) as error:
        run.troubles.append(f"not measured: {error}")
    # What one look showed together is in the order it must have happened in.
    phases = [*observed.phases(run), *_answering_again(run, result)]
    result.phases = sorted(phases, key=lambda phase: (phase.since_injection_s, ORDER.index(phase.kind)))
    result.corroboration, said = corroborate(run, result.targets)
    result.checks += said
    if run.fault.watches_leaders:
        result.leaders = leaders.of_leases(run.observer.elections, run.injected, run.clock.wall)
        result.leaders += leaders.of_etcd(*run.raft, result.corroboration.statements)


def _coverage(run: ExperimentRun, result: Result) -> None:
    """Record which applications were not probed, and which of the profile's probes have no result."""
    reached = {target.application for target in result.targets if target.requests}
    result.unprobed = [str(one) for one in run.context.applications if str(one) not in reached]
    measured = {target.name for target in result.targets}
    if missing := [target.name for target in run.defined.inside if target.name not in measured]:
        run.troubles.append(f"{', '.join(missing)}: not measured, because the fault hit the node of every client")
    if run.defined.unsent:
        message = f"not sent to {', '.join(run.defined.unsent)}: --app names no workload behind it"
        result.checks.append(Check(name="probes", verdict=NOT_APPLICABLE, message=message, judged=False))


def _answering_again(run: ExperimentRun, result: Result) -> list[Phase]:
    """The end of each target's longest outage, if a recovery ended it."""
    found = []
    for target in result.targets:
        if not target.cut_short and target.windows:
            end = max(target.windows, key=lambda window: window.duration_s).end
            if target.partial_outage_s:
                end = target.windows[-1].end
            if any(hole.end == end for hole in target.holes) and access.lapse(run.context.rest, run.injected):
                continue  # nobody saw when, or whether, it recovered
            found.append(
                Phase(
                    kind="recovered",
                    at=end,
                    since_injection_s=round(unix(end) - run.clock.wall(run.injected), 3),
                    event="answers-again",
                    subject=target.name,
                    what=f"{target.name} answers again",
                )
            )
    return found


def verdict(run: ExperimentRun, result: Result) -> tuple[Verdict, str]:
    """The experiment's verdict and its reason."""
    if run.not_applicable:
        return NOT_APPLICABLE, run.not_applicable
    if run.refused:
        return UNKNOWN, "; ".join(run.refused)
    if run.injected == NEVER:
        return UNKNOWN, "; ".join(run.troubles) or "nothing was injected"
    if not result.proof.proven:
        unproven = "was stopped before it was verified" if run.monitor.trigger else "is not proven to have happened"
        return UNKNOWN, "; ".join([f"the fault {unproven}", *run.troubles])
    failed = [explain(t) for t in result.targets if t.verdict == FAIL]
    failed += [f"{c.name}: {c.message}" for c in result.checks if c.judged and c.verdict == FAIL]
    if run.healthy == NEVER and not run.interrupted and not access.lapse(run.context.rest, run.injected):
        failed += run.troubles or ["not healthy again"]
    if failed:
        return FAIL, "; ".join(failed)
    judged = [t for t in result.targets if t.budget_s is not None]
    unsure = run.troubles + [f"{c.name}: {c.message}" for c in result.checks if c.judged and c.verdict == UNKNOWN]
    unsure += [
        f"{t.name}: {t.reason}"
        for t in result.targets
        if t.verdict == UNKNOWN and (t.budget_s is not None or t.requests == 0)
    ]
    if result.unprobed and _hit_application(run):
        unsure.append("the fault hit an application that was not probed: give it a Service, or pass --app-url")
    if unsure or not judged:
        nothing = "no target had a budget" if result.targets else "nothing was measured"
        return UNKNOWN, "; ".join(unsure) or nothing
    # one that is over its budget by less than its error bar passes too
    within = all(t.longest_outage_s <= (t.budget_s or 0) for t in judged)
    said = "within every budget" if within else "no outage is proven to exceed its budget"
    return PASS, f"{said}; {explain(max(judged, key=lambda t: t.affected_s + t.error_bar_s))}"


def _hit_application(run: ExperimentRun) -> bool:
    return bool(run.victim.replicas) or run.victim.namespace == run.context.app_namespace
