"""The result of a trial. It never passes if the fault is not proven or was not measured."""

from __future__ import annotations

from evenkeel.chaos import access, node_replacement, starvation
from evenkeel.chaos.conclusion import inside, leaders, observed
from evenkeel.chaos.corroboration import grafana
from evenkeel.chaos.corroboration.corroborate import corroborate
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
from evenkeel.chaos.trial import NOBODY, Trial
from evenkeel.prober.sample import SamplesError
from evenkeel.result.probed import with_probes

ORDER = ("detected", "acted", "recovered")


def conclude(trial: Trial) -> Result:
    """The result of a finished trial."""

    def text(at: float) -> str | None:
        return None if at == NEVER else trial.clock.text(at)

    result = Result(
        name=trial.experiment.name,
        fault=trial.fault.id,
        title=trial.experiment.title,
        target=trial.experiment.target if trial.victim is NOBODY else str(trial.victim),
        variant=trial.experiment.target,
        driver=trial.scene.cluster.provider if trial.fault.needs else "any",
        application=trial.scene.app,
        verdict=UNKNOWN,  # until all is known that it depends on
        proof=Proof(what=", ".join(trial.before), before=trial.before, after=trial.after, proven=trial.proven < NEVER),
        started=text(trial.started),
        injected=text(trial.injected),
        proven=text(trial.proven),
        healed=text(trial.healed),
        healthy=text(trial.healthy),
        finished=text(trial.clock.now()),
        checks=list(trial.checks),
        blast_radius=trial.blast_radius,
    )
    if trial.injected < NEVER:
        _measured(trial, result)
        if contention := starvation.contention(trial.cpu_usage):
            starvation.account_for(result, contention)
    result.verdict, result.reason = verdict(trial, result)
    if result.starvation and result.verdict == UNKNOWN:
        result.reason = f"{result.starvation}; {result.reason}"
    _record_stop(trial, result)
    result.reason = with_probes(result.reason, result)
    result.reason += "".join(f"; {check.message}" for check in result.checks if check.name == node_replacement.CHECK)
    grafana_config = trial.profile.grafana.at(trial.settings.grafana_url)
    if grafana_config.url:
        written = grafana.annotate(grafana_config, result, trial.scene.cluster)
        result.checks += [written] if written else []
    return result


def _record_stop(trial: Trial, result: Result) -> None:
    """A stopped experiment never passes. It fails if the condition was met during the fault."""
    trigger = trial.monitor.trigger
    if trigger is None:
        return
    during_fault = trial.injected <= trigger.at
    when = f"{trigger.at - trial.injected:.1f} s after the injection" if during_fault else "before the injection"
    result.stopped = f"stopped {when} by a stop condition: {trigger.message}"
    verdict = FAIL if trigger.met and during_fault else UNKNOWN
    result.checks.append(Check(name="stop-condition", verdict=verdict, message=result.stopped))
    result.reason = result.stopped if result.verdict == PASS else f"{result.stopped}; {result.reason}"
    if result.verdict != FAIL:
        result.verdict = verdict


def _measured(trial: Trial, result: Result) -> None:
    """Add the phases, checks, targets and leaders to the result."""
    if lapse := access.lapse(trial.scene.rest, trial.injected):
        trial.troubles.insert(0, lapse)
        trial.cut_short = True  # a step that was not seen may have happened meanwhile
    result.checks += [*observed.checks(trial), *inside.remark(trial)]
    try:
        recording = trial.probing.recording()
        result.targets = [*targets(trial, recording, trial.samples_path), *inside.targets(trial)]
        trial.troubles += doubts(trial, recording)
        _coverage(trial, result)
    except (OSError, SamplesError) as error:
        trial.troubles.append(f"not measured: {error}")
    # What one look showed together is in the order it must have happened in.
    phases = [*observed.phases(trial), *_answering_again(trial, result)]
    result.phases = sorted(phases, key=lambda phase: (phase.since_injection_s, ORDER.index(phase.kind)))
    result.corroboration, said = corroborate(trial, result.targets)
    result.checks += said
    if trial.fault.watches_leaders:
        result.leaders = leaders.of_leases(trial.observer.elections, trial.injected, trial.clock.wall)
        result.leaders += leaders.of_etcd(*trial.raft, result.corroboration.statements)


