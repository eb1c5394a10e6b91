"""The timeline below a failure stays short, and keeps what matters."""

from __future__ import annotations

from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.observer import AppPod, Change
from evenkeel.testing import timeline


def test_errors_are_grouped_despite_their_addresses_but_not_despite_their_status() -> None:
    calls = [Call("get", n, 0.1, f"status {503 if n else 500} from 10.0.0.{n}:80 at {hex(n)}") for n in range(50)]
    assert [line.text.split()[1] for line in timeline.client_lines(calls)] == ["49", "still", "1"]


def test_a_large_history_fits_a_screen_with_its_first_and_last_change() -> None:
    calls = [Call(f"client-{n % 40}", n / 10, 0.1, "\x1b[2J\n" + "x" * (n % 300)) for n in range(5000)]
    pods = frozenset(AppPod(str(n), f"web-{n}", "a", ready=True) for n in range(500))
    changes = [Change(at=0, key="pods/web", old=pods, new=frozenset())]
    changes += [Change(at=3 * n, key=f"node/worker-{n}", old="Ready", new="not Ready") for n in range(1, 201)]
    fault = [timeline.Line(0, "fault", "begins"), timeline.Line(900, "fault", "ends")]
    text = timeline.render([fault, timeline.client_lines(calls), timeline.cluster_lines(changes)], zero=0)
    assert len(text.splitlines()) == 15
    assert all(len(line) <= 80 and line.isprintable() for line in text.splitlines())
    assert all(part in text for part in ("begins", "ends", "web-0 and 499 more", "worker-200", "client-0"))
