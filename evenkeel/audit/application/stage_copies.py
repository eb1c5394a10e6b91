"""Recognizes the copies of a service that are run for testing, in the same cluster as the service itself."""

from __future__ import annotations

import re

from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.workloads import Workload, all_workloads
from evenkeel.sources.directory_names import is_pre_production, is_production, without_stage

_STAGE = re.compile(
    r"(^|-)(dev|develop|development|stage|staging|stg|test|testing|qa|uat|preview|preprod|sandbox)($|-)"
)
"""Fewer words than for directories: `redis-local` and `api-integration` may be parts of production."""


def is_pre_production_copy(workload: Workload) -> bool:
    """Return whether a workload such as `shop/web-staging` runs beside `shop/web`, or `shop-dev` beside `shop`."""
    if not _names_stage(workload):
        return False
    namespace, name = _without_stages(workload)
    originals = workload.snapshot.derive(_originals)
    if namespace and _STAGE.search(workload.namespace) and is_pre_production(workload.namespace):
        return any(namespace == other for other, _ in originals)
    return (namespace, name) in originals


def _names_stage(workload: Workload) -> bool:
    if is_production(workload.name):
        return False
    return any(_STAGE.search(name) and is_pre_production(name) for name in workload.key)


def _originals(snapshot: Snapshot) -> set[tuple[str, str]]:
    running = (each for each in snapshot.derive(all_workloads) if each.replicated and not each.scaled_to_zero)
    return {_without_stages(each) for each in running if not any(map(is_pre_production, each.key))}


def _without_stages(workload: Workload) -> tuple[str, str]:
    return without_stage(workload.namespace), without_stage(workload.name)