def _coverage(trial: Trial, result: Result) -> None:
    """Record which applications were not probed, and which of the profile's probes have no result."""
    reached = {target.application for target in result.targets if target.requests}
    result.unprobed = [str(one) for one in trial.scene.applications if str(one) not in reached]
    measured = {target.name for target in result.targets}
    if missing := [target.name for target in trial.defined.inside if target.name not in measured]:
        trial.troubles.append(f"{', '.join(missing)}: not measured, because the fault hit the node of every client")
    if trial.defined.unsent:
        message = f"not sent to {', '.join(trial.defined.unsent)}: --app names no workload behind it"
        result.checks.append(Check(name="probes", verdict=NOT_APPLICABLE, message=message, judged=False))


def _answering_again(trial: Trial, result: Result) -> list[Phase]:
    """The end of each target's longest outage, if a recovery ended it."""
    found = []
    for target in result.targets:
        if not target.cut_short and target.windows:
            end = max(target.windows, key=lambda window: window.duration_s).end
            if target.partial_outage_s:
                end = target.windows[-1].end
            if any(hole.end == end for hole in target.holes) and access.lapse(trial.scene.rest, trial.injected):
                continue  # nobody saw when, or whether, it recovered
            found.append(
                Phase(
                    kind="recovered",
                    at=end,
                    since_injection_s=round(unix(end) - trial.clock.wall(trial.injected), 3),
                    event="answers-again",
                    subject=target.name,
                    what=f"{target.name} answers again",
                )
            )
    return found


def verdict(trial: Trial, result: Result) -> tuple[Verdict, str]:
    """The experiment's verdict and its reason."""
    if trial.not_applicable:
        return NOT_APPLICABLE, trial.not_applicable
    if trial.refused:
        return UNKNOWN, "; ".join(trial.refused)
    if trial.injected == NEVER:
        return UNKNOWN, "; ".join(trial.troubles) or "nothing was injected"
    if not result.proof.proven:
        unproven = "was stopped before it was verified" if trial.monitor.trigger else "is not proven to have happened"
        return UNKNOWN, "; ".join([f"the fault {unproven}", *trial.troubles])
    failed = [explain(t) for t in result.targets if t.verdict == FAIL]
    failed += [f"{c.name}: {c.message}" for c in result.checks if c.judged and c.verdict == FAIL]
    if trial.healthy == NEVER and not trial.interrupted and not access.lapse(trial.scene.rest, trial.injected):
        failed += trial.troubles or ["not healthy again"]
    if failed:
        return FAIL, "; ".join(failed)
    judged = [t for t in result.targets if t.budget_s is not None]
    unsure = trial.troubles + [f"{c.name}: {c.message}" for c in result.checks if c.judged and c.verdict == UNKNOWN]
    unsure += [
        f"{t.name}: {t.reason}"
        for t in result.targets
        if t.verdict == UNKNOWN and (t.budget_s is not None or t.requests == 0)
    ]
    if result.unprobed and _hit_application(trial):
        unsure.append("the fault hit an application that was not probed: give it a Service, or pass --app-url")
    if unsure or not judged:
        nothing = "no target had a budget" if result.targets else "nothing was measured"
        return UNKNOWN, "; ".join(unsure) or nothing
    # one that is over its budget by less than its error bar passes too
    within = all(t.longest_outage_s <= (t.budget_s or 0) for t in judged)
    said = "within every budget" if within else "no outage is proven to exceed its budget"
    return PASS, f"{said}; {explain(max(judged, key=lambda t: t.affected_s + t.error_bar_s))}"


def _hit_application(trial: Trial) -> bool:
    return bool(trial.victim.replicas) or trial.victim.namespace == trial.scene.app_namespace
