"""One whole experiment against a simulated cluster: what is done, in which order, and what comes out."""

from __future__ import annotations

import time
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest

from evenkeel.chaos import runner
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.faults.pods import pod_kill
from evenkeel.chaos.procedure import baseline
from evenkeel.chaos.result import Result
from evenkeel.chaos.settings import Settings
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.rest import RestError
from evenkeel.safety.journal import Journal
from evenkeel.safety.state import journal_paths
from tests.chaos.fake_api import PODS, RUN_LEASE, WRITES, FakeApi
from tests.chaos.running import Run


@pytest.fixture
def quick_proof(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_kill.PodKill, "proof_within_s", 0.5)


def broken(api: FakeApi) -> list[str]:
    """Requests that changed something that is not Evenkeel's own."""
    return [c for c in api.changed if "/namespaces/evenkeel" not in c and c != "POST /api/v1/namespaces"]


def undone(api: FakeApi, settings: Settings) -> bool:
    """Nothing is left once the run is over: no Lease, no writes, no namespace, no pending entry."""
    kept = [path for path in api.objects if path.startswith(WRITES)]
    runner.leave(settings)
    if kept or "/api/v1/namespaces/evenkeel" in api.objects:
        return False
    left = [p for p in api.objects if p.startswith((RUN_LEASE, WRITES))]
    return not left and not any(Journal(path).pending() for path in journal_paths())


def test_a_proven_fault_within_its_budgets_passes_and_leaves_nothing_behind(api: FakeApi, settings: Settings) -> None:
    result = runner.run("pod-kill", settings)
    assert (result.verdict, result.fault, result.driver) == ("pass", "F-01", "any"), result.reason
    assert result.proof.proven
    assert result.proof.after == {"UID of web-0": "gone"}
    last = result.phases[-1]
    assert (last.kind, last.what) == ("recovered", "as many replicas are Ready as before")
    assert {t.name for t in result.targets} == {"api-read", "api-read-reused", "api-write", "app", "app-reused"}
    assert all(t.requests > 10 and t.failed == 0 and t.timeline for t in result.targets)
    assert {c.name: c.verdict for c in result.checks} == {"acknowledged-writes": "pass", "replacement-ready": "pass"}
    assert undone(api, settings)
    assert broken(api) == [f"DELETE {PODS}/web-0"]


def test_the_instants_of_an_experiment_are_in_order(settings: Settings) -> None:
    result = runner.run("pod-kill", settings)
    instants = [result.started, result.injected, result.proven, result.healed, result.finished]
    assert None not in instants
    assert instants == sorted(instants, key=str)


def test_an_outage_longer_than_its_budget_fails_with_the_measured_figure(api: FakeApi, settings: Settings) -> None:
    api.app_outage_s = 1.0
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    [app] = [t for t in result.targets if t.name == "app"]
    assert abs(app.longest_outage_s - 1.0) <= app.error_bar_s + 0.1
    assert f"app: longest outage {app.longest_outage_s:.2f} s" in result.reason
    assert any(p.what == "app answers again" for p in result.phases)


def test_an_outage_says_when_its_budget_is_the_default(api: FakeApi, settings: Settings, tmp_path: Path) -> None:
    """A budget for `application` has no effect, because the target is called `app`."""
    profile = tmp_path / "misnamed.yaml"
    profile.write_text(
        "recovery_budget_s: 0.3\nbudgets: {F-01: {application: 60}}\ndisruption: {contexts: ['*'], namespaces: ['*']}"
    )
    api.app_outage_s = 1.0
    result = runner.run("pod-kill", msgspec.structs.replace(settings, profile=str(profile)))
    assert "budget 0.3 s (recovery_budget_s: the profile has no budgets.F-01.app)" in result.reason


