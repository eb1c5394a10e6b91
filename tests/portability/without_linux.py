"""Importing this module removes the APIs that Linux has and macOS lacks from the current process.

The kernel is still Linux. psutil may keep reading /proc, because it has its own backend on macOS.
"""

import errno
import os
import resource
import select
import selectors
import signal
import socket
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil

LOG = "EVENKEEL_TEST_PROCESS_LOG"  # names the file to which each such process appends its command line
PREFIXES = {
    os: "pipe2 pidfd_ memfd_ MFD_ eventfd timerfd_ sched_set sched_getaffinity sched_getscheduler sched_param waitid "
    "fdatasync posix_fa splice copy_file_range getrandom getres setres setns unshare O_TMPFILE O_PATH O_NOATIME",
    time: "CLOCK_BOOTTIME CLOCK_TAI pthread_getcpuclockid",
    select: "epoll EPOLL",
    signal: "pidfd_ sigtimedwait sigwaitinfo SIGRT SIGPWR",
    resource: "prlimit RUSAGE_THREAD",
    socket: "TCP_KEEPIDLE TCP_USER_TIMEOUT TCP_QUICKACK TCP_CORK SO_PEERCRED SOCK_CLOEXEC SOCK_NONBLOCK",
}
COMMANDS = {"timeout", "setsid", "flock", "nsenter", "unshare", "ip", "ss", "nproc", "taskset", "chrt", "systemctl"}


def _called_by_psutil() -> bool:
    return sys._getframe(2).f_globals.get("__name__", "").startswith("psutil")


def _refuse(event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("open", "os.listdir", "os.scandir") and isinstance(arguments[0], str | bytes | os.PathLike):
        path = os.fsdecode(arguments[0])
        if f"{path}/".startswith(("/proc/", "/sys/", "/dev/shm/")) and not _called_by_psutil():
            raise FileNotFoundError(errno.ENOENT, "not on macOS", path)
    elif event == "ctypes.dlsym" and arguments[1] in ("memfd_create", "prctl", "pidfd_open"):
        raise AttributeError(f"{arguments[1]} is not on macOS")
    elif event == "subprocess.Popen" and Path(os.fsdecode(arguments[0])).name in COMMANDS:
        raise FileNotFoundError(errno.ENOENT, "not on macOS", arguments[0])
    elif event == "socket.bind" and arguments[1][:1] in ("\0", b"\0"):
        raise FileNotFoundError(errno.ENOENT, "macOS has no abstract sockets")


def _killpg(group: int, number: int) -> None:
    """macOS refuses a signal to a group that has only zombies."""
    states = []
    for process in psutil.process_iter(["status"]):
        with suppress(ProcessLookupError):
            if os.getpgid(process.pid) == group:
                states.append(process.info["status"])
    if set(states) == {psutil.STATUS_ZOMBIE}:
        raise PermissionError(errno.EPERM, "only zombies")
    os.kill(-group, number)


for module, prefixes in PREFIXES.items():
    for name in dir(module):
        if name.startswith(tuple(prefixes.split())):
            delattr(module, name)
    if hasattr(module, "__all__"):  # gevent copies these names
        module.__all__ = [name for name in module.__all__ if hasattr(module, name)]
del selectors.EpollSelector  # it was imported before epoll was removed
selectors.DefaultSelector = selectors.PollSelector
os.killpg = _killpg
resource.setrlimit(resource.RLIMIT_NOFILE, (256, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
sys.addaudithook(_refuse)
if LOG in os.environ:
    with Path(os.environ[LOG]).open("a") as log:
        log.write(f"{sys.orig_argv[1:3]}\n")
