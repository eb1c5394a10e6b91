"""Record a control of recovery failing in a lab whose set-up is broken, for recorded/.

python -m tests.chaos.recovery.record REC-13 tests/chaos/recovery/recorded/etcd/REC-13-one-server.json \\
    --broken front-knows-the-leader-only --says "api-read: longest outage"

--made says what was done to the lab before, when that is what is broken: "evenkeel lab up --timings default".

With --from RUN.JSON nothing is run: the control judges that run's experiments again, and those it asked for are kept.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import msgspec

from evenkeel.base import profile as profiles
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.lab.lab import Lab
from tests.chaos.recovery.broken import SETUPS
from tests.chaos.recovery.seen_failing import Recording, Run, evaluate_recovery, reasons
from tests.lab.killing import steady


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("control")
    parser.add_argument("file", type=Path)
    parser.add_argument("--made", default="evenkeel lab up", help="how the lab was made")
    parser.add_argument("--broken", choices=sorted(SETUPS), help="apply this broken setup, and revert it afterwards")
    parser.add_argument("--says", required=True, action="append", help="what the findings must contain")
    parser.add_argument("--policy", type=Path)
    parser.add_argument("--app", default="reference/web")
    parser.add_argument("--app-url", default="")
    parser.add_argument(
        "--from", dest="run", type=Path, metavar="RUN.JSON", help="a run that failed, instead of one now"
    )
    arguments = parser.parse_args()
    if arguments.run:
        return again(arguments)
    lab = Lab.open()
    with ExitStack() as stack:
        if arguments.broken:
            arguments.made = f"{arguments.made}; tests.chaos.recovery.record --broken {arguments.broken}"
            subject = stack.enter_context(SETUPS[arguments.broken](lab))
            if subject is not None:
                arguments.app, arguments.app_url = subject.app, subject.app_url
        steady(lab)
        return record(lab, arguments)


def record(lab: Lab, arguments: argparse.Namespace) -> int:
    """Exit code 0 when the control failed for the reason given."""
    settings = runner.settings_for(
        lab,
        policy=str(arguments.policy or ""),
        allow_disruption=True,
        accept_outage=True,
        app=arguments.app,
        app_url=arguments.app_url,
    )
    try:
        return keep(
            arguments,
            lambda name, target="": runner.run(name, settings, target),
            shape([n.role for n in lab.nodes()], lab.timings),
            datetime.now(UTC).date().isoformat(),
        )
    finally:
        runner.clean_up(settings)


def again(arguments: argparse.Namespace) -> int:
    """Record from the run.json of a finished run."""
    saved_run = msgspec.json.decode(arguments.run.read_bytes())
    waiting = msgspec.convert(saved_run["experiments"], list[Result])
    cluster = shape([node["role"] for node in saved_run["cluster"]["nodes"]], saved_run["timings"])

    def run(name: str, target: str = "") -> Result:
        result = next(candidate for candidate in waiting if candidate.name == name)
        waiting.remove(result)
        return result

    return keep(arguments, run, cluster, saved_run["started"][:10], list(waiting))


def shape(roles: Sequence[str], timings: str) -> str:
    """Return a short description of the lab's topology and timings."""
    masters = sum(role == "control-plane" for role in roles)
    return f"{masters} control plane(s) + {len(roles) - masters} worker(s), {timings} timings"


def keep(arguments: argparse.Namespace, run: Run, cluster: str, when: str, before: Sequence[Result] = ()) -> int:
    """Evaluate the control, write the results that it used to the recording, and return the exit code."""
    kept: list[Result] = []

    def kept_run(name: str, target: str = "") -> Result:
        result = run(name, target)
        kept.append(small(result))
        return result

    outcome = evaluate_recovery(arguments.control, kept_run, profiles.load("lab", arguments.policy), before)
    findings = reasons(outcome)
    print(f"{arguments.control} {outcome.verdict}: {findings or outcome.reason}", file=sys.stderr)  # noqa: T201
    recording = Recording(
        control=arguments.control, made=arguments.made, cluster=cluster, when=when, says=arguments.says, results=kept
    )
    arguments.file.parent.mkdir(exist_ok=True)
    arguments.file.write_bytes(msgspec.json.format(msgspec.json.encode(recording), indent=1) + b"\n")
    return 0 if outcome.verdict == "fail" and all(text in findings for text in arguments.says) else 1


def small(result: Result) -> Result:
    """Return the result without timelines, samples and all but the longest outage window."""
    request_results = [
        msgspec.structs.replace(
            request,
            timeline=[],
            samples=None,
            outage_windows=sorted(request.outage_windows, key=lambda w: -w.duration_s)[:1],
        )
        for request in result.targets
    ]
    return msgspec.structs.replace(result, targets=request_results)


if __name__ == "__main__":
    sys.exit(main())
