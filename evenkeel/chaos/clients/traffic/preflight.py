"""Finds a broken locustfile or objective without sending traffic."""

from __future__ import annotations

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.addresses import variables
from evenkeel.chaos.clients.traffic import locustfile, objectives
from evenkeel.chaos.context.settings import Settings


def check(settings: Settings) -> str:
    """Return a description of the traffic, if any. Raises `ValueError` for an invalid setting, and `ClusterError`."""
    profile = settings.load_profile()
    if profile.objectives and (configured := objectives.configured(settings, profile, settings.open_cluster())):
        configured.check()
    traffic = locustfile.configured(settings, profile)
    if traffic is None:
        return ""
    variables.export(profile.addresses)
    hosts = locustfile.check(traffic, locustfile.default_host(settings))
    return f"{traffic.users} users of {traffic.locustfile}" + (f" at {join_truncated(hosts)}" if hosts else "")
