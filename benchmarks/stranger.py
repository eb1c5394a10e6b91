"""The lab as somebody's machines, of which Evenkeel knows no more than a kubeconfig, SSH and power commands.

    evenkeel lab up
    python benchmarks/stranger.py --runs DIR              # the options are those of benchmarks/faults.py
    python benchmarks/faults.py --cluster lab --runs OTHER
    python benchmarks/stranger.py --runs DIR --beside OTHER > docs/faults-by-kubeconfig.md

The power commands are those of the guide for libvirt; a stand-in for `virsh` switches the lab's nodes.
"""

from __future__ import annotations

import os
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

import msgspec
import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from benchmarks import faults
from evenkeel.chaos.faults import catalogue
from evenkeel.lab.lab import Lab
from tests.lab.ways import power_commands, ssh


def main() -> int:
    """Exit codes are those of benchmarks/faults.py."""
    lab = Lab.open()
    context = str(yaml.safe_load(lab.kubeconfig.read_text())["current-context"])
    with ExitStack() as while_it_lasts:
        folder = Path(while_it_lasts.enter_context(tempfile.TemporaryDirectory()))
        command = while_it_lasts.enter_context(ssh.served(lab, folder))
        while_it_lasts.enter_context(power_commands.served(lab, folder))
        nodes = {"shell": "ssh", "ssh": command, "power": msgspec.to_builtins(power_commands.examples()["virsh"])}
        every = {"beyond": [fault.id for fault in catalogue.every().values() if fault.exceeds]}
        profile = folder / "machines.yaml"
        profile.write_text(yaml.safe_dump({"extends": "lab", "nodes": nodes, "disruption": every}))
        os.environ |= {"KUBECONFIG": str(lab.kubeconfig), "PATH": f"{folder}{os.pathsep}{os.environ['PATH']}"}
        sys.argv += ["--cluster", "kubeconfig", "--context", context, "--profile", str(profile)]
        sys.argv += ["--app-url", lab.entrances().app or ""]
        return faults.main()


if __name__ == "__main__":
    raise SystemExit(main())
