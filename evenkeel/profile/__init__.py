"""What one kind of cluster must be like: the fields of a profile, and how one is read."""

from __future__ import annotations

from evenkeel.profile.fields import Application, Disruption, ErrorRatio, Nodes, Power, Profile, Scope, among
from evenkeel.profile.reading import DEFAULT, ProfileError, load, names, of

__all__ = [
    "DEFAULT",
    "Application",
    "Disruption",
    "ErrorRatio",
    "Nodes",
    "Power",
    "Profile",
    "ProfileError",
    "Scope",
    "among",
    "load",
    "names",
    "of",
]
