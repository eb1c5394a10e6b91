"""What the alerts of a saved history add to the result of a fault."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.base.result.model import RequestResult, Verdict
from evenkeel.chaos.checks import alerts
from evenkeel.chaos.checks.judge import judge
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.metrics import AlertHistory, NoMetrics
from evenkeel.chaos.replay import SECTIONS
from evenkeel.prometheus.alerts import Activation
from evenkeel.report.terminal.measurements import describe_alerts
from tests.chaos.replay.record import unpack

SILENT = AlertHistory(injected=100, due=150, until=160, activations=[], rules=["Down"])
FIRED = replace(SILENT, activations=[Activation(name="Down", began=105, fired=120, over=140)])


@pytest.mark.parametrize(
    ("active", "verdict"),
    [(FIRED, "pass"), (SILENT, "fail"), (replace(SILENT, until=120), "unknown"), (None, "unknown")],
)
def test_a_saved_fault_passes_only_if_its_required_alert_has_fired(
    active: AlertHistory | None, verdict: str, tmp_path: Path
) -> None:
    unpack("faults", tmp_path)
    file = max(tmp_path.glob(f"*{history_file.SUFFIX}"))
    metrics = NoMetrics(source="p", reason="", responded=True, named_by_user=False, alerts=active)
    history_file.save(replace(history_file.load(file, SECTIONS), metrics=metrics), file)
    history = history_file.load(file, SECTIONS)
    result = judge(history, replace(history.policy, alerts={history.experiment.fault: ("Down",)})).result()
    assert result.verdict == verdict, result.reason
    assert ("Down was pending after 5 s and fired after 20 s" in "".join(describe_alerts([result]))) == (
        active is FIRED
    )


@pytest.mark.parametrize(("active", "advice"), [(SILENT, ["unnoticed-outage"]), (FIRED, []), (None, [])])
def test_an_outage_beyond_its_limit_without_an_alert_is_advice(active: AlertHistory | None, advice: list[str]) -> None:
    checks = list(alerts.checks(active, [], [RequestResult(name="GET /", verdict=Verdict.FAIL, budget_s=5)]))
    assert [check.name for check in checks] == advice
    assert not any(check.affects_verdict for check in checks)


def test_an_alert_for_an_unknown_fault_is_refused() -> None:
    with pytest.raises(msgspec.ValidationError, match="no fault has the name or id 'pod-kil'"):
        profile.from_dict({"name": "p", "alerts": {"pod-kil": ["Down"]}})
