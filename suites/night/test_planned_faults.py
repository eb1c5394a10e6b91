"""The faults that `evenkeel prove` plans, with one case for each test of the plan, such as `shop/web rollout`."""

from collections.abc import Callable


def test_survives(evenkeel_planned_test: Callable[[], None]) -> None:
    """Tests share faults, so the first case runs those of all selected cases. Each then reports its own result."""
    evenkeel_planned_test()
