"""The tests of examples/availability, and where each broken variant must make them fail."""

from __future__ import annotations

import ast
from pathlib import Path

DIRECTORY = Path(__file__).parents[2] / "examples" / "availability"
POLICY = "evenkeel.yaml"
TUTORIAL = "first-tests.md"
MODULES = ("web", "cache", "database", "autoscaling", "nodes")  # the last one moves the lab's own pods

FAILURES = {
    "recreate": ("web", {"test_an_upgrade_drops_no_request": "assert calls.failed == 0"}),
    "one-replica": ("web", {"test_most_requests_succeed_while_pods_keep_dying": "assert calls.success_rate"}),
    "reads-from-primary": ("cache", {"test_reads_continue_while_writes_fail": "assert reads.during(frozen).failed"}),
    "forgotten-jobs": ("cache", {"test_a_job_outlives_its_worker": "cache.is_done"}),
    "data-outside-volume": ("cache", {"test_data_outlives_the_pod_that_serves_it": "assert cache.cli"}),
    "no-persistence": ("cache", {"test_a_rate_limit_survives_a_restart": "assert not cache.admits"}),
    "two-members": (
        "database",
        {
            "test_another_member_takes_over_from_a_frozen_leader": "db.leader() != old",
            "test_a_leader_that_was_cut_off_rejoins": "db.leader() != old",
        },
    ),
    "stuck-partition": ("database", {"test_an_upgrade_and_its_downgrade_lose_no_write": "== [512] * 3"}),
    "no-requests": ("autoscaling", {"test_load_adds_replicas": "web.ready_replicas() > 1"}),
}
"""For each variant: the module, and a part of the failing line by test."""


def sources(module: str) -> dict[str, list[str]]:
    """Return the lines of each function in a module, with those of its decorators."""
    text = (DIRECTORY / f"test_{module}.py").read_text()
    return {
        node.name: text.splitlines()[[*node.decorator_list, node][0].lineno - 1 : node.end_lineno]
        for node in ast.parse(text).body
        if isinstance(node, ast.FunctionDef)
    }
