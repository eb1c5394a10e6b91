"""Writes, for a weakness, a short pytest file that uses only the public API and fails until the weakness is fixed."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path
from textwrap import fill, indent
from typing import assert_never

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Invariant, PlannedTest, Stage, Weakness
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.base.wording import relative_path
from evenkeel.chaos.clients.probes.service_requests import IN_FLIGHT
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.judge.invariants import MIN_HARM_S
from evenkeel.chaos.prove.judge.trial import FLAPPING_S, Occurrence
from evenkeel.chaos.prove.plan import durations, experiments
from evenkeel.chaos.prove.plan.experiments import possible_aliases
from evenkeel.chaos.prove.plan.model import Application, Service
from evenkeel.chaos.prove.plan.scenarios import PAUSE_S, PROCEDURES, Hits, ScenarioStep
from evenkeel.report.plan import describe_weakness, remedy

FOLDER = "tests"
WIDTH = 100
MIN_RECOVERY_TIMEOUT_S = 300.0
RACE_ROUNDS = 3
INTERMITTENT_ROUNDS = 5
_RACES = (Kind.CUT_AT_SHUTDOWN, Kind.FAILED_REQUESTS, Kind.READY_TOO_EARLY)
LATER_CALLS = 30  # they all miss one bad replica of four once in 5,000 times
LATER_TIMEOUT_S = 900.0
CLIENT = "client"
_PROBES_S = "probes_s"  # the variable for the time that the service's liveness and readiness probes need to fail
_RESTARTS = (Kind.COUPLED_LIVENESS, Kind.RESTARTS)
_BY_PROBES = (*_RESTARTS, Kind.COUPLED_READINESS)
_RECOVERS = f"eventually({CLIENT}.succeeding, within_s={durations.RESPOND_WITHIN_S:.0f})"
_MODULE_USES = {"os": "os.path.abspath(", "time": "time.sleep("}
_TEMPLATE = '''\
"""{description}

    {command}
"""

{imports}


def {name}(chaos: Chaos) -> None:
{body}
'''


def file_name(application: Application, weakness: Weakness) -> str:
    return f"{FOLDER}/{_name(application, weakness)}.py"


def _name(application: Application, weakness: Weakness) -> str:
    """Return the name of the test function and its file, such as `test_web_missing_timeout_db`."""
    names = [name for name in (weakness.culprit.lower(), weakness.kind, weakness.dependency) if name]
    known = {*application.services, *(call.dependency for call in application.calls)}
    if len({name.rpartition("/")[2] for name in known}) == len(known):  # no name needs its namespace
        names = [re.sub(r"\S*/", "", name) for name in names]
    return re.sub(r"\W", "_", "_".join(["test", *names]), flags=re.ASCII)


def pytest_command(settings: Settings, path: str) -> str:
    names = ("cluster", "kubeconfig", "context", "namespace", "profile", "policy")
    options = {name: getattr(settings, name) for name in names}
    given = [f"--{name}={value}" for name, value in options.items() if value and value != getattr(Settings(), name)]
    consent = ["--allow-disruption", *(["--accept-outage"] if settings.accept_outage else [])]
    return shlex.join(["pytest", "-p", "evenkeel.testing", path, *given, *consent])


def _command(settings: Settings, file: str) -> str:
    """Return the command that runs the test `file`.

    The cluster of an environment is deleted after the run, so the command for an environment creates a new cluster.
    """
    if not settings.environment:
        return pytest_command(settings, Path(file).name)
    path = relative_path(str(Path(settings.run_directory, file)))
    names = ("cluster", "environment", "profile", "policy")
    given = [f"--{name}={value}" for name in names if (value := getattr(settings, name))]
    command = shlex.join(["evenkeel", "run", *given, "--allow-disruption", "--only-suites", f"--suites={path}"])
    return f"{command}  # and the run's other options, such as --set or --allow-external"  # those may be secret


def source(application: Application, occurrence: Occurrence, settings: Settings) -> str:
    weakness = occurrence.weakness
    body = "\n".join(_body(application, occurrence, settings))
    imports = "".join(f"import {module}\n" for module, use in _MODULE_USES.items() if use in body)
    imports += "\n" if imports else ""
    waits = [name for name in ("consistently", "eventually") if f"{name}(" in body]
    imports += f"from evenkeel.testing import {', '.join(['Chaos', *waits])}"
    paragraphs = (describe_weakness(weakness), f"Measured: {weakness.evidence}. {remedy(weakness)}")
    return _TEMPLATE.format(
        description="\n\n".join(
            fill(_in_docstring(paragraph), WIDTH, break_on_hyphens=False) for paragraph in paragraphs
        ),
        command=_in_docstring(_command(settings, file_name(application, weakness))),
        imports=imports,
        name=_name(application, weakness),
        body=indent(body, "    "),
    )


def _in_docstring(text: str) -> str:
    """Return text that is safe inside a docstring. An application's errors are untrusted, and must not become code."""
    return re.sub(r"[^ -~]", " ", text).replace("\\", "/").replace('"', "'")


