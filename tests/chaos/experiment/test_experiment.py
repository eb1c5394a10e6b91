"""Whole experiments against the fake API server: their requests, the order of their phases, and their results."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import baseline
from evenkeel.chaos.faults.pods import pod_kill
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Result
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.state import journal_paths
from evenkeel.kube.objects.pod import LabelSelector, Pod
from evenkeel.kube.rest import RestError
from tests.chaos.fake_api import PODS, RUN_LEASE, WRITES, FakeApi
from tests.chaos.run_process import Run

pytestmark = pytest.mark.integration(simulated=True)


@pytest.fixture
def short_verify_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_kill.PodKill, "timing", replace(pod_kill.PodKill.timing, verify_timeout_s=0.5))


def disruptive_requests(api: FakeApi) -> list[str]:
    """Return the requests that changed objects other than Evenkeel's own."""
    return [c for c in api.changed if "/namespaces/evenkeel" not in c and c != "POST /api/v1/namespaces"]


def is_cleaned_up(api: FakeApi, settings: Settings) -> bool:
    """Clean up, and return whether no Lease, test write, namespace or pending journal entry is left."""
    writes = [path for path in api.objects if path.startswith(WRITES)]
    runner.clean_up(settings)
    if writes or "/api/v1/namespaces/evenkeel" in api.objects:
        return False
    leftovers = [p for p in api.objects if p.startswith((RUN_LEASE, WRITES))]
    return not leftovers and not any(Journal(path).pending() for path in journal_paths())


def test_verified_fault_within_its_limits_passes_and_leaves_nothing_behind(api: FakeApi, settings: Settings) -> None:
    result = runner.run("pod-kill", settings)
    assert (result.verdict, result.fault, result.driver) == ("pass", "F-01", "any"), result.reason
    assert result.proof.proven
    assert result.proof.after == {"UID of web-0": "gone"}
    last = result.phases[-1]
    assert (last.kind, last.what) == ("recovered", "as many replicas are Ready as before")
    assert {t.name for t in result.targets} == {"api-read", "api-read-reused", "api-write", "app", "app-reused"}
    assert all(t.requests and t.failed == 0 and t.timeline for t in result.targets)
    requests = {request.name: request.requests for request in result.targets}
    assert requests["app"] > max(10, 4 * requests["api-read"]), "a killed pod is no reason to load the API server"
    assert {c.name: c.verdict for c in result.checks} == {"acknowledged-writes": "pass", "replacement-ready": "pass"}
    assert is_cleaned_up(api, settings)
    assert disruptive_requests(api) == [f"DELETE {PODS}/web-0"]


def test_timestamps_of_an_experiment_are_in_order(settings: Settings) -> None:
    result = runner.run("pod-kill", settings)
    instants = [result.started, result.injected, result.proven, result.healed, result.finished]
    assert None not in instants
    assert instants == sorted(instants, key=str)


def test_outage_over_the_limit_fails_with_the_measured_duration(api: FakeApi, settings: Settings) -> None:
    api.app_outage_s = 1.0
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    [app] = [t for t in result.targets if t.name == "app"]
    assert abs(app.longest_outage_s - 1.0) <= app.error_bar_s + 0.1
    assert f"app: longest outage {app.longest_outage_s:.2f} s" in result.reason
    assert any(p.what == "app responds again" for p in result.phases)


def test_reason_says_when_the_outage_limit_is_the_default(api: FakeApi, settings: Settings, tmp_path: Path) -> None:
    policy = tmp_path / "policy.yaml"
    policy.write_text(
        "recovery_budget_s: 0.3\nbudgets: {F-01: {dns: 60}}\ndisruption: {contexts: ['*'], namespaces: ['*']}"
    )
    api.app_outage_s = 1.0
    result = runner.run("pod-kill", msgspec.structs.replace(settings, profile="", policy=str(policy)))
    assert "limit 0.3 s (recovery_budget_s: the policy has no budgets.F-01.app)" in result.reason


