"""Stops the processes of containers with SIGSTOP, and lets them continue.

The cgroup freezer would hide the hang from Kubernetes: runc starts no exec probe in a frozen cgroup, and with cgroup v1
not even SIGKILL ends a frozen process. The signals come from the node, because process 1 of a PID namespace ignores a
SIGSTOP from within it. Processes that the runtime starts later, such as probes and restarted containers, run normally.

Each process is recorded before it is stopped, among the files of the timer `name`. The record has its start time, so a
later process with the same PID is left alone.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from evenkeel.kube.clusters.nodes.timer import STATE_DIR

MAX_SEARCHES = 50
MAX_THAWS = 5
IS_OF_RUNTIME = r"grep -qs -e crio-conmon- -e '^runc:\[' /proc/$pid/cgroup /proc/$pid/comm"

# `inspect PID` sets $started, and $states to one letter for each thread. Source: proc_pid_stat(5).
INSPECT_SCRIPT = """\
inspect() {
  states= started=
  for task in /proc/$1/task/*; do
    read -r stat < "$task/stat" || continue
    set -- "$1" ${stat##*) }
    states=$states$2
    if [ "${task##*/}" = "$1" ]; then started=${21}; fi
  done 2> /dev/null
}
"""


def freeze_script(name: str, container_ids: Sequence[str]) -> str:
    """Return the script that stops all processes of these containers. It fails if one of them has no process.

    Processes may fork meanwhile, so it ends only after two searches in a row have found nothing to stop. It spares the
    runtime's own processes, without which a container can't be killed: CRI-O's monitor, and runc as it starts a probe.

    A search records all processes before it stops any. A parent such as `su` stops itself when it finds its child
    stopped, and would then look like a process that somebody else has stopped, which the rollback leaves alone.
    """
    patterns = " ".join(f"-e {shlex.quote(container_id)}" for container_id in container_ids)
    return f"""\
{INSPECT_SCRIPT}record={_record(name)}
for id in {shlex.join(container_ids)}; do
  grep -qsF -e "$id" /proc/[0-9]*/cgroup || {{ echo "container $id has no process" >&2; exit 1; }}
done
: >> "$record"
quiet=0
for search in $(seq {MAX_SEARCHES}); do
  quiet=$((quiet + 1)) found=
  for pid in $(grep -lsF {patterns} /proc/[0-9]*/cgroup | cut -d/ -f3 | sort -n); do
    {IS_OF_RUNTIME} && continue
    inspect $pid
    case $states in
      *[RS]*) ;;
      *D*) grep -qx "$pid $started" "$record" && continue ;;  # it stops as soon as it leaves the kernel
      '') quiet=0; continue ;;  # it has ended, and may have left a child
      *) continue ;;
    esac
    quiet=0
    grep -qsF {patterns} /proc/$pid/cgroup || continue
    echo "$pid $started" >> "$record" || exit
    found="$found $pid"
  done
  [ -z "$found" ] || kill -STOP $found 2> /dev/null
  [ $quiet -lt 2 ] || exit 0
done
echo "the processes do not stay stopped" >&2
exit 1
"""


def record_script(name: str, processes: Sequence[tuple[int, int]]) -> str:
    """Return the script that records processes, each by its PID and its start time, for `rollback_script`."""
    return "".join(f"echo {pid} {started} >> {_record(name)} || exit\n" for pid, started in processes)


def state_script(name: str) -> str:
    """Return the script that prints "stopped", "running" or "gone" for each process that was frozen."""
    return f"""\
{INSPECT_SCRIPT}sort -u {_record(name)} 2> /dev/null | while read -r pid since; do
  inspect $pid
  [ "$started" = "$since" ] || states=
  case $states in *[RS]*) echo running ;; *[TtD]*) echo stopped ;; *) echo gone ;; esac
done
"""


def rollback_script(name: str) -> str:
    """Return the script that lets the frozen processes continue, and fails if one of them stays stopped.

    A parent such as `su` stops itself when it finds its child stopped, so higher PIDs, which are usually the children,
    get SIGCONT first. PIDs wrap around, so the signal is repeated for any process that is still stopped.
    """
    return f"""\
{INSPECT_SCRIPT}recorded() {{
  sort -rn {_record(name)} 2> /dev/null | while read -r pid since; do
    inspect $pid
    if [ "$started" = "$since" ]; then case $states in $1) echo $pid ;; esac; fi
  done
}}
left=$(recorded '?*')
for attempt in $(seq {MAX_THAWS}); do
  [ -n "$left" ] || break
  kill -CONT $left 2> /dev/null
  sleep 0.1
  left=$(recorded '*T*')
done
[ -z "$left" ] || {{ echo "these processes are still stopped after SIGCONT:" $left >&2; false; }}"""


def _record(name: str) -> str:
    return shlex.quote(f"{STATE_DIR}/{name}.stopped")
