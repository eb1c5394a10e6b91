from __future__ import annotations

import subprocess
import sys


def kinds_after_importing(module: str) -> str:
    code = f"import {module}; from evenkeel.kube.kinds import ALL_KINDS, key; print(*map(key, ALL_KINDS))"
    return subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout


def test_the_order_of_kinds_does_not_depend_on_what_a_command_imports_first() -> None:
    assert kinds_after_importing("evenkeel.kube.objects.workload") == kinds_after_importing("evenkeel.kube.kinds")
