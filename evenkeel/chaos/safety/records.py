"""Stores the pending rollbacks of runs in the cluster, in the Secret `evenkeel-rollback`, with one key for each run.

It is a Secret because a rollback may hold the earlier values of an object. A run has a record in its *home*, the
namespace of its Lease, and one in each other namespace whose objects it edits. Records are untrusted (`portable.py`).
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from http import HTTPStatus
from typing import Annotated, Any

import msgspec
from msgspec.structs import replace

from evenkeel.base.inputs import bounded_json
from evenkeel.chaos.safety import run_namespace
from evenkeel.chaos.safety.journal_versions import VERSION
from evenkeel.chaos.safety.preflight import Permission
from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.rest import Rest, RestError, resource_path, retry_on_conflict

SECRET_NAME = "evenkeel-rollback"
MAX_TEXT_LENGTH = 300

Name = Annotated[str, msgspec.Meta(pattern=r"\A[a-z0-9][-a-z0-9.]*\Z")]


class Step(msgspec.Struct, frozen=True, omit_defaults=True):
    """The rollback of the journal entry `id`, or a part of it. Without an `action`, it can't run from the record."""

    id: int
    text: str
    action: str = ""
    args: dict[str, Any] = {}
    has_timer: bool = False  # a timer on the node rolls the change back


class Record(msgspec.Struct, frozen=True, kw_only=True):
    version: int = VERSION
    holder: str  # the run's name in its Lease
    home: Name
    steps: list[Step] = []
    others: list[Name] = []  # in the home record of a cluster-wide run: where its other records are


class _Secret(msgspec.Struct):
    metadata: dict[str, Any]
    data: dict[str, bytes] | None = None


def permissions(namespace: str) -> list[Permission]:
    """Return the permissions to keep records in `namespace`. They give access to no other Secret."""
    named = [Permission(verb, "secrets", "", namespace, SECRET_NAME) for verb in ("get", "update", "delete")]
    return [Permission("create", "secrets", "", namespace), *named]


def printable(text: str) -> str:
    """Return a text that somebody has stored in the cluster as one short line without control characters."""
    return "".join(character if character.isprintable() else " " for character in text[:MAX_TEXT_LENGTH])


def read(rest: Rest, namespace: str) -> dict[str, Record]:
    secret = rest.find(resource_path("secrets", namespace, SECRET_NAME), _Secret)
    return {run: _decode(data, namespace) for run, data in ((secret and secret.data) or {}).items()}


def exist(rest: Rest, namespace: str) -> bool:
    """Return whether a namespace has records that this account can see. Raises `RestError`."""
    return bool(_readable(rest, namespace))


def _readable(rest: Rest, namespace: str) -> dict[str, Record]:
    try:
        return read(rest, namespace)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return {}


def namespaces(rest: Rest) -> list[str]:
    """Return the namespaces that have records, or none if this account may not find out. Raises `RestError`."""
    try:
        secrets = rest.items("/api/v1/secrets", _Secret, {"fieldSelector": f"metadata.name={SECRET_NAME}"})
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return []
    return [secret.metadata["namespace"] for secret in secrets if secret.metadata["name"] == SECRET_NAME]


def _decode(data: bytes, namespace: str) -> Record:
    try:
        record = bounded_json.decode(data, Record)
    except msgspec.DecodeError:
        record = None
    if record is None or record.version != VERSION or record.home not in (namespace, run_namespace.NAMESPACE):
        text = f"what Secret {namespace}/{SECRET_NAME} holds in a form that this release can't read"
        return Record(holder="", home=namespace, steps=[Step(0, text)])
    return replace(record, steps=[replace(step, text=printable(step.text)) for step in record.steps])


def write(rest: Rest, namespace: str, run: str, record: Record | None) -> None:
    """Store a run's record, or remove it if it is None. Raises `RestError`."""
    retry_on_conflict(partial(_compare_and_swap, rest, namespace, run, lambda _: record))


def remove_steps(rest: Rest, namespace: str, run: str, is_closed: Callable[[Step], bool]) -> None:
    def without_closed(record: Record | None) -> Record | None:
        return record and replace(record, steps=[step for step in record.steps if not is_closed(step)])

    retry_on_conflict(partial(_compare_and_swap, rest, namespace, run, without_closed))


def _compare_and_swap(rest: Rest, namespace: str, run: str, change: Callable[[Record | None], Record | None]) -> None:
    path = resource_path("secrets", namespace, SECRET_NAME)
    secret = rest.find(path, _Secret)
    data = dict((secret and secret.data) or {})
    stored = _decode(data.pop(run), namespace) if run in data else None
    if (record := change(stored)) == stored:
        return
    if record is not None:
        data[run] = msgspec.json.encode(record)
    body = {"apiVersion": "v1", "kind": "Secret", "type": "Opaque", "data": data}
    if secret is None:
        metadata = {"name": SECRET_NAME, "namespace": namespace, "labels": {"app.kubernetes.io/managed-by": "evenkeel"}}
        rest.post(resource_path("secrets", namespace), body | {"metadata": metadata})
    elif data:
        rest.request("PUT", path, body=body | {"metadata": secret.metadata})
    else:
        rest.delete(path, body={"preconditions": {"resourceVersion": secret.metadata["resourceVersion"]}})


@rollback_action("delete-rollback-record")
def delete(cluster: Cluster, run: str) -> None:
    """Delete all records of a run. Where it may not read them, it has written none."""
    rest, home = Rest.for_cluster(cluster), run_namespace.namespace(cluster)
    if (record := _readable(rest, home).get(run)) is None:
        return
    for namespace in record.others if home == run_namespace.NAMESPACE else ():
        if run in _readable(rest, namespace):
            write(rest, namespace, run, None)
    write(rest, home, run, None)
