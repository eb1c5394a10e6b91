"""The HAProxy image, built from the binary in the unpacked Debian package."""

from __future__ import annotations

from evenkeel.kube.clusters import versions
from evenkeel.lab.artifacts.extras import program

REFERENCE = versions.HAPROXY_IMAGE
IMAGE = program.from_host(
    REFERENCE,
    cache_inputs=lambda artifacts: (str(artifacts.programs["haproxy"]), artifacts.root.name),
    program=lambda artifacts, scratch, progress: artifacts.programs["haproxy"],
    image_path="/usr/local/sbin/haproxy",
    cmd=("-f", "/usr/local/etc/haproxy/haproxy.cfg"),
)
