"""Skews the wall clock of processes on a node, using only the node's shell tools. See `evenkeel.kube.clusters.vdso`."""

from __future__ import annotations

from base64 import b64decode
from dataclasses import dataclass

from evenkeel.kube.clusters import vdso
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.processes import FIND_PROCESSES_SCRIPT

PAGE_SIZE = 4096
# Prints one line for each PID in $@: the PID, the start address of its vDSO, and the vDSO in base64.
_READ_VDSO_SCRIPT = f"""\
for pid in "$@"; do
  range=$(sed -n 's/ .*\\[vdso\\]$//p' "/proc/$pid/maps") || continue
  begin=$((0x${{range%-*}})) end=$((0x${{range#*-}}))
  printf '%s %s ' "$pid" "$begin"
  dd if="/proc/$pid/mem" bs={PAGE_SIZE} skip=$((begin / {PAGE_SIZE})) \\
    count=$(((end - begin) / {PAGE_SIZE})) 2> /dev/null | base64 | tr -d '\\n'
  echo
done
"""
# Stops a process and writes code into it once none of its threads executes between $begin and $end.
_WRITE_CODE_SCRIPT = """\
write() {
  trap 'kill -CONT "$pid" 2> /dev/null' EXIT
  tries=0
  while :; do
    kill -STOP "$pid" 2> /dev/null || exit 0
    inside=
    for task in "/proc/$pid/task"/*/syscall; do
      read -r syscall < "$task" || continue
      at=${syscall##* }
      if [ "$syscall" = running ]; then inside=yes
      elif [ $((at)) -ge "$begin" ] && [ $((at)) -lt "$end" ]; then inside=yes; kill -CONT "$pid"
      fi
    done 2> /dev/null
    [ -n "$inside" ] || break
    # On a busy node, a process that is stopped again after a millisecond may not have run at all.
    if [ $tries -lt 100 ]; then sleep 0.001; else sleep 0.02; fi
    tries=$((tries + 1))
    if [ $tries = 300 ]; then echo "process $pid was reading its clock at every attempt to change it" >&2; exit 1; fi
  done
  printf "$code" | dd of="/proc/$pid/mem" bs=1 seek="$address" conv=notrunc 2> /dev/null
}
"""


@dataclass(frozen=True)
class _Mapping:
    """The vDSO of one process."""

    pid: int
    address: int
    image: bytes


def skew(machine: Machine, program: str, seconds: int) -> None:
    """Offset the wall clock of all processes of a program by `seconds`; 0 restores it.

    Raises:
        ClusterError: A process's vDSO cannot be read or changed.
    """
    original, *mappings = _read_mappings(machine, program)
    patches = vdso.patches(original.image, seconds)
    for mapping in mappings:
        for offset, code, unsafe in patches:
            if mapping.image[offset : offset + len(code)] == code:
                continue
            octal = "".join(f"\\{byte:03o}" for byte in code)
            machine.check_output(
                f"{_WRITE_CODE_SCRIPT}pid={mapping.pid} begin={mapping.address + unsafe.start} "
                f"end={mapping.address + unsafe.stop} address={mapping.address + offset} code='{octal}'\nwrite"
            )


def read_offsets(machine: Machine, program: str) -> dict[int, int]:
    """Return the wall clock offset in seconds of each process of a program, by PID.

    Raises:
        ClusterError: A process's vDSO cannot be read.
    """
    return {mapping.pid: vdso.read_offset(mapping.image) for mapping in _read_mappings(machine, program)[1:]}


def _read_mappings(machine: Machine, program: str) -> list[_Mapping]:
    """Return the kernel's original vDSO, followed by the copy in each process of the program."""
    # The shell's own process (`$$`) comes first. It is never patched, so its vDSO is the original.
    output = machine.check_output(f"{FIND_PROCESSES_SCRIPT}set -- $$ $(find_processes {program})\n{_READ_VDSO_SCRIPT}")
    mappings = [
        _Mapping(int(pid), int(begin), b64decode(data)) for pid, begin, data in map(str.split, output.splitlines())
    ]
    if not mappings:
        raise ClusterError(
            f"can't skew a clock on node {machine.name}: "
            "the vDSO (kernel clock code) of its processes is unreadable; skip this fault"
        )
    return mappings
