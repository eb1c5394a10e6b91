"""Nothing that sends requests outlives the run."""

from __future__ import annotations

import subprocess
import sys
from math import inf

import psutil
import pytest

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.clients.probes import probe_pod
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.fake_api import OWN_PODS

HANGING_JOURNEY = """
import os, pathlib, subprocess, sys, time
from evenkeel.chaos.clients.functions.journeys import Journey

script = "sleep 60 & echo $! > pid.new; mv pid.new pid; wait"
journey = Journey(lambda: [{call} for _ in range(2)])
journey.start()
while not pathlib.Path("pid").exists():
    time.sleep(0.01)
journey.stop()
"""


@pytest.mark.integration(simulated=True)
@pytest.mark.parametrize("ends_after_s", [3, inf], ids=["the kubelet responds", "the node is lost"])
def test_the_removal_of_probe_pods_waits_until_they_have_ended(api, tmp_path, monkeypatch, ends_after_s):
    path, started, respond = f"{OWN_PODS}/probes", clock.now(), api.respond
    api.objects[path] = {"metadata": {"name": "probes"}, "spec": {}, "status": {"phase": "Running"}}
    removed_at = []

    def with_kubelet(method, url, query, body):
        if (method, url) == ("DELETE", OWN_PODS) and body["gracePeriodSeconds"]:
            return 200, {}
        if clock.now() > started + ends_after_s or (method, url) == ("DELETE", OWN_PODS):
            removed_at.append(clock.now())
            api.objects.pop(path, None)
        return respond(method, url, query, body)

    monkeypatch.setattr(api, "respond", with_kubelet)
    probe_pod.remove(KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake"), "run")
    assert removed_at[0] - started == pytest.approx(min(ends_after_s, probe_pod.END_TIMEOUT_S), abs=1)


@pytest.mark.integration
@pytest.mark.parametrize("call", ["os.system(script)", "subprocess.run(['sh', '-c', script])"])
def test_the_processes_of_a_call_that_never_returned_end_with_the_run(tmp_path, call):
    subprocess.run([sys.executable, "-c", HANGING_JOURNEY.format(call=call)], cwd=tmp_path, check=True, timeout=50)

    def has_ended():
        try:
            return psutil.Process(int((tmp_path / "pid").read_text())).status() == psutil.STATUS_ZOMBIE
        except psutil.NoSuchProcess:
            return True

    assert wait_until(has_ended, 5)