def test_replacement_is_unknown_when_pods_cannot_be_listed(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    app_pods = ExperimentContext.app_pods

    def until_the_injection(context: ExperimentContext, selector: LabelSelector | None = None) -> list[Pod]:
        if f"DELETE {PODS}/web-0" in api.changed:
            raise RestError("GET pods: no answer")
        return app_pods(context, selector)

    monkeypatch.setattr(ExperimentContext, "app_pods", until_the_injection)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert "not seen: as many replicas are Ready as before, but pods were last read" in result.reason
    assert "GET pods: no answer" in result.reason


def cause_outage_during_setup(monkeypatch: pytest.MonkeyPatch, api: FakeApi, lasts_s: float) -> None:
    def set_up(context: ExperimentContext, victim: Victim) -> None:
        api.app_recovers_at = clock.now() + lasts_s
        clock.sleep(0.3)

    monkeypatch.setattr(pod_kill.PodKill, "requirements", replace(pod_kill.PodKill.requirements, setup=set_up))


def test_failures_during_setup_are_not_attributed_to_the_fault(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    cause_outage_during_setup(monkeypatch, api, 1.0)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "pass", result.reason
    [app] = [t for t in result.targets if t.name == "app"]
    assert (app.failed, app.outage_windows) == (0, [])


def test_fault_is_not_injected_without_a_baseline_after_setup(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    cause_outage_during_setup(monkeypatch, api, 60.0)
    monkeypatch.setattr(baseline, "TIMEOUT_S", 3.0)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "no baseline: timed out after 3 s" in result.reason
    assert "without a failed probe; nothing was changed (app" in result.reason
    assert "failed, most of them: status 503" in result.reason
    assert disruptive_requests(api) == []


def test_app_rate_limits_the_probes_of_the_application(api: FakeApi, settings: Settings) -> None:
    result = runner.run("pod-kill", msgspec.structs.replace(settings, app_rate=5))
    requests = {request.name: request.requests for request in result.targets}
    assert result.verdict == "pass", result.reason
    assert 0 < requests["app"] < 3 * requests["api-read"]  # by default there are eight times as many


def test_unverified_injection_makes_the_verdict_unknown(
    api: FakeApi, settings: Settings, short_verify_timeout: None
) -> None:
    api.ignores_pod_deletion = True
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert not result.proof.proven
    assert "the fault is not proven to have happened" in result.reason
    assert is_cleaned_up(api, settings)


def test_a_lost_acknowledged_write_fails_the_experiment(api: FakeApi, settings: Settings) -> None:
    api.loses_writes = True
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    assert "acknowledged but lost" in result.reason


def test_experiment_fails_when_the_cluster_does_not_recover(api: FakeApi, settings: Settings) -> None:
    api.replaces_pods = False
    result = runner.run("pod-kill", settings)
    assert result.verdict == "fail"
    assert "waiting for a healthy cluster" in result.reason
    assert "3 of 4 replicas Ready" in result.reason
    assert result.healthy is None
    assert is_cleaned_up(api, settings)


def test_fault_is_not_injected_without_a_steady_state(api: FakeApi, settings: Settings) -> None:
    del api.objects[f"{PODS}/web-3"]
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "3 of 4 replicas Ready" in result.reason
    assert disruptive_requests(api) == []
    assert is_cleaned_up(api, settings)


def run_refused(api: FakeApi, settings: Settings) -> Result:
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert disruptive_requests(api) == []
    return result


def test_a_drain_is_refused_when_a_node_is_not_ready(api: FakeApi, settings: Settings) -> None:
    api.objects["/api/v1/nodes/worker-2"]["status"]["conditions"][0]["status"] = "Unknown"
    assert "Node worker-2: not Ready" in runner.run("node-drain", settings).reason
    assert api.changed == []


def test_a_missing_permission_is_found_before_anything_is_changed(api: FakeApi, settings: Settings) -> None:
    api.forbidden = {"delete pods"}
    assert "may not delete pods" in run_refused(api, settings).reason
    assert api.changed == []


def test_fault_is_refused_in_a_context_that_was_not_named(api: FakeApi, settings: Settings) -> None:
    settings = msgspec.structs.replace(settings, context_named_by_user=False)
    message = run_refused(api, settings).reason
    assert "context fake" in message
    assert "--context" in message
    assert api.changed == []


def test_pod_kill_is_refused_when_the_pdb_allows_no_disruption(api: FakeApi, settings: Settings) -> None:
    api.disruptions_allowed = 0
    assert "PodDisruptionBudget reference/web: allows 0 disruption(s)" in run_refused(api, settings).reason
    assert is_cleaned_up(api, settings)


def test_fault_is_refused_while_another_run_holds_the_lease(api: FakeApi, settings: Settings) -> None:
    now = datetime.fromtimestamp(clock.unix_time(), UTC).isoformat()
    spec = {"holderIdentity": "somebody else", "leaseDurationSeconds": 60, "acquireTime": now, "renewTime": now}
    api.objects[f"{RUN_LEASE}/evenkeel-run"] = {"metadata": {"name": "evenkeel-run"}, "spec": spec}
    message = f"another run is in progress in this cluster: somebody else, since {now[:19]} UTC"
    assert message in run_refused(api, settings).reason
    assert api.objects[f"{RUN_LEASE}/evenkeel-run"]["spec"] == spec


def test_expired_lease_of_another_run_is_taken_over(api: FakeApi, settings: Settings) -> None:
    spec = {"holderIdentity": "the dead", "leaseDurationSeconds": 60, "renewTime": "2001-01-01T00:00:00Z"}
    api.objects[f"{RUN_LEASE}/evenkeel-run"] = {"metadata": {"name": "evenkeel-run", "uid": "u"}, "spec": spec}
    assert runner.run("pod-kill", settings).verdict == "pass"
    assert is_cleaned_up(api, settings)


def test_fault_is_not_applicable_when_the_cluster_lacks_a_capability(api: FakeApi, settings: Settings) -> None:
    result = runner.run("master-power-cut", settings)
    assert result.verdict == "not-applicable"
    assert "node-power" in result.reason
    assert "no power switch is configured for its nodes" in result.reason
    assert api.changed == []


def test_run_without_allow_disruption_is_a_usage_error(api: FakeApi, settings: Settings) -> None:
    with pytest.raises(runner.UsageError, match="--allow-disruption"):
        runner.run("pod-kill", msgspec.structs.replace(settings, allow_disruption=False))
    assert api.changed == []


def test_a_dry_run_names_the_object_and_changes_nothing(api: FakeApi, settings: Settings) -> None:
    plan = runner.plan("F-01", msgspec.structs.replace(settings, allow_disruption=False))
    assert "Pod reference/web-0" in plan.planned_action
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
    model = pytest.importorskip("evenkeel.base.result.model")
    document = msgspec.json.decode(msgspec.json.encode(runner.run("pod-kill", settings)))
    experiment = msgspec.convert(document, model.Experiment)
    assert msgspec.to_builtins(experiment).keys() >= document.keys()


@pytest.mark.integration(waits=True)
def test_pod_fault_does_not_import_the_official_kubernetes_client(api: FakeApi, tmp_path: Path) -> None:
    """Importing the official client takes longer than reading a small cluster."""
    run = Run(api, tmp_path, environment={"PYTHONPROFILEIMPORTTIME": "1"})
    try:
        run.wait_for_injection()
    finally:
        run.close()
    assert "evenkeel.chaos.history.probe" in run.output, "the interpreter lists its imports"
    assert "kubernetes.client" not in run.output
