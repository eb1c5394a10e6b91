"""Formats the result of `evenkeel audit --drain` for the terminal."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Cause, Effect, Scenario
from evenkeel.base.result.prediction import Blocker, PodMove, Prediction, ServiceImpact, UpgradeSummary
from evenkeel.base.wording import join_truncated
from evenkeel.report.matrix import format_cell, format_estimate
from evenkeel.report.wording import count, duration

MAX_ENTRIES = 8  # of each section
WIDTH = 80
_FLAG_EFFECTS = {
    "--force": "deletes for good",
    "--delete-emptydir-data": "deletes the local data of",
    "--ignore-daemonsets": "leaves",
}
_GO_OR_NOT = {Verdict.PASS: "GO", Verdict.FAIL: "NO-GO", Verdict.UNKNOWN: "UNKNOWN"}
_SHARED_CONSEQUENCES = {"DNS": "name lookups fail in all pods that use cluster DNS"}

Entry = Sequence[str]
"""The lines of one entry in a section. All but the first are indented further."""


def render(prediction: Prediction, *, show_all: bool = False) -> str:
    """Return the sections, most important first, and the verdict as the last line. Lines are not wrapped yet."""
    limit = None if show_all else MAX_ENTRIES
    moves = prediction.moves
    replaced = [move for move in moves if move.ready_s is not None]
    unreplaced = [move for move in moves if move.ready_s is None]
    known = [service for service in prediction.services if service.cell.effect is not Effect.UNKNOWN]
    partial = [] if show_all else [service for service in known if _is_tolerated_partial_outage(service)]
    listed = [service for service in known if show_all or not _is_tolerated_partial_outage(service)]
    sections = [
        [_title(prediction), *_upgrade_lines(prediction.upgrade, limit)],
        _section(
            f"Blocks the {prediction.scenario}",
            [list(_blocker_lines(blocker)) for blocker in prediction.blockers],
            limit,
        ),
        _section("Affected services", [list(_service_lines(service, show_all)) for service in listed], limit),
        list(_partial_outage_lines(partial)),
        _section("Stays Pending", _by_reason([move for move in unreplaced if move.pending], show_all), limit),
        _section("Not replaced", _by_reason([move for move in unreplaced if not move.pending], show_all), limit),
        _section("Preempted", [_preemption_lines(move) for move in moves if move.preempted_by], limit),
        _section("Unknown", [[sentence] for sentence in _unknowns(prediction)], limit),
        _section(_moves_heading(prediction), [[line] for line in _move_lines(replaced, limit)], None, len(replaced)),
        _section("kubectl drain needs", [[line] for line in _flag_lines(prediction)], None),
        _section("Change first", _change_entries(prediction.upgrade), None),
        _section("Notes", [[line] for line in _notes(prediction)], limit),
        [verdict_line(prediction)],
    ]
    return "\n\n".join("\n".join(lines) for lines in sections if lines)


def verdict_line(prediction: Prediction) -> str:
    """Return the verdict, with as many of the reasons as fit in one line."""
    first, *others = _verdict_reasons(prediction)
    line = f"{_GO_OR_NOT[prediction.verdict] if prediction.upgrade else prediction.verdict.upper()}: {first}"
    for reason in others:
        if len(longer := f"{line}; {reason}") <= WIDTH:
            line = longer
    return line


def _verdict_reasons(prediction: Prediction) -> Iterator[str]:
    """Yield the phrases that explain the verdict, the most important first, such as "2 services over the limit".

    A blocker is a workload whose pods can't be evicted. One that is `forced` does not block, because the provider
    deletes its pods after a deadline.
    """
    if blockers := [blocker for blocker in prediction.blockers if not blocker.forced]:
        certain = sum(not blocker.possible for blocker in blockers)
        workloads = count(certain or len(blockers), "workload")
        yield f"the {prediction.scenario} {'is' if certain else 'may be'} blocked by {workloads}"
    elif prediction.upgrade and prediction.upgrade.nodes_left:
        yield f"{count(len(prediction.upgrade.nodes_left), 'node')} left as before"
    if forced := sum(blocker.forced for blocker in prediction.blockers):
        yield f"{count(forced, 'workload')} evicted by force"
    over_limit = sum(service.exceeds_limit for service in prediction.services)
    if over_limit:
        yield f"{count(over_limit, 'service')} over the limit"
    if unknown_count := len(_unknowns(prediction)):
        lead = "no failure found, but " if prediction.verdict is Verdict.UNKNOWN else ""
        yield f"{lead}{count(unknown_count, 'unknown')}"
    if prediction.verdict is Verdict.PASS:
        yield (
            f"the {prediction.scenario} completes" if prediction.scenario.traits.maintenance else "no limit is exceeded"
        )
    affected = sum(service.cell.effect is not Effect.UNKNOWN for service in prediction.services)
    if affected and not over_limit:
        yield f"{count(affected, 'service')} affected"
    if unreplaced := sum(move.ready_s is None for move in prediction.moves):
        yield f"{count(unreplaced, 'pod')} not replaced"
    if prediction.down_now:
        yield f"{len(prediction.down_now):,} down already"
    elif prediction.verdict is Verdict.PASS and not affected:
        yield "no service is interrupted"


def _title(prediction: Prediction) -> str:
    nodes = join_truncated(prediction.nodes)
    node_count = count(len(prediction.nodes), "node")
    match prediction.scenario:
        case Scenario.DRAIN:
            return f"Simulated drain of {nodes}"
        case Scenario.UPGRADE:
            return f"Simulated upgrade of {node_count}"
        case Scenario.ZONE:
            return f"Simulated failure of zone {join_truncated(prediction.zones)} ({node_count})"
        case Scenario.SPOT:
            return f"Simulated loss of all spot nodes: {nodes}"
    return f"Simulated failure of {nodes}"


def _upgrade_lines(upgrade: UpgradeSummary | None, limit: int | None) -> Iterator[str]:
    """Yield lines on an upgrade's first `limit` pools, its duration, the nodes it leaves, and its safe parallelism.

    The safe parallelism is how many nodes can be drained at once without harming more services than one by one.
    """
    if upgrade is None:
        return
    for pool in upgrade.pools[:limit]:
        yield f"  {pool.name}: {count(pool.nodes, 'node')}, {pool.parallel} at a time, by {pool.replaced_by}"
    if omitted := len(upgrade.pools) - len(upgrade.pools[:limit]):
        yield f"  and {count(omitted, 'more pool')} (--all lists them)"
    durations = dict.fromkeys(_long_estimate(seconds) for seconds in (upgrade.shortest_s, upgrade.longest_s) if seconds)
    yield f"Duration: {' to '.join(durations) or 'it does not finish'}"
    for reason in dict.fromkeys(upgrade.nodes_left.values()):
        names = [name for name, own in upgrade.nodes_left.items() if own == reason]
        yield f"Never drained: {join_truncated(names)}, because {reason}"
    if not durations:
        return
    most = f"{count(upgrade.safe_parallelism, 'node')}{' of each pool' if len(upgrade.pools) > 1 else ''} at a time"
    if upgrade.failing_anyway:
        yield f"Safe parallelism: none, because of {count(upgrade.failing_anyway, 'service')}; for the others, {most}"
    else:
        yield f"Safe parallelism: {most}"


def _long_estimate(seconds: float) -> str:
    return format_estimate(seconds) if seconds < 2 * 3600 else f"{seconds / 3600:.1f} h"


def _change_entries(upgrade: UpgradeSummary | None) -> list[Entry]:
    return [[f"{cause.remedy}: {cause.object}"] for cause in (upgrade.change_first if upgrade else ())]


def _section(heading: str, entries: Sequence[Entry], limit: int | None, total: int = 0) -> list[str]:
    """Return a heading and the first `limit` entries, and count the others. Without entries, the list is empty.

    `total` is the full number of entries if the caller has already left some out.
    """
    if not entries:
        return []
    lines = [f"{heading}:"]
    for first, *details in entries[:limit]:
        lines += [f"  {first}", *(f"    {detail}" for detail in details)]
    if omitted := max(total, len(entries)) - len(entries[:limit]):
        lines.append(f"  and {omitted:,} more (--all lists them)")
    return lines


def _blocker_lines(blocker: Blocker) -> Iterator[str]:
    doubt = ", possibly" if blocker.possible else ""
    yield f"{blocker.workload} ({count(len(blocker.pods), 'pod')}{doubt})"
    yield from (_sentence(cause, blocker.workload) for cause in blocker.causes)
    if remedy := blocker.causes[0].remedy:
        yield f"Fix: {remedy}"


def _service_lines(service: ServiceImpact, show_all: bool) -> Iterator[str]:
    """Yield a service's impact and limit, and then the dependencies through which it fails, or else its causes."""
    cell = service.cell
    if not service.in_scope:
        limit_phrase = "outside the policy's scope"
    elif cell.allowed_s is None:
        limit_phrase = "the policy sets no limit"
    elif cell.waived:
        limit_phrase = f"over the limit of {duration(cell.allowed_s)}, but accepted by a waiver or the baseline"
    else:
        limit_phrase = f"{'over' if service.exceeds_limit else 'within'} the limit of {duration(cell.allowed_s)}"
    yield f"{service.name}: {format_cell(cell)}, {limit_phrase}"
    if service.shared and service.name in _SHARED_CONSEQUENCES and cell.is_outage:
        yield _SHARED_CONSEQUENCES[service.name]
    if cell.chain:
        yield f"through {' → '.join(cell.chain[1:])}"
        return
    for cause in cell.causes if show_all else cell.causes[:1]:
        yield _sentence(cause)
        if show_all and cause.remedy:
            yield f"Fix: {cause.remedy}"


