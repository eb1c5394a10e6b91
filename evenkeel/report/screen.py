"""The page's first screen: the failure matrix, what stands one click below each cell, and what to fix first."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass

import yaml

from evenkeel.report import matrix, timeline, wording
from evenkeel.report.matrix import Fix
from evenkeel.report.measured import Measured, measured
from evenkeel.result.matrix import Cell, Matrix, Patch, Row, Scenario
from evenkeel.result.model import Finding, Run

MOST_SERVICES = 40  # the worst first
MOST_FIXES = 6
MOST_FINDINGS = 8  # about a service that is down


@dataclass(frozen=True)
class Screen:
    """All of it, and what the template asks about a cell. `over`: cells over their limit; some go with the fixes."""

    run: Run
    losses: Sequence[Scenario]
    rows: Sequence[Row]
    more: int  # services that only run.json has
    fixes: Sequence[Fix]
    over: int
    estimated: int

    @property
    def tested(self) -> int:
        return sum(self.seen(row, cell) is not None for row in self.rows for cell in row.cells)

    @property
    def cleared(self) -> int:
        return sum(fix.clears for fix in self.fixes)

    @property
    def work(self) -> str:
        """How much there is to do for the fixes that are listed."""
        objects = sum(len(fix.objects) for fix in self.fixes)
        patched = sum(len(fix.patched) for fix in self.fixes)
        ready = "all" if patched == objects > 1 else patched or "none"
        return f"{wording.count(objects, 'object')} to edit, with a patch ready for {ready}"

    def seen(self, row: Row, cell: Cell) -> Measured | None:
        return measured(row, cell, self.run.experiments)

    def moments(self, seen: Measured) -> list[timeline.Event]:
        """Of the fault that showed it."""
        return timeline.events(self.run.experiments[seen.number - 1])

    def fix(self, cell: Cell) -> int:
        """The number of the fix that clears it; 0 for none."""
        remedy = cell.causes[0].remedy if cell.over and cell.causes else ""
        return next((number for number, fix in enumerate(self.fixes, 1) if fix.remedy == remedy), 0)

    def change(self, row: Row, loss: Scenario | None = None) -> str:
        """worse or better since the earlier run, or nothing. Without a loss: it went down as a whole, or is back."""
        for each in self.run.earlier.losses if self.run.earlier is not None else ():
            if (each.service, each.loss) == (row.name, loss):
                return "worse" if each.worse else "better"
        return ""

    def findings(self, row: Row) -> list[tuple[str, Finding]]:
        """What controls say about its workloads, and about whatever has its name; each after the control's id."""
        return [
            (control.id, finding)
            for control in self.run.controls
            for finding in control.findings
            if finding.object in row.workloads or finding.object.partition(" ")[2] == row.name
        ][:MOST_FINDINGS]

    def command(self, row: Row, cell: Cell) -> str:
        """What causes this loss and measures it; "" where nothing can yet."""
        if not cell.fault or not row.probed_as:
            return ""
        cluster = self.run.cluster
        context = shlex.quote(cluster.name) if cluster.provider == "kubeconfig" else "CONTEXT"
        where = "" if cluster.provider == "lab" else f" --context {context}"
        if cluster.namespace:
            where += f" -n {shlex.quote(cluster.namespace)}"
        if row.shared:
            return f"evenkeel chaos run {cell.fault}{where} --allow-disruption"
        aims = ["Deployment"] if cell.loss is Scenario.ROLLOUT else ["Deployment", "StatefulSet"]
        if len(row.workloads) != 1 or row.workloads[0].partition(" ")[0] not in aims:
            return ""  # faults are aimed at one workload
        name = row.name if "/" in row.name else f"NAMESPACE/{row.name}"
        return f"evenkeel prove {shlex.quote(name)} --loss {cell.loss.value}{where} --allow-disruption"


def of(run: Run) -> Screen:
    rows = matrix.worst_first((run.matrix or Matrix()).rows)
    own, shared = ([row for row in rows if row.shared is each] for each in (False, True))
    cells = [cell for row in rows for cell in row.cells]
    return Screen(
        run=run,
        losses=matrix.columns(rows),
        rows=own[:MOST_SERVICES] + shared,  # what all services need is always there
        more=len(own[MOST_SERVICES:]),
        fixes=matrix.fixes(rows, run.controls)[:MOST_FIXES],
        over=sum(cell.over for cell in cells),
        estimated=len(cells),
    )


def as_yaml(patch: Patch) -> str:
    """As a person writes it: what is short stands on one line."""
    return yaml.safe_dump(patch.manifest, sort_keys=False, default_flow_style=None, allow_unicode=True, width=76)


def applied(patch: Patch) -> str:
    """The command that makes the change, from a file."""
    if patch.new:
        return "kubectl apply -f patch.yaml"
    metadata = patch.manifest["metadata"]
    kind, name = str(patch.manifest["kind"]).lower(), shlex.quote(str(metadata["name"]))
    where = f" -n {shlex.quote(str(metadata['namespace']))}" if metadata.get("namespace") else ""
    return f"kubectl patch {kind} {name}{where} --patch-file patch.yaml"
