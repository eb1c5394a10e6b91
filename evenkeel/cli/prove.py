"""`evenkeel prove`: breaks what the failure matrix speaks of, and writes the measured outage beside the estimate."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated

import msgspec
import typer

from evenkeel.cli.answers import FAILED, refuse
from evenkeel.cli.breaking import WATCHED, Settings, breaking, exit_by, with_settings

if TYPE_CHECKING:
    from evenkeel.chaos.result import Result
    from evenkeel.report.matrix import Measured
    from evenkeel.result.matrix import Cell, Row

app = typer.Typer()

LINE = "{:<9} {:<16} {:<14} {}"


@app.command()
@with_settings(WATCHED)
def prove(
    service: Annotated[str, typer.Argument(metavar="NAMESPACE/SERVICE", help="A service of the failure matrix.")],
    loss: Annotated[str, typer.Option(help="Cause only these losses, such as pod,node; default: all.")] = "",
    *,
    settings: Settings,
) -> None:
    """Test what the failure matrix estimates for a service: cause each loss, and measure the outage.

    Exit code 1: a fault failed, or an estimate was refuted; 5: nothing could be measured.
    """
    from evenkeel.chaos import interrupt, runner
    from evenkeel.report import matrix

    results: list[Result] = []
    refuted = False
    with breaking(settings, allowed=settings.allow_disruption):
        row = _row(service, settings)
        cells = _chosen(loss, row)
        settings = _aimed(settings, row)
        typer.echo(LINE.format("loss", "estimated", "measured", ""))
        with interrupt.asked_to_end() as asked:
            for cell in cells:
                results.append(runner.run(cell.fault, settings))
                seen = matrix.measured(row, cell, results[-1:])
                refuted = refuted or (seen is not None and seen.refuted)
                typer.echo(_line(cell, results[-1], seen))
                if asked():
                    break
            interrupted = asked()
    if refuted and not interrupted:
        raise typer.Exit(FAILED)
    exit_by({result.verdict for result in results}, interrupted=interrupted)


def _row(service: str, settings: Settings) -> Row:
    """The service's row of the cluster's failure matrix."""
    from evenkeel.impact import matrix

    rows = matrix.of(settings.read_snapshot(), settings.load_profile()).rows
    found = next((row for row in rows if row.name == service and not row.shared), None)
    if found is None:
        known = ", ".join(row.name for row in rows if not row.shared) or "none"
        refuse(f"no service {service!r} in the failure matrix; choose from {known}")
    if found.down:
        refuse(f"service {service} serves nobody now ({found.down}): there is nothing to lose")
    return found


def _chosen(loss: str, row: Row) -> Sequence[Cell]:
    wanted = [word.strip() for word in loss.split(",") if word.strip()]
    tested = [cell for cell in row.cells if cell.fault]  # no single fault upgrades a cluster
    known = [cell.loss.value for cell in tested]
    for word in wanted:
        if word not in known:
            refuse(f"--loss {word}: choose from {', '.join(known)}")
    return [cell for cell in tested if not wanted or cell.loss.value in wanted]


def _aimed(settings: Settings, row: Row) -> Settings:
    """The settings with the workload behind the service as `app`, which faults hit."""
    aims = [one.replace(" ", "/", 1) for one in row.workloads if one.startswith(("Deployment ", "StatefulSet "))]
    if len(aims) != 1:
        behind = ", ".join(row.workloads) or "no workload"
        refuse(f"faults are aimed at one Deployment or StatefulSet; behind {row.name} is {behind}")
    return msgspec.structs.replace(settings, app=aims[0])


def _line(cell: Cell, result: Result, seen: Measured | None) -> str:
    from evenkeel.report import matrix, wording

    if seen is None:
        return LINE.format(cell.loss.value, matrix.cell(cell), result.verdict.value, result.reason)
    said = "refuted" if seen.refuted else "as estimated"
    outage = f"{wording.duration(seen.seconds)}" if seen.seconds else "no outage"
    return LINE.format(cell.loss.value, matrix.cell(cell), outage, said)