def _sentence(cause: Cause, implied_subject: str = "") -> str:
    return cause.what if cause.object == implied_subject else f"{cause.object} {cause.what}"


def _is_tolerated_partial_outage(service: ServiceImpact) -> bool:
    return service.cell.effect is Effect.PART and not service.exceeds_limit and not service.shared


def _partial_outage_lines(services: Sequence[ServiceImpact]) -> Iterator[str]:
    """Yield one summary, because a node failure does this to nearly every service that has a pod there."""
    if services:
        durations = [service.cell.seconds for service in services if service.cell.seconds is not None]
        longest = f"for up to {format_estimate(max(durations))}" if len(durations) == len(services) else "until fixed"
        yield f"Some requests fail {longest}, which is within the limit:"
        yield f"  {join_truncated([service.name for service in services], MAX_ENTRIES)}"


def _by_reason(moves: Sequence[PodMove], show_all: bool) -> list[Entry]:
    pods_by_reason = defaultdict(list)
    for move in moves:
        pods_by_reason[move.reason].append(move.pod)
    groups = sorted(pods_by_reason.items(), key=lambda group: -len(group[1]))
    return [[", ".join(pods) if show_all else join_truncated(pods), reason] for reason, pods in groups]


def _preemption_lines(move: PodMove) -> Entry:
    return [f"{move.pod} on {move.source}, by {move.preempted_by}"]


