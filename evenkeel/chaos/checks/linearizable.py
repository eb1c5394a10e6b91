"""Checks whether the operations on one register are linearizable.

Each operation must take effect at one instant between its start and its end, so no read may return an older value than
one already seen. The search is that of Wing and Gong (Testing and verifying concurrent objects, 1993): it tries every
order that the times allow, and backtracks when a result does not match. With Lowe's addition (Testing for
linearizability, 2017), it never visits the same set of operations with the same value twice.

The register is a single value that clients read, write and compare-and-swap. An operation's `done` says whether it
succeeded. It is None if there was no response, in which case the operation is *in doubt*: it may have taken effect.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from evenkeel.chaos.history.writes import RegisterOperation

MAX_STEPS = 2_000_000


class SearchLimitError(Exception):
    """The operations overlap so much that the search exceeds its step limit."""


def find_violation(operations: Sequence[RegisterOperation], max_steps: int = MAX_STEPS) -> RegisterOperation | None:
    """Return the operation at which the longest valid order ends, or None if the operations are linearizable.

    The register starts empty. After an outage many writes are in doubt. Those whose value was never observed may have
    had no effect, so the first search omits them; they are only included if it fails.

    Raises:
        SearchLimitError: The search needs more than `max_steps` steps.
    """
    observed_values = {
        operation.expected if operation.kind == "swap" else operation.value
        for operation in operations
        if operation.kind != "write" and operation.done
    }
    needed = [operation for operation in operations if operation.done is not None or operation.value in observed_values]
    if len(needed) < len(operations):
        with suppress(SearchLimitError):
            if _search(needed, max_steps) is None:
                return None
    return _search(operations, max_steps)


def describe_violation(operation: RegisterOperation) -> str:
    value = "nothing" if operation.value is None else operation.value
    if operation.kind == "read":
        return f"a client read {value}, but by then it had another value"
    if operation.kind == "write":
        return f"a client wrote {value}, and what was read later does not fit"
    if operation.done:
        return f"a client swapped {operation.expected} for {value}, but by then it had another value"
    return f"a client could not swap {operation.expected} for {value}, but that was its value"


def _search(operations: Sequence[RegisterOperation], max_steps: int) -> RegisterOperation | None:
    """Search depth-first for a valid order. Return None if there is one, or else the operation that blocks it.

    A state of the search is the set of operations that are already in the order, as a bit mask of their indexes,
    together with the register's value after them. Raises `SearchLimitError` after `max_steps` states.
    """
    by_start = sorted(range(len(operations)), key=lambda index: operations[index].start)
    end_times = {index: operation.end for index, operation in enumerate(operations) if operation.done is not None}
    by_end = sorted(end_times, key=lambda index: end_times[index])
    required_mask = sum(1 << index for index in end_times)  # an operation without a response may have had no effect
    visited: set[tuple[int, int | None]] = {(0, None)}
    stack: list[tuple[int, int | None]] = [(0, None)]
    furthest = -1
    violation = None
    for _ in range(max_steps):
        if not stack:
            return violation
        taken_mask, value = stack.pop()
        if taken_mask & required_mask == required_mask:
            return None
        next_end = next(index for index in by_end if not taken_mask >> index & 1)
        if (depth := (taken_mask & required_mask).bit_count()) > furthest:
            furthest = depth
            violation = operations[next_end]
        states = []
        for index in by_start:
            if operations[index].start > end_times[next_end]:
                break  # it started after an operation that is not yet in the order had ended
            if taken_mask >> index & 1:
                continue
            consistent, new_value = _apply(operations[index], value)
            state = (taken_mask | 1 << index, new_value)
            if consistent and state not in visited:
                visited.add(state)
                states.append(state)
        stack += reversed(states)  # the earliest is tried first
    raise SearchLimitError(
        f"linearizability can't be checked: {len(operations)} operations have too many possible orderings to search"
    )


def _apply(operation: RegisterOperation, value: int | None) -> tuple[bool, int | None]:
    if operation.kind == "read":
        return operation.value == value, value
    if operation.kind == "write":
        return True, operation.value
    matches = value == operation.expected
    is_consistent = operation.done is None or operation.done == matches
    return is_consistent, operation.value if matches else value
