"""Tests of how outages and their error bars are computed from probe samples."""

from __future__ import annotations

import re
from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from evenkeel.chaos.clients.outages import (
    MAX_IGNORED_GAP_S,
    NOT_SENT_REASON,
    REFERENCE_FAILED,
    SUCCESS_THRESHOLD,
    Interval,
    Outage,
    compute_outage,
    find_stalls,
    last_healthy_interval,
    merge_intervals,
    overlap,
    possible_outages,
)
from evenkeel.chaos.history.sample import ProbeOutcome, Sample

INTERVAL = 0.05
no_deadline = settings(deadline=None)  # on a busy machine a deadline is a matter of luck


def sample(seq: int, outcome: ProbeOutcome = ProbeOutcome.OK, late: float = 0.0, took: float = 0.004) -> Sample:
    due = seq * INTERVAL
    return Sample.of("probe", seq, due, due + late, due + late + took, outcome)


def series(text: str, bad: ProbeOutcome = ProbeOutcome.REFUSED) -> list[Sample]:
    """Return one sample per character of `text`.

    `.` succeeded, `x` failed, `s` was skipped by the prober, `c` came from a cache, and `_` has no record.
    """
    outcomes = {".": ProbeOutcome.OK, "x": bad, "s": ProbeOutcome.SKIPPED, "c": ProbeOutcome.CACHED}
    return [sample(i, outcomes[c]) for i, c in enumerate(text) if c != "_"]


def outage_for(text: str) -> Outage:
    """Return the outage of a `series` pattern, measured over the pattern's whole duration."""
    return compute_outage(series(text), INTERVAL, since=-INTERVAL, until=len(text) * INTERVAL)


def test_outage_lasts_from_the_first_failure_to_the_first_of_consecutive_successes() -> None:
    [window] = outage_for("....xxxx......").windows
    assert window.start == 4 * INTERVAL
    assert window.end == 8 * INTERVAL
    assert window.failed == 4


def test_successes_below_the_threshold_do_not_end_an_outage() -> None:
    [window] = outage_for("..xx..xx.....").windows
    assert (window.start, window.end, window.failed) == (2 * INTERVAL, 8 * INTERVAL, 4)


def test_successes_that_reach_the_threshold_separate_two_outages() -> None:
    assert [w.failed for w in outage_for("..xx...x....").windows] == [2, 1]


def test_ongoing_outage_ends_with_the_last_probe_interval() -> None:
    [window] = outage_for("....xxxx").windows
    assert window.end == 8 * INTERVAL


def test_no_failures_give_no_outage() -> None:
    result = compute_outage(series("." * 20), INTERVAL)
    assert (result.windows, result.failed, result.longest, result.error_bar) == ([], 0, 0.0, 0.0)


def test_a_skipped_probe_is_neither_a_request_nor_a_failure() -> None:
    result = compute_outage(series("...sss..."), INTERVAL)
    assert (result.requests, result.failed, result.windows) == (6, 0, [])


def test_timeout_during_a_prober_stall_is_not_counted() -> None:
    timed_out = Sample.of("probe", 4, 0.2, 0.2, 1.2, ProbeOutcome.TIMEOUT)
    samples = [*series("...."), timed_out, *[sample(i) for i in range(30, 40)]]
    assert compute_outage(samples, INTERVAL).failed == 1
    excused = compute_outage(samples, INTERVAL, prober_stalls=[Interval(0.25, 1.19)])
    assert (excused.failed, excused.requests, excused.windows) == (0, 14, [])
    assert excused.error_bar > 1.2, "the target's state during the stall is unknown"


def test_a_short_stall_does_not_excuse_a_long_timeout() -> None:
    samples = [
        *series("...."),
        Sample.of("probe", 4, 0.2, 0.2, 1.2, ProbeOutcome.TIMEOUT),
        *[sample(i) for i in range(5, 40)],
    ]
    assert compute_outage(samples, INTERVAL, prober_stalls=[Interval(0.3, 0.34)]).failed == 1


def test_connection_refused_during_a_stall_is_counted() -> None:
    assert compute_outage(series("...xx....."), INTERVAL, prober_stalls=[Interval(0.1, 0.3)]).failed == 2


