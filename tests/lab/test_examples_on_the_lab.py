"""examples/availability and the tutorial on tests, run as a user runs them.

Each test stands alone, and uses the lab that is up. `-s` shows the examples' output as it comes, and `$EXAMPLES_ARGS`
passes options to their pytest:

    EXAMPLES_ARGS='-k frozen' pytest tests/lab/test_examples_on_the_lab.py -s -k 'pass and database'
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from xml.etree import ElementTree

import pytest
import requests

from evenkeel.artifacts import renderers
from evenkeel.base.ports import free_port
from evenkeel.kube import kubeconfig
from evenkeel.lab import image_import, layout
from evenkeel.lab.lab import Lab
from evenkeel.lab.machines.node import kubectl
from evenkeel.lab.machines.processes import require_success
from evenkeel.lab.systems import redis, volumes
from evenkeel.testing import eventually
from tests import programs
from tests.documentation import tutorial
from tests.examples.availability import DIRECTORY, FAILURES, MODULES, POLICY, TUTORIAL
from tests.lab.killing import steady

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="examples"), pytest.mark.usefixtures("broken_workload")]

DISKS = [
    *(
        volumes.Disk(node=f"worker-{n + 1}", namespace="example-etcd", claim=f"data-db-{n}", size="1Gi")
        for n in range(3)
    ),
    volumes.Disk(node="worker-1", namespace="example-redis", claim="data-primary-0", size="1Gi"),
]
Run = Callable[..., tuple[int, list[ElementTree.Element]]]


@pytest.fixture
def environment(lab: Lab) -> dict[str, str]:
    """That of a user who has pytest, Helm and kubectl, and none of the other plugins that Evenkeel is tested beside."""
    steady(lab)
    helm = programs.conda_program("helm", renderers.PACKAGES["helm"]).path
    path = [Path(sys.executable).parent, lab.spec.artifacts.binaries, Path(helm).parent, os.environ["PATH"]]
    return os.environ | {
        "PATH": os.pathsep.join(map(str, path)),
        "KUBECONFIG": str(lab.kubeconfig),
        "PYTEST_ADDOPTS": "-p no:asyncio -p no:pytest-kubernetes -p no:syrupy -p no:cacheprovider",
    }


@contextmanager
def empty_volumes(lab: Lab) -> Iterator[None]:
    """Provide the volumes that the charts claim, because the lab has no provisioner."""
    storage_class, *disks = map(json.dumps, volumes.objects(DISKS))
    for disk in DISKS:
        require_success(lab.exec(disk.node, ["mkdir", "-p", disk.path]), f"mkdir on {disk.node}")
    kubectl(lab.spec, ["apply", "--validate=false", "-f", "-"], "\n".join([storage_class, *disks]))
    try:
        yield
    finally:
        kubectl(lab.spec, ["delete", "--timeout=60s", "-f", "-"], "\n".join(disks))
        for disk in DISKS:
            require_success(lab.exec(disk.node, ["rm", "-rf", disk.path]), f"rm on {disk.node}")


@contextmanager
def prometheus(lab: Lab, data: Path) -> Iterator[str]:
    """Run a Prometheus with the examples' rule, and yield its URL."""
    address = f"127.0.0.1:{free_port()}"
    command = [
        str(lab.spec.artifacts.programs["prometheus"]),
        f"--config.file={DIRECTORY / 'prometheus' / 'prometheus.yml'}",
        f"--storage.tsdb.path={data}",
        f"--web.listen-address={address}",
        "--log.level=warn",
    ]
    with subprocess.Popen(command, env=lab.spec.artifacts.environment()) as process:
        try:
            eventually(lambda: requests.get(f"http://{address}/-/ready", timeout=2).ok, within_s=30)
            yield f"http://{address}"
        finally:
            process.kill()


@pytest.fixture
def run(lab: Lab, environment: dict[str, str], tmp_path: Path) -> Run:
    """Return a function that runs a module of the examples, and returns pytest's exit code and JUnit test cases."""

    def run(module: str, *options: str) -> tuple[int, list[ElementTree.Element]]:
        report = tmp_path / "junit.xml"
        command = [
            *(sys.executable, "-m", "pytest", f"test_{module}.py", "-v", "--durations=0", f"--junitxml={report}"),
            *("--cluster=lab", "--allow-disruption", "--accept-outage", f"--policy={POLICY}", "--storage-class=local"),
            "--node-port-host=127.0.0.1",
            f"--node-port-offset={layout.HOST_NODE_PORTS[0] - layout.FORWARDED_NODE_PORTS[0]}",
            *options,
            *shlex.split(os.environ.get("EXAMPLES_ARGS", "")),
        ]
        with ExitStack() as stack:
            stack.enter_context(empty_volumes(lab))
            if module == "cache":
                image_import.load_images(lab.spec, [redis.IMAGE], print)
            if module == "database":
                command.append(f"--prometheus-url={stack.enter_context(prometheus(lab, tmp_path / 'prometheus'))}")
            exit_code = subprocess.call(command, cwd=DIRECTORY, env=environment, timeout=1800)
        return exit_code, list(ElementTree.parse(report).iter("testcase"))

    return run


def test_the_tutorial_ends_as_it_says(lab: Lab, environment: dict[str, str], tmp_path: Path) -> None:
    context, _ = kubeconfig.contexts(lab.kubeconfig)
    try:
        for step in tutorial.steps(TUTORIAL):
            if isinstance(step, tutorial.File):
                step.save(tmp_path)
                continue
            command = step.line.replace("kind-tutorial", context)
            result = subprocess.run(
                shlex.split(command), cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True, timeout=600
            )
            sys.stdout.write(result.stdout)
            assert result.returncode == ("failed" in step.outcome), command
            assert step.outcome in result.stdout.splitlines()[-1]
        assert re.search(r"^> +assert calls.failed == 0\nE +(AssertionError: )?assert [1-9]", result.stdout, re.M)
    finally:
        kubectl(lab.spec, ["delete", "namespace", "tutorial", "--ignore-not-found"])


@pytest.mark.parametrize("variant", FAILURES)
def test_a_broken_variant_fails_at_the_right_line(run: Run, variant: str) -> None:
    module, expected = FAILURES[variant]
    _, cases = run(module, f"--broken={variant}", f"-k={' or '.join(expected)}")
    assert [case.findtext("error") for case in cases] == [None] * len(expected)
    for case in cases:
        code = expected[case.attrib["name"].partition("[")[0]]
        failure = case.find("failure")
        assert failure is not None
        assert re.search(rf"^> .*{re.escape(code)}", failure.text or "", re.M)
        if code.startswith("assert"):  # it must be false, and not raise because its figure was not measured
            assert failure.attrib["message"].removeprefix("AssertionError: ").startswith("assert ")


@pytest.mark.parametrize("module", MODULES)
def test_the_examples_pass(run: Run, module: str) -> None:
    exit_code, cases = run(module)
    assert exit_code == 0
    assert [case.get("name") for case in cases if case.find("skipped") is not None] == []
