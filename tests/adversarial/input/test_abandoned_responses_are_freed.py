"""An audit pauses Python's cycle collector, so abandoned responses must be freed without it."""

from __future__ import annotations

import json
from pathlib import Path

from tests.adversarial.input import hostile_server as hostile
from tests.adversarial.input.limited_cli import MEMORY_MIB, run

RESPONSE_MIB = 20
NODES = [{"metadata": {"name": f"node-{number}"}} for number in range(MEMORY_MIB // RESPONSE_MIB + 5)]


def test_endless_responses_from_many_kubelets_stay_within_the_memory_limit(tmp_path: Path) -> None:
    handlers = {"/nodes": lambda handler: hostile.send_json(handler, {"items": NODES}), "/proxy/metrics": hostile.long}
    with hostile.serving(tmp_path, handlers) as kubeconfig:
        options = ("--kubeconfig", kubeconfig, "--controls", "SYS-17", "--output", "json")
        process = run("audit", *options, EVENKEEL_ANSWER_MIB=str(RESPONSE_MIB))
    [control] = json.loads(process.stdout)["controls"]
    assert control["verdict"] == "unknown"
    assert "kubelet of node-0" in control["reason"]
