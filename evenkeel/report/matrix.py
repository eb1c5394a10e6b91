"""Formats the failure matrix: its cells and its headline.

A row is a service, unless it is `shared`, like DNS and the API, or a `gap`, which is input that was not evaluated. A
cell `fails`, or is a violation, if it exceeds its limit and no waiver covers it. It is `possible` if its impact is not
certain, and `blocked` if a drain or rollout can't finish although the service keeps serving.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from math import inf

from msgspec.structs import replace

from evenkeel.base.result.matrix import MATRIX_CONTROL, Basis, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.model import Run, Verdict
from evenkeel.base.wording import join_truncated
from evenkeel.report import weaknesses, wording
from evenkeel.report.service_counts import application_services, count_services, evaluated_services

_EFFECT_TEMPLATES = {
    Effect.OK: ("ok", "no impact {when}"),
    Effect.UNKNOWN: ("?", "impact unknown {when}"),
    Effect.PART: ("{share} fail{doubt}", "{share} of the requests {fail} {lasts} {when}{allowed}"),
    Effect.OUT: ("OUT{doubt}", "{may} out {lasts} {when}{allowed}"),
    Effect.STUCK: ("STUCK{doubt}", "{may} stuck {when}, until it is fixed manually"),
}
"""The format strings of each effect: one for a table cell and one for a sentence."""
SYMBOLS = {Effect.OK: "✓", Effect.UNKNOWN: "", Effect.PART: "◐", Effect.OUT: "●", Effect.STUCK: "■"}
_SHARED_NAMES = {"API": "the Kubernetes API", "Controllers": "the controllers", "DNS": "cluster DNS"}


def only_tested(run: Run) -> Run:
    """Return a run of faults, load or own tests without the estimates for what it did not test, unless they count."""
    has_tests = run.plan is not None or run.experiments or run.loads or run.passed_tests
    if run.matrix is None or run.matrix.evaluated or not has_tests:
        return run
    tested = {(each.test.service, each.test.scenario) for each in (run.plan.tested if run.plan else ())}
    rows = [
        replace(row, cells=kept)
        for row in run.matrix.rows
        if (kept := [cell for cell in row.cells if cell.measured or (row.name, cell.scenario) in tested])
    ]
    names = {row.name for row in rows}
    rows = [replace(row, depends_on=[each for each in row.depends_on if each.service in names]) for row in rows]
    return replace(run, matrix=replace(run.matrix, rows=rows, assumed_defaults=[]) if rows else None)


def columns(rows: Iterable[Row]) -> list[Scenario]:
    """Return the scenarios that apply to at least one of the rows."""
    present = {cell.scenario for row in rows for cell in row.cells}
    return [scenario for scenario in Scenario if scenario in present]


def cells(row: Row, scenarios: Iterable[Scenario]) -> list[Cell | None]:
    """Return the row's cell for each scenario, or None where the scenario does not apply."""
    by_scenario = {cell.scenario: cell for cell in row.cells}
    return [by_scenario.get(scenario) for scenario in scenarios]


def format_cell(cell: Cell | None) -> str:
    """Format a cell, such as "ok", "⅓ fail 50 s", "OUT? 6 min" or "STUCK". None is formatted as a dash."""
    return f"{format_effect(cell)} {format_duration(cell)}".strip() if cell is not None else "–"


def footnote(rows: Iterable[Row]) -> str:
    """Return the explanation of `ok*`, or an empty string if no cell has it."""
    marked = any(cell.dns_out for row in rows for cell in row.cells)
    return "ok*: its pods serve, but cluster DNS may be down, so name lookups would fail." if marked else ""


def _brief_failures(cell: Cell) -> int:
    """Return how many requests a weakness has failed in a cell that has no outage."""
    return cell.measured.failed if cell.measured is not None and cell.effect is Effect.OK else 0


def format_effect(cell: Cell) -> str:
    """Format a cell's effect without its duration."""
    if failed := _brief_failures(cell):
        return f"{failed} failed"
    if cell.dns_out:
        return "ok*"
    doubt = "?" if cell.possible else ""
    return _EFFECT_TEMPLATES[cell.effect][0].format(share=fraction(cell.share or 0), doubt=doubt)


def format_duration(cell: Cell) -> str:
    """Format the estimated duration of a partial or total outage; empty for other effects."""
    if cell.effect not in (Effect.PART, Effect.OUT):
        return ""
    bound = "≥ " if cell.measured is not None and cell.measured.cut_short else ""
    return bound + format_estimate(cell.seconds)


