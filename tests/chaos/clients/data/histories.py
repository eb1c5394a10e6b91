"""Builders for synthetic register operations."""

from __future__ import annotations

from evenkeel.chaos.history.writes import RegisterOperation


def read(value: int | None, began: int, ended: int) -> RegisterOperation:
    return RegisterOperation(0, "read", value, None, True, began, ended)


def write(value: int, began: int, ended: int, done: bool | None = True) -> RegisterOperation:
    return RegisterOperation(0, "write", value, None, done, began, ended)


def swap(expected: int, value: int, began: int, ended: int, done: bool | None = True) -> RegisterOperation:
    return RegisterOperation(0, "swap", value, expected, done, began, ended)
