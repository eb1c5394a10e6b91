"""Large inputs are read by several processes, with the same result as by one."""

from __future__ import annotations

import threading
from pathlib import Path
from typing import Any

import pytest

from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot import manifests, processes
from evenkeel.kube.snapshot.snapshot import Snapshot

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"
PLAIN_EXAMPLES = [EXAMPLES / name for name in ("classic-mistakes", "delivery", "four-layers", "mesh", "tutorial")]


def content(snapshot: Snapshot) -> Any:
    return snapshot.objects, snapshot.other_objects, snapshot.problems


@pytest.fixture
def in_parallel(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(processes, "max_workers", lambda: 2)
    monkeypatch.setattr(manifests, "CHARACTERS_PER_BATCH", 4_000)


def test_parallel_and_sequential_reads_give_the_same_snapshot(
    in_parallel: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "broken.yaml").write_text(
        "kind: Service\napiVersion: v1\nspec: [\n---\nkind: Service\napiVersion: v1\n"
    )
    (tmp_path / "wrong.yaml").write_text("kind: Service\napiVersion: v1\nspec: {ports: 1}\n")
    parallel = manifests.read([*PLAIN_EXAMPLES, tmp_path])
    monkeypatch.setattr(processes, "max_workers", lambda: 1)
    assert content(parallel) == content(manifests.read([*PLAIN_EXAMPLES, tmp_path]))
    assert len(parallel.problems) == 2


def test_a_long_file_is_split_between_documents_and_keeps_its_line_numbers(in_parallel: None, tmp_path: Path) -> None:
    file = tmp_path / "all.yaml"
    lines = [f"kind: Service\napiVersion: v1\nmetadata: {{name: s{n}}}\n" for n in range(500)]
    file.write_text("---\n".join(lines))
    services = manifests.read([file]).list_objects(Service)
    assert [(s.name, s.line) for s in services] == [(f"s{n}", 1 + 4 * n) for n in range(500)]


def test_an_error_in_a_worker_process_is_raised_in_the_parent() -> None:
    with pytest.raises(ZeroDivisionError):
        processes.parallel_map(divide, [1, 0])
    assert processes.parallel_map(divide, [1, 2]) == [1.0, 0.5]


def divide(number: int) -> float:
    return 1 / number


def test_no_process_is_forked_while_other_threads_run() -> None:
    done = threading.Event()
    thread = threading.Thread(target=done.wait)
    thread.start()
    try:
        assert processes.max_workers() == 1
    finally:
        done.set()
        thread.join()