def css_classes(cell: Cell) -> str:
    """Return the classes by which the HTML report colours a cell."""
    states = {"over": cell.fails, "waived": cell.waived and cell.exceeds_limit, "possible": cell.possible}
    return " ".join([f"e-{cell.effect.value}", *(state for state, applies in states.items() if applies)])


def describe_cell(cell: Cell) -> str:
    """Describe the impact on the service, as a sentence without a subject."""
    if failed := _brief_failures(cell):
        return f"has no outage if {cell.scenario.traits.condition}, but {wording.count(failed, 'request')} failed"
    if cell.dns_out:
        return f"serves if {cell.scenario.traits.condition}, but cluster DNS may be down then"
    if cell.blocked:
        maintenance = cell.scenario.traits.maintenance or "its recovery"
        return f"keeps serving, but {maintenance} {'may be' if cell.possible else 'is'} blocked until it is fixed"
    return _EFFECT_TEMPLATES[cell.effect][1].format(
        fail="may fail" if cell.possible else "fail",
        share=fraction(cell.share or 0),
        may="may be" if cell.possible else "is",
        lasts="until fixed" if cell.seconds is None else f"for {format_duration(cell)}",
        when=f"if {cell.scenario.traits.condition}",
        allowed="" if cell.allowed_s is None else f" ({wording.duration(cell.allowed_s)} allowed)",
    )


def format_estimate(seconds: float | None) -> str:
    """Format an estimated duration in whole seconds, or from 90 s in whole minutes."""
    if seconds is None:
        return "until fixed"
    return f"{max(1, round(seconds))} s" if seconds < 90 else f"{round(seconds / 60)} min"


def fraction(share: float) -> str:
    """Format a share as a simple fraction such as "⅓", or else as a percentage."""
    simple = {1 / 2: "½", 1 / 3: "⅓", 1 / 4: "¼", 2 / 3: "⅔", 3 / 4: "¾", 1: "all"}
    return next((text for value, text in simple.items() if abs(share - value) < 0.005), f"{share:.0%}")


def services_of(rows: Iterable[Row]) -> list[Row]:
    """Return the rows of application services, without shared components and gaps."""
    return [row for row in rows if not row.shared and not row.gap]


def common_namespace(rows: Iterable[Row]) -> str:
    """Return the prefix, such as `shop/`, if all application services are in one namespace; otherwise empty."""
    namespaces = {row.name.rpartition("/")[0] for row in services_of(rows)}
    return f"{namespaces.pop()}/" if len(namespaces) == 1 and "" not in namespaces else ""


def worst_first(rows: Sequence[Row]) -> list[Row]:
    """Sort rows: services that are down first, then by their cells over the limit, then gaps. Shared ones are last."""
    return sorted(
        rows, key=lambda row: (row.shared, not row.down_reason, -sum(c.fails for c in row.cells), not row.gap, row.name)
    )


def format_chain(cell: Cell, prefix: str = "") -> str:
    """Format the services through which a cell is inherited, such as "web → orders → postgres", without `prefix`."""
    return " → ".join(name.removeprefix(prefix) for name in cell.chain)


def basis_summary(rows: Iterable[Row]) -> str:
    """Count the cells by how they were obtained, such as "21 cells: 16 estimated, 5 measured"."""
    by_basis = Counter(cell.basis for row in rows if not row.gap for cell in row.cells)
    if len(by_basis) == 1:
        return f"{wording.count(by_basis.total(), 'cell')}, all {next(iter(by_basis))}"
    parts = [f"{by_basis[basis]:,} {basis}" for basis in Basis if by_basis[basis]]
    return f"{wording.count(by_basis.total(), 'cell')}: {', '.join(parts)}" if parts else ""


def run_headline(run: Run) -> str:
    """Return the headline of the run's failure matrix. A reassuring one also says why the run does not pass.

    A run with a plan, which comes from `evenkeel prove`, gets a headline about its weaknesses instead, because the
    estimates are no part of its verdict.
    """
    if run.plan is not None:
        return weaknesses.headline(run)
    return wording.with_part(run, _run_headline(run))


