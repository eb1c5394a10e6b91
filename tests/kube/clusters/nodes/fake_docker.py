#!/usr/bin/env python3
"""A fake `docker` command that keeps its containers in a JSON file.

A container that starts gets the lowest free address, regardless of its previous one. `exec` runs on the host.
"""

import json
import os
import sys
from pathlib import Path

STATE = Path(os.environ["FAKE_DOCKER_STATE"])


def main() -> int:
    containers = json.loads(STATE.read_text())
    verb, *arguments = sys.argv[1:]
    names = [word for word in arguments if not word.startswith("-")]
    if any(name not in containers for name in names[:1]):
        sys.stderr.write(f"Error: No such container: {names[0]}\n")
        return 1
    if verb == "inspect":
        sys.stdout.write(json.dumps([inspect(name, containers[name]) for name in names if name in containers]))
    elif verb == "exec":
        command = arguments[arguments.index(names[0]) + 1 :]
        os.execvp(command[0], command)  # containers share the host's kernel
    elif verb == "kill":
        containers[names[0]] |= {"address": "", "starts": containers[names[0]]["starts"] + 1}
    elif verb == "start":
        taken = {container["address"] for container in containers.values()}
        free = (f"198.18.251.{number}" for number in range(2, 250))
        containers[names[0]]["address"] = next(address for address in free if address not in taken)
    STATE.write_text(json.dumps(containers))
    return 0


def inspect(name: str, container: dict) -> dict:
    running = bool(container["address"])
    return {
        "Name": f"/{name}",
        "State": {"Running": running, "StartedAt": f"start {container['starts']}"},
        "NetworkSettings": {"Networks": {"kind": {"IPAddress": container["address"]}}},
    }


if __name__ == "__main__":
    raise SystemExit(main())