def test_failures_while_the_reference_target_fails_too_do_not_count() -> None:
    result = compute_outage(series("...xx....."), INTERVAL, reference=[Interval(0.14, 0.26)])
    assert (result.failed, result.requests, result.windows) == (0, 8, [])


def test_reference_outage_also_excuses_probes_that_finished_early() -> None:
    samples = [
        sample(i, outcome, late=-0.0009, took=0.0005)
        for i, outcome in enumerate([ProbeOutcome.OK, ProbeOutcome.STATUS])
    ]
    assert compute_outage(samples, INTERVAL, reference=[Interval(0.04, 0.1)]).failed == 0


def test_reference_outage_extends_to_its_next_successful_response() -> None:
    slow_success = Sample.of("probe", 5, 0.25, 0.25, 0.45, ProbeOutcome.OK)
    reference = [*series("...xx"), slow_success, *[sample(i) for i in range(6, 12)]]
    [reference_outage] = possible_outages(reference, compute_outage(reference, INTERVAL).windows)
    assert (reference_outage.start, reference_outage.end) == (pytest.approx(0.1), 0.45)
    assert compute_outage(series("...xxxxx...."), INTERVAL, reference=[reference_outage]).failed == 0


def test_reference_target_without_a_success_counts_as_down_throughout() -> None:
    samples = series("xxxx")
    assert possible_outages(samples, compute_outage(samples, INTERVAL).windows) == [Interval(0.0, 4 * INTERVAL)]


@pytest.mark.parametrize("symbol", "sc_")
def test_inconclusive_probes_widen_the_upper_bound(symbol: str) -> None:
    result = outage_for("....." + 40 * symbol + ".....")
    assert (result.longest, result.failed, result.windows) == (0.0, 0, [])
    assert result.at_least == 0.0
    assert result.error_bar == result.at_most == pytest.approx(2.05)
    [hole] = result.holes
    assert hole.length == pytest.approx(2.0)
    assert hole.reason == {"s": NOT_SENT_REASON, "_": NOT_SENT_REASON, "c": "responses came from a cache"}[symbol]


@pytest.mark.parametrize(("text", "length"), [("....." + 20 * "_", 1.0), (20 * "_" + ".....", 1.0), (20 * "_", 1.0)])
def test_samples_that_start_late_or_end_early_leave_a_gap(text: str, length: float) -> None:
    result = outage_for(text)
    assert [round(hole.length, 6) for hole in result.holes] == [length]
    assert result.at_most >= length


def test_gap_next_to_failures_widens_their_error_bar() -> None:
    [before] = outage_for("....." + 10 * "_" + 10 * "x" + ".....").windows
    [after] = outage_for("....." + 10 * "x" + 10 * "_" + ".....").windows
    for window in (before, after):
        assert window.duration == pytest.approx(0.5)
        assert window.at_least == pytest.approx(0.45)
        assert window.duration + window.error_bar == pytest.approx(1.05)


def test_gap_between_two_outages_joins_them_only_in_the_upper_bound() -> None:
    result = outage_for("....." + 20 * "x" + 10 * "_" + 30 * "x" + ".....")
    assert result.at_least == pytest.approx(1.45)
    assert result.at_most == pytest.approx(3.05)


def test_single_success_between_gaps_does_not_split_the_upper_bound() -> None:
    assert outage_for("....." + 10 * "_" + "." + 10 * "_" + ".....").at_most == pytest.approx(1.1)


@pytest.mark.parametrize("text", [20 * "..s", 20 * ".ss", 10 * "...ssss"])
def test_short_stalls_are_not_gaps(text: str) -> None:
    result = outage_for(f"...{text}...")
    assert (result.holes, result.at_most, result.error_bar) == ([], 0.0, 0.0)


def test_short_stall_does_not_split_an_outage() -> None:
    result = outage_for("....." + 20 * "x" + "ss" + 20 * "x" + ".....")
    [window] = result.windows
    assert (window.duration, window.at_least) == (pytest.approx(2.1), pytest.approx(2.05))


def test_failures_excused_by_the_reference_target_leave_a_gap() -> None:
    result = compute_outage(series("....." + 20 * "x" + "....."), INTERVAL, reference=[Interval(0.2, 1.3)])
    assert (result.failed, result.requests, result.longest) == (0, 10, 0.0)
    assert [hole.reason for hole in result.holes] == [REFERENCE_FAILED]
    assert result.at_most == pytest.approx(1.05)