def _run_headline(run: Run) -> str:
    """Return the headline of the run's matrix, corrected where it would sound better than the run's verdict.

    A matrix that has no failing cell and no gap gets a reassuring headline. If the run has failed nevertheless, or
    could not read all of its input, the result says so.
    """
    if run.matrix is None:
        return ""
    has_failed = run.summary.verdict is Verdict.FAIL
    # A matrix that is not `evaluated` did not count for the verdict, and its headline announces no outage. If the run
    # has failed anyway, announcing one cannot contradict the verdict.
    text = headline(replace(run.matrix, evaluated=True) if has_failed else run.matrix)
    rows = run.matrix.rows
    is_reassuring = text and rows and not violation_count(run.matrix) and not any(row.gap for row in rows)
    if not is_reassuring:
        return text
    if has_failed:
        noun = wording.experiment_noun(run)
        failed = wording.counts({"control": run.summary.controls.fail, noun: run.summary.experiments.fail})
        request_results = (request for fault in run.experiments for request in fault.targets)
        # No cell fails, so such an outage was measured in a scenario that the matrix has no cell for.
        if any(request.service and request.verdict is Verdict.FAIL for request in request_results):
            return f"A service was down for longer than allowed: {failed} failed."
        return f"{text} But {failed} failed."
    return f"{text} But not all input could be read." if run.problems else text


def headline(matrix: Matrix) -> str:
    """Summarize the failure matrix in a few short sentences. Only what exceeds its limit is announced as an outage."""
    has_gaps = any(row.gap for row in matrix.rows)
    if all(row.gap for row in matrix.rows):
        if matrix.estimate_failed:
            return f"The impact of failures is unknown: {matrix.reason}."
        return "The impact of failures is unknown." if has_gaps else ""
    violations = violation_count(matrix)
    unknown = sum(cell.effect is Effect.UNKNOWN for row in matrix.rows if not row.gap for cell in row.cells)
    if violations and not matrix.evaluated:
        sentences = [
            f"Not in this verdict: {wording.count(violations, 'cell')} over the limit ({MATRIX_CONTROL} did not run)."
        ]
    elif violations:
        sentences = [*_down_now_sentences(matrix), _worst_violation_sentence(matrix)]
    elif has_gaps:
        sentences = ["The impact of failures is only partly known.", _allowed_node_outages(matrix)]
    else:
        sentences = [_no_violation_sentence(matrix, unknown=bool(unknown))]
    if impaired := [row for row in matrix.rows if row.impaired]:
        others = f" So is part of {wording.count(len(impaired) - 1, 'other service')}." if len(impaired) > 1 else ""
        sentences.insert(0, f"Part of {impaired[0].name} is down now: {impaired[0].impaired}.{others}")
    if unknown:
        sentences.append(_unknown_sentence(matrix))
    return " ".join(filter(None, sentences))


def _unknown_sentence(matrix: Matrix) -> str:
    """Say for how many services, and for which shared components, a cell is unknown."""
    services = count_services(matrix.rows, lambda cell: cell.effect is Effect.UNKNOWN)
    shared = [row for row in matrix.rows if row.shared and any(cell.effect is Effect.UNKNOWN for cell in row.cells)]
    subjects = [wording.count(services, "service")] if services else []
    *others, last = subjects + [_SHARED_NAMES.get(row.name, row.name) for row in shared]
    return f"Some impacts on {', '.join(others)}{' and ' if others else ''}{last} are unknown."


def violation_count(matrix: Matrix) -> int:
    """Return the number of cells that fail. A service that is down now counts as one."""
    return sum(sum(cell.fails for cell in row.cells) + _is_down(row) for row in matrix.rows)


def _is_down(row: Row) -> bool:
    return bool(row.down_reason) and not row.waived


def _down_now_sentences(matrix: Matrix) -> Iterator[str]:
    services = application_services(matrix.rows)
    if down := sum(any(map(_is_down, service)) for service in services):
        yield f"{_services_phrase(down, len(services)).capitalize()} {'is' if down == 1 else 'are'} down now."
    for row in matrix.rows:
        if row.shared and _is_down(row):
            yield f"{row.name} is down now."


