"""Turns the history files of earlier releases into the JSON of today's `History`.

This works on plain JSON and imports none of the types, so that it does not change with their names.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Callable, Mapping
from math import inf
from typing import Any

from evenkeel.chaos.result import timestamp

Json = dict[str, Any]

V2 = "evenkeel.history/v2"
MAX_SURPLUS_WRITES = 1_000_000  # read back, beyond those that were sent; it bounds the memory that a short file takes
WRITE_ERRORS = {"ok": "", "doubt": "no response", "no": "refused"}


def current(content: bytes) -> Any:
    """Return a file's JSON in the current format, or unchanged if its format is unknown. Raises `ValueError`."""
    try:
        if is_write_log(content):
            header, *records = map(json.loads, content.split(b"\n")[:-1])
            document = header | {"records": records}
        else:
            document = json.loads(content)
        while step := STEPS.get(document["format"]):
            document = step(document)
    except (LookupError, TypeError, AttributeError, ArithmeticError) as error:
        raise ValueError(repr(error)) from error
    return document


def is_write_log(content: bytes | bytearray) -> bool:
    """Return whether this is `evenkeel.data/v1`, the only format with one JSON value in each line."""
    return content.endswith(b'"format":"evenkeel.data/v1"}', 0, max(content.find(b"\n"), 0))


def _pick(old: Json, *keys: str) -> Json:
    return {key: old[key] for key in keys if key in old}


def _renamed(old: Any, **names: str) -> Any:
    return old and {names.get(key, key): value for key, value in old.items()}


def _fault(old: Json) -> Any:
    return _renamed(old, subjects="tests", targets="victims")


def _requests(old: Json | None) -> Any:
    return _renamed(old, target="probe")


def _block(old: Json) -> Json:
    return old | {"format": V2}


def _planned_fault(old: Json) -> Json:
    outermost, *inner = map(_block, old["blocks"])
    trial = old["trial"] or {"without_calls": None, "calls": []}
    bare = trial["without_calls"]
    section = {
        "of": "prove",
        "inner": inner,
        "fault": _fault(old["fault"]),
        "trial": bare and bare | {"fault": _fault(bare["fault"]), "requests": list(map(_requests, bare["requests"]))},
        "late": [
            _renamed(damage, subject="test") | {"requests": _requests(damage.get("requests"))}
            for damage in old.get("late", ())
        ],
    }
    return outermost | {
        "clients": [*outermost.get("clients", ()), *trial["calls"]],
        "section": section | _pick(old, "application", "notes"),
    }


def _load_test(old: Json) -> Json:
    return _pick(old, "experiment", "policy", "client_keys", "clock", "record", "locust", "objectives") | {
        "format": V2,
        "times": {"started": old["began"], "ended": old["ended"]},
        "cluster": _pick(old, "cpu_usage"),
        "section": {"of": "load"} | old["recording"],
    }


def _observation(old: Json) -> Json:
    start, end = old["period"]["start"], old["period"]["end"]
    started = timestamp(start + old["clock"]["offset_s"])
    section = {
        "of": "during",
        "subjects": list(map(_requests, old["subjects"])),
        "disruptions": [_renamed(disruption, target="victim") for disruption in old["disruptions"]],
    }
    return _pick(old, "policy", "client_keys", "clock") | {
        "format": V2,
        "experiment": {"name": "observation", "verdict": "unknown", "started": started} | _pick(old, "unprobed"),
        "record": _pick(old, "checks"),
        "times": {"started": start, "ended": end},
        "objectives": old.get("readings", {}),
        "section": section | _pick(old, "series", "rows", "continuous"),
    }


def _write_log(old: Json) -> Json:
    """The log does not say when its fault was, so any acknowledged write counts as before it and as after it."""
    return {
        "format": V2,
        "experiment": {"name": "writes", "target": old["address"], "verdict": "unknown"},
        "record": {"injected": True, "proven": True, "healthy": True, "needs_limit": False},
        "policy": {},
        "clock": {"offset_s": old["wall_ns"] / 1e9},
        "times": {"started": 0.0, "injected": inf, "rollback_finished": -inf},
        "data_writes": _data_writes(old),
    }


def _data_writes(old: Json) -> Json:
    """The log's times are microseconds since its header. Its client 0 only tested the system."""
    records: defaultdict[str, list[list[Any]]] = defaultdict(list)
    for tag, *values in old["records"]:
        if tag not in ("w", "r", "said", "end", "reading", "f", "read"):
            raise ValueError(f"unknown record {tag!r}")
        if tag == "reading":  # each attempt discards what the earlier ones have read
            records["f"], records["read"] = [], []
        records[tag].append(values)
    clients = sorted({client for client, *_ in (*records["w"], *records["f"]) if client})
    writers: dict[int, list[Json]] = {client: [] for client in clients}
    positions = {client: position for position, client in enumerate(clients)}

    def key(client: int, number: int) -> int:
        return number * len(clients) + positions[client]

    for client, number, outcome, began, took in (write for write in records["w"] if write[0]):
        calls = writers[client]
        if number != len(calls) or (calls and began / 1e6 < calls[-1]["start"]):
            raise ValueError(f"write {number} of client {client} follows write {len(calls) - 1}")
        calls.append({"name": "write", "start": began / 1e6, "duration_s": took / 1e6, "error": WRITE_ERRORS[outcome]})
    found = [(client, range(first, last + 1)) for client, first, last in records["f"] if client]
    if sum(len(numbers) for _, numbers in found) > len(records["w"]) + MAX_SURPLUS_WRITES:
        raise ValueError("far more writes were read back than were sent")
    last_error = [text for [text] in records["said"][-1:]]
    died = [] if records["end"] else ["the writer died, and its last writes are not in the history"]
    is_idle = all(call["error"] for calls in writers.values() for call in calls)
    return {
        "address": old["address"],
        "advice": f"check how {old['system']} replicates writes and flushes them to disk",
        "writers": list(writers.values()),
        "refused": [key(client, number) for client, number, outcome, *_ in records["w"] if client and outcome == "no"],
        "stored": [key(client, n) for client, numbers in found for n in numbers] if records["read"] else None,
        "read_problem": "" if records["read"] else "".join(last_error) or "the run ended early",
        "operations": [
            [register, kind, value, expected, done, began / 1e6, (began + took) / 1e6]
            for register, _, kind, value, expected, done, began, took in records["r"]
        ],
        "problems": died + last_error if died or is_idle else [],
    }


STEPS: Mapping[str, Callable[[Json], Json]] = {
    "evenkeel.history/v1": _block,
    "evenkeel.planned-fault/v1": _planned_fault,
    "evenkeel.load-history/v1": _load_test,
    "evenkeel.observation/v1": _observation,
    "evenkeel.data/v1": _write_log,
}
