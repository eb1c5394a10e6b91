"""Prometheus gauges for node_exporter's textfile collector, a Pushgateway or `evenkeel report metrics`.

The output is valid both as OpenMetrics 1.0 and in the older Prometheus text format. It has no timestamps, because the
textfile collector and the Pushgateway reject them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from operator import attrgetter

from prometheus_client.metrics_core import GaugeMetricFamily
from prometheus_client.openmetrics.exposition import generate_latest
from prometheus_client.registry import Collector

from evenkeel.base.result.model import Run, Verdict, parse_timestamp
from evenkeel.report import points, results, teams, wording
from evenkeel.report.environments import rows_of
from evenkeel.report.points import Kind, SubjectResult

STATE_VALUES = {Verdict.UNKNOWN: 1, Verdict.FAIL: 2}
STATE_HELP = "0 ok, 1 unknown, 2 failed"

Samples = list[tuple[dict[str, str], float]]
"""The labels and the value of each sample of a gauge."""


@dataclass
class RunCollector(Collector):
    """A prometheus-client collector with the results of one run per cluster."""

    runs: Iterable[Run]

    def collect(self) -> Iterator[GaugeMetricFamily]:
        """Yield each gauge that has samples once, with the samples of all runs and without duplicates."""
        families: dict[str, GaugeMetricFamily] = {}
        emitted = set()
        for run in self.runs:
            for name, documentation, samples in _gauges(run):
                family = families.setdefault(name, GaugeMetricFamily(f"evenkeel_{name}", documentation))
                for own_labels, value in samples:
                    raw_labels = {"cluster": run.cluster.label, **own_labels}
                    labels = {label: wording.one_line(text) for label, text in raw_labels.items()}
                    identity = (name, *labels.values(), value)
                    if identity not in emitted:
                        emitted.add(identity)
                        family.add_sample(family.name, labels, value)
        return (family for family in families.values() if family.samples)


def render(*runs: Run) -> str:
    """Return the text exposition of one run, or of the runs of several clusters."""
    exposition: bytes = generate_latest(RunCollector(runs))  # type: ignore[no-untyped-call]
    return exposition.decode()


def _gauges(run: Run) -> Iterator[tuple[str, str, Samples]]:
    """Yield the name, help text and samples of each gauge."""
    run_points = points.extract(run)

    def samples(kind: Kind, get_value: Callable[[SubjectResult], float | None], *labels: str) -> Samples:
        """Return a sample per result of one kind that has a value. `labels` are for its subject's name and part."""
        return [
            (dict(zip(labels, (point.subject.name, point.subject.part), strict=False)), value)
            for point in run_points
            if point.subject.kind is kind and (value := get_value(point)) is not None
        ]

    seconds = attrgetter("seconds")
    info = {"run": run.id, "version": run.tool.version, "profile": run.profile.name, "timings": run.timings}
    end_time = parse_timestamp(run.finished or run.started).timestamp()
    violations = Counter(
        point.subject.name
        for point in run_points
        if point.subject.kind is Kind.FINDING and point.verdict is Verdict.FAIL
    )
    yield "run_info", "Metadata of the last run.", [(info, 1)]
    yield "run_timestamp_seconds", "When the last run ended, as Unix time.", [({}, end_time)]
    yield "run_state", f"Verdict of the last run: {STATE_HELP}.", [({}, STATE_VALUES.get(run.summary.verdict, 0))]
    yield (
        "loss_state",
        f"Estimated impact of a scenario on a service: {STATE_HELP}.",
        samples(Kind.SCENARIO, _state, "service", "loss"),
    )
    yield (
        "loss_seconds",
        "Estimated duration of the impact of a scenario on a service.",
        samples(Kind.SCENARIO, seconds, "service", "loss"),
    )
    owned = [({"service": row.name, "owner": row.owner}, 1.0) for row in rows_of(run) if row.owner]
    yield "service_info", "Owner of a service.", owned
    totals = teams.totals([run])
    for name, documentation, number in (
        ("owner_services", "Services of an owner.", attrgetter("services")),
        ("owner_failing_services", "Services of an owner that are down or exceed a limit.", attrgetter("failing")),
        ("owner_findings", "Findings of an owner, excluding waived and advisory ones.", attrgetter("findings")),
    ):
        yield name, documentation, [({"owner": team.label}, number(team)) for team in totals]
    yield "control_state", f"Verdict of a control: {STATE_HELP}.", samples(Kind.CONTROL, _state, "control")
    yield (
        "control_findings",
        "Findings of a control, excluding waived and advisory ones.",
        [({"control": control}, count) for control, count in violations.items()],
    )
    yield (
        "service_state",
        "Whether a service was tested, only reachable or not reached: 1 if that keeps the run from passing.",
        [
            ({"service": service.name, "evidence": service.evidence.value}, STATE_VALUES.get(service.verdict, 0))
            for service in run.services
        ],
    )
    yield "test_state", f"Verdict of a test that ran or should have: {STATE_HELP}.", _test_states(run_points)
    lives = run.diff_from_earlier.tests or () if run.diff_from_earlier else ()
    yield (
        "test_status",
        "A test that is new, returned, still failing, fixed, accepted, unknown or not run.",
        [({"test": life.test, "status": life.status.value}, 1.0) for life in lives],
    )
    yield (
        "test_failing_since_timestamp_seconds",
        "When the open failure of a test began, as Unix time.",
        [
            ({"test": life.test}, parse_timestamp(life.failing_since).timestamp())
            for life in lives
            if life.failing_since
        ],
    )
    worst_last = sorted(run.experiments, key=lambda fault: STATE_VALUES.get(fault.verdict, 0))
    faults = {results.identity(fault): STATE_VALUES.get(fault.verdict, 0) for fault in worst_last}
    yield (
        "fault_state",
        f"Verdict of a fault: {STATE_HELP}.",
        [({"fault": name}, each) for name, each in faults.items()],
    )
    yield "recovery_seconds", "Duration of an outage or a recovery.", samples(Kind.RECOVERY, seconds, "fault", "what")
    yield (
        "recovery_budget_seconds",
        "Limit for the duration of an outage or a recovery.",
        samples(Kind.RECOVERY, attrgetter("budget_s"), "fault", "what"),
    )


def _test_states(run_points: Iterable[SubjectResult]) -> Samples:
    return [
        ({"test": point.subject.name, "kind": point.subject.kind.value}, _state(point))
        for point in run_points
        if point.subject.kind in points.TEST_KINDS and point.verdict is not Verdict.NOT_APPLICABLE
    ]


def _state(point: SubjectResult) -> float:
    return STATE_VALUES.get(point.verdict, 0)