def _worst_violation_sentence(matrix: Matrix) -> str:
    """Describe the worst kind of failing cell, and say how many services have it. The result is empty if none fails.

    Total outages are worst, then blocked maintenance, then partial outages. Among equals, application services come
    before shared components such as DNS, and certain impacts before possible ones.
    """
    failing = [(row, cell) for row in matrix.rows for cell in row.cells if cell.fails]
    if not failing:
        return ""

    def rank(row: Row, cell: Cell) -> tuple[bool, bool, bool, bool, int]:
        """Return the kind of a cell, as a key that sorts the worst kind first."""
        return not cell.is_outage, not cell.blocked, row.shared, cell.possible, cell.scenario.traits.headline_rank

    def order(row: Row, cell: Cell) -> tuple[float, ...]:
        """Return a key like `rank`, except that the partial outage that fails the most requests comes first."""
        *kind, scenario_rank = rank(row, cell)
        lost_s = (inf if cell.seconds is None else cell.seconds) * (cell.share or 1)
        return *kind, -lost_s if cell.effect is Effect.PART else 0, scenario_rank

    worst_row, worst = min(failing, key=lambda pair: order(*pair))
    worst_rank = rank(worst_row, worst)
    count = count_services(matrix.rows, lambda cell: cell.fails and rank(worst_row, cell) == worst_rank)
    if worst_row.shared:
        subject = _SHARED_NAMES.get(worst_row.name, worst_row.name)
        singular = not subject.endswith("s")
    else:
        subject = _evaluated_services_phrase(count, matrix)
        singular = count == 1
    if worst.blocked:
        maintenance = (worst.scenario.traits.maintenance or "recovery").capitalize()
        return f"{maintenance} {'may be' if worst.possible else 'is'} blocked for {subject}."
    condition = worst.scenario.traits.condition
    # If each service has its own worst case, such as another node, the services need not be down together.
    separate_event = worst.scenario.traits.separate_event if count > 1 and not worst_row.shared else None
    if not worst.is_outage:
        caveat = ", not necessarily at the same time" if separate_event else ""
        return f"If {condition}, some requests to {subject} {'may fail' if worst.possible else 'fail'}{caveat}."
    verb = "may go down" if worst.possible else "goes down" if singular else "go down"
    dns_sentence = (
        " Cluster DNS goes down too." if not worst_row.shared and _takes_dns_down(matrix, worst.scenario) else ""
    )
    at_risk = count_services(matrix.rows, lambda c: c.scenario is worst.scenario and c.is_outage and c.fails)
    # These services may go down in the same scenario, but are not certain to.
    more_at_risk = 0 if worst_row.shared else at_risk - count
    other_outages = "" if worst_row.shared else _other_outages(matrix, worst.scenario, at_risk)
    if separate_event:
        if worst.possible:
            return f"{subject.capitalize()} may go down with {separate_event}.{other_outages}{dns_sentence}"
        if count == len(evaluated_services(matrix.rows)):
            noun = _service_noun(matrix)
            none = f"Neither {noun}" if count == 2 else f"None of the {count:,} {noun}s"
            return f"{none} survives {separate_event}.{dns_sentence}"
        others = f", and {more_at_risk:,} more may not" if more_at_risk else ""
        return f"{subject.capitalize()} do not survive {separate_event}{others}.{other_outages}{dns_sentence}"
    others = f", and {more_at_risk:,} more may" if more_at_risk else ""
    return f"If {condition}, {subject} {verb}{others}.{other_outages}{dns_sentence}"


def _evaluated_services_phrase(count: int, matrix: Matrix) -> str:
    """Return a phrase such as "2 of 5 services", whose total leaves out the services of which nothing is known."""
    return _services_phrase(count, len(evaluated_services(matrix.rows)), _service_noun(matrix))


def _service_noun(matrix: Matrix) -> str:
    has_unknown = len(evaluated_services(matrix.rows)) < len(application_services(matrix.rows))
    return "evaluated service" if has_unknown or any(row.gap for row in matrix.rows) else "service"


def _count_outages(matrix: Matrix, scenario: Scenario) -> int:
    return count_services(matrix.rows, lambda cell: cell.scenario is scenario and cell.is_outage)


def _count_outages_over_limit(matrix: Matrix, scenario: Scenario) -> int:
    return count_services(matrix.rows, lambda c: c.scenario is scenario and c.is_outage and c.exceeds_limit)


def _other_outages(matrix: Matrix, scenario: Scenario, failing: int) -> str:
    """Return a sentence each for the outages that are waived and for those within their limit, after a space."""
    over_limit = _count_outages_over_limit(matrix, scenario)
    counts = {
        "over the limit, but waived": over_limit - failing,
        "within the limit": _count_outages(matrix, scenario) - over_limit,
    }
    return "".join(
        f" The outage of {wording.count(count, 'other service')} is {state}."
        for state, count in counts.items()
        if count
    )


