"""`evenkeel run` end to end on the lab: audit, fault injection, measurement, rollback and report."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from evenkeel.chaos.experiment.measuring.cluster_probes import LIGHT_API_PROBE_INTERVAL_S
from evenkeel.chaos.faults import catalogue
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab import condition, killing
from tests.lab.waiting import wait

pytestmark = pytest.mark.lab

FAULTS = ("F-01", "F-10", "F-11", "F-12")
RECOVERIES = tuple(fault.replace("F-", "REC-") for fault in FAULTS)
FIRST = (
    *("SYS-01", "SYS-02", "SYS-03", "SYS-05", "SYS-06", "SYS-08", "SYS-09", "SYS-10", "SYS-19", "SYS-25"),
    *("APP-01", "APP-02", "APP-04", "APP-09", "APP-12", "APP-13", "APP-17", "ACC-01", "ACC-02"),
)
# Budgets are the report's to judge, on a machine that does nothing else. A test machine may be busy: beyond this much
# more than the budget, an outage is no noise. Where every process waited for a processor nine tenths of the time, etcd
# changed its leader, and the API took no writes for 5.9 s.
BUSY_HOST_MARGIN_S = 10.0


def settled(lab: Lab) -> None:
    """Wait until earlier tests have no more effect on the lab, because the audit would report it."""
    killing.steady(lab)
    rest, control_planes = Rest.for_cluster(lab), sum(node.role == "control-plane" for node in lab.nodes())

    def whole() -> bool:
        static = rest.items("/api/v1/pods", Pod, {"labelSelector": "tier=control-plane"})
        return not condition.terminating_namespaces(rest) and sum(pod.ready for pod in static) == 4 * control_planes

    wait("every control plane has its four pods Ready, and no namespace is being deleted", whole, 120)


def is_only_late_on_a_starved_host(experiment: dict[str, Any]) -> bool:
    """Return whether every `unknown` is a measured duration that missed its limit while the host was starved."""
    checks = [check for check in experiment["checks"] if check["judged"] and check["verdict"] == "unknown"]
    targets = [t for t in experiment["targets"] if t["budget_s"] is not None and t["verdict"] == "unknown"]
    return (
        bool(experiment["starvation"] and (checks or targets))
        and all(c["seconds"] is not None and c["seconds"] <= c["budget_s"] + BUSY_HOST_MARGIN_S for c in checks)
        and all(target["reason"].startswith("out for") for target in targets)
    )


@pytest.fixture(scope="module")
def directory(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The run's directory. Its exit code is judged by what it says: 0 nothing failed, 1 a control did.

    It is 5 if a fault has no verdict, which a test below accepts only on a starved host.
    """
    settled(lab)
    where = tmp_path_factory.mktemp("run")
    command = [sys.executable, "-m", "evenkeel", "run", "--cluster=lab", "--allow-disruption", f"--run-dir={where}"]
    selected = ",".join((*FIRST, *RECOVERIES))
    done = subprocess.run(
        [*command, f"--controls={selected}"], capture_output=True, text=True, timeout=900, check=False
    )
    assert done.returncode in (0, 1, 5), done.stdout + done.stderr
    return where


@pytest.fixture(scope="module")
def run(directory: Path) -> dict[str, Any]:
    return dict(json.loads((directory / "run.json").read_text()))


def test_report_describes_the_cluster(run: dict[str, Any]) -> None:
    assert run["schema"] == "evenkeel.run/v1"
    assert run["state"] == "finished"
    assert len(run["cluster"]["nodes"]) == 6
    assert run["profile"]["name"] == "lab"


@pytest.mark.parametrize("control", FIRST)
def test_lab_passes_the_basic_controls(run: dict[str, Any], control: str) -> None:
    outcome = next(c for c in run["controls"] if c["id"] == control)
    assert outcome["verdict"] == "pass", outcome["findings"] or outcome["reason"]


@pytest.mark.parametrize("fault", FAULTS)
def test_the_fault_is_proven_healed_and_measured(lab: Lab, run: dict[str, Any], fault: str) -> None:
    experiment = next(e for e in run["experiments"] if e["fault"] == fault)
    assert experiment["proof"]["proven"], experiment["reason"]
    assert experiment["verdict"] in ("pass", "fail") or is_only_late_on_a_starved_host(experiment), experiment["reason"]
    assert experiment["injected"] < experiment["healed"] <= experiment["healthy"]
    is_light = not catalogue.fault(fault).control_plane_variants
    timing = catalogue.default_experiment(catalogue.fault(fault))
    for target in experiment["targets"]:
        is_rare = is_light and target["kind"].startswith("api-")
        interval_s = LIGHT_API_PROBE_INTERVAL_S if is_rare else lab.costly_probe_interval_s
        assert target["requests"] >= (timing.baseline_s + timing.observe_s[0]) / interval_s


@pytest.mark.parametrize("fault", FAULTS)
def test_no_outage_greatly_exceeds_its_recovery_objective(run: dict[str, Any], fault: str) -> None:
    experiment = next(e for e in run["experiments"] if e["fault"] == fault)
    for target in experiment["targets"]:
        if target["budget_s"] is not None:
            assert target["longest_outage_s"] - target["error_bar_s"] <= target["budget_s"] + BUSY_HOST_MARGIN_S, (
                target["name"]
            )


@pytest.mark.parametrize("fault", FAULTS)
def test_prometheus_corroborates_the_recovery_at_scrape_resolution(run: dict[str, Any], fault: str) -> None:
    experiment = next(e for e in run["experiments"] if e["fault"] == fault)
    statements = {s["name"]: s for s in experiment["corroboration"]["statements"]}
    assert {
        "targets",
        "readiness",
        "errors of the application",
        "errors of the API",
        "etcd leader",
    } <= statements.keys()
    for name in ("targets", "readiness", "etcd leader"):
        assert statements[name]["verdict"] == "pass", statements[name]["message"]
        assert statements[name]["resolution_s"] >= 2.0
    if fault == "F-10":
        assert statements["targets"]["lost_s"] is not None
        assert {leader["component"] for leader in experiment["leaders"]} >= {"etcd", "kube-scheduler"}


def test_the_application_is_tested_and_not_only_reachable(run: dict[str, Any]) -> None:
    assert [(service["name"], service["evidence"]) for service in run["services"]] == [("reference/web", "tested")]


def test_no_acknowledged_write_is_lost(run: dict[str, Any]) -> None:
    kept = [c for e in run["experiments"] for c in e["checks"] if c["name"] == "acknowledged-writes"]
    assert kept
    assert all(c["verdict"] == "pass" for c in kept), kept


def test_every_report_format_is_written_and_readable(directory: Path, run: dict[str, Any]) -> None:
    suite = ElementTree.parse(directory / "junit.xml").getroot()  # written by the run just now
    names = {case.get("name", "").partition(" ")[0] for case in suite.iter("testcase")}
    assert names >= {control["id"] for control in run["controls"] if control["verdict"] != "not-applicable"} | {*FAULTS}
    page = (directory / "report.html").read_text()
    assert all(fault in page for fault in FAULTS)
    assert "<svg" in page
    assert list((directory / "allure-results").glob("*-result.json"))


def test_all_nodes_are_powered_on_after_the_run(lab: Lab, run: dict[str, Any]) -> None:
    assert all(n.power == "on" for n in lab.nodes())
