"""SSH connections to nodes, tested with a fake client that prints its arguments."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.kube.clusters.cluster import ProviderNode
from evenkeel.kube.clusters.nodes import program
from evenkeel.kube.clusters.nodes.shells.ssh import Ssh

NODE = ProviderNode(name="worker-1", role="worker", address="192.0.2.21", zone="", power="on")


@pytest.fixture
def client(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    ssh = tmp_path / "ssh"
    ssh.write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
    ssh.chmod(0o755)
    with tempfile.TemporaryDirectory(dir="/tmp") as short_directory:  # `tmp_path` is too long for the path of a socket
        monkeypatch.setattr(tempfile, "tempdir", short_directory)
        yield ssh


def ssh_arguments(command: str) -> list[str]:
    return Ssh(command).run(NODE, "true").stdout.splitlines()


def control_path_option(arguments: list[str]) -> str:
    return next((argument for argument in arguments if argument.startswith("-oControlPath=")), "")


def test_commands_share_a_connection_even_if_ssh_is_wrapped(client: Path) -> None:
    first = ssh_arguments(f"env {client} admin@{{address}} sudo")
    assert first[-4:] == ["admin@192.0.2.21", "sudo", "sh", "-s"]
    assert control_path_option(first)
    assert first == ssh_arguments(f"env {client} admin@{{address}} sudo")
    assert control_path_option(first) != control_path_option(
        ssh_arguments(f"env {client} -i key admin@{{address}} sudo")
    )


def test_connection_is_not_shared_if_the_socket_directory_is_unsafe(client: Path) -> None:
    folder = Path(control_path_option(ssh_arguments(f"{client} {{address}}")).partition("=")[2]).parent
    folder.chmod(0o755)
    assert not control_path_option(ssh_arguments(f"{client} {{address}}"))
    folder.rmdir()
    folder.write_text("somebody else was here first")
    assert not control_path_option(ssh_arguments(f"{client} {{address}}"))


def test_no_connection_is_shared_where_the_socket_path_would_be_too_long(
    client: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    long_directory = tmp_path / ("x" * 60)
    long_directory.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(long_directory))
    assert not control_path_option(ssh_arguments(f"{client} {{address}}"))


@pytest.mark.rerun_if_cpu_starved(reason="asserts that the command returns within 10 s")
def test_command_returns_although_a_background_child_keeps_stderr_open() -> None:
    started_at = time.monotonic()
    result = program.run(["sh", "-c", "sleep 20 > /dev/null & echo $!; echo bad >&2"], 15.0)
    program.run(["kill", result.stdout.strip()], 5.0)
    assert result.stderr == "bad\n"
    assert time.monotonic() - started_at < 10
