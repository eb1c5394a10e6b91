"""A client that runs from the image of a data store is not one of its members."""

from __future__ import annotations

import pytest

from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.views.software import program_name


@pytest.mark.parametrize(
    ("image", "command", "expected"),
    [
        ("kafka:4", ["/opt/kafka/bin/connect-mirror-maker.sh", "/mm.properties"], "connect-mirror-maker"),
        ("kafka:4", ["sh", "-c", "cp /a /b && exec connect-distributed.sh \\\n  /b\n"], "connect-distributed"),
        ("redis:8", ["redis-cli", "monitor"], "redis-cli"),
        ("postgres:17", ["postgres_exporter"], "postgres_exporter"),
        ("kafka:4", ["sh", "-c", "/run.sh & kafka-topics.sh --create"], "kafka"),
        ("redis:8", ["sh", "-c", "redis-cli -h peer ping; exec redis-server"], "redis"),
        ("redis:8", ["sh", "-c", "redis-server --daemonize yes; redis-cli monitor"], "redis"),
    ],
)
def test_a_container_is_a_client_unless_it_may_also_start_the_server(
    image: str, command: list[str], expected: str
) -> None:
    assert program_name(Container(name="main", image=image, command=command)) == expected
