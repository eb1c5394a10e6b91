"""Describes the weaknesses that a planned run of faults found, and what the run did not test."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import PlannedTest, Stage, Untested, Weakness, WeaknessKind
from evenkeel.base.wording import join_truncated

MAX_NAMES = 8
_ACTIONS: Mapping[Scenario | Stage, str] = {
    Stage.BLACKHOLE: "drop the packets of {}",
    Stage.SLOW: "delay the calls of {} under twice the load",
    Stage.GONE: "let a pod of {} vanish",
    Stage.AWAY_AT_START: "start the callers of {} without it",
    Stage.RESTARTED: "restart the prerequisite {}",
    Stage.LOST_RESPONSES: "lose the responses of {}",
    Stage.PROCESS: "kill a process of {}",
    Stage.CRASH: "crash a container of {}",
    Stage.DNS: "let DNS fail for {}",
    Scenario.POD: "kill one pod of {}",
    Scenario.ROLLOUT: "roll out {}",
    Scenario.NODE: "cut the power of node {}",
    Scenario.ZONE: "cut the power of zone {}",
    Scenario.CONTROL_PLANE: "cut the power of control-plane node {}",
    Scenario.DRAIN: "drain node {}",
}
_AFTER_KILL = (
    "Let SIGTERM reach the server (a start script must `exec` it), and let the server then finish open requests, close "
    "kept-alive connections and exit. If it does so already, raise `terminationGracePeriodSeconds`."
)
_WEAKNESSES = {
    WeaknessKind.NEW_PODS_FAIL: (
        "New pods fail: {service} works only until its pods are replaced, as after a node failure.",
        "Correct what keeps new pods from working, before anything replaces the running ones.",
    ),
    WeaknessKind.READY_TOO_EARLY: (
        "Ready too early: new pods of {service} get requests before they can serve them.",
        "Let its readiness probe succeed only when it has warmed up.",
    ),
    WeaknessKind.CUT_AT_SHUTDOWN: (
        "Requests cut at shutdown: pods of {service} stop while requests are still running or arriving.",
        "Sleep in preStop until no requests arrive; then finish them and close connections.",
    ),
    WeaknessKind.KILLED_AT_SHUTDOWN: (
        "Killed at shutdown: pods of {service} don't exit within their grace period, so running work is cut.",
        _AFTER_KILL,
    ),
    WeaknessKind.STATE_LOST: (
        "State lost with a pod: what clients need is gone when a pod of {service} is replaced.",
        "Keep that state in a volume, a shared store or a signed cookie, and don't remove it at shutdown.",
    ),
    WeaknessKind.WORK_LOST: (
        "Wrong or missing work: accepted jobs or writes fail their check after a fault that disturbs {service}.",
        (
            "Follow one of those calls, and make it take effect exactly once even if a process or a connection dies. "
            "If it is only late, raise `redelivery_s` in the policy."
        ),
    ),
    WeaknessKind.NO_RECOVERY: (
        "No recovery: {service} stays broken after {dependency} is back.",
        "Find what it keeps from the fault or from before it, and discard that after an error.",
    ),
    WeaknessKind.MISSING_TIMEOUT: (
        "Missing or long timeout: {service} keeps waiting when {dependency} does not respond.",
        "Limit that call to a few seconds, both for connecting and for the response.",
    ),
    WeaknessKind.SLOW_FALLBACK: (
        "Slow fallback: {service} can serve without {dependency}, but responds too late.",
        "Give up that call, with all of its retries, well before the client's own timeout.",
    ),
    WeaknessKind.COUPLED_READINESS: (
        "Readiness tied to a dependency: {service} turns unready without {dependency}, although it can serve.",
        "Let its readiness probe check only its own process.",
    ),
    WeaknessKind.COUPLED_LIVENESS: (
        "Liveness tied to a dependency: {service} is killed when {dependency} is slow or away.",
        "Let its liveness probe check only its own process, and not wait behind requests.",
    ),
    WeaknessKind.COUPLED_START: (
        "Can't start without a dependency: {service} needs {dependency} to start, but not for every request.",
        "Look the name up, and connect, on first use instead of at the start.",
    ),
    WeaknessKind.RESTARTS: (
        "Coupled restart: containers of {service} restart when {dependency} is slow or away.",
        "Retry the call instead of exiting.",
    ),
    WeaknessKind.HIDDEN_DEPENDENCY: (
        "Hidden hard dependency: {service} fails without {dependency}, and no manifest says so.",
        "Give it a fallback, or accept this with the annotation `evenkeel.dev/depends-on: {dependency}=hard`.",
    ),
    WeaknessKind.NOT_ISOLATED: (
        "No isolation: while {service} waits for {dependency}, requests fail that can do without it.",
        "Find what the waiting calls hold, such as a worker, a lock or a connection, and limit or release it.",
    ),
    WeaknessKind.FAILED_REQUESTS: (
        "Requests fail when {service} is disrupted. The evidence shows no cause.",
        "Run its test with `--pod-logs`, and read the logs.",
    ),
    WeaknessKind.LIMIT_EXCEEDED: (
        "Outage over the limit: requests fail for longer than the policy allows when {service} is disrupted.",
        "Add a replica if it can share its data, shorten its start, or give the failing service a laxer tier.",
    ),
}


def describe_action(kind: Scenario | Stage, targets: Iterable[str], prefix: str = "", workload: str = "") -> str:
    """Return what a fault does, such as "roll out cart". A call is `caller=dependency`."""
    names = [" -> ".join(name.removeprefix(prefix) for name in target.split("=")) for target in targets]
    return _with_workload(_ACTIONS[kind].format(", ".join(names) or "with etcd's leader"), workload, prefix)


def _with_workload(text: str, workload: str, prefix: str) -> str:
    return f"{text} ({_short(workload, prefix)})" if workload else text


def _short(name: str, prefix: str) -> str:
    """Return NAMESPACE/NAME or KIND NAMESPACE/NAME without `prefix`."""
    kind, space, key = name.rpartition(" ")
    return kind + space + key.removeprefix(prefix)


def describe_fault(test: PlannedTest) -> str:
    """Return what is done to test a test, such as "roll out cart" or "the failure of a node".

    A test is one scenario or further fault for a service, or for its calls to one dependency.
    """
    if test.kind in (Stage.BLACKHOLE, Stage.SLOW, Stage.LOST_RESPONSES):
        return describe_action(test.kind, [f"{test.service}={test.dependency}"], workload=test.workload)
    if test.scenario is None or test.scenario.traits.hits_one_workload:
        return describe_action(test.kind, [test.dependency or test.service], workload=test.workload)
    return test.scenario.traits.separate_event


def describe_weakness(weakness: Weakness, prefix: str = "") -> str:
    """Return one sentence that names the weakness. Names are shown without `prefix`."""
    service, dependency = (_short(name, prefix) for name in (weakness.culprit, weakness.dependency))
    if weakness.kind is WeaknessKind.NO_RECOVERY and not dependency:
        return f"No recovery: requests or pods keep failing after {service} is disrupted."
    if weakness.was_killed:
        return f"Requests cut at shutdown: pods of {service} keep serving until they are killed."
    return _WEAKNESSES[weakness.kind][0].format(service=service, dependency=dependency or "a dependency")


def remedy(weakness: Weakness) -> str:
    """Return what to do about the weakness."""
    if weakness.kind is WeaknessKind.HIDDEN_DEPENDENCY and "/" not in weakness.dependency:
        return "Give it a fallback."
    if weakness.was_killed:
        return _AFTER_KILL
    if weakness.is_incurable:
        return (
            "The restarts that were tried did not cure this. Find what the fault has lost or changed in the state "
            "that the service or a dependency stores, and repair that."
        )
    return _WEAKNESSES[weakness.kind][1].format(dependency=weakness.dependency)


def untested_lines(untested: Iterable[Untested], prefix: str = "") -> list[str]:
    """Return one line for each reason, with the faults and the services that it applies to, without `prefix`."""
    tests = defaultdict(list)
    for test in untested:
        tests[test.reason].append(test.test)
    return [f"{_describe_subjects(of_reason, prefix)}: {reason}" for reason, of_reason in tests.items()]


def _describe_subjects(tests: Iterable[PlannedTest], prefix: str = "") -> str:
    """Group the services and calls that have the same faults, as in "pod, rollout (cart, web); silent (web -> db)"."""
    faults_by_name: dict[str, dict[str, None]] = defaultdict(dict)
    for test in tests:
        caller_and_dependency = [name.removeprefix(prefix) for name in (test.service, test.dependency) if name]
        name = _with_workload(" -> ".join(caller_and_dependency), test.workload, prefix)
        faults_by_name[name][test.stage or test.column] = None
    names_by_faults = defaultdict(list)
    for name, faults in faults_by_name.items():
        names_by_faults[", ".join(sorted(faults))].append(name)
    return "; ".join(
        f"{fault_list} ({join_truncated(sorted(subject_names), MAX_NAMES)})"
        for fault_list, subject_names in names_by_faults.items()
    )
