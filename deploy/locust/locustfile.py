"""The locustfile for pods: plain HTTP users with a step load. A ConfigMap mounts loadtests/ as one flat directory."""

import sys
import types
from pathlib import Path

package = types.ModuleType("loadtests")
package.__path__ = [str(Path(__file__).parent)]  # so that `loadtests.pace` is pace.py beside this file
sys.modules["loadtests"] = package

from loadtests.plain import PlainUser  # noqa: E402, F401 - Locust discovers these classes
from loadtests.step import Step  # noqa: E402, F401
