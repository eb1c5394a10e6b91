"""A real S3-compatible object store on 127.0.0.1: SeaweedFS with any number of volume servers."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import boto3
from botocore.exceptions import BotoCoreError, ClientError

from evenkeel.base.ports import free_ports
from evenkeel.base.timing.waiting import attempts
from evenkeel.lab.systems.seaweedfs import PACKAGE
from tests.chaos.clients.data import servers
from tests.chaos.clients.data.servers import TIMEOUT_S, Server
from tests.programs import conda_program

ONE_COPY, TWO_COPIES = "000", "001"  # as SeaweedFS writes it: copies in other data centers, racks and servers
USER = {"name": "test", "credentials": [{"accessKey": "test", "secretKey": "test"}], "actions": ["Admin"]}
LOCAL = ("-ip=127.0.0.1", "-ip.bind=127.0.0.1")


class ObjectStore:
    """A SeaweedFS master, filer and S3 gateway. Object data is stored on the servers from `add_volume_server`."""

    def __init__(self, home: Path, copies: str) -> None:
        self._home = home
        self._program = conda_program("weed", PACKAGE).path
        parts = ("master", "filer", "s3")
        numbers = free_ports(2 * len(parts))
        port = dict(zip(parts, numbers, strict=False))
        grpc_port = dict(zip(parts, numbers[len(parts) :], strict=True))
        ports = [f"-{name}.port={port[name]}" for name in port] + [
            f"-{name}.port.grpc={grpc_port[name]}" for name in port
        ]
        self._ports = {*port.values(), *grpc_port.values()}
        self._master = f"127.0.0.1:{port['master']}.{grpc_port['master']}"
        (home / "names").mkdir()
        # One volume at a time: after the first, it lets a new master wait 15 s for other servers.
        (home / "master.toml").write_text("[master.volume_growth]\ncopy_1 = 1\ncopy_2 = 1\n")
        (home / "users.json").write_text(json.dumps({"identities": [USER]}))
        parts = ["-volume=false", "-filer", "-s3", "-s3.config=users.json", "-s3.port.iceberg=0"]
        limits = [f"-master.defaultReplication={copies}", "-master.volumeSizeLimitMB=64", "-master.telemetry=false"]
        self.url = f"http://127.0.0.1:{port['s3']}"
        self._metadata_server = self._start("server", "-dir=names", *parts, *limits, *ports, port=port["s3"])
        self.volumes: list[Server] = []

    def _start(self, *arguments: str, port: int) -> Server:
        command = [
            self._program,
            "-logtostderr=true",
            arguments[0],
            *LOCAL,
            *arguments[1:],
        ]  # else it writes its log into /tmp
        return Server(command, dict(os.environ), self._home, port)

    def add_volume_server(self, name: str) -> None:
        """Start another volume server with an empty disk."""
        (self._home / name).mkdir()
        port, grpc_port = free_ports(2)
        self._ports |= {port, grpc_port}
        options = [f"-dir={name}", f"-port={port}", f"-port.grpc={grpc_port}", f"-master={self._master}", "-max=20"]
        self.volumes.append(self._start("volume", *options, port=port))

    def create_bucket(self, bucket: str) -> Any:
        """Create the bucket, and return a client once it accepts objects. Requires `client_environment`."""
        client = boto3.Session().client("s3")  # the default session remembers credentials of other tests
        last_error = ""
        for _ in attempts(TIMEOUT_S, 0.2):
            self._metadata_server.check()
            try:
                with suppress(client.exceptions.BucketAlreadyExists, client.exceptions.BucketAlreadyOwnedByYou):
                    client.create_bucket(Bucket=bucket)
                for key in ("first", "second"):  # it accepts only one object in its first 15 s
                    client.put_object(Bucket=bucket, Key=key, Body=b"1")
                    client.delete_object(Bucket=bucket, Key=key)
                return client
            except (BotoCoreError, ClientError) as error:
                last_error = str(error)
        raise AssertionError(f"the bucket takes no object: {last_error}")

    def kill(self) -> None:
        for server in (*self.volumes, self._metadata_server):
            server.kill()
        for port in self._ports:  # a killed SeaweedFS leaves its sockets in /tmp
            for socket in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
                socket.unlink(missing_ok=True)


@contextmanager
def started(copies: str = ONE_COPY, volumes: int = 1) -> Iterator[ObjectStore]:
    with servers.folder() as home:
        store = ObjectStore(home, copies)
        try:
            for number in range(volumes):
                store.add_volume_server(f"volumes-{number}")
            yield store
        finally:
            store.kill()


def client_environment(store: ObjectStore) -> dict[str, str]:
    """Return the environment variables that point S3 clients at the store."""
    return {
        "AWS_ENDPOINT_URL": store.url,
        "AWS_ACCESS_KEY_ID": "test",
        "AWS_SECRET_ACCESS_KEY": "test",
        "AWS_DEFAULT_REGION": "us-east-1",
    }
