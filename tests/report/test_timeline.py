"""The timeline of a fault shows the measured values at the right positions."""

from __future__ import annotations

import itertools
import re
from xml.etree import ElementTree

import msgspec
import pytest

from evenkeel.base.result.model import Experiment, ProbeGap, Run
from evenkeel.chaos.result import parse_timestamp, timestamp
from evenkeel.report import timeline
from evenkeel.report.axis import Linear, spread_labels, ticks


def draw_svg(experiment: Experiment) -> ElementTree.Element:
    return ElementTree.fromstring(str(timeline.draw(experiment)))


def by_class(svg: ElementTree.Element, css: str) -> list[ElementTree.Element]:
    return [node for node in svg.iter() if css in (node.get("class") or "").split()]


@pytest.fixture
def power_cut(run: Run) -> Experiment:
    return next(e for e in run.experiments if e.fault == "F-10")


def test_each_target_has_a_lane_with_its_outage_and_limit(power_cut: Experiment) -> None:
    svg = draw_svg(power_cut)
    assert [node.text for node in by_class(svg, "t-name")] == ["api-read", "api-write", "app", "reference"]
    assert [node.text for node in by_class(svg, "t-result")] == ["✓ 150 ms", "✓ 2.15 s", "✓ 0 s", "0 s"]
    assert len(by_class(svg, "t-within")) == 3
    assert len(by_class(svg, "t-budget")) == 3


def test_an_outage_over_its_limit_is_marked(run: Run) -> None:
    failed = next(e for e in run.experiments if e.fault == "F-12")
    over = by_class(draw_svg(failed), "t-over")
    assert len(over) == 1
    assert "6.4 s" in (over[0].findtext("title") or "")


def test_the_width_of_an_outage_is_proportional_to_its_duration(power_cut: Experiment) -> None:
    svg = draw_svg(power_cut)
    scale = {node.text: float(node.get("x", "")) for node in by_class(svg, "t-tick")}
    per_second = (scale["10 s"] - scale["0 s"]) / 10
    longest = max(by_class(svg, "t-within"), key=lambda node: float(node.get("width", "")))
    assert float(longest.get("width", "")) == pytest.approx(2.15 * per_second, abs=0.2)
    assert float(longest.get("x", "")) == pytest.approx(scale["0 s"] + 0.1 * per_second, abs=0.2)


def test_a_probe_gap_is_marked_and_its_error_bar_is_shown(power_cut: Experiment) -> None:
    assert power_cut.injected is not None
    injected = parse_timestamp(power_cut.injected)
    gap = ProbeGap(start=timestamp(injected + 2.0), end=timestamp(injected + 8.0), why="no probe was sent")
    request = msgspec.structs.replace(power_cut.targets[0], outage_windows=[], probe_gaps=[gap], error_bar_s=6.05)
    svg = draw_svg(msgspec.structs.replace(power_cut, targets=[request]))
    scale = {node.text: float(node.get("x", "")) for node in by_class(svg, "t-tick")}
    per_second = (scale["10 s"] - scale["0 s"]) / 10
    [gap_mark] = by_class(svg, "t-gap")
    assert float(gap_mark.get("x", "")) == pytest.approx(scale["0 s"] + 2 * per_second, abs=0.2)
    assert float(gap_mark.get("width", "")) == pytest.approx(6 * per_second, abs=0.2)
    assert "no probe was sent for 6 s" in (gap_mark.findtext("title") or "")
    assert "± 6.05 s" in (by_class(svg, "t-allowed")[0].text or "")


def test_the_fault_is_shaded_from_injection_to_rollback(power_cut: Experiment) -> None:
    svg = draw_svg(power_cut)
    scale = {node.text: float(node.get("x", "")) for node in by_class(svg, "t-tick")}
    per_second = (scale["10 s"] - scale["0 s"]) / 10
    (fault,) = by_class(svg, "t-fault")
    (healing,) = by_class(svg, "t-healing")
    assert float(fault.get("width", "")) == pytest.approx(12 * per_second, abs=0.2)
    assert float(healing.get("width", "")) == pytest.approx(14.5 * per_second, abs=0.2)


