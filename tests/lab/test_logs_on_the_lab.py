"""A pod's log lines survive when one of two log stores is killed."""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path

import pytest

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.run import run
from evenkeel.kube.clusters.systems import NAMESPACE, SystemAccess
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.lab.lab import Lab
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="platform")]

LINES = 600
LOGGED_S = 60
INGESTION_TIMEOUT_S = 90.0
MAX_UNFLUSHED_LINES = LINES // LOGGED_S * 6  # a killed store loses what it got in the last 5 s
STORES = ("victorialogs-0", "victorialogs-1")
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
WRITER = {
    "metadata": {"name": "writer"},
    "spec": {
        "restartPolicy": "Never",
        "containers": [
            {
                "name": "writer",
                "image": IMAGES["agnhost"],
                "args": ["logs-generator", f"--log-lines-total={LINES}", f"--run-duration={LOGGED_S}s"],
            }
        ],
    },
}


def test_surviving_log_store_has_every_line_exactly_once(lab: Lab, tmp_path: Path) -> None:
    with installed_system(lab, "victorialogs") as access:
        run_settings = runner.settings_for(
            lab,
            allow_disruption=True,
            accept_outage=True,
            run_directory=str(tmp_path),
            app=f"StatefulSet/{NAMESPACE}/victorialogs",
            app_url=f"http://{access.address(30109)}/health",
        )
        access.rest.post(PODS, WRITER)
        try:
            experiment, fault = runner.find_experiment("container-kill")
            result = run(experiment, run_settings, fault, may_repeat=False)  # a repetition would kill the other store
            assert result.proof.before != result.proof.after, result.reason
            lines_by_store: dict[str, Counter[int]] = {}
            for _ in attempts(INGESTION_TIMEOUT_S, every_s=2.0):
                lines_by_store = {store: lines(access, store) for store in STORES}
                if any(len(numbers) == LINES for numbers in lines_by_store.values()) and not lost(lines_by_store):
                    break
        finally:
            runner.clean_up(run_settings)
            access.rest.delete(f"{PODS}/writer", body={"gracePeriodSeconds": 0})
    assert Counter(range(LINES)) in lines_by_store.values()
    assert not lost(lines_by_store)


def lines(access: SystemAccess, store: str) -> Counter[int]:
    """How often a store has each line that the pod `writer` logged, by the number of the line."""
    query = {"query": '"kubernetes.pod_name":="writer" | fields _msg', "limit": str(2 * LINES)}
    answer = access.rest.request("GET", f"{PODS}/{store}:9428/proxy/select/logsql/query", query)
    return Counter(int(json.loads(line)["_msg"].rpartition("] ")[2].split()[0]) for line in answer.splitlines())


def lost(lines_by_store: dict[str, Counter[int]]) -> dict[str, int]:
    """How many lines each store lacks, where that is more than it may lose."""
    lacking = {store: LINES - len(numbers) for store, numbers in lines_by_store.items()}
    return {store: number for store, number in lacking.items() if number > MAX_UNFLUSHED_LINES}
