"""Trends across runs: what is new, fixed or still failing, since when, and who owns it."""

from __future__ import annotations

from pathlib import Path

from evenkeel.base.result.model import Verdict, Waiver
from evenkeel.report.history import wording
from evenkeel.report.history.series import History
from evenkeel.report.points import Kind, TrackedSubject
from evenkeel.report.trends import Status, Trend
from tests.report.history.synthetic_runs import history, nightly_run, replica_control, takeover

CART = "Deployment shop/cart"
PAY = "Deployment shop/pay"
PASSING = replica_control(Verdict.PASS)


def trend(run_history: History, kind: Kind, name: str, part: str = "") -> Trend:
    return next(tracked for tracked in run_history.trends if tracked.subject == TrackedSubject(kind, name, part))


def finding(run_history: History, object_: str) -> Trend:
    return trend(run_history, Kind.FINDING, "APP-01", f"{object_} spec.replicas")


def test_a_finding_absent_from_the_previous_run_is_new(tmp_path: Path) -> None:
    run_history = history(
        tmp_path, [nightly_run(0, controls=[PASSING]), nightly_run(1, controls=[replica_control(Verdict.FAIL, CART)])]
    )
    assert finding(run_history, CART).status is Status.NEW
    assert finding(run_history, CART).regressed
    assert finding(run_history, CART).owner == "team-shop"


def test_a_run_dated_far_in_the_future_is_ignored(tmp_path: Path) -> None:
    run_history = history(tmp_path, [nightly_run(0), nightly_run(20_000), nightly_run(1)])
    assert [run.started[:10] for run in run_history.runs] == ["2026-03-01", "2026-03-02"]
    assert "ignored: its start time 2080-" in run_history.read_errors[0]


def test_a_persistent_finding_dates_from_the_first_run_after_the_last_pass(tmp_path: Path) -> None:
    failing = replica_control(Verdict.FAIL, CART)
    unknown = replica_control(Verdict.UNKNOWN)
    run_history = history(
        tmp_path, [nightly_run(n, controls=[c]) for n, c in enumerate([failing, PASSING, failing, unknown, failing])]
    )
    assert finding(run_history, CART).status is Status.STILL_FAILING
    assert run_history.date_of(finding(run_history, CART).since_run_index) == "2026-03-03"


def test_a_finding_that_its_control_no_longer_has_is_fixed(tmp_path: Path) -> None:
    run_history = history(
        tmp_path,
        [
            nightly_run(0, controls=[replica_control(Verdict.FAIL, CART, PAY)]),
            nightly_run(1, controls=[replica_control(Verdict.FAIL, PAY)]),
        ],
    )
    assert finding(run_history, CART).status is Status.FIXED
    assert finding(run_history, PAY).status is Status.STILL_FAILING


def test_a_run_that_did_not_evaluate_a_control_does_not_fix_its_findings(tmp_path: Path) -> None:
    failing = nightly_run(0, controls=[replica_control(Verdict.FAIL, CART)])
    run_history = history(tmp_path / "unknown", [failing, nightly_run(1, controls=[replica_control(Verdict.UNKNOWN)])])
    assert finding(run_history, CART).status is Status.ABSENT
    assert trend(run_history, Kind.CONTROL, "APP-01").status is Status.UNKNOWN
    run_history = history(tmp_path / "other", [failing, nightly_run(1, takeovers=[3.0])])
    assert finding(run_history, CART).status is Status.ABSENT


def test_a_cell_of_the_matrix_has_a_history(tmp_path: Path) -> None:
    run_history = history(tmp_path, [nightly_run(0, out=False), nightly_run(1, out=True)])
    cell = trend(run_history, Kind.SCENARIO, "shop/cart", "node")
    assert (cell.status, cell.owner, cell.title) == (Status.NEW, "team-cart", "OUT 6 min")


def test_runs_of_other_clusters_are_excluded_and_the_clusters_are_listed(tmp_path: Path) -> None:
    run_history = history(
        tmp_path, [nightly_run(0, controls=[PASSING], cluster="staging"), nightly_run(1, controls=[PASSING])]
    )
    assert [run.cluster for run in run_history.runs] == ["shop"]
    assert run_history.other_clusters == ["staging"]


