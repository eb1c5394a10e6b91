"""Runs one planned fault, adds its result to the findings, and restarts the clients that it has left broken."""

from __future__ import annotations

from evenkeel.base.result.plan import WeaknessKind
from evenkeel.chaos.checks.verdict import with_checks
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import run
from evenkeel.chaos.prove import durations, experiments, health, peak_load, weaknesses
from evenkeel.chaos.prove.findings import Findings
from evenkeel.chaos.prove.model import Application, PlannedFault
from evenkeel.chaos.prove.replanning import Replanner
from evenkeel.chaos.result import Result


def run_fault(
    application: Application, fault: PlannedFault, offered: peak_load.Offer, replanner: Replanner, findings: Findings
) -> Result:
    """Run `fault` and return its result. Errors of the experiment are in the result's verdict and reason."""
    prepared = experiments.prepare(application, fault, offered.settings, replanner.remaining_s)
    result = run.run(*prepared, may_repeat=replanner.remaining_s > 2 * fault.seconds)
    result = with_checks(result, list(peak_load.checks(offered, result)))
    if fault.scenario is None:
        replanner.separate(findings.add_calls(application, fault, result))
    else:
        findings.add_cells(application, fault, result)
    return findings.experiments[-1]


def restart_broken_clients(
    application: Application, fault: PlannedFault, result: Result, settings: Settings, findings: Findings
) -> None:
    """Restart the services that fail only because they do not recover, so that they don't spoil the next fault.

    Raises:
        ClusterError: One could not be restarted.
    """
    failing = weaknesses.still_failing(application, result)
    if not failing or health.problems(experiments.with_probed_services(settings, application, []), 0, failing):
        return
    if fault.scenario is None:
        unrecovered = [each for each in findings.weaknesses if each.kind is WeaknessKind.NO_RECOVERY]
    else:
        hit = durations.services_hit(application, fault)
        unrecovered = list(weaknesses.after_pod_loss(application, failing, hit, f"the fault {result.name}"))
        findings.add_weaknesses(unrecovered)
    for service in sorted(failing & {weakness.service for weakness in unrecovered}):
        health.restart(settings, service)
