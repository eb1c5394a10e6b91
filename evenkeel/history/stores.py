"""Where run.json files are kept: a folder, or a bucket that speaks S3."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from evenkeel.confidentiality import redact
from evenkeel.inputs.limits import ANSWER_MIB, MIB
from evenkeel.installation.version import install_hint
from evenkeel.report.runs import RUN_FILE, NoRunError, content

INDEX = ".evenkeel-history.sqlite"


class StoreError(NoRunError):
    """The place can't be read or written; the text says why and what to do, in one line."""


class File(NamedTuple):
    """One run.json. The stamp changes when its content does."""

    name: str
    stamp: str


def store(place: str) -> Store:
    """The place that a user named: a folder, or `s3://bucket/prefix`. Raises `StoreError`."""
    return Bucket(place) if place.startswith("s3://") else Folder(Path(place))


class Folder:
    """Every run.json in a folder and those below it, and every other JSON file in the folder itself. `index`: where an
    index of them may be kept.
    """

    def __init__(self, path: Path) -> None:
        if not path.is_dir():
            raise StoreError(f"{path}: no such folder; name one with the run.json files of several runs")
        self.path, self.name, self.index = path, str(path), path / INDEX

    def files(self) -> Iterator[File]:
        for folder, below, names in os.walk(self.path):  # not through symlinks: `latest` is one of the others
            below.sort()
            for name in sorted(names):
                if name == RUN_FILE or (name.endswith(".json") and Path(folder) == self.path):
                    path = Path(folder, name)
                    try:
                        about = path.stat()
                    except OSError:
                        continue  # gone since
                    yield File(str(path.relative_to(self.path)), f"{about.st_mtime_ns} {about.st_size}")

    def read(self, name: str) -> bytes:
        return content(self.path / name)


class Bucket:
    """The JSON files under a prefix. Endpoint, region and credentials are those that boto3 finds, as for the aws
    command: `AWS_ENDPOINT_URL` names another store than Amazon's."""

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        self.bucket, self.prefix = parts.netloc, parts.path.lstrip("/")
        self.name = redact.address(url)
        if not self.bucket:
            raise StoreError(f"{self.name}: name a bucket, as in s3://bucket/prefix")
        cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "evenkeel"
        self.index = cache / f"history-{hashlib.sha256(url.encode()).hexdigest()[:16]}.sqlite"
        try:
            import boto3
            from botocore.config import Config
        except ImportError:
            raise StoreError(f"{self.name}: buckets need boto3: {install_hint('s3')}") from None
        patience = Config(connect_timeout=10, read_timeout=60, retries={"mode": "standard", "total_max_attempts": 4})
        with self._asking():
            self.client: Any = boto3.Session().client("s3", config=patience)

    def files(self) -> Iterator[File]:
        with self._asking():
            for page in self.client.get_paginator("list_objects_v2").paginate(Bucket=self.bucket, Prefix=self.prefix):
                for each in page.get("Contents", ()):
                    if each["Key"].endswith(f"/{RUN_FILE}") or each["Key"] == RUN_FILE or self._beside(each["Key"]):
                        yield File(each["Key"], str(each["ETag"]))

    def _beside(self, key: str) -> bool:
        rest = key.removeprefix(self.prefix).lstrip("/")
        return rest.endswith(".json") and "/" not in rest

    def read(self, name: str) -> bytes:
        most = ANSWER_MIB.value * MIB
        with self._asking():
            answer = self.client.get_object(Bucket=self.bucket, Key=name)
            if answer["ContentLength"] > most:
                raise StoreError(str(ANSWER_MIB.passed(f"{name} is larger than")))
            found: bytes = answer["Body"].read()
        return found

    def write(self, name: str, content: bytes) -> None:
        """Put a file below the prefix. Raises `StoreError`."""
        key = "/".join(part for part in (self.prefix.rstrip("/"), name) if part)
        with self._asking():
            self.client.put_object(Bucket=self.bucket, Key=key, Body=content)

    @contextmanager
    def _asking(self) -> Iterator[None]:
        """Raises `StoreError` for what the store says instead of an answer."""
        from botocore.exceptions import BotoCoreError, ClientError

        try:
            yield
        except (BotoCoreError, ClientError) as error:
            raise StoreError(f"{self.name}: {redact.message(str(error))}") from error


Store = Folder | Bucket
