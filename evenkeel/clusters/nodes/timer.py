"""The way back, on the node itself: a process there undoes a fault when nobody else can.

What stops a node's kubelet, its runtime or its network can't be undone through the API. So before such a fault, a
process is started on the node that waits and then undoes it. It survives the pod that started it, the run and the API:
systemd runs it where there is one, and elsewhere it leaves the pod's control groups.

It waits for a given time at the longest, or until it is *knocked* at: one packet to a port where nobody listens, which
the node's packet filter counts. That is how a run ends the fault earlier, from any other node.

What it needs lies in /run, which is in memory: a node that is rebooted has forgotten it, and what it was to undo.
"""

from __future__ import annotations

import shlex
from collections.abc import Callable

from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.timing.waiting import attempts

FOLDER = "/run/evenkeel"
PORT = 47_118
LONGEST_S = 180  # longer than any fault that cuts a node off is observed
GRACE_S = 30.0  # from then on, until the node must answer again
LOOK_S = 1.0
ANSWER_S = 2.0  # of a node that can be reached
KNOCK_EVERY = 5  # attempts
SILENT = 124  # the exit code of `timeout` when time is over

# $1: name of the fault, $2: seconds
_WAIT = f"""\
cd {FOLDER} || exit
echo $$ > "$1.pid"
seconds() {{ read -r up _ < /proc/uptime; echo "${{up%%.*}}"; }}
knocked() {{
  if command -v nft > /dev/null; then nft list chain inet evenkeel_knock in; else iptables -w -t raw -nvxL PREROUTING
  fi 2> /dev/null | grep -q 'packets [1-9].*evenkeel-knock\\|^ *[1-9].*evenkeel-knock'
}}
end=$(( $(seconds) + $2 ))
while [ -e "$1.undo" ] && [ "$(seconds)" -lt "$end" ] && ! knocked; do sleep 0.3; done
while [ -e "$1.undo" ]; do sh "./$1.undo" && break; sleep 1; done
"""
_KNOCKS = f"""\
if command -v nft > /dev/null; then
  nft -f - << 'END'
add table inet evenkeel_knock
delete table inet evenkeel_knock
table inet evenkeel_knock {{
  chain in {{
    type filter hook prerouting priority -500;
    udp dport {PORT} counter comment "evenkeel-knock"
  }}
}}
END
else
  iptables -w -t raw -D PREROUTING -p udp --dport {PORT} -m comment --comment evenkeel-knock 2> /dev/null || :
  iptables -w -t raw -I PREROUTING -p udp --dport {PORT} -m comment --comment evenkeel-knock
fi
"""
_DEAF = f"""\
nft delete table inet evenkeel_knock 2> /dev/null
iptables -w -t raw -D PREROUTING -p udp --dport {PORT} -m comment --comment evenkeel-knock 2> /dev/null
"""
# Out of the control groups of the pod or session that it was started from, into those of process 1: version 1 has a
# line for each controller, version 2 one for all. Groups that take no processes are passed over.
_LEAVE = """\
while IFS=: read -r _ controllers group; do
  for directory in "/sys/fs/cgroup/${controllers#name=}$group" "/sys/fs/cgroup/unified$group" "/sys/fs/cgroup$group"; do
    if [ -e "$directory/cgroup.procs" ] && echo $$ > "$directory/cgroup.procs"; then break; fi
  done 2> /dev/null
done < /proc/1/cgroup
"""


def start(machine: Machine, fault: str, undo: str, longest_s: int = LONGEST_S) -> None:
    """Make the node run the script `undo` by itself, after `longest_s` at the latest. It replaces an earlier script for
    the same fault. Raises ClusterError: then nothing was changed.
    """
    remote = machine.shell.by_network
    files = {
        f"{fault}.undo": f"cd {FOLDER}\n{undo}\n{_forget(fault)}",
        f"{fault}.wait": _WAIT,
        f"{fault}.leave": f'{_LEAVE}exec setsid sh "./$1.wait" "$@"\n',
    }
    written = "".join(f"printf %s {shlex.quote(text)} > {name}\n" for name, text in files.items())
    machine.do(
        f"""\
set -e
mkdir -p {FOLDER}
cd {FOLDER}
if [ -e {fault}.pid ]; then kill "$(cat {fault}.pid)" 2> /dev/null || :; rm -f {fault}.pid; fi
{written}{_KNOCKS if remote else ""}
if [ -d /run/systemd/system ]; then
  systemd-run --quiet --collect --setenv=PATH="$PATH" sh "$PWD/{fault}.wait" {fault} {longest_s}
else
  sh ./{fault}.leave {fault} {longest_s} > /dev/null 2>&1 &
fi
for attempt in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30; do
  if [ -s {fault}.pid ] && kill -0 "$(cat {fault}.pid)"; then exit 0; fi
  sleep 0.1
done
rm -f {fault}.*
echo "the timer that would undo the fault did not start, so nothing was changed" >&2
exit 1
"""
    )


def finish(
    machine: Machine, fault: str, undo: str, knock: Callable[[Machine], None], off: Callable[[str], bool]
) -> None:
    """Undo a fault now, whether or not its timer waits; undone already is fine. `knock` is to reach the node when its
    shell can't. Returns when the node answers and nothing of the fault is left, or when it is `off`: it forgets the
    fault with its memory. That is only asked about a node that does not answer. Raises ClusterError."""
    script = f"mkdir -p {FOLDER} && cd {FOLDER}\n{undo}\n{_forget(fault)}"
    if not machine.shell.by_network:
        try:
            machine.do(script)
        except ClusterError:
            if not off(machine.name):
                raise
        return
    said = ""
    for number in attempts(LONGEST_S + GRACE_S, LOOK_S):
        try:
            machine.do(script, timeout_s=ANSWER_S)
            return
        except ClusterError as error:
            said = str(error)
        if number % KNOCK_EVERY == 1:
            knock(machine)
            if off(machine.name):
                return
    raise ClusterError(f"{said}; its own timer should have undone the fault by now")


def knock(target: Machine) -> str:
    """What another node runs to send it one packet."""
    address = target.node.address
    return (
        f"if command -v bash; then bash -c 'echo > /dev/udp/{address}/{PORT}'; "
        f"else echo | nc -u -w 1 {address} {PORT}; fi"
    )


def call(target: Machine, port: int) -> str:
    """What another node runs to see whether it answers; the exit code is `SILENT` when nothing came back."""
    address = target.node.address
    return (
        f"if command -v bash; then timeout 2 bash -c ': < /dev/tcp/{address}/{port}'; "
        f"else timeout 2 nc {address} {port}; fi"
    )


def _forget(fault: str) -> str:
    """How a script that undoes a fault ends: it removes its files and, after the last fault, the packet rule."""
    return f"""\
result=$?
[ $result = 0 ] || exit $result
rm -f {fault}.*
if [ -z "$(ls {FOLDER})" ]; then
{_DEAF}cd / && rmdir {FOLDER}
fi
exit 0
"""
