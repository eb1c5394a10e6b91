"""Checks the entries of a policy that are wrong for any input: unknown faults and limits, and tiers without effect."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from evenkeel.base.profile.fault_ids import FAULT_IDS
from evenkeel.base.profile.fields import Profile
from evenkeel.base.profile.section import ProfileError
from evenkeel.base.profile.tiers import why_without_effect
from evenkeel.base.wording import did_you_mean, join_truncated, one_line

_MAX_ERRORS = 10
_OWN_FAULTS = ("custom", "patch", "observe", "signal")  # a Chaos Toolkit file, and the blocks of a test
_PROBES = ("app", "api-read", "api-write", "dns")
_OF_EVERY_FAULT = (*_PROBES, "*", "failed-percent", "replacement-ready")
_PRODUCTS = (
    "cassandra cockroachdb consul elasticsearch etcd galera kafka minio mongodb nats postgresql rabbitmq redis "
    "redis-cluster redpanda repmgr vault zookeeper"
)
_OF_FAULTS = {
    "takeover": "F-04 F-05 F-06 F-08 F-09 F-10 F-11 F-12 F-13 F-17 F-18 F-20 F-22 F-29 F-30 F-31 F-61",
    "restart": "F-02",
    "return": "F-14 F-15 F-16 F-24 F-30 F-31 F-33 F-45",
    "refusal": "F-15 F-16",
    "p99": "F-18",
    "pod-create": "F-24",
    "taken-out taken-back": "F-28",
    "names": "F-30",
    "surplus-gone": "F-43",
    "left complete": "F-44",
    f"takeover return {_PRODUCTS}": "F-27 F-46 F-47 F-48",
}
_OF_LOAD_TESTS = {
    "ELA-01": "decision first-pod-ready enough-pods latency-target latency-back error-ratio failed-below-target "
    "overshoot prometheus-up",
    "ELA-02": "shrunk error-ratio turns window-kept prometheus-down",
    "ELA-03": "grown decision first-pod-ready shrunk errors",
    "ELA-04": "throughput-gain saturated",
    "ELA-05": "errors scaled-to",
    "ELA-06": "errors least-ready most-pods kept-out",
    "ELA-07": "cold-start lost first-pod-ready back-to-zero",
    "ELA-08": "refusal bulk-broken core core-failed upstream-restarts upstream-ready broken-circuit",
    "ELA-09": "nodes-added pod-ready",
    "ELA-10": "lost doubled given-up",
    "ELA-11": "neighbour-errors neighbour-versions neighbour-pods subject-scaled neighbour-p99",
}


def check(profile: Profile) -> None:
    """Raise `ProfileError` if a fault, load test or limit of the policy does not exist, or a tier limits nothing."""
    if errors := [f"{profile.source.place(key)}: {message}" for key, message in _errors(profile)]:
        raise ProfileError(one_line(join_truncated(errors, _MAX_ERRORS, "; ")))


def limits_of(test: str) -> set[str]:
    """Return the names under which `budgets` can limit the fault or load test with this id."""
    if test in _OF_LOAD_TESTS:
        return {"app", "*", *_OF_LOAD_TESTS[test].split()}
    own = (names for names, faults in _OF_FAULTS.items() if test in faults.split() or test in _OWN_FAULTS)
    return {*_OF_EVERY_FAULT, *(name for names in own for name in names.split())}


def _errors(profile: Profile) -> Iterator[tuple[str, str]]:
    """Yield the key and the message of each error. Only what the policy's file has is checked."""
    written = profile.source.lines
    for tier in profile.tiers if "tiers" in written else ():
        if problem := why_without_effect(profile.tiers, tier):
            yield f"tiers.{tier}", f"the tier {tier!r} {problem}, or remove it"
    for test, limits in profile.budgets.items() if "budgets" in written else ():
        if problem := _unknown_fault(test, _OF_LOAD_TESTS):
            yield f"budgets.{test}", f"budgets: {problem}"
            continue
        if not limits:
            yield f"budgets.{test}", f"budgets: {test} limits nothing; add a limit such as `app: 10`, or remove it"
        for name in sorted(limits.keys() - (known := limits_of(test))):
            yield f"budgets.{test}.{name}", f"budgets: {test} has no limit {name!r}{did_you_mean(name, known)}"
    for fault in profile.inside_by_fault if "inside_by_fault" in written else ():
        if problem := _unknown_fault(fault, ["all"]):
            yield f"inside_by_fault.{fault}", f"inside_by_fault: {problem}"
    for index, fault in enumerate(profile.disruption.beyond):
        if problem := _unknown_fault(fault):
            yield f"disruption.beyond.{index}", f"disruption.beyond: {problem}"
    for index, ratio in enumerate(profile.corroboration.errors):
        if ratio.target and ratio.target not in (kinds := (*_PROBES, "pod-create", *_PRODUCTS.split())):
            message = f"no probe target has the kind {ratio.target!r}{did_you_mean(ratio.target, kinds)}"
            yield f"corroboration.errors.{index}.target", message


def _unknown_fault(name: str, other_ids: Collection[str] = ()) -> str:
    """Return what is wrong with `name` as the id of a fault, or an empty string."""
    ids = [*FAULT_IDS.values(), *_OWN_FAULTS, *other_ids]
    if name in ids:
        return ""
    if name in FAULT_IDS:
        return f"write {FAULT_IDS[name]}, which is the id of the fault {name}"
    hint = did_you_mean(name, [*ids, *FAULT_IDS])
    return f"no fault has the id {name!r}{hint}; `evenkeel explain faults` lists them"
