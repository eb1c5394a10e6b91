"""HAProxy as a pod runs it: the program of the unpacked package."""

from __future__ import annotations

from evenkeel.lab.artifacts.extras import program

REFERENCE = "docker.io/library/haproxy:lts"  # each distribution has a version of its own, all of them maintained
IMAGE = program.of_host(
    REFERENCE,
    made_of=lambda supply: (str(supply.programs["haproxy"]), supply.root.name),
    program=lambda supply, scratch, progress: supply.programs["haproxy"],
    at="/usr/local/sbin/haproxy",
    cmd=("-f", "/usr/local/etc/haproxy/haproxy.cfg"),
)
