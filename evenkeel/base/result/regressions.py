"""What a run records of the workloads that it tested, and the failures that it explains by their changes."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct

from evenkeel.base.result.base_types import Timestamp

Inventory = dict[str, dict[str, str]]
"""For each workload, its settings by their names in a sentence, such as "the preStop hook of container web"."""

UNREAD = "?"
HELM_REVISION = "the Helm revision"
POD_TEMPLATE = "the pod template"


class Regression(Struct, kw_only=True, frozen=True):
    """A test that fails now, and passed when it last had a result."""

    test: Annotated[str, Meta(examples=["cut-at-shutdown Deployment shop/cart"])]
    has_returned: Annotated[bool, Meta(description="true: it had failed before, and was fixed")] = False
    last_passed: Timestamp
    changes: Annotated[
        list[str] | None,
        Meta(description="of its workloads, their dependencies and the cluster since then; null: not recorded"),
    ] = None
