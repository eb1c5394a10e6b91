"""`evenkeel prove`: causes the failures of the failure matrix, and compares each measurement with its estimate."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli.answers import refuse
from evenkeel.cli.breaking import WATCHED, Settings, breaking, with_settings

app = typer.Typer()


@app.command()
@with_settings(WATCHED)
def prove(
    service: Annotated[str, typer.Argument(metavar="NAMESPACE/SERVICE", help="A service of the failure matrix.")],
    loss: Annotated[str, typer.Option(help="Cause only these losses, such as pod,node; default: all.")] = "",
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only show the faults and their blast radius.")] = False,
    *,
    settings: Settings,
) -> None:
    """Test what the failure matrix estimates for a service: cause each loss, measure it, and write a report.

    Exit code 1: a fault failed, or an estimate was refuted; 2: interrupted; 5: an estimate could not be tested.
    """
    from evenkeel.cli import proving

    if not dry_run and not settings.allow_disruption:
        refuse("prove disrupts the cluster: see how with --dry-run, and permit it with --allow-disruption")
    losses = [word.strip() for word in loss.split(",") if word.strip()]
    with breaking(settings, allowed=not dry_run):
        if settings.namespace and "/" not in service:
            service = f"{settings.namespace}/{service}"
        code = proving.plan(service, losses, settings) if dry_run else proving.prove(service, losses, settings)
    raise typer.Exit(code)
