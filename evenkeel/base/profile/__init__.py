"""What is acceptable: the user's policy in `evenkeel.yaml`, over the built-in profile for one kind of cluster."""

from __future__ import annotations

from evenkeel.base.profile.fields import Application, Disruption, ErrorRatio, Nodes, Power, Profile, Scope
from evenkeel.base.profile.reading import DEFAULT_PROFILE, built_in_names, from_dict, load
from evenkeel.base.profile.section import ProfileError, matches_any_glob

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
