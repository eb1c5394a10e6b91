"""Adapts a policy that was written for the real clusters to an environment that is installed on kind."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.profile.fields import Profile

KIND = "kind"  # the name of the provider, and of its built-in profile
_REAL_SYSTEM_KEYS = ("nodes", "probe_pods", "prometheus", "grafana", "corroboration", "stop")


def applies(provider: str, environment: str) -> bool:
    """Return whether a run tests the copy of a declared environment on kind."""
    return provider == KIND and bool(environment)


def adapt(profile: Profile) -> Profile:
    """Return the profile without the settings for real systems, whose responses would hide an outage on kind."""
    defaults = Profile()
    inside = {service: tuple(each for each in probes if not each.url) for service, probes in profile.probes.items()}
    probes = {service: each for service, each in inside.items() if each}
    return replace(
        profile,
        probes=probes,
        traffic=replace(profile.traffic, host="") if profile.traffic.service else defaults.traffic,
        journeys=profile.journeys if profile.addresses else (),
        **{key: getattr(defaults, key) for key in _REAL_SYSTEM_KEYS},
    )


def ignored(profile: Profile) -> list[str]:
    """Return what `adapt` removes from this profile, in words."""
    adapted = adapt(profile)
    descriptions = {key: f"`{key}`" for key in _REAL_SYSTEM_KEYS} | {
        "probes": "the probes with `url`",
        "traffic": "`traffic.host`" if profile.traffic.service else "`traffic` without `service`",
        "journeys": "`journeys` without `addresses`",
    }
    return [text for key, text in descriptions.items() if getattr(profile, key) != getattr(adapted, key)]
