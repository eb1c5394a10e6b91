"""The top of the HTML report: the failure matrix, the details of each cell, and what to fix first."""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache

import yaml

from evenkeel.base.result.matrix import FAULT_KINDS, ROLLOUT_KINDS, Cause, Cell, Matrix, Patch, Row, Scenario
from evenkeel.base.result.measurement import Measurement, worst_measurement
from evenkeel.base.result.model import Finding, Run
from evenkeel.report import matrix, timeline, wording
from evenkeel.report.fixes import Fix, fixable_rows, objects_by_control, rank_fixes, remedy_of, reporting_controls
from evenkeel.report.service_counts import application_services

MAX_SERVICES = 2000  # the worst first; the filter can find only these
MAX_FIXES = 6
MAX_FINDINGS = 8  # per service that is down


@dataclass(frozen=True)
class Overview:
    """The data and queries that the failure matrix template needs."""

    run: Run
    scenarios: Sequence[Scenario]
    rows: Sequence[Row]
    omitted_services: int  # these are only in run.json
    all_fixes: Sequence[Fix]
    cells_over_limit: int

    @property
    def fixes(self) -> Sequence[Fix]:
        """The fixes that are listed without a filter."""
        return self.all_fixes[:MAX_FIXES]

    @cached_property
    def service_numbers(self) -> dict[str, int]:
        """A number for each application row, by its name. The rows of one service have the same."""
        return {row.name: number for number, rows in enumerate(application_services(self.rows)) for row in rows}

    @cached_property
    def _objects_by_control(self) -> dict[str, set[str]]:
        return objects_by_control(self.run.controls)

    def controls_of(self, cause: Cause) -> list[str]:
        """Return the ids of the run's controls that report a cause."""
        return reporting_controls(cause, self._objects_by_control)

    def search_text(self, row: Row) -> str:
        """Return the text by which the filter finds a row: its names, and the controls of its failing cells."""
        causes = [cause for cell in row.cells if cell.fails for cause in cell.causes]
        controls = [control for cause in causes for control in self.controls_of(cause)]
        return " ".join(dict.fromkeys([row.name, *row.workloads, *controls]))

    @property
    def fixed_cells(self) -> int:
        """The number of cells that the listed fixes are estimated to bring within their limit."""
        return sum(fix.cleared for fix in self.fixes)

    @property
    def effort_summary(self) -> str:
        """A phrase that counts the objects to edit for the listed fixes, and the available patches."""
        objects = sum(len(fix.objects) for fix in self.fixes)
        patched = sum(len(fix.patchable_objects) for fix in self.fixes)
        ready = "all" if patched == objects > 1 else patched or "none"
        return f"{wording.count(objects, 'object')} to edit, with a patch ready for {ready}"

    def measurement(self, row: Row, cell: Cell) -> Measurement | None:
        """Return the worst measurement of a cell, or None if it was not tested."""
        return worst_measurement(row, cell, self.run.experiments)

    def events(self, measurement: Measurement) -> list[timeline.Event]:
        """Return the events of the experiment that produced a measurement."""
        return timeline.events(self.run.experiments[measurement.experiment_number - 1])

    def fix_number(self, cell: Cell) -> int:
        """Return the position, from 1, of the fix for `cell` in `all_fixes`, or 0 if there is none."""
        remedy = remedy_of(cell)
        return next((number for number, fix in enumerate(self.all_fixes, 1) if fix.remedy == remedy), 0)

    def further_changes(self, cell: Cell) -> list[Cause]:
        """Return the causes whose patches were tried together with that of the cell's root cause."""
        root = cell.causes[0]
        changes = cell.fix.changes if cell.fix is not None else []
        return [cause for cause in changes if (cause.object, cause.remedy) != (root.object, root.remedy)]

    def change(self, row: Row, scenario: Scenario | None = None) -> str:
        """Return "worse" or "better" compared with the earlier run, or an empty string.

        Without a scenario, the result says whether the whole service went down or recovered.
        """
        for change in self.run.diff_from_earlier.matrix_changes if self.run.diff_from_earlier is not None else ():
            if (change.service, change.scenario) == (row.name, scenario):
                return "worse" if change.worse else "better"
        return ""

    def findings(self, row: Row) -> list[tuple[str, Finding]]:
        """Return (control id, finding) for the service's workloads and for any object with the service's name."""
        return [
            (control.id, finding)
            for control in self.run.controls
            for finding in control.findings
            if finding.object in row.workloads or finding.object.partition(" ")[2] == row.name
        ][:MAX_FINDINGS]

    def test_command(self, row: Row, cell: Cell) -> str:
        """Return the command that causes and measures the cell's scenario; empty if there is none."""
        # Nothing can be tested without a fault for the scenario, and a kind of probe that measures the service.
        if not cell.fault or not row.probed_as:
            return ""
        cluster = self.run.cluster
        context = shlex.quote(cluster.name) if cluster.provider == "kubeconfig" else "CONTEXT"
        cluster_options = "" if cluster.provider == "lab" else f" --context {context}"
        if cluster.namespace:
            cluster_options += f" -n {shlex.quote(cluster.namespace)}"
        if row.shared and cell.scenario.traits.hits_one_workload:
            return ""  # these faults target an application
        if row.shared:
            return f"evenkeel prove --fault {cell.fault}{cluster_options} --allow-disruption"
        return prove_command(row, [cell], cluster_options)


