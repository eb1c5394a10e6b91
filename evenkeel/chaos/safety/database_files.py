"""Looks into running containers for database files that would not outlast a fault.

A container that can't be entered, or that has no shell, shows none. The content of a file is never kept.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import NamedTuple

from evenkeel.chaos.safety import pod_data
from evenkeel.chaos.safety.database_formats import HEAD_BYTES, database_of
from evenkeel.kube import official_client, pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod

SCRIPT = Path(__file__).with_name("written_files.sh")
SEARCH_S = 3  # in one container, and up to a second more
TIMEOUT_S = 20.0  # for all containers together
MAX_OUTPUT_BYTES = 4 << 20
AT_ONCE = 16
MAX_PATH_LENGTH = 60
_FILE_HEADER = re.compile(rb"(?:\A|\n)==> (.+) <==\n")


class Look(NamedTuple):
    """A search of one container. The paths are the last arguments of the script."""

    namespace: str
    pod: str
    container: str
    container_id: str
    mounts: tuple[str, ...]
    new_files_in: tuple[str, ...]
    all_files_in: tuple[str, ...]


_latest: dict[Look, str] = {}


def looks(pod: Pod, *, is_deleted: bool) -> Iterator[Look]:
    """Yield a search of what each running container loses if the pod is deleted, or else only restarted."""
    statuses = [*(pod.status.container_statuses or ()), *(pod.status.init_container_statuses or ())]
    running = {status.name: status for status in statuses if status.state.running and status.container_id}
    for container in pod.spec.running_containers:
        if status := running.get(container.name):
            mounts = tuple(mount.mount_path for mount in container.volume_mounts or ())
            volumes = pod_data.erased_mounts(pod, container) if is_deleted else ()
            is_read_only = container.security_context and container.security_context.read_only_root_filesystem
            root = () if is_read_only else ("/",)
            # A volume also has what the container wrote before its restart.
            paths = (root, volumes) if status.restart_count else ((*volumes, *root), ())
            container_id = status.container_id.rpartition("/")[2]
            yield Look(pod.namespace, pod.name, container.name, container_id, mounts, *paths)


def find(client: Client, wanted: Sequence[Look], *, may_recall: bool = False) -> dict[Look, str]:
    """Return a clause about a database file for each search that finds one. Earlier searches start first.

    With `may_recall`, a search that this process has made is not repeated.
    """
    if wanted:
        official_client.websocket_module()  # takes seconds on a busy machine, which must not count against the limit
    pool = ThreadPoolExecutor(AT_ONCE)
    searches = {look: pool.submit(_search, client, look) for look in wanted if not (may_recall and look in _latest)}
    try:
        done, _ = wait(searches.values(), TIMEOUT_S)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    for look, search in searches.items():
        found = search.result() if search in done else None
        _latest[look] = _latest.get(look, "") if found is None else found  # a failure disproves nothing
    return {look: _latest[look] for look in wanted if _latest[look]}


def command(look: Look) -> list[str]:
    limits = map(str, (SEARCH_S, HEAD_BYTES, MAX_OUTPUT_BYTES))
    paths = map("\n".join, (look.mounts, look.new_files_in, look.all_files_in))
    return ["sh", "-c", SCRIPT.read_text(encoding="utf-8"), "sh", *limits, look.container_id, *paths]


def _search(client: Client, look: Look) -> str | None:
    try:
        code, output, _ = pod_stream.run(client, look.namespace, look.pod, look.container, command(look), TIMEOUT_S)
        _, *files = _FILE_HEADER.split(base64.b64decode(output[: output.rfind("\n") + 1]))
    except pod_stream.StreamError, ValueError:
        return None
    for path, head in zip(files[::2], files[1::2], strict=True):
        if database := database_of(head):
            name = re.sub(r"[^ -~]", "?", path.decode(errors="replace"))
            name = name if len(name) <= MAX_PATH_LENGTH else f"...{name[-MAX_PATH_LENGTH:]}"
            return f"pod {look.pod} has written {name}, a file of {database}, outside a volume that outlasts the fault"
    return "" if code == 0 else None