def test_a_replacement_that_nobody_looked_for_is_unknown(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    look = ExperimentContext.app_pods

    def until_the_injection(context: ExperimentContext, selector: LabelSelector | None = None) -> list[Pod]:
        if f"DELETE {PODS}/web-0" in api.changed:
            raise RestError("GET pods: no answer")
        return look(context, selector)

    monkeypatch.setattr(ExperimentContext, "app_pods", until_the_injection)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert "not seen: as many replicas are Ready as before, but pods were last read" in result.reason
    assert "GET pods: no answer" in result.reason


def sets_up_with_an_outage(monkeypatch: pytest.MonkeyPatch, api: FakeApi, lasts_s: float) -> None:
    def set_up(fault: pod_kill.PodKill, context: ExperimentContext, victim: Victim) -> None:
        api.app_back = time.monotonic() + lasts_s
        time.sleep(0.3)

    monkeypatch.setattr(pod_kill.PodKill, "set_up", set_up)


def test_what_fails_while_a_fault_is_set_up_is_not_the_faults(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    sets_up_with_an_outage(monkeypatch, api, 1.0)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    [app] = [t for t in result.targets if t.name == "app"]
    assert (app.failed, app.windows) == (0, [])


def test_nothing_is_broken_where_its_set_up_leaves_no_baseline(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    sets_up_with_an_outage(monkeypatch, api, 60.0)
    monkeypatch.setattr(baseline, "PATIENCE_S", 1.0)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "no baseline: timed out after 1 s" in result.reason
    assert "without a failed probe; nothing was changed (app" in result.reason
    assert "failed, most of them: status 503" in result.reason
    assert broken(api) == []


def test_the_application_is_asked_as_often_as_it_can_bear(api: FakeApi, settings: Settings) -> None:
    result = runner.run("pod-kill", msgspec.structs.replace(settings, app_rate=5))
    asked = {target.name: target.requests for target in result.targets}
    assert result.verdict == "pass", result.reason
    assert 0 < 3 * asked["app"] < asked["api-read"]


def test_a_fault_that_can_not_be_proven_is_unknown_however_well_it_went(
    api: FakeApi, settings: Settings, quick_proof: None
) -> None:
    api.deaf = True
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert not result.proof.proven
    assert "the fault is not proven to have happened" in result.reason
    assert undone(api, settings)


def test_a_lost_acknowledged_write_fails_the_experiment(api: FakeApi, settings: Settings) -> None:
    api.loses_writes = True
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    assert "acknowledged but lost" in result.reason


def test_a_cluster_that_does_not_get_healthy_again_fails(api: FakeApi, settings: Settings) -> None:
    api.replaces_pods = False
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    assert "waiting for a healthy cluster" in result.reason
    assert "3 of 4 replicas Ready" in result.reason
    assert result.healthy is None
    assert undone(api, settings)


def test_a_cluster_that_is_not_steady_is_not_broken(api: FakeApi, settings: Settings) -> None:
    del api.objects[f"{PODS}/web-3"]
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "3 of 4 replicas Ready" in result.reason
    assert broken(api) == []
    assert undone(api, settings)


def refused(api: FakeApi, settings: Settings) -> Result:
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert broken(api) == []
    return result


def test_a_node_not_ready_is_a_reason_not_to_start(api: FakeApi, settings: Settings) -> None:
    api.objects["/api/v1/nodes/worker-2"]["status"]["conditions"][0]["status"] = "Unknown"
    assert "Node worker-2: not Ready" in refused(api, settings).reason
    assert api.changed == []


def test_a_missing_permission_is_found_before_anything_is_changed(api: FakeApi, settings: Settings) -> None:
    api.forbidden = {"delete pods"}
    assert "may not delete pods" in refused(api, settings).reason
    assert api.changed == []


def test_a_context_that_was_not_named_is_not_broken(api: FakeApi, settings: Settings) -> None:
    settings = msgspec.structs.replace(settings, confirmed=False)
    said = refused(api, settings).reason
    assert "context fake" in said
    assert "--context" in said
    assert api.changed == []


def test_an_exhausted_disruption_budget_is_a_reason_not_to_kill(api: FakeApi, settings: Settings) -> None:
    api.disruptions_allowed = 0
    assert "PodDisruptionBudget reference/web: allows 0 disruption(s)" in refused(api, settings).reason
    assert undone(api, settings)


def test_a_run_in_progress_is_a_reason_not_to_start(api: FakeApi, settings: Settings) -> None:
    now = datetime.now(UTC).isoformat()
    spec = {"holderIdentity": "somebody else", "leaseDurationSeconds": 60, "acquireTime": now, "renewTime": now}
    api.objects[f"{RUN_LEASE}/evenkeel-run"] = {"metadata": {"name": "evenkeel-run"}, "spec": spec}
    said = f"another run is at work in this cluster: somebody else, since {now[:19]} UTC"
    assert said in refused(api, settings).reason
    assert api.objects[f"{RUN_LEASE}/evenkeel-run"]["spec"] == spec


def test_the_lease_of_a_run_long_dead_is_taken_over(api: FakeApi, settings: Settings) -> None:
    spec = {"holderIdentity": "the dead", "leaseDurationSeconds": 60, "renewTime": "2001-01-01T00:00:00Z"}
    api.objects[f"{RUN_LEASE}/evenkeel-run"] = {"metadata": {"name": "evenkeel-run", "uid": "u"}, "spec": spec}
    assert runner.run("pod-kill", settings).verdict == "pass"
    assert undone(api, settings)


def test_a_fault_the_cluster_has_no_driver_for_is_not_applicable_with_the_reason(
    api: FakeApi, settings: Settings
) -> None:
    result = runner.run("master-power-cut", settings)
    assert result.verdict == "not-applicable"
    assert "node-power" in result.reason
    assert "nothing is known that switches its nodes" in result.reason
    assert api.changed == []


def test_without_permission_to_disrupt_nothing_is_even_asked(api: FakeApi, settings: Settings) -> None:
    with pytest.raises(runner.UsageError, match="--allow-disruption"):
        runner.run("pod-kill", msgspec.structs.replace(settings, allow_disruption=False))
    assert api.changed == []


def test_a_dry_run_names_the_object_and_changes_nothing(api: FakeApi, settings: Settings) -> None:
    plan = runner.plan("F-01", msgspec.structs.replace(settings, allow_disruption=False))
    assert "Pod reference/web-0" in plan.would
    assert plan.refusals == []
    assert api.changed == []


def test_no_token_and_no_password_is_in_a_file_or_in_the_result(
    api: FakeApi, settings: Settings, tmp_path: Path
) -> None:
    address = api.url.replace("http://", "http://ann:s3cr3t-word@")
    settings = msgspec.structs.replace(settings, app_url=f"{address}/healthz?key=s3cr3t-query")
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    assert b"s3cr3t" not in msgspec.json.encode(result)
    files = [p for folder in ("run", "state") for p in (tmp_path / folder).rglob("*") if p.is_file()]
    assert len(files) >= 3
    assert not [p for p in files if b"s3cr3t" in p.read_bytes()]


def test_the_result_has_the_shape_of_run_json(settings: Settings) -> None:
    model = pytest.importorskip("evenkeel.result.model")
    said = msgspec.json.decode(msgspec.json.encode(runner.run("pod-kill", settings)))
    read = msgspec.convert(said, model.Experiment)
    assert msgspec.to_builtins(read).keys() >= said.keys()


def test_a_fault_of_pods_loads_no_official_client(api: FakeApi, quick: Path, tmp_path: Path) -> None:
    """Importing it takes longer than reading a small cluster."""
    run = Run(api, quick, tmp_path, environment={"PYTHONPROFILEIMPORTTIME": "1"})
    try:
        run.until_broken()
    finally:
        run.close()
    assert "evenkeel.prober.config" in run.said, "the interpreter lists its imports"
    assert "kubernetes.client" not in run.said
