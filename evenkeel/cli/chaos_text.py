"""Formats dry-run plans and the fault reference."""

from __future__ import annotations

from evenkeel.base.wording import printable
from evenkeel.chaos.experiment.runner import DryRun
from evenkeel.chaos.faults import catalogue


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
            f"## {fault.id} {catalogue.name_of(fault)}",
            "",
            f"{catalogue.description(fault)}{needs}",
            "",
        ]
        lines += [f"- `--target {variant}`: {description}" for variant, description in fault.variants.items()]
        lines += [f"- In a test: `on={form}`" for kind in fault.aims for form in kind.syntax.split(" or ") if form]
    return "\n".join([*lines, ""])
