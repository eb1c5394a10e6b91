"""Measure the memory of `evenkeel prove --during` during a long observation, and fail if it exceeds its bounds.

    .venv/bin/python benchmarks/observation.py [--minutes 60]

The cluster is a rehearsal's: a real API server, scheduler and controllers, with KWOK for the kubelets. Its ten services
have URLs on the loopback interface, which respond with 503 while the service has no Ready pod. Every 15 s a node is
drained or a service rolled out, which takes out those with one replica. There are no probe pods, as KWOK runs none.
"""

from __future__ import annotations

import argparse
import itertools
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil
import yaml

from evenkeel.audit.rehearsal import binaries, kubelets
from evenkeel.audit.rehearsal.api import LOOPBACK, ApiError, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.base.result import model
from evenkeel.chaos.experiment.conclusion.disruptions import SAMPLES_FILE
from evenkeel.kube.objects.pod import Pod

NAMESPACE = "shop"
SERVICES = [f"web-{number}" for number in range(10)]
NODES = [f"node-{number}" for number in range(5)]
EVENT_INTERVAL_S = 15.0
MAX_OBSERVING_MIB = 150  # resident, of the observer and its prober together
MAX_GROWTH_MIB = 20  # of that, from the first line of the table to the last
MAX_PEAK_MIB = 300  # also while the report is written
MAX_SAMPLES_MIB_PER_HOUR = 40
MIB = 2**20


def manifests() -> Iterator[dict[str, Any]]:
    sizes = {"cpu": "16", "memory": "64Gi", "pods": "110"}
    for name in NODES:
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
        yield {"kind": "Node", "metadata": metadata, "status": {"capacity": sizes, "allocatable": sizes}}
    yield {"kind": "Namespace", "metadata": {"name": NAMESPACE}}
    for number, name in enumerate(SERVICES):
        labels = {"app": name}
        template = {
            "metadata": {"labels": labels, "annotations": {kubelets.START_ANNOTATION: "3s"}},
            "spec": {"containers": [{"name": "app", "image": "app:1", "ports": [{"containerPort": 80}]}]},
        }
        spec = {"replicas": 1 + number % 2, "selector": {"matchLabels": labels}, "template": template}
        metadata = {"name": name, "namespace": NAMESPACE}
        yield {"kind": "Deployment", "metadata": metadata, "spec": spec}
        yield {"kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 80}]}}


def serve(listener: socket.socket, available: set[str]) -> None:
    """Respond to GET /NAME with 200 if the service NAME is `available`, and otherwise with 503."""
    while True:
        connection, _ = listener.accept()
        with connection, suppress(OSError, IndexError):
            name = connection.recv(4096).split()[1][1:].decode()
            status = b"200 OK" if name in available else b"503 Service Unavailable"
            connection.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)


