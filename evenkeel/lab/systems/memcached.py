"""Memcached. Its two members share nothing, so a failure loses part of the cache."""

from __future__ import annotations

from evenkeel.base.installation import content
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

POLICY = content.folder("fixtures") / "applications" / "memcached" / "policy.yaml"
IMAGE = packages.image("docker.io/library/memcached:1.6", ["memcached"], user=("memcache", 1000))

SYSTEM = Component(name="memcached", title="Memcached ×2", purpose="cache", images=(IMAGE,))
