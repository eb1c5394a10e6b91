"""The fenced code blocks of the tutorial on tests. Its indented ones install Evenkeel and kind's cluster."""

from __future__ import annotations

import re
from pathlib import Path

TEXT = (Path(__file__).parents[2] / "docs" / "tutorial" / "first-tests.md").read_text()
FILES = dict(re.findall(r"Save this as `(\S+)`:\n\n```\w+\n(.+?)```", TEXT, re.DOTALL))
COMMANDS = "".join(re.findall(r"```sh\n(.+?)```", TEXT, re.DOTALL)).splitlines()
CONTEXT = "kind-tutorial"
