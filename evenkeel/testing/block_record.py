"""Builds the entry in run.json for a block of a test.

The test's assertions take the place of the policy's limits, so the entry's verdict depends on whether the test passed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import Experiment, Verdict
from evenkeel.base.result.services import ServiceResult, best_by_name
from evenkeel.base.result.verdict import merge
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.checks.verdict import Decision
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import collection, grafana
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import metrics
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.history import History, SavedCalls
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.report.failed_tests import name_of
from evenkeel.testing.clients import Client, calls_during
from evenkeel.testing.probe_client import ProbeClient
lazy from evenkeel.chaos.experiment.measured_block import MeasuredBlock

_PENDING = Decision(Verdict.UNKNOWN, "the fault was proven and has ended, but no test has passed with it")


@dataclass(eq=False)
class BlockRecord:
    """One block, and the worst outcome of the tests that relied on it."""

    block: Block
    measured: MeasuredBlock | None = None
    # The fixture that opened the block, until its teardown. Every test that uses it may assert on the block.
    fixture: str = ""
    closed: Experiment | None = None  # the block's result without any test's outcome; None while it is open
    outcome: Decision | None = None
    attachments: dict[str, str] | None = None
    _entry: dict[str, Any] = field(default_factory=dict)
    _published: History | None = None
    _is_verified: bool = False

    @property
    def run(self) -> ExperimentRun:
        return self.block.run

    @property
    def history(self) -> History:
        """The history without the test's own clients. Probes that only serve a stop condition are left out."""
        history = self.block.history
        if self.measured is not None:
            measured = self.measured.history
            history = measured if self.run.settings.must_survive else replace(history, data_writes=measured.data_writes)
        if self._is_verified or self.run.metrics is not None:
            return history
        return replace(history, policy=replace(history.policy, alerts={}))  # they are read after the test

    def result(self) -> Experiment:
        return collection.conclude(self.history).result()

    def close(self, item: pytest.Item, clients: Sequence[Client]) -> None:
        self.closed = replace(self.result(), test=name_of(item))
        self.publish(item, clients)

    def verify_recovery(self, faults: Sequence[FaultTimes]) -> str:
        """Check in Prometheus that the cluster recovered after the closed block. Later calls do nothing.

        `faults` has the times of all faults so far, so that the check covers only the time until the next injection.
        Return the reason if the block had passed and now no longer does, and otherwise an empty string.
        """
        if self.closed is None or self._is_verified:
            return ""
        had_passed = self.result().verdict == Verdict.PASS
        self._is_verified = True
        later = [fault.injected for fault in faults if fault.injected > self.run.times.rollback_finished]
        metrics.verify_recovery(self.run, next_fault=min(later, default=NEVER))
        result = self.result()
        return f"{result.name}: {result.reason}" if had_passed and result.verdict != Verdict.PASS else ""

    def annotate(self) -> None:
        grafana.annotate_and_report(self.run.settings, msgspec.convert(self._entry, Experiment))

    def add_outcome(self, outcome: Decision) -> None:
        if self.outcome is None or merge([self.outcome.verdict, outcome.verdict]) != self.outcome.verdict:
            self.outcome = outcome

    def publish(self, item: pytest.Item, clients: Sequence[Client]) -> None:
        """Judge the closed block with the clients' calls and the test's outcome, and attach the entry to `item`.

        The entry is one dict that is updated in place, so pytest's earlier reports see later changes too.
        """
        if self.closed is None:
            return
        calls_by_client = {client: calls for client in clients if (calls := calls_during(client, self.run.times))}
        history = self.history
        # The results for the Services move into `experiment`, where those of the test's probe clients join them.
        history = replace(
            history,
            experiment=replace(
                history.experiment, test=self.closed.test, services=_services(self.closed, list(calls_by_client))
            ),
            services=(),
            times=replace(self.run.times),
            clients=[SavedCalls.of(calls) for calls in calls_by_client.values()],
            test=self.outcome or _PENDING,
        )
        if history != self._published:
            self._published = history
            # Write the history to disk only once a test has an outcome, so that the writing does not delay its code.
            if self.outcome is not None and history.record.injected:
                history = history_file.keep(history, self.run.settings.run_directory, self.run.id)
            self._entry.update(msgspec.to_builtins(judge(history, history.policy).result()))
        self._entry["attachments"] = self.attachments or {}
        if not any(value is self._entry for _, value in item.user_properties):
            item.user_properties.append((EXPERIMENT_REPORT_PROPERTY, self._entry))


def _services(block: Experiment, clients: Sequence[Client]) -> list[ServiceResult]:
    """Return the result for each Service that was probed during the block.

    The results of the test's probe clients count only if the fault was proven. An untested Service keeps the run from
    passing if it is `user_facing`. That flag is cleared if the test also had other clients than probes, because those
    may have tested the Service.
    """
    probes = [client._service_result() for client in clients if isinstance(client, ProbeClient)]
    probed = best_by_name([*block.services, *probes]) if block.proof.proven else block.services
    return [replace(service, user_facing=len(probes) == len(clients)) for service in probed]