def test_a_waiver_that_expires_soon_is_reported_with_its_owner(tmp_path: Path) -> None:
    soon = Waiver(owner="ada", expires="2026-03-20", justification="moves in March")
    late = Waiver(owner="ada", expires="2026-09-20", justification="moves in autumn")
    controls = [
        replica_control(Verdict.WAIVED, CART, PAY, waiver=soon),
        replica_control(Verdict.WAIVED, "Job shop/x", waiver=late),
    ]
    [expiring] = history(tmp_path, [nightly_run(0, controls=controls)]).expiring_waivers
    assert (expiring.owner, expiring.expires, expiring.findings) == ("ada", "2026-03-20", 2)


def test_an_unproven_fault_has_no_recovery_trend(tmp_path: Path) -> None:
    run = nightly_run(0)
    run.experiments = [takeover(3.0, proven=False)]
    assert not history(tmp_path, [run]).trends_of_kind(Kind.RECOVERY)


def test_several_measurements_in_one_run_are_combined_into_one_value(tmp_path: Path) -> None:
    [recovery] = history(tmp_path, [nightly_run(0, takeovers=[2.0, 4.0])]).trends_of_kind(Kind.RECOVERY)
    assert recovery.seconds == [3.0]


def test_daily_mode_merges_the_runs_of_one_day(tmp_path: Path) -> None:
    failing = replica_control(Verdict.FAIL, CART)
    passing = replica_control(Verdict.PASS)
    nightly_runs = [
        nightly_run(0, controls=[failing]),
        nightly_run(0.2, takeovers=[2.0]),
        nightly_run(0.3, controls=[passing], takeovers=[4.0]),
    ]
    run_history = history(tmp_path, nightly_runs, daily=True)
    assert len(run_history.runs) == 1
    assert [tracked.subject.kind for tracked in run_history.trends] == [Kind.CONTROL, Kind.FAULT, Kind.RECOVERY]
    assert run_history.trends_of_kind(Kind.CONTROL)[0].status is Status.GOOD
    assert run_history.trends_of_kind(Kind.RECOVERY)[0].seconds == [3.0]


def test_a_slower_recovery_is_a_regression_dated_from_its_first_slow_run(tmp_path: Path) -> None:
    times = [3.0, 3.1, 2.9, 3.05, 3.0, 2.95, 5.0, 5.1, 4.9]
    run_history = history(tmp_path, [nightly_run(n, takeovers=[seconds]) for n, seconds in enumerate(times)])
    [recovery] = run_history.trends_of_kind(Kind.RECOVERY)
    assert (recovery.status, run_history.date_of(recovery.since_run_index)) == (Status.NEW, "2026-03-07")
    assert wording.gate_failures(run_history, "regression") == [recovery]


def test_too_little_history_gives_status_unknown(tmp_path: Path) -> None:
    [recovery] = history(tmp_path, [nightly_run(n, takeovers=[3.0 + 9 * n]) for n in range(4)]).trends_of_kind(
        Kind.RECOVERY
    )
    assert recovery.status is Status.UNKNOWN
    assert wording.describe_stability(recovery) == "too little history: 4 of 8 runs"


def test_each_fail_on_level_selects_its_own_trends(tmp_path: Path) -> None:
    first_run = nightly_run(0, controls=[replica_control(Verdict.FAIL, CART)])
    run_history = history(
        tmp_path, [first_run, nightly_run(1, controls=[replica_control(Verdict.FAIL, CART)], out=True)]
    )
    assert [tracked.subject.kind for tracked in wording.gate_failures(run_history, "any")] == [
        Kind.SCENARIO,
        Kind.CONTROL,
        Kind.FINDING,
    ]
    assert [tracked.subject.kind for tracked in wording.gate_failures(run_history, "new")] == [Kind.SCENARIO]
    assert wording.gate_failures(run_history, "regression") == []


def test_a_finding_that_gets_a_waiver_is_accepted_and_not_fixed(tmp_path: Path) -> None:
    waived = replica_control(Verdict.WAIVED, CART, waiver=Waiver(owner="ada", expires="2027-01-01", justification=""))
    nights = [nightly_run(0, controls=[replica_control(Verdict.FAIL, CART)]), nightly_run(1, controls=[waived])]
    assert [tracked.status for tracked in wording.changes(history(tmp_path, nights))] == [Status.ACCEPTED]
