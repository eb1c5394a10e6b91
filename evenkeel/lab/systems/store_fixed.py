"""The sample store with its three weaknesses fixed.

Both versions of the store have the same objects, so adding either version replaces the other.
"""

from __future__ import annotations

import msgspec

from evenkeel.lab.systems import store

SYSTEM = msgspec.structs.replace(
    store.SYSTEM, name="store-fixed", title="store with its weaknesses fixed", fixed=("frontend", "checkout", "cart")
)
