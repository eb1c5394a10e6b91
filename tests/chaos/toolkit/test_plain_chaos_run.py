"""The experiment files are valid for Chaos Toolkit: plain `chaos run` runs them with the same safeguards."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from chaoslib.experiment import ensure_experiment_is_valid

from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.files import custom
from evenkeel.chaos.faults.toolkit.shipped import format_selector
from evenkeel.chaos.safety.journal import Journal
from evenkeel.kube.objects.pod import LabelSelector, Requirement
from tests.chaos.fake_api import PODS, RUN_LEASE, TEMPLATE, WRITES, FakeApi, pod
from tests.chaos.shipped_files import FILES, quick_copy

pytestmark = pytest.mark.integration(waits=True)

REPLICAS_ARE_READY = {"application-replicas-are-running": True, "application-replicas-are-ready": True}


ROOT = Path(__file__).resolve().parents[3]
CHAOS = Path(sys.executable).with_name("chaos")


@pytest.mark.parametrize("path", FILES.values(), ids=lambda p: p.stem)
def test_every_experiment_file_is_short_and_valid_and_has_a_known_target(path: Path) -> None:
    before, _, rest = path.read_text().partition("steady-state-hypothesis:\n")
    probes, method, after = rest.partition("method:\n")
    parsed, fault = custom.read(path)
    assert (probes + after).count("module: chaosk8s.") == (
        1 if fault.hits_only_pods and not fault.toolkit_action else 2
    )
    assert len((before + method + after).splitlines()) <= 20
    ensure_experiment_is_valid(yaml.safe_load(path.read_text()))
    assert parsed.variant in fault.variants
    assert parsed == catalogue.default_experiment(fault)
    assert f"{{fault: {path.stem}, " in rest


class ChaosRun:
    """`chaos run` of one quick experiment file against the simulated cluster."""

    def __init__(self, api: FakeApi, file: Path, folder: Path, state: Path, allowed: bool, **variables: str) -> None:
        self.api = api
        self.folder = folder
        self.state = state
        environment = {
            **{k: v for k, v in os.environ.items() if not k.startswith("EVENKEEL_")},
            "KUBECONFIG": str(api.kubeconfig(folder)),
            "EVENKEEL_CONTEXT": "fake",
            "EVENKEEL_PROFILE": "lab",
            "EVENKEEL_STATE": str(state),
            "EVENKEEL_APP_URL": f"{api.url}/healthz",
            "PYTHONPATH": str(ROOT),
            **variables,
        }
        if allowed:
            environment["EVENKEEL_ALLOW_DISRUPTION"] = "yes"
        self.process = subprocess.Popen(
            [CHAOS, "--no-version-check", "--no-log-file", "run", file],
            cwd=folder,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

    def wait_until(self, request: str, within_s: float = 20.0) -> None:
        """Wait for a request to the API."""
        deadline = time.monotonic() + within_s
        while request not in self.api.changed:
            assert time.monotonic() < deadline, f"{request} was not seen within {within_s} s: {self.api.changed[-3:]}"
            time.sleep(0.01)

    def end(self) -> tuple[int, str]:
        """Wait for the process, and return its exit code and output."""
        output, _ = self.process.communicate(timeout=60)
        return self.process.returncode, output

    def leftovers(self) -> list[str]:
        return [p for p in self.api.objects if p.startswith((RUN_LEASE, WRITES))]

    def is_cleaned_up(self, within_s: float = 10.0) -> bool:
        """Whether nothing is left, neither in the cluster nor in the journal."""
        deadline = time.monotonic() + within_s
        while time.monotonic() < deadline:
            journals = [Journal(p) for p in (self.state / "undo").glob("*.jsonl")]
            if journals and not self.leftovers() and not any(j.pending() for j in journals):
                return True
            time.sleep(0.05)
        return False


@pytest.fixture
def chaos_run(api: FakeApi, state: Path, tmp_path: Path) -> Iterator[type[ChaosRun]]:
    runs: list[ChaosRun] = []

    class TrackedRun(ChaosRun):
        def __init__(self, name: str = "pod-kill", allowed: bool = True, **variables: str) -> None:
            super().__init__(api, quick_copy(name, tmp_path), tmp_path, state, allowed, **variables)
            runs.append(self)

    yield TrackedRun  # type: ignore[misc]
    for run in runs:
        if run.process.poll() is None:
            run.process.kill()
        run.process.communicate()


def test_run_without_allow_disruption_exits_with_4_and_changes_nothing(chaos_run: type, api: FakeApi) -> None:
    code, output = chaos_run(allowed=False).end()
    assert code == 4
    assert "EVENKEEL_ALLOW_DISRUPTION=yes" in output
    assert api.changed == []


@pytest.mark.rerun_if_cpu_starved(reason="expects a PASS, which needs outages and recovery times within their limits")
def test_chaos_toolkit_journal_contains_the_result(chaos_run: type, api: FakeApi, tmp_path: Path) -> None:
    code, output = chaos_run().end()
    assert code == 0, output
    journal = json.loads((tmp_path / "journal.json").read_text())
    assert journal["evenkeel"]["verdict"] == "pass"
    assert f"DELETE {PODS}/web-0" in api.changed


def test_an_action_of_chaostoolkit_kubernetes_is_guarded_too(chaos_run: type, api: FakeApi, tmp_path: Path) -> None:
    assert (chaos_run("terminate-pods", allowed=False).end()[0], api.changed) == (4, [])
    api.disruptions_allowed = 0
    code, output = chaos_run("terminate-pods").end()
    result = json.loads((tmp_path / "journal.json").read_text())["evenkeel"]
    assert (code, result["fault"], result["verdict"]) == (1, "F-60", "unknown"), output
    assert "PodDisruptionBudget reference/web" in result["reason"]
    assert not [change for change in api.changed if PODS in change]


def probe_results(folder: Path, moment: str) -> dict[str, bool]:
    """Return whether each probe of the hypothesis was within its tolerance, "before" or "after" the method."""
    probes = json.loads((folder / "journal.json").read_text())["steady_states"][moment]["probes"]
    assert all(probe["status"] == "succeeded" for probe in probes), probes
    return {probe["activity"]["name"]: probe["tolerance_met"] for probe in probes}


@pytest.mark.rerun_if_cpu_starved(reason="expects a PASS, which needs outages and recovery times within their limits")
def test_the_hypothesis_probes_the_cluster_of_the_fault_and_not_the_current_context(
    chaos_run: type, api: FakeApi, tmp_path: Path
) -> None:
    with FakeApi() as production:
        config = json.loads(api.kubeconfig(tmp_path).read_text())
        config["clusters"].append({"name": "production", "cluster": {"server": production.url}})
        config["contexts"].append({"name": "production", "context": {"cluster": "production", "user": "fake"}})
        kubeconfig = tmp_path / "two-contexts"
        kubeconfig.write_text(json.dumps(config | {"current-context": "production"}))
        variables = {"KUBECONFIG": str(kubeconfig), "KUBERNETES_CONTEXT": "production"}
        code, output = chaos_run(**variables).end()
        assert code == 0, output
        for moment in ("before", "after"):
            assert probe_results(tmp_path, moment) == REPLICAS_ARE_READY
        assert "s3cr3t" not in (tmp_path / "journal.json").read_text()

        code, output = chaos_run(**variables, EVENKEEL_CONTEXT="misspelled").end()
        assert code == 1
        assert "the steady-state hypothesis can't be evaluated" in output
        assert production.callers == set()


def test_a_missing_replica_fails_the_hypothesis_before_the_fault(chaos_run: type, api: FakeApi, tmp_path: Path) -> None:
    api.objects[f"{PODS}/web-3"]["status"]["phase"] = "Pending"
    code, _ = chaos_run().end()
    assert (code, api.changed) == (1, [])
    assert probe_results(tmp_path, "before") == {"application-replicas-are-running": False}


def test_a_node_that_is_not_ready_fails_the_hypothesis_of_a_drain(
    chaos_run: type, api: FakeApi, tmp_path: Path
) -> None:
    api.objects["/api/v1/nodes/worker-1"]["status"]["conditions"][0]["status"] = "Unknown"
    code, _ = chaos_run("node-drain").end()
    assert (code, api.changed) == (1, [])
    assert probe_results(tmp_path, "before")["nodes-are-ready"] is False


def test_the_hypothesis_follows_a_stateful_set_and_omits_nodes_when_confined(
    chaos_run: type, api: FakeApi, tmp_path: Path
) -> None:
    api.objects["/apis/apps/v1/namespaces/shop/statefulsets/db"] = {
        "metadata": {"name": "db"},
        "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "db"}}, "template": TEMPLATE},
    }
    api.objects["/api/v1/namespaces/shop"] = {"metadata": {"name": "shop"}}
    member = api.objects["/api/v1/namespaces/shop/pods/db-0"] = pod("shop", "db-0", "worker-1")
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db", "controller": True}
    member["metadata"]["ownerReferences"] = [owner]
    _, output = chaos_run("node-drain", EVENKEEL_APP="statefulset/shop/db", EVENKEEL_NAMESPACE="shop").end()
    assert "Steady state hypothesis is met" in output, output
    assert probe_results(tmp_path, "before") == REPLICAS_ARE_READY
    assert ("GET", PODS) not in api.requests


def test_the_pod_probe_gets_every_part_of_a_label_selector() -> None:
    expressions = [
        Requirement(key="tier", operator="In", values=["a", "b"]),
        Requirement(key="track", operator="NotIn", values=["canary"]),
        Requirement(key="team", operator="Exists"),
        Requirement(key="debug", operator="DoesNotExist"),
    ]
    selector = LabelSelector(match_labels={"app": "web"}, match_expressions=expressions)
    assert format_selector(selector) == "app=web,tier in (a,b),track notin (canary),team,!debug"


def test_missed_limit_is_a_deviation_and_exit_code_1(chaos_run: type, api: FakeApi, tmp_path: Path) -> None:
    api.app_outage_s = 1.0
    code, _ = chaos_run().end()
    journal = json.loads((tmp_path / "journal.json").read_text())
    assert (code, journal["deviated"], journal["evenkeel"]["verdict"]) == (1, True, "fail")


def test_watchdog_rolls_back_when_chaos_run_is_killed(chaos_run: type) -> None:
    run = chaos_run()
    run.wait_until(f"DELETE {PODS}/web-0")
    os.kill(run.process.pid, signal.SIGKILL)
    assert run.is_cleaned_up()
    [log] = (run.state / "undo").glob("*.watchdog.log")
    assert "the runner died" in log.read_text()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_chaos_run_is_rolled_back_after_a_signal(chaos_run: type, number: signal.Signals) -> None:
    run = chaos_run()
    run.wait_until(f"DELETE {PODS}/web-0")
    os.kill(run.process.pid, number)
    run.end()
    assert run.is_cleaned_up()
