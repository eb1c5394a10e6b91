"""A new fault is one class. Its experiment file, documentation and RBAC role are generated from it."""

from __future__ import annotations

import inspect
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.chaos.faults import catalogue, experiment_file
from evenkeel.chaos.faults.fault import Fault
from evenkeel.cli.chaos_text import faults_markdown
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(waits=True)


ROOT = Path(__file__).resolve().parents[3]
FAULT = '''
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission


class PodDelete(Fault):
    """A pod is deleted.

    It is replaced.
    """

    id = "F-99"
    title = "delete a pod"
    variants = {"any": "the first by its name"}
    requirements = Requirements(
        permissions=(Permission("delete", "pods", "", APP_NAMESPACE), Permission("get", "pods", "", APP_NAMESPACE))
    )

    def select(self, context, variant):
        return Victim.from_pods(app_pods.ready_pods(context)[0])

    def evidence(self, context, victim):
        return {"pod": "gone" if context.pod(victim.namespace, victim.name) is None else "there"}

    def inject(self, context, victim):
        context.rest.delete(f"/api/v1/namespaces/{victim.namespace}/pods/{victim.name}")
'''
PROGRAM = """
import sys
from evenkeel.chaos import faults
from pathlib import Path
faults.__path__.append(sys.argv.pop(1))
from evenkeel.cli import generate, main
generate.write_files(Path(sys.argv[2])) if sys.argv[1] == "generate" else main.main()
"""


def test_experiment_files_and_documentation_match_the_fault_classes() -> None:
    """If not: `python -m evenkeel.cli.generate`."""
    folder = ROOT / "experiments"
    written = {path.relative_to(folder): path.read_text() for path in folder.rglob("*.yaml")}
    assert written == {
        experiment_file.relative_path(fault): experiment_file.render(fault) for fault in catalogue.all_faults().values()
    }
    assert (ROOT / "docs" / "reference" / "faults.md").read_text() == faults_markdown()


def test_faults_share_behavior_by_composition_and_define_only_the_methods_of_the_interface() -> None:
    interface = {"select", "inject", "evidence", "verify", "rollback"}
    assert {name for name, value in vars(Fault).items() if inspect.isfunction(value)} == interface
    for fault in catalogue.all_faults().values():
        assert type(fault).__bases__ == (Fault,)
        assert {name for name, value in vars(type(fault)).items() if inspect.isfunction(value)} <= interface


@pytest.mark.rerun_if_cpu_starved(reason="expects a PASS, which needs outages and recovery times within their limits")
def test_new_fault_needs_only_one_class(api: FakeApi, state: Path, tmp_path: Path) -> None:
    (tmp_path / "faults").mkdir()
    (tmp_path / "faults" / "pod_delete.py").write_text(FAULT)

    def evenkeel(*arguments: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-c", PROGRAM, str(tmp_path / "faults"), *arguments]
        return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=120)

    assert evenkeel("generate", str(tmp_path / "generated")).returncode == 0
    assert "fault: pod-delete, target: any" in (tmp_path / "generated/experiments/pod-delete.yaml").read_text()
    assert "## F-99 pod-delete" in (tmp_path / "generated/docs/reference/faults.md").read_text()
    assert "pods" in evenkeel("cluster", "role", "--fault", "F-99").stdout
    cluster_options = ("--kubeconfig", str(api.kubeconfig(tmp_path)), "--context", "fake", "--profile", "lab")
    process = evenkeel(
        "prove", "--fault", "F-99", "--allow-disruption", *cluster_options, "--app-url", f"{api.url}/orders"
    )
    assert "F-99 pod-delete: Pod reference/web-0" in process.stdout, process.stderr
    assert process.returncode == 0, process.stdout
    assert f"DELETE {PODS}/web-0" in api.changed
