"""Finds the team and namespace of each element of the HTML report, so that the page can be filtered by them."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import NamedTuple

from evenkeel.base.result.loads import Load
from evenkeel.base.result.matrix import Row
from evenkeel.base.result.model import NO_OWNER, Experiment, Finding, Run
from evenkeel.report.wording import printable


class Scope(NamedTuple):
    """A team and a namespace as the page shows them. `namespace` is empty for what belongs to the cluster."""

    team: str
    namespace: str


def _name(reference: str) -> str:
    """Return `shop/cart` for `Deployment shop/cart`, and for `shop/cart`."""
    return reference.split(" ", 1)[-1]


def _scope(owner: str, reference: str) -> Scope:
    namespace, slash, _ = _name(reference).partition("/")
    return Scope(printable(owner) or NO_OWNER, printable(namespace) if slash else "")


def attribute(scopes: Iterable[Scope]) -> str:
    """Return the value of `data-scopes`. An element without a scope may concern anyone, so no team hides it."""
    return json.dumps(list(dict.fromkeys(scopes)), separators=(",", ":"))


class Scopes:
    """Finds the scopes of a run's rows, findings, causes and experiments."""

    def __init__(self, run: Run) -> None:
        """Index the owners of the run's services and root causes, and list the teams and namespaces to filter by."""
        rows = [row for row in (run.matrix.rows if run.matrix is not None else ()) if not row.gap]
        self._owners = {_name(name): row.owner for row in rows for name in (*row.workloads, row.name)}
        self._causes: dict[str, Scope] = {}
        for row in rows:
            for cell in row.cells:
                # An object without an owner, such as a PodDisruptionBudget, belongs to the team of the service
                # that it harms directly. In a chain of dependencies, that is the last one.
                harmed_team = self._owners.get(cell.chain[-1], "") if cell.chain else row.owner
                for cause in cell.causes[:1]:
                    self._causes.setdefault(cause.object, _scope(cause.owner or harmed_team, cause.object))
        used = {scope for row in rows for scope in self.of_row(row)} | set(self._causes.values())
        used |= {self.of_finding(finding) for control in run.controls for finding in control.findings}
        used |= {scope for experiment in run.experiments for scope in self.of_experiment(experiment)}
        self.teams = sorted({scope.team for scope in used})
        self.namespaces = sorted({scope.namespace for scope in used} - {""})

    def of_row(self, row: Row) -> list[Scope]:
        """Return the scope of a service, or none for input that was not read."""
        return [] if row.gap else [_scope(row.owner, row.name)]

    def of_finding(self, finding: Finding) -> Scope:
        """Return the scope of a finding's object."""
        return _scope(finding.owner, finding.object)

    def of_service(self, reference: str) -> Scope:
        """Return the scope of a service or workload, given with or without its kind."""
        return _scope(self._owners.get(_name(reference), ""), reference)

    def of_cause(self, reference: str) -> Scope:
        """Return the scope of an object that causes an outage."""
        return self._causes.get(reference) or self.of_service(reference)

    def of_experiment(self, experiment: Experiment | Load) -> list[Scope]:
        """Return the scopes of the services that a fault or a load test hit or probed."""
        if isinstance(experiment, Load):
            names = [experiment.target]
        else:
            names = [experiment.application, *(experiment.hit or ()), *experiment.unprobed, *experiment.blast_radius]
            names += [name for request in experiment.targets for name in (request.application, request.service)]
        return [self.of_service(name) for name in names if name] or [_scope("", "")]