@no_deadline
@given(st.text(alphabet=".x_", max_size=120), st.data())
def test_bounds_hold_for_any_outcome_of_the_missing_probes(text: str, data: st.DataObject) -> None:
    text = f"....{text}...."
    short = round(MAX_IGNORED_GAP_S / INTERVAL) - 1
    assumed = re.sub(rf"(?<=([.x]))_{{1,{short}}}(?=\1)", lambda match: match[1] * len(match[0]), text)
    truth = "".join(data.draw(st.sampled_from(".x")) if c == "_" else c for c in assumed)
    measured = outage_for(text)
    actual = outage_for(truth)
    assert measured.at_least <= actual.at_least + 1e-9
    assert actual.at_most <= measured.at_most + 1e-9


def test_last_healthy_interval_has_no_failure_or_gap() -> None:
    assert last_healthy_interval(series("..x....."), INTERVAL) == Interval(3 * INTERVAL, 7 * INTERVAL)
    assert last_healthy_interval(series("....." + 10 * "s" + "..."), INTERVAL) == Interval(15 * INTERVAL, 17 * INTERVAL)
    assert last_healthy_interval(series(".....x"), INTERVAL) is None
    assert last_healthy_interval(series("ccccccc"), INTERVAL) is None


def test_stalls_are_detected_from_late_probes_of_any_target() -> None:
    late = [sample(0), sample(1, late=0.2), sample(2, late=0.15), sample(8)]
    [stall] = find_stalls([late, series("....")])
    assert (stall.start, round(stall.end, 9)) == (INTERVAL, 0.25)


@no_deadline
@given(
    begin=st.floats(1.0, 3.0),
    length=st.floats(0.0, 3.0),
    late=st.lists(st.floats(0.0, 0.02), min_size=200, max_size=200),
)
def test_the_true_length_of_an_outage_lies_within_the_error_bar(begin: float, length: float, late: list[float]) -> None:
    end = begin + length
    samples = [
        sample(i, ProbeOutcome.REFUSED if begin <= i * INTERVAL + late[i] < end else ProbeOutcome.OK, late[i])
        for i in range(200)
    ]
    outage = compute_outage(samples, INTERVAL, prober_stalls=find_stalls([samples]))
    if length > 2 * INTERVAL + 0.02:
        assert len(outage.windows) == 1
    if outage.windows:
        [window] = outage.windows
        assert abs(window.duration - length) <= window.error_bar + 1e-9
        assert window.error_bar <= INTERVAL + 0.02 + 1e-9
    else:
        assert length <= INTERVAL + 0.02


@no_deadline
@given(st.text(alphabet=".xs", max_size=120), st.integers(1, 5))
def test_outage_windows_are_ordered_disjoint_and_cover_every_failure(text: str, threshold: int) -> None:
    result = compute_outage(series(text), INTERVAL, success_threshold=threshold)
    assert sum(w.failed for w in result.windows) == result.failed == text.count("x")
    for earlier, later in pairwise(result.windows):
        assert earlier.end < later.start
    assert all(w.end > w.start and w.failed > 0 for w in result.windows)
    assert result.longest <= result.total + 1e-9


@no_deadline
@given(st.text(alphabet=".x", max_size=80))
def test_higher_success_threshold_never_shortens_outages(text: str) -> None:
    totals = [
        compute_outage(series(text), INTERVAL, success_threshold=n).total for n in range(1, SUCCESS_THRESHOLD + 2)
    ]
    assert all(longer >= shorter - 1e-9 for shorter, longer in pairwise(totals))


@no_deadline
@given(st.lists(st.tuples(st.floats(0, 10), st.floats(0, 3)), max_size=10))
def test_merged_intervals_are_sorted_and_disjoint(raw: list[tuple[float, float]]) -> None:
    result = merge_intervals(Interval(a, a + d) for a, d in raw)
    assert all(a.end < b.start for a, b in pairwise(result))
    assert overlap(result, -1.0, 20.0) <= sum(d for _, d in raw) + 1e-9
