"""An entry of the policy that limits or matches nothing is an error, unless it may be for what the run can't see."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from evenkeel.audit import selectors, suites
from evenkeel.base import profile as profiles
from evenkeel.base.profile import ProfileError, limit_names, stock
from evenkeel.base.profile.fault_ids import FAULT_IDS
from evenkeel.chaos.faults.catalogue import all_faults, name_of
from evenkeel.chaos.faults.fault_checks import Eventually
from evenkeel.chaos.load.catalogue import all_scenarios
from evenkeel.kube.clusters.detection import select_profile
from evenkeel.model.software.catalogue import ELECTIONS
from tests.model.impact.clusters import snapshot
from tests.model.simulation.builders import app, nodes
from tests.model.simulation.node_pools import EKS
from tests.sources.test_gating import ROBUST, audit

CLUSTER = [*nodes("a1 b1", labels=EKS), *app("web", "a1 b1"), *app("db", "a1 b1")]


@pytest.fixture
def load(tmp_path):
    def load_policy(text):
        (tmp_path / "evenkeel.yaml").write_text(f"name: test\n{text}")
        return select_profile("", {}, tmp_path / "evenkeel.yaml")

    return load_policy


@pytest.mark.parametrize(
    ("entry", "nearest"),
    [
        ("budgets: {pod-kill: {app: 1}}", "F-01"),
        ("budgets: {F-1: {app: 1}}", "F-01"),
        ("budgets: {F-26: {}}", "app"),
        ("budgets: {F-01: {ap: 1}}", "app"),
        ("budgets: {F-01: {takeover: 1}}", "replacement-ready"),
        ("budgets: {F-27: {postgres: 1}}", "postgresql"),
        ("budgets: {ELA-01: {decisions: 1}}", "decision"),
        ("inside_by_fault: {coredns-kill: [dns]}", "F-19"),
        ("disruption: {beyond: [f-15]}", "F-15"),
        ("corroboration: {errors: [{name: x, failed: a, all: b, target: apps}]}", "app"),
    ],
)
def test_an_unknown_fault_or_limit_is_refused_with_its_line_and_the_nearest_name(load, entry, nearest):
    with pytest.raises(ProfileError, match=rf"evenkeel.yaml:2: .*\b{nearest}\b"):
        load(entry)


def test_every_fault_load_test_and_built_in_limit_is_known():
    assert {name_of(fault): fault.id for fault in all_faults().values()} == FAULT_IDS
    used = [profiles.load(name).budgets for name in profiles.built_in_names()] + [stock.RECOVERY_LIMITS_S]
    used += [
        {name: [check.objective]} for name, f in all_faults().items() for check in f.checks if type(check) is Eventually
    ]
    used += [{"F-27": ELECTIONS, "F-46": ELECTIONS}]
    assert not [
        (test, n) for limits in used for test in limits for n in limits[test] if n not in limit_names.limits_of(test)
    ]
    controls = [control for scenario in all_scenarios().values() for control in scenario.controls]
    assert not [control for control in controls if "api-read" in limit_names.limits_of(control)]


def test_the_controls_that_read_a_statement_are_known():
    text = "".join(map(Path.read_text, suites.SUITES_DIR.rglob("test_*.py")))
    assert set(re.findall(r'statements\.get\("([\w-]+)"', text)) == set(selectors.ATTESTED_CONTROLS)


@pytest.mark.parametrize(("control", "code"), [("SYS-15", 0), ("SYS-16", 4), ("etcd-backup", 4)])
def test_a_statement_that_no_control_reads_is_refused(tmp_path, control, code):
    assert (
        audit(tmp_path, {"web.yaml": ROBUST, "evenkeel.yaml": f"statements: {{{control}: yes we do}}"}).exit_code
        == code
    )


ENTRIES = [
    "tiers: {critical: {match: [shop/NAME]}}",
    "dependencies: {shop/NAME: {shop/db: hard}}",
    "dependencies: {Deployment shop/db: {Service shop/NAME: soft}}",
    "behavior: {shop/NAME: {serves_after_sigterm: 5s}}",
    "probes: {shop/NAME: [{path: /}]}",
    "accept_untested: [shop/NAME]",
    "application: {critical: [shop/NAME]}",
    "disruption: {accept_outage: [shop/NAME]}",
    "disruption: {disposable_data: [shop/NAME]}",
    "access: {entries: [shop/NAME]}",
    "access: {gateways: [shop/NAME]}",
    "serverless: {scale_to_zero: [shop/NAME]}",
]


@pytest.mark.parametrize("entry", ENTRIES)
@pytest.mark.parametrize("is_confined", [False, True])
def test_a_misspelled_name_is_an_error_where_the_run_sees_its_namespace(load, entry, is_confined):
    cluster = snapshot(*CLUSTER, live=True)
    cluster = cluster.restrict_to_namespace("shop") if is_confined else cluster
    selectors.require_matches(load(entry.replace("NAME", "web")), cluster)
    with pytest.raises(ProfileError, match=r"evenkeel.yaml:2: .*did you mean shop/web"):
        selectors.require_matches(load(entry.replace("NAME", "wbe")), cluster)


@pytest.mark.parametrize("entry", ENTRIES)
def test_an_entry_for_another_namespace_or_environment_is_not_wrong(load, entry):
    cluster = snapshot(*CLUSTER, live=True)
    for policy, seen in [
        (entry.replace("shop/NAME", "pay/api"), cluster.restrict_to_namespace("shop")),
        (entry.replace("NAME", "api") + "\nenvironments: {a: {files: a}, b: {files: b}}", cluster),
    ]:
        profile = load(policy)
        found = selectors.unmatched_selectors(profile, selectors.PolicyScope.of(profile, {"": seen}))
        assert [selector.is_conclusive for selector in found] == [False]


def test_an_entry_is_wrong_if_only_one_environment_has_its_namespace(load):
    environments = "environments: {a: {files: a, namespaces: [shop]}, b: {files: b, namespaces: [staging]}}"
    with pytest.raises(ProfileError, match="shop/wbe"):
        selectors.require_matches(load(f"accept_untested: [shop/wbe]\n{environments}"), snapshot(*CLUSTER, live=True))


@pytest.mark.parametrize(
    ("name", "live", "errors"), [("shop", True, 0), ("kube-*", True, 0), ("shpo", True, 1), ("shpo", False, 0)]
)
def test_an_excluded_namespace_must_exist_in_a_cluster(load, name, live, errors):
    profile = load(f"scope: {{exclude: [{name}]}}")
    scope = selectors.PolicyScope.of(profile, {"": snapshot(*CLUSTER, live=live)})
    assert sum(selector.is_conclusive for selector in selectors.unmatched_selectors(profile, scope)) == errors


@pytest.mark.parametrize(
    ("pools", "errors"),
    [("{main: {force: true}}", 0), ("{mian: {}}", 1), ("{main: {max_surge: 1}}", 1), ("{main: {}, empty: {}}", 0)],
)
def test_a_node_pool_is_wrong_unless_it_may_be_scaled_to_zero(load, pools, errors):
    profile = load(f"node_pools: {pools}")
    scope = selectors.PolicyScope.of(profile, {"": snapshot(*CLUSTER, live=True)})
    assert sum(selector.is_conclusive for selector in selectors.unmatched_selectors(profile, scope)) == errors


@pytest.mark.parametrize(
    "tiers",
    [
        "critical: {max_outage: 0s}",
        "critical: {match: []}",
        "gold: {survive: [zone]}",
        "single-pod: {match: [], max_outage: 0s}",
        "standard: {max_outage: 0s, survive: []}",
        "best-effort: {match: [shop/web], max_outage: 0s}",
        "standard: {survive: []}, critical: {match: [shop/web]}",
    ],
)
def test_a_tier_without_members_or_scenarios_is_refused(tmp_path, tiers):
    result = audit(tmp_path, {"web.yaml": ROBUST, "evenkeel.yaml": f"tiers: {{{tiers}}}"})
    assert (result.exit_code, "evenkeel.yaml:1: the tier" in result.output) == (4, True)


@pytest.mark.parametrize(
    "tiers",
    [
        "best-effort: {match: []}, single-pod: {max_outage: 15m, match: []}",
        "standard: {max_outage: 5s}, best-effort: {match: [shop/web]}",
        "standard: {max_outage: 5s, survive: []}, gold: {match: [shop/web], survive: [pod]}",
        "standard: {survive: []}",
    ],
)
def test_what_init_writes_and_what_another_tier_inherits_is_accepted(load, tiers):
    assert load(f"tiers: {{{tiers}}}").tiers
