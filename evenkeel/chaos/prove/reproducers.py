"""Writes, for a weakness, a short pytest file that uses only the public API and fails until the weakness is fixed."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path
from textwrap import fill, indent

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, Weakness
from evenkeel.base.result.plan import WeaknessKind as Kind
from evenkeel.base.wording import relative_path
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove import durations, experiments
from evenkeel.chaos.prove.experiments import possible_aliases
from evenkeel.chaos.prove.model import Application, Service
from evenkeel.chaos.prove.scenarios import PROCEDURES, Hits
from evenkeel.chaos.prove.trial import STEADY_S, Sighting
from evenkeel.report.plan import describe_weakness, remedy

FOLDER = "tests"
WIDTH = 100
MIN_RECOVERY_TIMEOUT_S = 300.0
RACE_ROUNDS = 3
_RACES = (Kind.CUT_AT_SHUTDOWN, Kind.FAILED_REQUESTS, Kind.READY_TOO_EARLY)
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
    """Return the path of the weakness' test within a run's directory."""
    return f"{FOLDER}/{_name(application, weakness)}.py"


def _name(application: Application, weakness: Weakness) -> str:
    names = [each for each in (weakness.service, weakness.kind, weakness.dependency) if each]
    known = {*application.services, *(call.dependency for call in application.calls)}
    if len({each.rpartition("/")[2] for each in known}) == len(known):  # no name needs its namespace
        names = [each.rpartition("/")[2] for each in names]
    return re.sub(r"\W", "_", "_".join(["test", *names]), flags=re.ASCII)


def pytest_command(settings: Settings, path: str) -> str:
    """Return the command that runs the tests at `path` on the run's cluster."""
    names = ("cluster", "kubeconfig", "context", "namespace", "profile", "policy")
    options = {name: getattr(settings, name) for name in names}
    given = [f"--{name}={value}" for name, value in options.items() if value and value != getattr(Settings(), name)]
    consent = ["--allow-disruption", *(["--accept-outage"] if settings.accept_outage else [])]
    return shlex.join(["pytest", "-p", "evenkeel.testing", path, *given, *consent])


def _command(settings: Settings, file: str) -> str:
    """An environment's cluster is deleted after the run, so its test needs a new one."""
    if not settings.environment:
        return pytest_command(settings, Path(file).name)
    path = relative_path(str(Path(settings.run_directory, file)))
    names = ("cluster", "environment", "profile", "policy")
    given = [f"--{name}={value}" for name in names if (value := getattr(settings, name))]
    command = shlex.join(["evenkeel", "run", *given, "--allow-disruption", "--only-suites", f"--suites={path}"])
    return f"{command}  # and the run's other options, such as --set or --allow-external"  # those may be secret


def source(application: Application, sighting: Sighting, settings: Settings) -> str:
    """Return the content of the test file."""
    weakness = sighting.weakness
    body = "\n".join(_body(application, sighting, settings))
    imports = "".join(f"import {module}\n" for module, use in _MODULE_USES.items() if use in body)
    imports += "\n" if imports else ""
    imports += "from evenkeel.testing import Chaos" + (", eventually" if "eventually(" in body else "")
    paragraphs = (describe_weakness(weakness), f"Measured: {weakness.evidence}. {remedy(weakness)}")
    return _TEMPLATE.format(
        description="\n\n".join(fill(_in_docstring(each), WIDTH, break_on_hyphens=False) for each in paragraphs),
        command=_in_docstring(_command(settings, file_name(application, weakness))),
        imports=imports,
        name=_name(application, weakness),
        body=indent(body, "    "),
    )


def _in_docstring(text: str) -> str:
    """An application's errors are untrusted, and must not become code."""
    return re.sub(r"[^ -~]", " ", text).replace("\\", "/").replace('"', "'")


def _call(function: str, *values: object, **named: object) -> str:
    arguments = [*map(json.dumps, values), *(f"{name}={json.dumps(value)}" for name, value in named.items() if value)]
    return f"chaos.{function}({', '.join(arguments)})"


def _path(file: str, settings: Settings) -> str:
    """Return the code for an absolute path, because the test would look for a relative one beside its own file."""
    if settings.environment:  # its command runs in the repository, perhaps on another machine
        return f"os.path.abspath({json.dumps(relative_path(file))})"
    return json.dumps(str(Path(file).absolute()))


def _block(header: str, lines: list[str]) -> list[str]:
    return [f"with {header}:", *_indented(lines)]


