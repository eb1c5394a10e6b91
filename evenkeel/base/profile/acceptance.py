"""Applies the policy's waivers and its baseline to the weaknesses that `evenkeel prove` finds."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import date
from pathlib import Path

from evenkeel.base.profile import baseline
from evenkeel.base.profile.fields import Profile
from evenkeel.base.result.baseline_line import baseline_line as baseline_line
from evenkeel.base.result.plan import Weakness, WeaknessKind

WEAKNESS_KINDS = frozenset(kind.value for kind in WeaknessKind)
"""What a waiver or an entry of the baseline may name in place of a control. No audit can tell whether it is fixed."""


def accepted_by(
    profile: Profile, weakness: Weakness, labels: Mapping[str, str], today: date, environment: str = ""
) -> str:
    """Return what accepts a weakness, such as "waiver 2 of no-recovery" or "the baseline"; empty if nothing does.

    `labels` are those of its workload. An entry of the baseline must be for `environment`, or name none.

    Raises:
        ProfileError: The baseline is unreadable or invalid.
    """
    debts = [debt(profile, name, today) for name in {"", environment}]
    for waiver in profile.waivers:
        is_valid = waiver.control == weakness.kind and waiver.expires >= today
        if is_valid and waiver.selector.matches(weakness.workload, labels):
            return waiver.reference
    return "the baseline" if any(each.covers_weakness(weakness) for each in debts) else ""


def debt(profile: Profile, environment: str, today: date) -> baseline.Debt:
    """Return the valid entries of the policy's baseline. Raises `ProfileError` if it is unreadable or invalid."""
    recorded = baseline.read(Path(profile.baseline)) if profile.baseline else baseline.EMPTY
    return baseline.Debt(recorded, environment, today)
