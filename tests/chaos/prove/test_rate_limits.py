"""A probe that a rate limit refuses shows neither a weakness nor availability."""

from __future__ import annotations

import dataclasses
from unittest.mock import MagicMock

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission
from evenkeel.chaos.clients.probes import probes
from evenkeel.chaos.clients.probes.merging import Merger, Witness
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, throttled
from evenkeel.chaos.prove.run.execution import Executor, UnmeasuredError
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import END, START, Failing, Rehearsal, fault, refused, requests, trial

WEB, API = "shop/web", "shop/api"


def limited(name, start, end, *periods):
    """Return a probe as the run reads it from a prober that has met a rate limit from `start` to `end`."""
    sent = requests(name, *periods, Failing(start, end, ProbeOutcome.THROTTLED, 429))
    samples = sent.history.calls
    history = probes._history(sent.probe, samples, END, START)
    return dataclasses.replace(sent, history=history, throttled=[sample.scheduled for sample in throttled(samples)])


@pytest.mark.parametrize(
    "periods", [(0, END), (3, 3.75), (3, END, refused(2, 3))], ids=["throughout", "briefly", "right after failures"]
)
def test_a_rate_limit_leaves_a_service_untested_after_one_fault(periods):
    shop = application(*(service(name, cell(Scenario.POD, allowed_s=60), replicas=2) for name in (WEB, API)))
    run = Rehearsal(shop, Scenario.POD).run(lambda planned: trial(planned, limited(WEB, *periods), requests(API)))
    assert sum(WEB in planned.victims for planned in run.faults) == 1
    assert (run.findings.weaknesses.confirmed, run.findings.weaknesses.unconfirmed(), run.exit_code) == ([], [], 5)
    [untested] = run.untested
    assert (untested.test.service, untested.omission) == (WEB, Omission.NOT_MEASURED)
    assert "status 429" in untested.reason
    assert "`rate`" in untested.reason


def test_no_fault_starts_on_a_service_whose_probe_is_held_back():
    shop = application(service(WEB), service(API))
    executor = Executor(MagicMock(requests=lambda: [limited(WEB, 30, END), limited(API, 0, 5)]), MagicMock())
    with pytest.raises(UnmeasuredError, match="status 429") as refusal:
        executor._require_no_throttling(shop, fault(Scenario.POD, WEB, API))
    assert [test.service for test in refusal.value.tests] == [WEB]


def test_an_observation_keeps_a_refusal_only_where_no_other_pod_has_a_result():
    first, second = (requests(WEB, Failing(start, 4, ProbeOutcome.THROTTLED, 429)) for start in (0, 2))
    recordings = [
        (Witness(), ProbeRecording(probes=[pod.probe], samples={pod.name: pod.history.calls}))
        for pod in (first, second)
    ]
    merged = throttled(Merger([first.probe], START).merge(recordings, 10))
    assert (merged[0].scheduled, merged[-1].scheduled) == (2, 3.75)
