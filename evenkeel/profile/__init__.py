"""Profiles: the thresholds, recovery objectives and scope that apply to one kind of cluster."""

from __future__ import annotations

from evenkeel.profile.fields import Application, Disruption, ErrorRatio, Nodes, Power, Profile, Scope, matches_any_glob
from evenkeel.profile.reading import DEFAULT_PROFILE, ProfileError, built_in_names, from_dict, load

__all__ = [
    "DEFAULT_PROFILE",
    "Application",
    "Disruption",
    "ErrorRatio",
    "Nodes",
    "Power",
    "Profile",
    "ProfileError",
    "Scope",
    "built_in_names",
    "from_dict",
    "load",
    "matches_any_glob",
]