def _allowed_node_outages(matrix: Matrix) -> str:
    """Say how many services a dead node takes down, and why that is allowed; empty if it takes none down.

    The matrix must have no failing cell, so that each of these outages is either within its limit or waived.
    """
    total = _count_outages(matrix, Scenario.NODE)
    if not total:
        return ""
    certain = count_services(matrix.rows, lambda c: c.scenario is Scenario.NODE and c.is_outage and not c.possible)
    subject = _evaluated_services_phrase(certain or total, matrix).capitalize()
    verb = "may not" if not certain else "does not" if certain == 1 else "do not"
    others = f", and {total - certain:,} more may not" if 0 < certain < total else ""
    waived = _count_outages_over_limit(matrix, Scenario.NODE)
    extent = "" if waived == total else f" for {waived:,} of them"
    state = f"over the limit{extent}, but waived" if waived else "within the limit"
    return f"{subject} {verb} survive the failure of a node{others}; that is {state}."


def _no_violation_sentence(matrix: Matrix, *, unknown: bool) -> str:
    """Return the headline of a matrix in which no cell fails, with the most important reservation that applies.

    Waived outages are still announced, followed by the number of waived cells. `unknown` says whether the impact in any
    cell is unknown.
    """
    services = services_of(matrix.rows)
    if waived := sum(sum(cell.waived for cell in row.cells) + row.waived for row in matrix.rows):
        accepted = f"{wording.count(waived, 'cell')} over the limit {'is' if waived == 1 else 'are'} waived."
        unwaived = _without_waivers(matrix)
        return " ".join(filter(None, (*_down_now_sentences(unwaived), _worst_violation_sentence(unwaived), accepted)))
    if exposed := count_services(services, lambda cell: cell.dns_out):
        total = len(application_services(services))
        return f"Cluster DNS can be down, and {_services_phrase(exposed, total)} may depend on it."
    if unknown:
        return f"No known impact exceeds its limit. {_allowed_node_outages(matrix)}".rstrip()
    if any(cell.is_outage for row in services for cell in row.cells):
        return f"No single failure takes a service down for longer than allowed. {_zone_caveat(services)}".rstrip()
    return "No single failure takes a service down." if services else ""


def _without_waivers(matrix: Matrix) -> Matrix:
    rows = [replace(row, waived=False, cells=[replace(c, waived=False) for c in row.cells]) for row in matrix.rows]
    return replace(matrix, rows=rows)


def _zone_caveat(services: Sequence[Row]) -> str:
    """Return a sentence about zone outages that are allowed only because they have no limit, or an empty string."""
    count = count_services(services, lambda c: c.scenario is Scenario.ZONE and c.is_outage and c.allowed_s is None)
    if not count:
        return ""
    total = len(application_services(services))
    return f"A zone failure has no limit, and may take {_services_phrase(count, total)} down."


def _takes_dns_down(matrix: Matrix, scenario: Scenario) -> bool:
    cells = [cell for row in matrix.rows if row.shared and row.probed_as == "dns" for cell in row.cells]
    return any(cell.scenario is scenario and cell.is_outage and cell.fails for cell in cells)


def _services_phrase(count: int, total: int, noun: str = "service") -> str:
    if count == total:
        return {1: f"the only {noun}", 2: f"both {noun}s"}.get(total, f"all {total:,} {noun}s")
    return f"{count:,} of {total:,} {noun}s"


def what_if_changes(matrix: Matrix) -> list[str]:
    """Return one line for each cell that the hypothetical change of `evenkeel audit --if` would alter.

    A service that would appear, go down or recover gets a single line. If there is no estimate, the only line says why.
    """
    if matrix.what_if is None:
        return []
    if matrix.what_if.reason:
        return [matrix.what_if.reason]
    before = {row.name: row for row in matrix.rows}
    lines = []
    for after in matrix.what_if.rows:
        old_row = before.pop(after.name, None)
        if old_row is None or old_row.down_reason != after.down_reason:
            lines.append(f"{after.name}: {after.down_reason or 'serves'}")
            continue
        for scenario in columns([old_row, after]):
            [old] = cells(old_row, [scenario])
            [new] = cells(after, [scenario])
            if format_cell(old) != format_cell(new):
                lines.append(f"{after.name}, {scenario.traits.title}: {format_cell(old)} → {format_cell(new)}")
    return lines or ["no cell changes"]


def format_names(names: Sequence[str]) -> str:
    """Return the first few names and the number of omitted ones, on one line."""
    return wording.one_line(join_truncated(names))
