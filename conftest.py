"""In a checkout the suites are run by their path, `pytest suites --cluster=lab`, and need no `--evenkeel`."""

from evenkeel.plugin import PARTS

pytest_plugins = PARTS