def prove_command(row: Row, cells: Sequence[Cell], cluster_options: str = " --context CONTEXT") -> str:
    """Return the `prove` command for those of a service's cells that it can test; empty if there is none."""
    if row.shared or not row.probed_as or len(row.workloads) != 1:
        return ""  # faults are aimed at one workload
    kind = row.workloads[0].partition(" ")[0]
    scenarios = ",".join(
        cell.scenario.label
        for cell in cells
        if cell.fault and kind in (ROLLOUT_KINDS if cell.scenario is Scenario.ROLLOUT else FAULT_KINDS)
    )
    name = shlex.quote(row.name if "/" in row.name else f"NAMESPACE/{row.name}")
    return f"evenkeel prove {name} --scenario {scenarios}{cluster_options} --allow-disruption" if scenarios else ""


def build(run: Run) -> Overview:
    """Return the overview of a run."""
    rows = matrix.worst_first((run.matrix or Matrix()).rows)
    applications = [row for row in rows if not row.shared]
    shared = [row for row in rows if row.shared]
    fixable = fixable_rows(run, rows)
    cells = [cell for row in fixable for cell in row.cells]
    return Overview(
        run=run,
        scenarios=matrix.columns(rows),
        rows=applications[:MAX_SERVICES] + shared,  # shared services are always shown
        omitted_services=len(applications[MAX_SERVICES:]),
        all_fixes=rank_fixes(fixable, run.controls),
        cells_over_limit=sum(cell.fails for cell in cells),
    )


def as_yaml(patch: Patch) -> str:
    """Return the patch as YAML, with collections of scalars in flow style."""
    return _dump_yaml(json.dumps(patch.manifest, default=str))


@lru_cache(maxsize=64)  # the cells of a row repeat the same few patches, and PyYAML is slow
def _dump_yaml(manifest: str) -> str:
    return yaml.safe_dump(json.loads(manifest), sort_keys=False, default_flow_style=None, allow_unicode=True, width=76)


def patch_command(patch: Patch) -> str:
    """Return the kubectl command that applies the patch from `patch.yaml`."""
    if patch.new:
        return "kubectl apply -f patch.yaml"
    metadata = patch.manifest["metadata"]
    kind = str(patch.manifest["kind"]).lower()
    name = shlex.quote(str(metadata["name"]))
    namespace_option = f" -n {shlex.quote(str(metadata['namespace']))}" if metadata.get("namespace") else ""
    return f"kubectl patch {kind} {name}{namespace_option} --patch-file patch.yaml"
