"""Formats experiment results, dry-run plans and the fault reference."""

from __future__ import annotations

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.probe_summary import bare_reason, describe_probes
from evenkeel.base.wording import printable
from evenkeel.chaos.experiment.runner import DryRun
from evenkeel.chaos.faults import catalogue, experiment_file
from evenkeel.chaos.result import Result, outage_text


def verdict_text(result: Result) -> str:
    """Return a line with the verdict of one experiment, and one with its reason."""
    target_suffix = f": {result.target}" if result.target != result.variant else ""
    return printable(f"{result.verdict.upper():8} {result.fault} {result.name}{target_suffix}\n  {bare_reason(result)}")


def result_text(result: Result) -> str:
    """Return the result of one experiment as about a dozen lines of text."""
    lines = [verdict_text(result)]
    if sentences := describe_probes(result):
        lines.append(f"  {sentences}")
    lines += [f"  accepted outage: {service}" for service in result.blast_radius]
    if result.proof.what:
        lines.append(f"  {'proven' if result.proof.proven else 'NOT proven'}:")
        lines += [
            f"    {name}: {value} -> {(result.proof.after or {}).get(name, 'not read')}"
            for name, value in (result.proof.before or {}).items()
        ]
    for target in result.targets:
        limit = "observed" if target.budget_s is None else f"limit {target.budget_s:g} s"
        during = target.latency.during
        slowest = "" if during.max_s is None else f", p99 {during.p99_s or 0:.3f} s, max {during.max_s:.3f} s"
        lines.append(
            f"  {target.verdict:8} {target.name:16} out {outage_text(target)}"
            f" ({limit}), {target.failed}/{target.requests} failed{slowest}"
        )
        if target.kind == TRAFFIC_KIND and target.reason:
            lines.append(f"  {'':8} {target.reason}")
        if target.kind == "app" and target.probe:
            lines.append(f"  {'':8} {target.probe}{'' if target.functional else ': reachability only'}")
    lines += [f"  {c.verdict:8} {c.name}: {c.message}" for c in result.checks if c.affects_verdict]
    lines += [f"  {'info':8} {c.name}: {c.verdict}, {c.message}" for c in result.checks if not c.affects_verdict]
    lines += [f"  {s.verdict:8} Prometheus, {s.name}: {s.message}" for s in result.corroboration.observations]
    lines += [f"  {p.since_injection_s:+8.2f} s {p.kind}: {p.what}" for p in result.phases]
    return printable("\n".join(lines))


def plan_text(plan: DryRun) -> str:
    """Describe what an experiment would change, and why it would be refused."""
    lines = [
        f"{plan.fault} {plan.name}: would {plan.planned_action}"
        if plan.planned_action
        else f"{plan.fault} {plan.name}: can't run"
    ]
    if plan.rollback_description:
        lines.append(f"  undo: {plan.rollback_description}")
    if plan.blast_radius:
        lines.append("  would hit the last Ready pod of:")
        lines += [f"    {service}" for service in plan.blast_radius]
    lines += [f"  {plan.warning}"] if plan.warning else []
    lines += [f"  refused: {refusal.removeprefix('refused: ')}" for refusal in plan.refusals]
    return printable("\n".join(lines))


def faults_markdown() -> str:
    """Return the Markdown reference of all faults, generated from their definitions."""
    lines = [
        "# Faults",
        "",
        "What `evenkeel prove --fault ID` breaks, measures and undoes. The first target is the default;",
        "`--target` names another. Generated from the classes: `python -m evenkeel.cli.generate`.",
    ]
    for fault in catalogue.all_faults().values():
        needs = (
            f" Needs {', '.join(sorted(fault.requirements.capabilities))}."
            if fault.requirements.capabilities
            else " Needs nothing but the cluster's API."
        )
        lines += [
            "",
            f"## {fault.id} {experiment_file.relative_path(fault).stem}",
            "",
            f"{experiment_file.description(fault)}{needs}",
            "",
        ]
        lines += [f"- `--target {target}`: {description}" for target, description in fault.targets.items()]
        lines += [f"- In a test: `on={form}`" for kind in fault.aims for form in kind.syntax.split(" or ") if form]
    return "\n".join([*lines, ""])
