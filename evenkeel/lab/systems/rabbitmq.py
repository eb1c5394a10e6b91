"""RabbitMQ with a quorum queue: the queue has a leader, not the cluster."""

from __future__ import annotations

import json
import shutil
from base64 import b64encode
from pathlib import Path

from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Led, Place, Right, probed
from evenkeel.prober.config import Target

QUEUE = "orders"
_MANAGEMENT = 30105  # node port of its management API


def _prepare(root: Path) -> None:
    """Debian's commands change the user and the directory; the released image has the plain ones in its path.
    Plugins that nobody uses are left out: at its start, a member looks for each of 450 modules in all of them.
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
    left_out=r"(lib)?python3.*",
    prepare=_prepare,
)


def _authorization(place: Place) -> dict[str, str]:
    said = f"reference:{place.secret('rabbitmq')}"
    return {"Authorization": f"Basic {b64encode(said.encode()).decode()}", "Content-Type": "application/json"}


def _queue(place: Place, declared: bytes | None = None) -> bytes:
    """What the management API says of the queue; with `declared` it is made."""
    method = "GET" if declared is None else "PUT"
    return place.http(_MANAGEMENT, f"api/queues/%2F/{QUEUE}", method, declared, _authorization(place))


def declare(place: Place) -> None:
    """Only once all members are there: a quorum queue has as many as there are when it is declared."""
    _queue(place, json.dumps({"durable": True, "arguments": {"x-queue-type": "quorum"}}).encode())


def leader(place: Place) -> str:
    """The node of the queue's leader, rabbit@POD.…"""
    return str(json.loads(_queue(place)).get("leader", "")).partition("@")[2].partition(".")[0]


def probe(place: Place) -> Target:
    """Publishes a message and waits until a majority of the queue's members has it."""
    body = {"properties": {"delivery_mode": 2}, "routing_key": QUEUE, "payload": "{seq}", "payload_encoding": "string"}
    return probed(
        "rabbitmq",
        f"http://{place.address(_MANAGEMENT)}/api/exchanges/%2F/amq.default/publish",
        method="POST",
        headers=_authorization(place),
        body=json.dumps(body),
        expect='"routed":true',
    )


SYSTEM = Led(
    name="rabbitmq",
    title="RabbitMQ ×3 with quorum queues",
    purpose="queue",
    images=(IMAGE,),
    node_port=30104,
    url="amqp://reference:{password}@{address}/%2F",
    keeps="",
    leader=leader,
    probe=probe,
    rights=(Right("get", "secrets", "rabbitmq"),),
    secrets=("password", "cookie"),
    once_ready=declare,
)
