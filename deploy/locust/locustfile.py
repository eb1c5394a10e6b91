"""The locustfile for pods: plain HTTP users with a step load. A ConfigMap mounts their files as one flat directory."""

import sys
import types
from pathlib import Path

for name in ("loadtests", "evenkeel.base.inputs"):
    package = types.ModuleType(name)
    package.__path__ = [str(Path(__file__).parent)]  # so that `loadtests.pace` is pace.py beside this file
    sys.modules[name] = package

from loadtests.plain import PlainUser  # noqa: E402, F401 - Locust discovers these classes
from loadtests.step import Step  # noqa: E402, F401