def _indented(lines: list[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def _app(service: Service) -> str:
    app = service.app
    return f"service/{service.row.name}" if app.is_custom and app.service else app.argument


def _body(application: Application, sighting: Sighting, settings: Settings) -> list[str]:
    if sighting.weakness.kind is Kind.LIMIT_EXCEEDED and sighting.requests is None:
        hit = application.services[sighting.subject.service]
        return [_call("assert_survives", PROCEDURES[sighting.subject.kind].fault, app=_app(hit))]
    within, after = _assertions(application, sighting)
    lines = _fault(application, sighting, within)
    lines += [f"time.sleep({sighting.watch_s:.0f})  # the damage shows late"] if sighting.watch_s else []
    lines += after
    if sighting.is_faint and sighting.weakness.kind in _RACES and sighting.subject.scenario is Scenario.ROLLOUT:
        lines = [f"for _ in range({RACE_ROUNDS}):  # one rollout may not show this rare failure", *_indented(lines)]
    requests = sighting.requests
    service = application.services[sighting.subject.service]
    if sighting.subject.stage is Stage.SLOW and service.app.service:
        lines = _block(_call("probe", service.row.name), lines)
        lines[0] += "  # twice the load"
    procedure = PROCEDURES[sighting.subject.kind]
    if requests is None and (procedure.is_held or procedure.restarts_container) and service.app.service:
        return _block(_call("probe", service.row.name), lines)
    if requests is None:
        return lines
    if requests.target is not None:
        client = _call("probe", requests.target.service, requests.target.request)
    elif requests.journey:
        client = f"chaos.journey({_path(requests.journey, settings)})"
    else:
        locustfile = settings.locustfile or settings.load_profile().traffic.locustfile
        client = f"chaos.locust({_path(locustfile, settings)})"
    if sighting.is_stalled:
        later = _block(f"{client} as later", [f"time.sleep({STEADY_S:.0f})"])
        return [*_block(f"{client} as client", lines), *later, "assert later.lost == 0"]
    return _block(f"{client} as client", lines)


def _fault(application: Application, sighting: Sighting, within: list[str]) -> list[str]:
    subject = sighting.subject
    procedure = PROCEDURES[subject.kind]
    name, target = procedure.fault, procedure.variant
    service = application.services[subject.service]
    if procedure.is_held:
        within = [f"time.sleep({_hold_s(sighting, service):.0f})", *within]
    if procedure.hits is Hits.CALL:
        dependency = application.call(subject).reference.removeprefix("Service ")
        edges = [f"{_app(service)}={end}" for end in possible_aliases(application, subject) or [dependency]]
        return _block(f"{_call('fault', name, edges=edges, target=target)} as fault", within)
    dependencies = {**application.services, **application.prerequisites}
    hit = dependencies[subject.dependency] if subject.kind in (Stage.GONE, Stage.RESTARTED) else service
    apps = f"{_app(hit)},{_app(service)}" if subject.kind is Stage.RESTARTED else _app(hit)
    fault = f"{_call('fault', name, app=apps, target=target)} as fault"
    if subject.kind is not Stage.AWAY_AT_START:
        return _block(fault, within or [_recovery(subject.kind, hit)])
    called = application.call(subject).service
    away = _call(
        "patched", f"service/{called}", experiments.NO_ENDPOINTS, app=_app(application.services[subject.dependency])
    )
    wait_s = durations.start_timeout_s(service)
    restart = _block(fault, within or [f"time.sleep({wait_s:.0f})", "fault.stop()"])
    withdrawal_s = durations.withdrawal_s(application, [called])
    return _block(away, [f"time.sleep({withdrawal_s:.0f})  # until nothing leads to its pods", *restart])


def _hold_s(sighting: Sighting, caller: Service) -> float:
    kind = sighting.weakness.kind
    if kind in (Kind.MISSING_TIMEOUT, Kind.SLOW_FALLBACK):
        return durations.MIN_HOLD_S  # later requests may queue behind calls that do time out
    stop_s = caller.stop_s if kind is Kind.COUPLED_LIVENESS else 0.0
    return max(sighting.hold_s, durations.hold_s(caller, sighting.subject.kind) + stop_s)


def _recovery(fault: Scenario | Stage, service: Service) -> str:
    """The test is about requests, so it must not fail for a slow start, or for the fix that makes one slower."""
    if fault not in (Scenario.POD, Scenario.ROLLOUT):
        return "fault.wait_for_recovery()"
    within_s = max(MIN_RECOVERY_TIMEOUT_S, service.replicas * durations.start_timeout_s(service))
    return f"fault.wait_for_recovery(within_s={within_s:.0f})"


def _assertions(application: Application, sighting: Sighting) -> tuple[list[str], list[str]]:
    """Return the lines within the fault's block, and those after it."""
    kind, subject = sighting.weakness.kind, sighting.subject
    service = application.services[sighting.weakness.service]
    recovers = f"eventually(client.succeeding, within_s={durations.RESPOND_WITHIN_S:.0f})"
    if sighting.is_stalled:
        return [], [recovers, f"time.sleep({durations.RESPOND_WITHIN_S:.0f})  # for reconnecting"]
    if sighting.lasts:
        return [], [recovers] if sighting.requests else []  # the block itself waits for Ready pods
    if kind is Kind.WORK_LOST:
        return [], ["assert client.lost == 0"]
    if kind in (Kind.COUPLED_LIVENESS, Kind.RESTARTS):
        return [], ["assert fault.restarts == 0"]
    if kind is Kind.COUPLED_START:
        return [f"fault.wait_for_recovery(within_s={durations.start_timeout_s(service):.0f})"], []
    if kind is Kind.COUPLED_READINESS:
        return ["assert client.succeeding()"], []
    if kind in (Kind.STATE_LOST, Kind.MISSING_TIMEOUT):
        return [], [recovers, f"assert {json.dumps(sighting.error)} not in client.errors"]
    if kind is Kind.LIMIT_EXCEEDED:
        # Even without a failure, `max_outage_s` is at least the time between two calls.
        or_short = f" or client.max_outage_s <= {sighting.limit_s:g}" if sighting.limit_s else ""
        return [_recovery(subject.kind, service), recovers], [f"assert client.failed == 0{or_short}"]
    if kind is Kind.READY_TOO_EARLY and (subject.scenario is Scenario.POD or service.replicas < 2):
        waits = [_recovery(subject.kind, service), f"time.sleep({durations.PROPAGATION_S:.0f})"]
        return [*waits, "assert client.succeeding()"], []
    return [], [recovers, "assert client.failed == 0"]
