"""Runs the command given to `evenkeel prove --during` while observing the services, and reports their outages."""

from __future__ import annotations

import signal
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import IO

from msgspec.structs import replace

from evenkeel.base.crash import raise_if_crash
from evenkeel.base.result import model
from evenkeel.base.result.measurement import with_measurements, worst_measurement
from evenkeel.base.result.verdict import EXIT_BAD_INPUT, EXIT_INTERNAL_ERROR, EXIT_INTERRUPTED, exit_code_for
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.prober.prober import ProberError
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.conclusion.disruptions import (
    POD_SAMPLES_FILE,
    REMAINDER,
    SAMPLES_FILE,
    results,
)
from evenkeel.chaos.experiment.observation import DuringClients
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.follower import MAX_SETTLING_S
from evenkeel.chaos.prove.plan import during
from evenkeel.chaos.prove.plan.during import HOW_TO_PROBE
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.chaos.prove.run import recording
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Result, outage_text
from evenkeel.chaos.safety.interrupt import Interrupted, collected_signals, graceful_shutdown
from evenkeel.chaos.safety.process import terminate_tree
from evenkeel.cli.output import exit_on_error, exit_with_error, print_result, print_stderr, wrap_to_terminal
from evenkeel.cli.prove_runner import WRITE_HINT
from evenkeel.cli.prove_text import REACHABILITY_NOTE
from evenkeel.cli.report_paths import RUN_DIRECTORY_HINT
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.report import matrix, wording
from evenkeel.report.writer import RunWriter

COMMAND_CHECK = "command"
MAX_NAMES = 8
MAX_NEWS = 10  # lines at a time
NEWS_INTERVAL_S = 1.0
MAX_OUTPUT_GAP_S = 300.0  # some CI systems end a job that prints nothing for ten minutes


def execute(service: str, settings: Settings, command: str, *, probe_pods: bool, json: bool) -> int:
    """Observe while `command` runs. Write the report, and return the exit code."""
    if service and settings.namespace and "/" not in service:
        service = f"{settings.namespace}/{service}"
    scope = Scope(service=service) if service else Scope(namespaces=[settings.namespace])
    with exit_on_error(UsageError, ClusterError, ValueError):
        plan, snapshot = during.plan(settings, scope, probe_pods=probe_pods)
    with exit_on_error(OSError, hint=RUN_DIRECTORY_HINT):
        writer = recording.start_run(snapshot, settings)
    assert writer.directory is not None
    clients = DuringClients(replace(settings, run_directory=str(writer.directory)), plan)
    try:
        with graceful_shutdown():
            _start(clients, writer)
            with collected_signals() as signals:
                _announce(clients)
                with _showing_news(clients):
                    check = _run_until_settled(clients, command, signals, json=json)
                experiments = results(history_file.keep(clients.finish([check]), str(writer.directory), REMAINDER))
                return _conclude(clients, writer, experiments, interrupted=bool(signals), json=json)
    finally:
        clients.stop()


def _start(clients: DuringClients, writer: RunWriter) -> None:
    """Start the clients. If that fails, record the run with its problem, and exit."""
    try:
        clients.start()
        return
    except Interrupted as signal_name:
        problem, state, code = f"interrupted by {signal_name}", model.State.INTERRUPTED, EXIT_INTERRUPTED
    except Exception as error:
        raise_if_crash(error)
        problem, state = str(error), model.State.FINISHED
        code = EXIT_INTERNAL_ERROR if isinstance(error, ProberError) else EXIT_BAD_INPUT
    clients.stop()
    assert writer.directory is not None
    for name in (SAMPLES_FILE, POD_SAMPLES_FILE):
        (writer.directory / name).unlink(missing_ok=True)
    writer.run.problems.append(problem)
    writer.finish(state, code)
    exit_with_error(f"the command was not run: {problem}", code=code)


def _announce(clients: DuringClients) -> None:
    names = list(dict.fromkeys(request.row.name for request in clients.plan.requests))
    _say(f"Observing {join_truncated(names, MAX_NAMES)}. Ctrl-C ends it sooner, and still writes the report.")
    if clients.plan.unprobed:
        _say(_unprobed_sentence(clients.plan.unprobed))


