"""The chart of a load test shows the recorded values at the right positions."""

from __future__ import annotations

import re
from xml.etree import ElementTree

import msgspec

from evenkeel.base.result.loads import AutoscalerState, Load
from evenkeel.base.result.model import Alert, Run
from evenkeel.report import html, load_chart, wording
from tests.report.example_load import autoscaling_load, isolation_load


def draw_svg(load: Load) -> ElementTree.Element:
    return ElementTree.fromstring(str(load_chart.draw(load)))


def by_class(svg: ElementTree.Element, css: str) -> list[ElementTree.Element]:
    return [node for node in svg.iter() if css in (node.get("class") or "").split()]


def test_chart_has_four_panels_on_one_time_axis() -> None:
    svg = draw_svg(autoscaling_load())
    assert [n.text for n in by_class(svg, "c-name")] == ["requests per second", "latency", "pods", "CPU, millicores"]
    assert [n.text for n in by_class(svg, "t-tick")][:2] == ["0 s", "20 s"]
    assert len(by_class(svg, "t-mark")) == 6


def test_desired_replicas_line_rises_at_the_recorded_time() -> None:
    (wanted,) = by_class(draw_svg(autoscaling_load()), "c-desired")
    expected_x = load_chart.PLOT_LEFT_X + (12 + 8) / 144 * (load_chart.PLOT_RIGHT_X - load_chart.PLOT_LEFT_X)
    step_xs = [float(x) for x in re.findall(r"H([\d.]+)V", wanted.get("d") or "")]
    assert abs(step_xs[0] - expected_x) < 0.1


def test_each_service_has_its_own_panels_and_failed_requests_are_drawn() -> None:
    svg = draw_svg(isolation_load())
    assert [n.text for n in by_class(svg, "c-head")] == ["subject", "neighbour"]
    (failed,) = by_class(svg, "t-failed")
    assert (failed.get("d") or "").count("M") == 4
    assert "12 failed requests" in ElementTree.tostring(failed, encoding="unicode")


def test_seconds_without_data_leave_a_gap() -> None:
    load = autoscaling_load()
    for n in range(40, 50):
        load.series[0].points[n] = msgspec.structs.replace(
            load.series[0].points[n], desired_replicas=None, pods=None, ready=None
        )
    (ready,) = by_class(draw_svg(load), "c-ready")
    assert (ready.get("d") or "").count("M") == 2


def test_a_load_test_without_data_has_no_chart() -> None:
    assert load_chart.draw(Load(name="x", verdict="unknown")) == ""  # type: ignore[arg-type]


def test_html_report_shows_load_metrics_with_their_units(run: Run) -> None:
    page = html.render(run)
    assert page.count('class="card load"') == 2
    assert "≤ 35 s" in page
    assert ">never<" in page
    ratio = next(f for f in run.loads[0].metrics if f.name == "error-ratio")
    assert (wording.metric_value(ratio), wording.metric_limit(ratio)) == ("0 %", "≤ 0 %")


def test_malicious_names_are_escaped_in_the_chart(hostile: Run) -> None:
    page = html.render(hostile)
    assert "<img" not in page
    for load in hostile.loads:
        ElementTree.fromstring(str(load_chart.draw(load)))


def test_html_report_shows_the_autoscaler_of_a_load_test_and_the_alerts_of_a_fault(run: Run) -> None:
    state = AutoscalerState(t_s=9, name="web", metrics="cpu 240% (target 60%)", conditions="ScalingLimited=True")
    load = msgspec.structs.replace(run.loads[0], autoscaler=[state])
    fault = msgspec.structs.replace(run.experiments[0], alerts=[Alert(name="TargetDown", pending_s=5)])
    page = html.render(msgspec.structs.replace(run, loads=[load], experiments=[fault, *run.experiments[1:]]))
    for text in ("cpu 240% (target 60%)", "ScalingLimited=True", "TargetDown", "did not fire"):
        assert text in page
