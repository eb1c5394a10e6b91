"""The files in experiments/, and copies of them as a user makes them."""

import json
from pathlib import Path

import yaml

from evenkeel.base.installation import content
from evenkeel.chaos.faults import experiment_file
from tests.chaos.short_waits import SHORT_WAITS

FILES = {path.stem: path for path in sorted(content.folder("experiments").rglob("*.yaml"))}


def quick_copy(name: str, folder: Path, **arguments: object) -> Path:
    document = yaml.safe_load(FILES[name].read_text())
    (experiment_file.extension(document) or document["method"][0]["provider"])["arguments"] |= SHORT_WAITS | arguments
    copy = folder / f"{name}.yaml"
    copy.write_text(json.dumps(document))
    return copy