def test_events_are_numbered_in_chronological_order(power_cut: Experiment) -> None:
    events = timeline.events(power_cut)
    assert [m.t_s for m in events] == sorted(m.t_s for m in events)
    assert {m.kind for m in events} == {"injected", "proven", "detected", "acted", "recovered", "healed", "healthy"}
    marks = by_class(draw_svg(power_cut), "t-mark")
    assert [mark.findtext("text") for mark in marks] == [str(n) for n in range(1, len(events) + 1)]


def test_the_latency_curve_breaks_where_no_probe_succeeded(power_cut: Experiment) -> None:
    request = next(t for t in power_cut.targets if t.name == "api-write")
    failed_buckets = sum(1 for b in request.timeline if b.ok == 0)
    assert failed_buckets > 0
    path = by_class(draw_svg(power_cut), "t-latency")[1].get("d", "")
    assert path.count("M") == 2 + sum(
        1 for a, b in zip(request.timeline, request.timeline[1:], strict=False) if a.ok and not b.ok and b.t_s > 3
    )


def test_a_fault_that_was_never_rolled_back_is_shaded_to_the_end(power_cut: Experiment) -> None:
    svg = draw_svg(msgspec.structs.replace(power_cut, healed=None, healthy=None))
    (fault,) = by_class(svg, "t-fault")
    assert float(fault.get("x", "")) + float(fault.get("width", "")) == pytest.approx(timeline.PLOT_RIGHT_X, abs=0.2)


def test_nothing_is_drawn_of_a_fault_that_was_never_injected(power_cut: Experiment) -> None:
    assert timeline.draw(msgspec.structs.replace(power_cut, injected=None)) == ""
    assert timeline.draw(msgspec.structs.replace(power_cut, targets=[])) == ""


def test_the_svg_stays_well_formed_with_malicious_names(hostile: Run) -> None:
    for experiment in hostile.experiments:
        svg = draw_svg(experiment)
        assert not list(svg.iter("img"))


def test_all_numbers_are_finite(run: Run) -> None:
    for experiment in run.experiments:
        assert not re.search(r"\b(nan|inf)\b", str(timeline.draw(experiment)))


@pytest.mark.parametrize(("first", "last"), [(-5, 31), (0, 0.9), (-10, 400), (0, 3600)])
def test_ticks_are_round_and_few(first: float, last: float) -> None:
    marks = ticks(first, last, 12)
    assert 4 <= len(marks) <= 13
    assert all(first <= t <= last for t in marks)
    steps = {round(b - a, 9) for a, b in itertools.pairwise(marks)}
    assert len(steps) == 1


def test_there_are_no_ticks_on_an_axis_without_length() -> None:
    assert ticks(1, 1, 12) == []


@pytest.mark.parametrize("wanted", [[0, 0, 0], [5, 6, 7, 50, 99, 100, 100], [50], [], [100] * 5])
def test_labels_keep_their_spacing_and_order_within_the_axis(wanted: list[float]) -> None:
    positions = spread_labels(wanted, 10, 0, 100)
    assert len(positions) == len(wanted)
    assert all(b - a >= 10 - 1e-9 for a, b in itertools.pairwise(positions))
    assert all(-1e-9 <= place <= 100 + 1e-9 for place in positions)


def test_labels_that_do_not_overlap_are_not_moved() -> None:
    assert spread_labels([0, 30, 80], 10, 0, 100) == [0, 30, 80]


def test_too_many_labels_are_spaced_evenly() -> None:
    positions = spread_labels([50] * 21, 10, 0, 100)
    assert positions == pytest.approx([n * 5 for n in range(21)])


def test_a_value_outside_the_axis_is_clamped() -> None:
    axis = Linear(0, 10, 100, 200)
    assert [axis.at(-1), axis.at(5), axis.at(11)] == [100, 150, 200]


def test_every_injected_fault_gets_its_own_svg_file(hostile: Run) -> None:
    hostile.experiments[0] = msgspec.structs.replace(hostile.experiments[0], injected=None)
    files = timeline.render(hostile)
    assert len(files) == len(hostile.experiments) - 1
    for name, content in files.items():
        assert re.fullmatch(r"[a-z0-9-]+\.svg", name)
        root = ElementTree.fromstring(content)
        assert not [node for node in root.iter() if node.tag.endswith(("}img", "}script"))]
