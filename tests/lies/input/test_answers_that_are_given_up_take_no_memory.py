"""An audit pauses Python's cycle collector. What it has read of a bad answer must be freed without it."""

from __future__ import annotations

import json
from pathlib import Path

from tests.lies.input import hostile_server as hostile
from tests.lies.input.bounded import MEMORY_MIB, run

ANSWER_MIB = 20
NODES = [{"metadata": {"name": f"node-{number}"}} for number in range(MEMORY_MIB // ANSWER_MIB + 5)]


def test_endless_answers_of_many_kubelets_do_not_add_up(tmp_path: Path) -> None:
    answers = {"/nodes": lambda handler: hostile.say(handler, {"items": NODES}), "/proxy/metrics": hostile.long}
    with hostile.serving(tmp_path, answers) as kubeconfig:
        asked = ("--kubeconfig", kubeconfig, "--controls", "SYS-17", "--output", "json")
        done = run("audit", *asked, EVENKEEL_ANSWER_MIB=str(ANSWER_MIB))
    [control] = json.loads(done.stdout)["controls"]
    assert control["verdict"] == "unknown"
    assert "kubelet of node-0" in control["reason"]