@contextmanager
def _showing_news(clients: DuringClients) -> Iterator[None]:
    """Print the changes of nodes and pods as they happen, and a sign of life when there has been none for long."""
    ended = threading.Event()

    def show() -> None:
        began = printed = clock.now()
        while not clock.wait(ended, NEWS_INTERVAL_S):
            news = clients.take_news()
            lines = [f"{wording.format_time(at)}  {text}" for at, text in news[:MAX_NEWS]]
            if len(news) > MAX_NEWS:
                lines.append(f"... and {wording.count(len(news) - MAX_NEWS, 'more change')}")
            if not lines and clock.now() - printed > MAX_OUTPUT_GAP_S:
                lines = [f"Still observing, for {wording.duration(clock.now() - began)} now."]
            if lines:
                _say("\n".join(lines))
                printed = clock.now()

    thread = threading.Thread(target=show, name="news", daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join(NEWS_INTERVAL_S)


def _run_until_settled(clients: DuringClients, command: str, signals: Sequence[int], *, json: bool) -> Check:
    """Run `command`, wait until the pods have settled or a signal arrives, and return how the command ended."""
    check = run_command(command, signals, stdout=sys.__stderr__ if json else None)
    ended = clock.now()
    _say(f"{check.message.capitalize()}." + ("" if signals else " Observing until the pods have settled."))
    wait_until(lambda: signals or clients.is_settled(ended), MAX_SETTLING_S)
    return check


def run_command(command: str, signals: Sequence[int], stdout: IO[str] | None = None) -> Check:
    """Run `command` in a shell with this process's terminal, and return how it ended.

    It is never killed, because an upgrade that is cut off is worse than a late report. `signals` is a list that grows
    as this process receives signals. The terminal sends Ctrl-C to the command too, and SIGTERM is passed on to each
    of its processes. After a second signal, the command is left running.
    """
    try:
        process = subprocess.Popen(command, shell=True, stdout=stdout)  # noqa: S602 - the user's own command line
    except OSError as error:
        return Check(name=COMMAND_CHECK, verdict=FAIL, message=f"the command could not be started: {error.strerror}")
    wait_until(lambda: process.poll() is not None or signals)
    if process.poll() is None:
        _say("Interrupted: observing until the command ends. Interrupt again to stop waiting for it.")
        wait_until(lambda: process.poll() is not None or signal.SIGTERM in signals or len(signals) > 1)
    if process.poll() is None and signal.SIGTERM in signals:
        tree = terminate_tree(process.pid)
        wait_until(lambda: (process.poll() is not None and not any(p.alive for p in tree)) or len(signals) > 1)
    code = process.poll()
    if code is None:
        message = f"the command was still running, as process {process.pid}; its result is not known"
        return Check(name=COMMAND_CHECK, verdict=UNKNOWN, message=message)
    ending = f"was ended by signal {-code}" if code < 0 else f"{'failed' if code else 'ended'} with exit code {code}"
    return Check(name=COMMAND_CHECK, verdict=FAIL if code else PASS, message=f"the command {ending}")


def _say(text: str) -> None:
    print_stderr(wrap_to_terminal(text))


def _conclude(
    clients: DuringClients, writer: RunWriter, experiments: list[Result], *, interrupted: bool, json: bool
) -> int:
    """Put the results into the run, write its reports, print the summary, and return the exit code."""
    run = writer.run
    run.experiments = experiments
    run.matrix = replace(with_measurements(clients.plan.matrix, experiments), evaluated=False)
    code, reason = exit_status(experiments, interrupted=interrupted)
    with exit_on_error(OSError, hint=WRITE_HINT):
        writer.finish(model.State.INTERRUPTED if interrupted else model.State.FINISHED, code)
    text = wrap_to_terminal("\n".join(summary(run, len(clients.disruptions))), hanging=3)
    ending = wrap_to_terminal(f"\nExit code {code}: {reason}.", hanging=3) if code else ""
    print_result(run, f"{text}\nReport: {writer.report_path}{ending}", json=json)
    for error in writer.errors:
        print_stderr(f"ERROR: {error}")
    return code


def exit_status(experiments: Sequence[Result], *, interrupted: bool) -> tuple[int, str]:
    """Return the exit code and its reasons. A failure of the command is always the first of them."""
    checks = [check for experiment in experiments for check in experiment.checks]
    failures = [check.message for check in checks if check.verdict is FAIL]
    late = dict.fromkeys(
        request.service for experiment in experiments for request in experiment.targets if request.verdict is FAIL
    )
    if late:
        failures.append(f"an outage of {join_truncated(list(late), MAX_NAMES)} was longer than the policy allows")
    doubts = list(dict.fromkeys(experiment.reason for experiment in experiments if experiment.verdict is UNKNOWN))
    code = exit_code_for([experiment.verdict for experiment in experiments], interrupted=interrupted)
    stop = ["interrupted; the report has what was measured until then"] if interrupted else []
    return code, "; ".join([*failures, *stop]) or join_truncated(doubts, 2, "; ")


def summary(run: model.Run, disruptions: int) -> Iterator[str]:
    """Yield the lines on each outage with its cause, on the measured cells, and on what was not observed.

    The last experiment of the run is the remainder. It spans the whole observation, and has the outages that no
    disruption explains.
    """
    remainder = run.experiments[-1]
    length = wording.duration(wording.elapsed(remainder.started, remainder.finished))
    yield from ("", f"Observed for {length}, and saw {wording.count(disruptions, 'disruption')}.")
    if not disruptions and any(check.name == COMMAND_CHECK for check in remainder.checks):
        yield "If the command only starts the work, make it wait for the end."
    for experiment in run.experiments:
        failed = [request for request in experiment.targets if request.failed]
        if experiment.name != REMAINDER:
            ending = ":" if failed else ": no request failed"
            yield f"  {wording.format_time(experiment.injected)}  {experiment.title}{ending}"
        elif failed:
            yield "  With no disruption near it:"
        yield from (f"    {_outage_line(request)}" for request in failed)
    if not any(request.failed for observed in run.experiments for request in observed.targets):
        yield "No request failed."
    cells = list(_cell_lines(run))
    yield from ("", "Cells of the failure matrix:", *cells) if cells else ("", "No cell of the matrix was measured.")
    gaps = [_unprobed_sentence(remainder.unprobed)] if remainder.unprobed else []
    gaps += [check.message for check in remainder.checks if check.verdict is UNKNOWN]
    gaps += [_gap_line(request) for request in remainder.targets if request.probe_gaps]
    if gaps:
        yield from ("", "Not observed:", *(f"  {gap}" for gap in gaps))
    functional = {request.service for request in remainder.targets if request.functional}
    if names := sorted({request.service for request in remainder.targets} - functional):
        yield from ("", f"{join_truncated(names, MAX_NAMES)}: {REACHABILITY_NOTE}")


def _unprobed_sentence(names: Sequence[str]) -> str:
    return f"No request is sent to {join_truncated(names, MAX_NAMES)}. To observe a service that is up, {HOW_TO_PROBE}."


def _outage_line(request: RequestResult) -> str:
    name = request.name if request.service in request.name else f"{request.service} ({request.name})"
    failed = wording.count(request.failed, "request")
    limit = f"; over the limit of {request.budget_s:g} s" if request.verdict is FAIL else ""
    times = f" {len(request.outage_windows)} times, at the longest" if len(request.outage_windows) > 1 else ""
    return f"{name.removeprefix('app ')}: out{times} for {outage_text(request)}, {failed} failed{limit}"


def _gap_line(request: RequestResult) -> str:
    seconds = sum(wording.elapsed(gap.start, gap.end) or 0.0 for gap in request.probe_gaps)
    reasons = ", ".join(dict.fromkeys(gap.why for gap in request.probe_gaps))
    return f"{request.name}: {seconds:.1f} s in {wording.count(len(request.probe_gaps), 'gap')} ({reasons})"


def _cell_lines(run: model.Run) -> Iterator[str]:
    """Yield a line that compares estimate and measurement for each cell of the failure matrix that was observed."""
    for row in run.matrix.rows if run.matrix else ():
        for cell in row.cells:
            if measurement := worst_measurement(row, cell, run.experiments):
                kept = "" if cell.measured else "; the estimate stays, because this may not be the worst case"
                yield (
                    f"  {row.name} {cell.scenario.label}: estimated {matrix.format_cell(cell.estimate)}, "
                    f"measured {measurement.impact} ({measurement.target}){kept}"
                )
