"""What a pod has logged is still to be found after one of two stores of logs was killed."""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path

import pytest

from evenkeel.chaos import runner
from evenkeel.lab.artifacts.versions import IMAGES
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems.system import NAMESPACE, Place
from evenkeel.timing.waiting import attempts
from tests.lab.added import added

pytestmark = [pytest.mark.lab, pytest.mark.nightly]

LINES = 600
LOGGED_S = 60
ARRIVED_S = 90.0
UNSAVED = LINES // LOGGED_S * 6  # a store keeps what it got in memory for 5 s, and loses that when it is killed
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


def test_the_other_store_has_every_line_once_after_one_was_killed(lab: Lab, tmp_path: Path) -> None:
    with added(lab, "victorialogs") as place:
        aimed = runner.settings_for(
            lab,
            allow_disruption=True,
            accept_outage=True,
            run_directory=str(tmp_path),
            app=f"StatefulSet/{NAMESPACE}/victorialogs",
        )
        place.rest.post(PODS, WRITER)
        try:
            result = runner.run("container-kill", aimed)
            assert result.proof.before != result.proof.after, result.reason
            found: dict[str, Counter[int]] = {}
            for _ in attempts(ARRIVED_S, every_s=2.0):
                found = {store: lines(place, store) for store in STORES}
                if any(len(numbers) == LINES for numbers in found.values()) and not lost(found):
                    break
        finally:
            runner.leave(aimed)
            place.rest.delete(f"{PODS}/writer", body={"gracePeriodSeconds": 0})
    assert Counter(range(LINES)) in found.values()
    assert not lost(found)


def lines(place: Place, store: str) -> Counter[int]:
    """How often a store has each line that the pod `writer` logged, by the number of the line."""
    query = {"query": '"kubernetes.pod_name":="writer" | fields _msg', "limit": 2 * LINES}
    answer = place.rest.request("GET", f"{PODS}/{store}:9428/proxy/select/logsql/query", query)
    return Counter(int(json.loads(line)["_msg"].rpartition("] ")[2].split()[0]) for line in answer.splitlines())


def lost(found: dict[str, Counter[int]]) -> dict[str, int]:
    """How many lines each store lacks, where that is more than it may lose."""
    lacking = {store: LINES - len(numbers) for store, numbers in found.items()}
    return {store: number for store, number in lacking.items() if number > UNSAVED}
