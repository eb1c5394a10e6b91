"""Everything that a user's Chaos Toolkit file runs passes the same checks."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.fake_api import FakeApi, pod
from tests.chaos.own_files import Step, http, hypothesis, policy, probe, process, python, shell, terminate, write

pytestmark = pytest.mark.integration(simulated=True)

READ = python("chaosk8s.pod.probes.count_pods", ns="payments", label_selector="app=db")
PLACES: dict[str, Callable[[Step], Step]] = {
    "method": lambda step: {"method": [step]},
    "probe": lambda step: {"method": [probe(step)]},
    "rollbacks": lambda step: {"rollbacks": [step]},
    "hypothesis": hypothesis,
    "tolerance": lambda step: hypothesis(READ, probe(step)),
    "tolerance-with-ref": lambda step: hypothesis(READ, probe(step) | {"ref": READ["name"]}),
    "configuration": lambda step: {"configuration": {"x": probe(step)}},
    "default": lambda step: {"configuration": {"x": {"type": "env", "key": "NOT_SET", "default": probe(step)}}},
    "control": lambda step: {"controls": [step]},
    "hypothesis-control": lambda step: hypothesis(READ, controls=[step]),
    "activity-control": lambda step: {"rollbacks": [READ | {"controls": [step]}]},
}
Refusals = Callable[..., str]


@pytest.fixture
def refusals(settings: Settings, tmp_path: Path) -> Refusals:
    def dry_run(sections: Step, *, consent: bool = False) -> str:
        chosen = replace(settings, profile="", policy=policy(tmp_path), accept_outage=consent)
        return "\n".join(runner.plan(write(tmp_path, **sections), chosen).refusals)

    return dry_run


@pytest.mark.parametrize("place", PLACES)
def test_a_foreign_namespace_is_refused_anywhere_despite_consent(refusals: Refusals, place: str) -> None:
    assert "namespace payments" in refusals(PLACES[place](terminate(ns="payments")), consent=True)


@pytest.mark.parametrize("place", PLACES)
def test_own_code_needs_consent_anywhere_and_a_dry_run_does_not_import_it(
    refusals: Refusals, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, place: str
) -> None:
    (tmp_path / "theirs.py").write_text("raise RuntimeError('imported')")
    monkeypatch.syspath_prepend(tmp_path)
    sections = PLACES[place](python("theirs.terminate_pods"))
    assert "--accept-outage" in refusals(sections)
    assert not refusals(sections, consent=True)


@pytest.mark.parametrize(
    ("step", "namespace"),
    [
        (terminate(), "default"),
        (terminate(ns="${other}"), "payments"),
        (terminate(ns="$other"), "payments"),
        (terminate(ns="${hidden}"), "${hidden}"),
        (python("chaosk8s.namespace.actions.delete_namespace", name="payments"), "payments"),
        (
            python("chaosk8s.chaosmesh.network.actions.set_loss", name="x", ns="reference", namespaces_selectors="a,b"),
            "b",
        ),
        (shell("kubectl get pods && kubectl -n ${other} delete pod logs "), "payments"),
        (python("chaosk8s.node.actions.drain_nodes", pod_namespace="payments"), "payments"),
        (shell("kubectl delete pod db-0 -n $hidden"), "$hidden"),
        (shell("kubectl delete pods --all -A"), "*"),
        (http("DELETE", "http://127.0.0.1:1/api/v1/namespaces/payments/pods/db-0"), "payments"),
    ],
)
def test_a_namespace_is_found_however_it_is_named(refusals: Refusals, step: Step, namespace: str) -> None:
    variables = {"configuration": {"other": "payments"}, "secrets": {"k8s": {"hidden": "payments"}}}
    assert f"namespace {namespace};" in refusals({"rollbacks": [step], **variables}, consent=True)


@pytest.mark.parametrize("profile", ["lab", "kind"])
def test_a_foreign_namespace_is_refused_on_a_disposable_cluster_too(
    settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, profile: str
) -> None:
    monkeypatch.setattr(KubeconfigCluster, "disposable", True)
    file = write(tmp_path, rollbacks=[terminate(ns="payments")])
    assert "namespace payments" in " ".join(runner.plan(file, replace(settings, profile=profile)).refusals)


def test_reads_and_bounded_actions_need_no_consent(refusals: Refusals) -> None:
    method = [READ, probe(http("GET", "http://127.0.0.1:1")), terminate(ns="${own}", name_pattern="0$")]
    secrets = {"k8s": {"KUBERNETES_CONTEXT": "fake"}}
    assert not refusals({"method": method, "configuration": {"own": "reference"}, "secrets": secrets})


@pytest.mark.parametrize(
    "sections",
    [
        {"method": [terminate(ns="reference", qty=2)], "rollbacks": [{"ref": "terminate_pods"}]},
        hypothesis(terminate(ns="reference", qty=2)),
        {"method": [terminate(ns="reference", name_pattern="$late")], "configuration": {"late": probe(READ)}},
        {"method": [python("chaosk8s.node.actions.cordon_node")]},
        {"method": [python("chaosk8s.node.actions.cordon_node", name=f"worker-{number}") for number in (1, 2, 3)]},
        {"method": [probe(python("json.dumps", obj=1, namespace="AWS/EC2"))]},
        {"method": [terminate(ns="${hidden}")], "secrets": {"k8s": {"hidden": "reference"}}},
        {"method": [probe(http("POST", "http://127.0.0.1:1"))]},
        {"method": [http("GET", "http://127.0.0.1:1")]},
        {"method": [shell("kubectl -n payments get pods; kubectl exec db-0 -- head -n 1")]},
        *({"method": [process("true", arguments)]} for arguments in (["x", 1], "x y", {"-x": 1}, [])),
    ],
)
def test_what_may_cause_an_outage_needs_consent_and_nothing_else(refusals: Refusals, sections: Step) -> None:
    assert "--accept-outage" in refusals(sections)
    assert not refusals(sections, consent=True)


@pytest.mark.parametrize(
    "sections",
    [
        {"secrets": {"k8s": {"KUBERNETES_CONTEXT": "elsewhere"}}},
        {"secrets": {"k8s": {"KUBERNETES_HOST": {"type": "env", "key": "OTHER_HOST"}}}},
        {"rollbacks": [terminate(ns="reference", secrets={"KUBERNETES_CONTEXT": "elsewhere"})]},
        {"rollbacks": [shell("kubectl --kubeconfig=elsewhere delete pod db-0")]},
    ],
)
def test_a_file_for_another_cluster_is_refused_despite_consent(
    refusals: Refusals, monkeypatch: pytest.MonkeyPatch, sections: Step
) -> None:
    monkeypatch.setenv("OTHER_HOST", "https://elsewhere")
    refused = refusals(sections, consent=True)
    assert "its own cluster" in refused
    assert "elsewhere" not in refused


@pytest.mark.parametrize(
    "sections",
    [
        {"rollbacks": [{"ref": "nothing"}]},
        {"rollbacks": [python("evenkeel.chaos.toolkit.run_fault", fault="F-01", target="kill")]},
        {"method": [python("not_installed.act")]},
        {"configuration": {"x": {"type": "probe"}}},
        {"configuration": {"x": {"type": "env"}}},
        {"method": ["text"]},
    ],
)
def test_an_invalid_file_is_a_usage_error(tmp_path: Path, sections: dict[str, Any]) -> None:
    with pytest.raises(runner.UsageError):
        runner.find_experiment(write(tmp_path, **sections))


def test_a_refused_file_runs_neither_its_method_nor_its_rollbacks(
    api: FakeApi, settings: Settings, tmp_path: Path
) -> None:
    api.objects["/api/v1/namespaces/payments/pods/db-0"] = pod("payments", "db-0", "worker-1")
    file = write(tmp_path, method=[terminate(ns="reference")], rollbacks=[terminate(ns="payments")])
    result = runner.run(file, replace(settings, profile="", policy=policy(tmp_path)))
    assert (result.verdict, result.injected) == ("unknown", None)
    assert "namespace payments" in result.reason
    assert not [change for change in api.changed if "/pods/" in change]
