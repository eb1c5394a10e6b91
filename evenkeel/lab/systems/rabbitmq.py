"""RabbitMQ with a quorum queue. The leader belongs to the queue, not to the cluster."""

from __future__ import annotations

import json
import shutil
from base64 import b64encode
from pathlib import Path

from evenkeel.kube.clusters.systems import ApiPermission, LeaderProbe, SystemAccess
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import LeaderElectedSystem

QUEUE = "orders"
_MANAGEMENT_PORT = 30105  # node port of its management API


def _prepare(root: Path) -> None:
    """Replace Debian's wrapper scripts, which change user and directory, with the plain commands of the official image.

    Unused plugins are removed, because a starting member searches all of them for each of 450 modules.
    """
    for plugin in root.glob("usr/lib/rabbitmq/lib/*/plugins/rabbitmq_*"):
        if not plugin.name.startswith(("rabbitmq_management", "rabbitmq_prelaunch", "rabbitmq_web_dispatch")):
            shutil.rmtree(plugin)
    for program in root.glob("usr/lib/rabbitmq/lib/*/sbin/*"):
        command = root / "usr/sbin" / program.name
        command.unlink(missing_ok=True)
        command.symlink_to(f"/{program.relative_to(root)}")


IMAGE = packages.image(
    "docker.io/library/rabbitmq:3-management",
    ["rabbitmq-server"],
    user=("rabbitmq", 999),
    excluded=r"(lib)?python3.*",
    prepare=_prepare,
)


def _authorization(access: SystemAccess) -> dict[str, str]:
    credentials = f"reference:{access.secret('rabbitmq')}"
    return {"Authorization": f"Basic {b64encode(credentials.encode()).decode()}", "Content-Type": "application/json"}


def _queue_request(access: SystemAccess, definition: bytes | None = None) -> bytes:
    """Return the management API's description of the queue, or create the queue if `definition` is given."""
    method = "GET" if definition is None else "PUT"
    return access.http(_MANAGEMENT_PORT, f"api/queues/%2F/{QUEUE}", method, definition, _authorization(access))


def create_queue(access: SystemAccess) -> None:
    """Create the quorum queue. Call it once all members are ready, because it is replicated only to current members."""
    _queue_request(access, json.dumps({"durable": True, "arguments": {"x-queue-type": "quorum"}}).encode())


def leader(access: SystemAccess) -> str:
    """Return the pod of the queue's leader, from a node name of the form rabbit@POD.DOMAIN."""
    return str(json.loads(_queue_request(access)).get("leader", "")).partition("@")[2].partition(".")[0]


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe that publishes a message and waits until a majority of the queue's members has it."""
    body = {"properties": {"delivery_mode": 2}, "routing_key": QUEUE, "payload": "{seq}", "payload_encoding": "string"}
    return LeaderProbe(
        f"http://{access.address(_MANAGEMENT_PORT)}/api/exchanges/%2F/amq.default/publish",
        method="POST",
        headers=_authorization(access),
        body=json.dumps(body),
        expect='"routed":true',
    )


SYSTEM = LeaderElectedSystem(
    name="rabbitmq",
    title="RabbitMQ ×3 with quorum queues",
    purpose="queue",
    images=(IMAGE,),
    node_port=30104,
    url="amqp://reference:{password}@{address}/%2F",
    write_check_suffix="",
    leader=leader,
    probe=probe,
    permissions=(ApiPermission("get", "secrets", "rabbitmq"),),
    secrets=("password", "cookie"),
    post_deploy=create_queue,
)
