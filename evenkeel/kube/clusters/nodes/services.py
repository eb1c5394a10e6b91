"""Stops and starts a node's kubelet and container runtime through systemd, runit or OpenRC."""

from __future__ import annotations

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.machine import Machine

UNIT_NAMES_BY_SERVICE = {
    "kubelet": (
        *("kubelet", "k3s-agent", "k3s", "rke2-agent", "rke2-server", "k0sworker"),
        "snap.microk8s.daemon-kubelite",
    ),
    "containerd": ("containerd", "crio", "docker"),
}
"""The possible unit names of each service that `Cluster.stop_service` accepts."""

# $1 is check, stop or start. The other arguments are the unit names to try.
_SERVICE_SCRIPT = """\
service() {
  verb=$1; shift
  for unit in "$@"; do
    if [ -d /run/systemd/system ]; then
      systemctl cat "$unit.service" > /dev/null 2>&1 || continue
      case $verb in check) ;; *) systemctl $verb "$unit.service" ;; esac; return
    elif command -v rc-service > /dev/null; then
      rc-service --exists "$unit" || continue
      case $verb in check) ;; stop) rc-service "$unit" stop ;; start) rc-service --ifstopped "$unit" start ;; esac
      return
    fi
    for folder in /run/service /etc/service /var/service /service; do
      [ -d "$folder/$unit/supervise" ] || continue
      case $verb in check) ;; stop) sv -w 5 force-stop "$folder/$unit" ;; start) sv -w 5 start "$folder/$unit" ;; esac
      return
    done
  done
  return 3
}
"""


def script(verb: str, service: str) -> str:
    """Return the script that applies `verb` (check, stop or start) to a service, whatever its unit name on the node."""
    return f"{_SERVICE_SCRIPT}service {verb} {' '.join(UNIT_NAMES_BY_SERVICE[service])}"


def require(machine: Machine, service: str) -> None:
    """Check that the node's service manager has a unit for the service.

    Raises:
        ClusterError: The service is unknown, or the node has no unit for it.
    """
    if service not in UNIT_NAMES_BY_SERVICE:
        raise ClusterError(f"unknown service {service!r}; choose from {', '.join(UNIT_NAMES_BY_SERVICE)}")
    if machine.run(script("check", service)).returncode:
        raise ClusterError(
            f"node {machine.name} has no service unit for its {service} (looked for "
            f"{', '.join(UNIT_NAMES_BY_SERVICE[service])} of systemd, OpenRC and runit), so it can't be stopped there; "
            "skip this fault"
        )