def _unknowns(prediction: Prediction) -> list[str]:
    """Return the unknowns, and the services whose impact is unknown, grouped by reason."""
    names_by_reason = defaultdict(list)
    for service in prediction.services:
        if service.cell.effect is Effect.UNKNOWN:
            names_by_reason[service.cell.reason].append(service.name)
    impacts = [f"impact on {join_truncated(names)}: {reason}" for reason, names in names_by_reason.items()]
    explained = tuple(names_by_reason)
    return [*(sentence for sentence in prediction.unknowns if not sentence.endswith(explained)), *impacts]


def _moves_heading(prediction: Prediction) -> str:
    return f"Moves, and time until Ready{' (one likely outcome)' if prediction.contested else ''}"


def _move_lines(moves: Sequence[PodMove], limit: int | None) -> list[str]:
    """Return aligned columns, or plain lines if the names are too long for that."""
    rows = [
        (move.pod, f"{move.source} → {move.destination or '?'}", format_estimate(move.ready_s))
        for move in moves[:limit]
    ]
    pod_width = max((len(pod) for pod, _, _ in rows), default=0)
    route_width = max((len(route) for _, route, _ in rows), default=0)
    aligned = [f"{pod:<{pod_width}}  {route:<{route_width}}  {time:>6}" for pod, route, time in rows]
    return aligned if all(len(line) + 2 <= WIDTH for line in aligned) else ["  ".join(row) for row in rows]


def _flag_lines(prediction: Prediction) -> Iterator[str]:
    for needed in prediction.drain_flags:
        yield f"{needed.flag}, which {_FLAG_EFFECTS[needed.flag]} {join_truncated(needed.pods, 2)}"


def _notes(prediction: Prediction) -> Iterator[str]:
    yield from prediction.warnings
    if added := prediction.added_nodes:
        yield f"the autoscaler adds {count(len(added), 'node')}: {join_truncated(added)}"
    if prediction.down_now:
        yield f"down already, without a Ready pod: {join_truncated(prediction.down_now)}"
    yield from (f"assumed: {assumption}" for assumption in prediction.assumptions)
