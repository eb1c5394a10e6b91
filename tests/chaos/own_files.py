"""Builds Chaos Toolkit files as users write them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings

Step = dict[str, Any]


def python(function: str, **arguments: Any) -> Step:
    module, _, name = function.rpartition(".")
    provider = {"type": "python", "module": module, "func": name, "arguments": arguments}
    return {"type": "action", "name": name, "provider": provider}


def terminate(**arguments: Any) -> Step:
    return python("chaosk8s.pod.actions.terminate_pods", **arguments)


def process(path: str, arguments: Any) -> Step:
    return {"type": "action", "name": "program", "provider": {"type": "process", "path": path, "arguments": arguments}}


def shell(command: str) -> Step:
    return process("sh", ["-c", command])


def http(method: str, url: str) -> Step:
    return {"type": "action", "name": "request", "provider": {"type": "http", "method": method, "url": url}}


def probe(step: Step) -> Step:
    return step | {"type": "probe"}


def hypothesis(step: Step, tolerance: Any = True, **fields: Any) -> Step:
    return {
        "steady-state-hypothesis": {"title": "steady", "probes": [probe(step) | {"tolerance": tolerance}], **fields}
    }


def write(directory: Path, **sections: Any) -> str:
    file = directory / "own.json"
    file.write_text(json.dumps({"title": "own", "description": "own", "method": [], **sections}))
    return str(file)


def with_disposable_data(settings: Settings, directory: Path) -> Settings:
    """Return the settings with a policy that lets faults erase the data of every workload."""
    file = directory / "disposable.yaml"
    file.write_text("extends: lab\ndisruption: {disposable_data: ['*/*']}\n")
    return replace(settings, policy=str(file))


def policy(directory: Path) -> str:
    """Return the path of a policy that permits disruption only in the application's namespace."""
    file = directory / "policy.yaml"
    file.write_text("extends: lab\ninside: []\ndisruption: {namespaces: []}\n")
    return str(file)
