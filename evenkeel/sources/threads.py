"""Runs renderers in parallel threads."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor


def in_parallel[T, R](function: Callable[[T], R], items: Iterable[T]) -> list[R]:
    """Apply a function that mostly waits for a program to each item, with one thread per CPU."""
    pool = ThreadPoolExecutor(os.cpu_count())
    try:
        return list(pool.map(function, items))
    finally:
        pool.shutdown(cancel_futures=True)  # after Ctrl-C, nothing new is started
