"""Helpers for `Chaos.patched` and `Chaos.observe`, the blocks in which the test chooses the change."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.changes.observed import ObservedChange
from evenkeel.chaos.faults.changes.patch import NamedObject
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.fault import Fault, experiment_of
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest
from evenkeel.testing import aiming
from evenkeel.testing.fault_block import FaultBlock


def find_object(name: str, run: Settings, app: str | None, run_names_app: bool) -> NamedObject:
    """Return the object that a test names as KIND/[NAMESPACE/]NAME.

    The test fails if the kind is unknown. Raises `ValueError` if the name is malformed.
    """
    __tracebackhide__ = True
    try:
        return NamedObject.find(Rest.for_cluster(run.open_cluster()), name, aiming.namespace(run, app, run_names_app))
    except ClusterError as error:
        raise pytest.fail.Exception(f"patch: {error}", pytrace=False) from None


def with_applications(settings: Settings, named: NamedObject, *, names_app: bool) -> Settings:
    if named.workload:
        return replace(settings, app=tuple(dict.fromkeys([*settings.applications, named.workload])))
    return settings if names_app or aiming.is_probed(settings) else replace(settings, app=())


@contextmanager
def observing(
    block: Callable[[Experiment, Fault, Settings], AbstractContextManager[FaultBlock]], settings: Settings
) -> Iterator[FaultBlock]:
    __tracebackhide__ = True
    with closing(ObservedChange()) as fault, block(experiment_of(fault), fault, settings) as change:
        yield change