def disrupt(plane: ControlPlane, number: int) -> None:
    """Drain the next node or, every other time, roll out the next service."""
    if number % 2:
        change = {"spec": {"template": {"metadata": {"annotations": {"revision": str(number)}}}}}
        plane.api.request("PATCH", path("Deployment", NAMESPACE, SERVICES[number // 2 % len(SERVICES)]), change)
        return
    drained = NODES[number // 2 % len(NODES)]
    for name in NODES:
        plane.api.request("PATCH", path("Node", name=name), {"spec": {"unschedulable": name == drained}})
    for pod in plane.state.list(Pod):
        if (pod.namespace, pod.spec.node_name) == (NAMESPACE, drained):
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}}
            with suppress(ApiError):  # it is gone already
                plane.api.request("POST", f"{path('Pod', NAMESPACE, pod.name)}/eviction", eviction)


def resident_mib(observer: psutil.Process) -> tuple[float, float]:
    """Return the resident memory of the observer, and that of its child processes."""
    try:
        return observer.memory_info().rss / MIB, sum(child.memory_info().rss for child in observer.children()) / MIB
    except psutil.Error:
        return 0.0, 0.0


def observe(plane: ControlPlane, directory: Path, seconds: float) -> tuple[list[float], float]:
    """Run the observation. Return the MiB of both processes at each line of the table, and the peak."""
    available = set(SERVICES)
    listener = socket.create_server((LOOPBACK, 0))
    threading.Thread(target=serve, args=(listener, available), daemon=True).start()
    url = f"http://{LOOPBACK}:{listener.getsockname()[1]}"
    probes = {f"{NAMESPACE}/{name}": [{"url": f"{url}/{name}"}] for name in SERVICES}
    (directory / "policy.yaml").write_text(yaml.safe_dump({"probes": probes}))
    options = [f"--kubeconfig={plane.kubeconfig}", f"--policy={directory}/policy.yaml", f"--run-dir={directory}"]
    log = directory / "output"
    with log.open("w") as output:
        command = [sys.executable, "-m", "evenkeel", "prove", *options, f"--during=sleep {seconds:.0f}"]
        process = subprocess.Popen(command, stdout=output, stderr=output)
    try:
        while "Observing" not in log.read_text():
            if process.poll() is not None:
                sys.exit(log.read_text())
            time.sleep(0.2)
        observer, began = psutil.Process(process.pid), time.monotonic()
        events, next_event = itertools.count(), 5.0
        step = min(300.0, seconds / 4)
        lines: list[float] = []
        peak = 0.0
        print("minute  observer MiB  prober MiB  samples MiB")
        while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
            elapsed = time.monotonic() - began
            ready = {pod.labels.get("app", "") for pod in plane.state.list(Pod) if pod.ready}
            available |= ready
            available &= ready
            if next_event <= elapsed < seconds - EVENT_INTERVAL_S:
                plane.check_programs()
                disrupt(plane, next(events))
                next_event += EVENT_INTERVAL_S
            own, children = resident_mib(observer)
            peak = max(peak, own + children)
            if (len(lines) + 1) * step - 3 <= elapsed < seconds - 1:
                lines.append(own + children)
                samples = (directory / SAMPLES_FILE).stat().st_size / MIB
                print(f"{elapsed / 60:6.1f}  {own:12.1f}  {children:10.1f}  {samples:11.1f}", flush=True)
            time.sleep(0.5)
    finally:
        process.kill()
    usage = ended[2]
    cpu_s = usage.ru_utime + usage.ru_stime
    print(f"Ending it took {time.monotonic() - began - seconds:.0f} s, and the whole run {cpu_s:.0f} s of CPU")
    return lines, max(peak, usage.ru_maxrss / 1024)


def main() -> int:
    """Print the memory over time, and each figure with its bound. Return 1 if one exceeds it."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=60)
    minutes = parser.parse_args().minutes
    with ControlPlane(binaries.obtain(print)) as plane, tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        plane.start_api()
        for manifest in manifests():
            plane.api.create(manifest)
        plane.restart_kubelets(kubelets.TIMED_STAGES)
        plane.start_controllers()
        lines, peak = observe(plane, directory, minutes * 60)
        run = model.decode((directory / "run.json").read_bytes())
        samples = (directory / SAMPLES_FILE).stat().st_size / MIB
    outages = sum(len(request.outage_windows) for experiment in run.experiments for request in experiment.targets)
    requests = sum(request.requests for experiment in run.experiments[-1:] for request in experiment.targets)
    print(f"{requests} requests ({samples:.1f} MiB), {len(run.experiments) - 1} listed events, {outages} outages")
    figures = {
        "while observing": (max(lines), MAX_OBSERVING_MIB),
        "growth": (lines[-1] - lines[0], MAX_GROWTH_MIB),
        "peak, with the report": (peak, MAX_PEAK_MIB),
        "samples per hour": (samples * 60 / minutes, MAX_SAMPLES_MIB_PER_HOUR),
    }
    for what, (mib, bound) in figures.items():
        print(f"{what}: {mib:.1f} MiB, {'within' if mib <= bound else 'OVER'} the bound of {bound}")
    if run.state is not model.State.FINISHED or not outages:
        sys.exit("the observation did not finish, or saw no outage, so these figures say nothing")
    return int(any(mib > bound for mib, bound in figures.values()))


if __name__ == "__main__":
    sys.exit(main())