def _call(function: str, *values: object, **named: object) -> str:
    given = {name: value for name, value in named.items() if value != ""}
    arguments = [*map(_literal, values), *(f"{name}={_literal(value)}" for name, value in given.items())]
    return f"chaos.{function}({', '.join(arguments)})"


def _literal(value: object) -> str:
    return repr(value) if isinstance(value, bool) else json.dumps(value)


def _path(file: str) -> str:
    """Return the code for an absolute path, because the test would look for a relative one beside its own file."""
    path = relative_path(file)  # the test may run in another clone of the repository
    return json.dumps(path) if Path(path).is_absolute() else f"os.path.abspath({json.dumps(path)})"


def _block(header: str, lines: list[str]) -> list[str]:
    return [f"with {header}:", *_indented(lines)]


def _indented(lines: list[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def _app(service: Service) -> str:
    app = service.app
    return f"service/{service.row.name}" if app.is_custom and app.service and not service.members else app.argument


def _body(application: Application, occurrence: Occurrence, settings: Settings) -> list[str]:
    """Return the lines of the test function."""
    if occurrence.weakness.kind is Kind.LIMIT_EXCEEDED and occurrence.requests is None:
        hit = application.services[occurrence.test.service]
        return [_call("assert_survives", PROCEDURES[occurrence.test.kind].fault, app=_app(hit))]
    within, after = _assertions(application, occurrence)
    steps = [*_steps(application, occurrence, within), *_late_watch(occurrence)]
    lines = [*steps, *after]
    if occurrence.weakness.was_killed or occurrence.weakness.kind is Kind.KILLED_AT_SHUTDOWN:
        # A kill fails a call only if one is running at that instant.
        watch = _call("killed_pods", _app(application.services[occurrence.weakness.service]))
        lines = [*_block(f"{watch} as killed", steps), "assert killed == []", *after]
    lines = [*_await_probes(application, occurrence, lines), *lines]
    if occurrence.is_faint and occurrence.weakness.kind in _RACES and occurrence.test.scenario is Scenario.ROLLOUT:
        lines = [f"for _ in range({RACE_ROUNDS}):  # one rollout may not show this rare failure", *_indented(lines)]
    elif occurrence.is_intermittent:
        lines = [f"for _ in range({INTERMITTENT_ROUNDS}):  # not every such fault shows it", *_indented(lines)]
    if _is_restart_of_other(occurrence):
        lines.insert(0, f"restarts = {_call('restarts', _app(application.services[occurrence.weakness.service]))}")
    for reference, name in _journeys(occurrence).items():
        if name != CLIENT:
            lines = _block(f"chaos.journey({_path(reference)}) as {name}", lines)
    return _with_client(application, occurrence, settings, lines)


def _await_probes(application: Application, occurrence: Occurrence, rest: list[str]) -> list[str]:
    """Return the line that waits for the service's liveness probes to begin, if they can change the test's result.

    In young pods, such a probe neither does its harm nor cures a stuck process. `rest` is the code that follows.
    """
    if not (occurrence.weakness.kind in _BY_PROBES or durations.meets_liveness_probes(occurrence.test.kind)):
        return []
    wait = _call("wait_for_container_probes", _app(application.services[occurrence.weakness.service]))
    return [f"{_PROBES_S} = {wait}" if any(_PROBES_S in line for line in rest) else wait]


def _late_watch(occurrence: Occurrence) -> list[str]:
    """Return the lines that wait for damage that showed late. It may come later next time, as when a cache expires."""
    if not occurrence.watch_s:
        return []
    watch_s = durations.ONSET_FACTOR * occurrence.watch_s
    if occurrence.lasts and occurrence.requests:
        return [_RECOVERS, f"{_stays_up(watch_s)}  # the damage shows late"]
    return [f"time.sleep({watch_s:.0f})  # the damage shows late"]


def _stays_up(seconds: float) -> str:
    return f"consistently({CLIENT}.succeeding, for_s={seconds:.0f}, timeout_s={durations.RESPOND_WITHIN_S:.0f})"


def _with_client(application: Application, occurrence: Occurrence, settings: Settings, lines: list[str]) -> list[str]:
    requests = occurrence.requests
    if requests is None:
        service = application.services[occurrence.weakness.service]
        procedure = PROCEDURES[occurrence.test.kind]
        needs_requests = procedure.is_held or procedure.restarts_container or _is_restart_of_other(occurrence)
        return _block(_call("probe", service.row.name), lines) if needs_requests and service.app.service else lines
    if requests.probe is not None:
        is_cut = occurrence.weakness.kind is Kind.CUT_AT_SHUTDOWN and requests.probe.reuse
        in_flight = is_cut or requests.name.endswith(IN_FLIGHT) or ""
        client = _call("probe", requests.probe.service, requests.probe.request, in_flight=in_flight)
    elif requests.journey:
        client = f"chaos.journey({_path(requests.journey)})"
    else:
        locustfile = settings.locustfile or settings.load_profile().traffic.locustfile
        client = f"chaos.locust({_path(locustfile)})"
    if occurrence.is_stalled:
        # The journey's calls succeeded, but its work was no longer done. So a second run of it checks only new work.
        enough = f"eventually(lambda: later.succeeded >= {LATER_CALLS}, within_s={LATER_TIMEOUT_S:.0f})"
        later = _block(f"{client} as later", [f"{enough}  # to reach every replica", "assert later.lost == 0"])
        return [*_block(f"{client} as {CLIENT}", lines), *later]
    return _block(f"{client} as {CLIENT}", lines)


def _journeys(occurrence: Occurrence) -> dict[str, str]:
    """Return a variable name for each journey that the test must run, by the journey's PATH::NAME."""
    own = occurrence.requests.journey if occurrence.requests else ""
    needed = occurrence.bursts if occurrence.requests else occurrence.journeys
    return {
        reference: CLIENT if reference == own else f"journey_{number}" for number, reference in enumerate(needed, 1)
    }


def _is_restart_of_other(occurrence: Occurrence) -> bool:
    """Return whether the weakness is about container restarts that the test's `fault.restarts` would not count.

    `fault.restarts` counts only the pods that the test's fault watches. Those are the pods of the test's service,
    except in `Stage.GONE`, where they are the dependency's.
    """
    test = occurrence.test
    is_followed = occurrence.weakness.service == test.service and test.stage is not Stage.GONE
    return occurrence.weakness.kind in _RESTARTS and not is_followed


def _steps(application: Application, occurrence: Occurrence, within: list[str]) -> list[str]:
    lines = within
    for step in reversed(PROCEDURES[occurrence.test.kind].steps):
        if not (step is ScenarioStep.AWAIT_RECOVERY and within):  # `within` has its own waits
            lines = _step(application, occurrence, step, lines)
    return lines


def _step(application: Application, occurrence: Occurrence, step: ScenarioStep, rest: list[str]) -> list[str]:
    """Return the lines of test code for one step of the scenario, followed by or enclosing the lines `rest`."""
    test = occurrence.test
    service = application.services[test.service]
    bursts = [f"{name}.burst()" for reference, name in _journeys(occurrence).items() if reference in occurrence.bursts]
    match step:
        case ScenarioStep.DOUBLE_REQUESTS:
            header = f"with {_call('probe', service.row.name)}:  # twice the load"
            return [header, *_indented(rest)] if service.app.service else rest
        case ScenarioStep.INJECT_IN_BURST if bursts:
            prepared = _fault(application, test, start=False)
            return _block(f"{prepared} as fault", [*bursts, "fault.start()", *rest])
        case ScenarioStep.INJECT | ScenarioStep.INJECT_IN_BURST:
            return _block(f"{_fault(application, test)} as fault", rest)
        case ScenarioStep.INJECT_WITHOUT_DEPENDENCY:
            called, dependency = application.call(test).service, application.services[test.dependency]
            away = _call("patched", f"service/{called}", experiments.NO_ENDPOINTS, app=_app(dependency))
            wait = f"time.sleep({durations.withdrawal_s(application, [called]):.0f})  # until nothing leads to its pods"
            return _block(away, [wait, *_step(application, occurrence, ScenarioStep.INJECT, rest)])
        case ScenarioStep.BURST:
            return [*bursts, *rest]
        case ScenarioStep.PAUSE:
            pause = f"time.sleep(max(0, fault.times.injected + {PAUSE_S:.0f} - time.monotonic()))"
            reason = f"# The burst begins {PAUSE_S:.0f} s after the injection began, while responses are still lost."
            return [reason, pause, *rest] if bursts else rest
        case ScenarioStep.HOLD:
            return [_hold(occurrence, service), *rest]
        case ScenarioStep.AWAIT_RECOVERY if test.stage is Stage.AWAY_AT_START:  # the new pod need not become Ready
            attempt = f"time.sleep({durations.start_timeout_s(service):.0f})  # while it tries to start"
            return ["fault.wait_for_new_pods()", attempt, "fault.stop()", *rest]
        case ScenarioStep.AWAIT_RECOVERY:
            return [_recovery(test.kind, service), *rest]
        case ScenarioStep.AWAIT_RESPONSES:
            return [_RECOVERS, *rest] if occurrence.weakness.invariant is Invariant.BOUNDED_WAITING else rest
        case ScenarioStep.REFUSE | ScenarioStep.AWAIT_QUIET:
            # The end of the test's `with` statement does as much as its assertions need.
            return rest
        case _:
            assert_never(step)


def _fault(application: Application, test: PlannedTest, **options: bool) -> str:
    """Return the code of the `chaos.fault(...)` call that injects the test's fault.

    The restart of a prerequisite also names the caller, so that its recovery is awaited.
    """
    procedure = PROCEDURES[test.kind]
    service = application.services[test.service]
    if procedure.hits is Hits.CALL:
        dependency = application.call(test).reference.removeprefix("Service ")
        edges = [f"{_app(service)}={end}" for end in possible_aliases(application, test) or [dependency]]
        return _call("fault", procedure.fault, edges=edges, target=procedure.variant, **options)
    dependencies = {**application.services, **application.prerequisites}
    hit = dependencies[test.dependency] if test.kind in (Stage.GONE, Stage.RESTARTED) else service
    apps = f"{_app(hit)},{_app(service)}" if test.kind is Stage.RESTARTED else _app(hit)
    return _call("fault", procedure.fault, app=apps, target=procedure.variant, **options)


def _hold(occurrence: Occurrence, caller: Service) -> str:
    """Return the line that keeps a fault on calls in place.

    If a probe of the container does the harm, the fault outlasts the probes that the pods have when the test runs.
    """
    kind = occurrence.weakness.kind
    if kind in (Kind.MISSING_TIMEOUT, Kind.SLOW_FALLBACK) and occurrence.test.stage is Stage.BLACKHOLE:
        return f"time.sleep({durations.MIN_HOLD_S:.0f})"  # later requests may queue behind calls that do time out
    # A container that its liveness probe kills needs time to stop before the restart shows.
    stop_s = caller.stop_s if kind is Kind.COUPLED_LIVENESS else 0.0
    hold_s = f"{max(occurrence.hold_s, durations.hold_s(caller, occurrence.test.kind) + stop_s):.0f}"
    # The loss of responses ends by itself.
    if kind in _BY_PROBES and occurrence.test.stage is not Stage.LOST_RESPONSES:
        cache_s = durations.DNS_CACHE_S if occurrence.test.stage is Stage.DNS else 0.0
        hold_s = f"max({hold_s}, {_PROBES_S} + {cache_s + durations.PROBE_MARGIN_S + stop_s:.0f})"
    if kind in _RESTARTS and not _is_restart_of_other(occurrence):
        return f"consistently(lambda: fault.restarts == 0, for_s={hold_s})"
    return f"time.sleep({hold_s})"


def _recovery(fault: Scenario | Stage, service: Service) -> str:
    """A rollout or pod loss gets a generous timeout.

    The test is about requests, so it must not fail because pods start slowly, or because the fix makes them start more
    slowly.
    """
    if fault not in (Scenario.POD, Scenario.ROLLOUT):
        return "fault.wait_for_recovery()"
    within_s = max(MIN_RECOVERY_TIMEOUT_S, service.replicas * durations.start_timeout_s(service))
    return f"fault.wait_for_recovery(within_s={within_s:.0f})"


def _assertions(application: Application, occurrence: Occurrence) -> tuple[list[str], list[str]]:
    """Return the test code that fails while the weakness exists, as two lists of lines.

    The first list goes inside the `with` statement that holds the fault, and the second after it.
    """
    kind, test = occurrence.weakness.kind, occurrence.test
    service = application.services[occurrence.weakness.service]
    if occurrence.is_stalled:
        return [], [_RECOVERS, f"time.sleep({durations.RESPOND_WITHIN_S:.0f})  # for reconnecting"]
    if occurrence.lasts and occurrence.requests and occurrence.requests.is_flapping:
        return [], [_RECOVERS, f"{_stays_up(FLAPPING_S)}  # on every replica"]
    if occurrence.lasts:
        return [], ([_RECOVERS] if occurrence.requests else [])  # the `with` statement itself waits for Ready pods
    if kind in (Kind.KILLED_AT_SHUTDOWN, Kind.NEW_PODS_FAIL):  # the block itself tries a new pod
        return [], []
    if kind is Kind.WORK_LOST:
        return [], ["assert client.lost == 0"]
    if _is_restart_of_other(occurrence):
        watch_s = f"{_PROBES_S} + {durations.WATCH_S + service.stop_s:.0f}"
        return [], [f"consistently(lambda: {_call('restarts', _app(service))} == restarts, for_s={watch_s})"]
    if kind in _RESTARTS:
        return [], ["assert fault.restarts == 0"]
    if kind is Kind.COUPLED_START:
        return [f"fault.wait_for_recovery(within_s={durations.start_timeout_s(service):.0f})"], []
    if kind is Kind.COUPLED_READINESS:
        return ["assert client.succeeding()"], []
    if kind in (Kind.STATE_LOST, Kind.MISSING_TIMEOUT):
        return [], [_RECOVERS, f"assert {json.dumps(occurrence.error)} not in client.errors"]
    if kind is Kind.NOT_ISOLATED:
        return [], [_RECOVERS, f"assert client.failed == 0 or client.max_outage_s <= {MIN_HARM_S:g}"]
    if kind is Kind.LIMIT_EXCEEDED:
        # Even without a failure, `max_outage_s` is at least the time between two calls.
        or_short = f" or client.max_outage_s <= {occurrence.limit_s:g}" if occurrence.limit_s else ""
        return [_recovery(test.kind, service), _RECOVERS], [f"assert client.failed == 0{or_short}"]
    if kind is Kind.READY_TOO_EARLY and (test.scenario is Scenario.POD or service.replicas < 2):
        waits = [_recovery(test.kind, service), f"time.sleep({durations.PROPAGATION_S:.0f})"]
        return [*waits, _stays_up(durations.WATCH_S)], []
    return [], [_RECOVERS, "assert client.failed == 0"]
