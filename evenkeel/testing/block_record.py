"""A block's entry in run.json. Its limits are the author's assertions, so its verdict follows the test's outcome."""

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
from evenkeel.chaos.checks.verdict import Decision, excused
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.report.failed_tests import name_of
from evenkeel.testing.clients import Client, targets
from evenkeel.testing.probe_client import ProbeClient

_PENDING = Decision(Verdict.UNKNOWN, "the fault was proven and has ended, but no test has passed with it")
_UNMEASURED = Decision(Verdict.UNKNOWN, "the test passed, but no client measured the application during the fault")


@dataclass(eq=False)
class BlockRecord:
    """One block, and the worst outcome of the tests that relied on it."""

    run: ExperimentRun
    fixture: str = ""  # that opened it, until its teardown: every test that uses the fixture may assert on the block
    closed: Experiment | None = None  # what the block alone has shown
    outcome: Decision | None = None
    attachments: dict[str, str] | None = None
    _entry: dict[str, Any] = field(default_factory=dict)

    def close(self, result: Experiment, item: pytest.Item, clients: Sequence[Client]) -> None:
        """Note that the block has ended during `item`."""
        self.closed = replace(result, test=name_of(item))
        self.publish(item, clients)

    def add_outcome(self, outcome: Decision) -> None:
        """Keep the outcome of a test if it is the worst so far."""
        if self.outcome is None or merge([self.outcome.verdict, outcome.verdict]) != self.outcome.verdict:
            self.outcome = outcome

    def publish(self, item: pytest.Item, clients: Sequence[Client]) -> None:
        """Add the entry of a closed block to the properties of `item`, or update it there and in pytest's reports."""
        if self.closed is None:
            return
        measured = [target for client in clients for target in targets(client, self.run.times)]
        result = replace(self.closed, targets=[*self.closed.targets, *measured], attachments=self.attachments or {})
        result.services = _services(result, [client for client in clients if targets(client, self.run.times)])
        result.verdict, result.reason = _decide(result, self.outcome or _PENDING)
        self._entry.update(msgspec.to_builtins(result))
        if not any(value is self._entry for _, value in item.user_properties):
            item.user_properties.append((EXPERIMENT_REPORT_PROPERTY, self._entry))


def _services(block: Experiment, clients: Sequence[Client]) -> list[ServiceResult]:
    """Return what the probes have shown. Beside a client of the test's own, they need not test anything."""
    probes = [client._service_result() for client in clients if isinstance(client, ProbeClient)]
    probed = best_by_name([*block.services, *probes]) if block.proof.proven else block.services
    return [replace(service, user_facing=len(probes) == len(clients)) for service in probed]


def _decide(block: Experiment, test: Decision) -> Decision:
    if block.verdict != Verdict.PASS:
        return Decision(block.verdict, block.reason)
    if test.verdict == Verdict.FAIL and block.interference:
        return excused(block.interference, test.reason)
    if test.verdict != Verdict.PASS:
        return test
    if not (calls := sum(target.requests for target in block.targets)):
        return _UNMEASURED
    failed = sum(target.failed for target in block.targets)
    return Decision(Verdict.PASS, f"{test.reason}; {failed:,} of {calls:,} calls failed")
