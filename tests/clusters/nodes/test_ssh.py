"""How nodes are reached by SSH, shown by a stand-in for the client that says what it was given."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.clusters.cluster import Node
from evenkeel.clusters.nodes import program
from evenkeel.clusters.nodes.shells.ssh import Ssh

NODE = Node(name="worker-1", role="worker", address="192.0.2.21", zone="", power="on")


@pytest.fixture
def client(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    ssh = tmp_path / "ssh"
    ssh.write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
    ssh.chmod(0o755)
    with tempfile.TemporaryDirectory(dir="/tmp") as short:  # `tmp_path` is too long for the path of a socket
        monkeypatch.setattr(tempfile, "tempdir", short)
        yield ssh


def given(command: str) -> list[str]:
    return Ssh(command).run(NODE, "true").stdout.splitlines()


def shared(words: list[str]) -> str:
    return next((word for word in words if word.startswith("-oControlPath=")), "")


def test_commands_to_a_node_share_a_connection_also_behind_another_program(client: Path) -> None:
    first = given(f"env {client} admin@{{address}} sudo")
    assert first[-4:] == ["admin@192.0.2.21", "sudo", "sh", "-s"]
    assert shared(first)
    assert first == given(f"env {client} admin@{{address}} sudo")
    assert shared(first) != shared(given(f"env {client} -i key admin@{{address}} sudo"))


def test_no_connection_is_shared_where_others_could_use_it(client: Path) -> None:
    folder = Path(shared(given(f"{client} {{address}}")).partition("=")[2]).parent
    folder.chmod(0o755)
    assert not shared(given(f"{client} {{address}}"))
    folder.rmdir()
    folder.write_text("somebody else was here first")
    assert not shared(given(f"{client} {{address}}"))


def test_no_connection_is_shared_where_the_socket_path_would_be_too_long(
    client: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    long = tmp_path / ("x" * 60)
    long.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(long))
    assert not shared(given(f"{client} {{address}}"))


def test_a_command_has_ended_although_something_it_started_keeps_its_error_output_open() -> None:
    began = time.monotonic()
    done = program.run(["sh", "-c", "sleep 20 > /dev/null & echo $!; echo bad >&2"], 15.0)
    program.run(["kill", done.stdout.strip()], 5.0)
    assert done.stderr == "bad\n"
    assert time.monotonic() - began < 10
