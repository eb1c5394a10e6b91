"""The namespace that `chaos.namespace` yields."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import Any

import msgspec
import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.load.apply import Applier
from evenkeel.chaos.safety import safety_session, temporary_namespace
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import JournalError
from evenkeel.chaos.safety.lease import LeaseBusyError
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.chaos.safety.safety_session import SafetySession
from evenkeel.chaos.safety.state import StateError
from evenkeel.kube import managed_namespace
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.base import Object
from evenkeel.kube.rest import Rest

_ERRORS = (ClusterError, RefusedError, GuardError, JournalError, StateError, LeaseBusyError)


class TemporaryNamespace:
    """A namespace that exists during a `with` statement. `Chaos.namespace` yields it."""

    name: str

    def __init__(self, rest: Rest, session: SafetySession, created: Object) -> None:
        self.name = created.name
        self._rest = rest
        self._session = session
        self._applier = Applier(rest)
        self._as_owner = {"apiVersion": "v1", "kind": "Namespace", "name": self.name, "uid": created.metadata.uid}

    def create(self, *objects: Mapping[str, Any]) -> None:
        """Create objects that are deleted together with the namespace.

        An object may name another namespace. It then gets this namespace as its owner, and Kubernetes' garbage
        collector deletes it. The test fails if an object exists already, is rejected, or is cluster-scoped.
        """
        __tracebackhide__ = True
        for manifest in objects:
            metadata = manifest["metadata"]
            with _failing(f"can't create {manifest['kind']} {metadata['name']}"):
                collection = self._applier.path(manifest, self.name).rpartition("/")[0]
                if "/namespaces/" not in collection:
                    raise ClusterError("it is cluster-scoped")
                if metadata.get("namespace", self.name) != self.name:
                    metadata = {**metadata, "ownerReferences": [self._as_owner]}
                self._session.guard.check()
                self._rest.post(collection, {**manifest, "metadata": metadata}, timeout_s=15)


@contextmanager
def temporary(settings: Settings) -> Iterator[TemporaryNamespace]:
    __tracebackhide__ = True
    name = temporary_namespace.new_name(temporary_namespace.TEST_PREFIX)
    with ExitStack() as stack:
        with _failing("can't create a namespace"):
            preparation.require_permission(settings)
            cluster = settings.open_cluster()
            if cluster.confined_to:
                raise ClusterError(f"this run is confined to {cluster.confined_to}; leave out --namespace")
            rest, session = Rest.for_cluster(cluster), safety_session.for_cluster(cluster)
            session.acquire_lease(rest)
            stack.enter_context(session.holding([temporary_namespace.removal(cluster, name)]))
            session.guard.check()
            created = msgspec.json.decode(temporary_namespace.create(rest, name), type=Object)
        yield TemporaryNamespace(rest, session, created)
    with _failing(f"namespace {name} may not have been deleted"):
        if managed_namespace.find(rest, name):
            raise ClusterError(f"it still exists; see `kubectl describe namespace {name}`")


@contextmanager
def _failing(what: str) -> Iterator[None]:
    try:
        yield
    except _ERRORS as error:
        raise pytest.fail.Exception(f"{what}: {error}", pytrace=False) from None
