"""Small applications that reproduce public incidents with real software. Each `case.json` names its source.

The variants `broken` and `fixed` of a case differ only in the text of a ConfigMap.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml

from evenkeel.lab import image_import
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import volumes
from tests.lab import team
from tests.lab.example import kubectl

FOLDER = Path(__file__).parent
NAMESPACE = "incidents"
LIMIT_S = 15  # as on kind; the lab allows its own application no outage
IMAGE = packages.image(
    "localhost/incident-tools:1",
    "bash mawk nginx haproxy redis-server postgresql-15 gunicorn python3-flask python3-psycopg2 python3-redis".split(),  # noqa: SIM905
    user=("app", 10001),
    excluded=r"libllvm.*|libz3-4|postgresql-(client-)?common|locales|libc-l10n",
    links={"/usr/bin/awk": "mawk"},
    prepare=packages.compile_python,
)
CAUSES = {
    "boot-migration-locks-table": ("failed-requests", "c23-web", ""),
    "failed-lookup-cached": ("no-recovery", "c25-web", "DNS"),
    "haproxy-hard-stop": ("cut-at-shutdown", "c06-web", ""),
    "liveness-checks-shared-cache": ("coupled-liveness", "c10-web", "c10-redis"),
    "logins-kept-in-memory": ("state-lost", "c11-web", ""),
    "nginx-stale-pod-ips": ("no-recovery", "c01-web", "c01-api"),
    "nginx-upstream-missing-at-start": ("coupled-start", "c02-web", "c02-reports"),
    "no-timeout-after-node-loss": ("missing-timeout", "c05-web", "c05-redis"),
    "pool-keeps-dead-connections": ("no-recovery", "c03-web", "c03-db"),
    "readiness-checks-shared-cache": ("coupled-readiness", "c09-web", "c09-redis"),
    "ready-before-warm-up": ("ready-too-early", "c08-web", ""),
    "redis-script-cache-lost": ("no-recovery", "c04-web", "c04-redis"),
    "shell-swallows-sigterm": ("cut-at-shutdown", "c07-web", ""),
    "signing-keys-not-refetched": ("no-recovery", "c27-web", "c27-issuer"),
    "slow-store-drains-db-pool": ("not-isolated", "c29-web", "c29-archive"),
    "socket-left-after-kill": ("no-recovery", "c21-web", ""),
    "two-leaders-after-db-restart": ("work-lost", "c24-web", ""),
    "worker-loses-job": ("work-lost", "c13-worker", ""),
}
"""The kind, service and dependency of the weakness that only the broken variant has."""
IN_BOTH_VARIANTS = {
    "signing-keys-not-refetched": ("coupled-start", "c27-web", "c27-issuer"),  # advice
    "worker-loses-job": ("work-lost", "c13-redis", ""),  # its queue has no disk
}
PROBES = {  # the Service, the path, the timeout and the rate of the owner's request
    "boot-migration-locks-table": ("c23-web", "/pages", 3, 2),
    "failed-lookup-cached": ("c25-web", "/prices", 3, 2),
    "haproxy-hard-stop": ("c06-web", "/export", 10, 4),
    "shell-swallows-sigterm": ("c07-web", "/", 3, 2),
    "signing-keys-not-refetched": ("c27-web", "/books", 3, 2),
    "slow-store-drains-db-pool": ("c29-web", "/documents", 3, 2),
    "socket-left-after-kill": ("c21-web", "/stations", 3, 2),
    "two-leaders-after-db-restart": ("c24-web", "/reminders", 3, 2),
}
JOURNEYS = {
    "signing-keys-not-refetched": ("c27-web", "sign_in"),
    "slow-store-drains-db-pool": ("c29-web", "file_a_document"),
    "two-leaders-after-db-restart": ("c24-web", "send_a_reminder"),
    "worker-loses-job": ("c13-web", "submit_job"),
}
BUSY_PODS = """
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: busy}
spec:
  selector: {matchLabels: {app: busy}}
  template:
    metadata: {labels: {app: busy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: busy
          image: localhost/incident-tools:1
          command: [sh, -c, "for each in 1 2 3 4 5 6; do (while :; do :; done) & done; sleep 1800"]
          resources: {requests: {cpu: 500m}}
"""


def write_policy(directory: Path, cases: Collection[str], *, node_pods: bool) -> Path:
    """Write what no default can know: the requests and the journeys of the owners."""
    policy: dict[str, object] = {"extends": "lab", "budgets": {"F-01": {"app": LIMIT_S}, "F-26": {"app": LIMIT_S}}}
    policy["disruption"] = {"disposable_data": [f"{NAMESPACE}/*"]}
    if node_pods:
        policy["nodes"] = {"shell": "pod"}
    policy["probes"] = {
        f"{NAMESPACE}/{service}": [{"path": path, "timeout_s": timeout_s, "rate": rate}]
        for service, path, timeout_s, rate in (PROBES[case] for case in cases if case in PROBES)
    }
    journeys = dict(JOURNEYS[case] for case in cases if case in JOURNEYS)
    policy["journeys"] = [f"{FOLDER}/journeys.py::{name}" for name in journeys.values()]
    policy["addresses"] = {service.upper().replace("-", "_"): f"{NAMESPACE}/{service}" for service in journeys}
    file = directory / "policy.yaml"
    file.write_text(yaml.safe_dump(policy))
    return file


def install(lab: Lab, cases: Collection[str], variant: str) -> None:
    """Create the namespace with one variant of these cases, and wait until its pods are Ready."""
    image_import.load_images(lab.spec, [IMAGE], lambda _: None)
    kubectl(lab, "create", "namespace", NAMESPACE)
    for case in cases:
        kubectl(lab, "apply", f"-n{NAMESPACE}", manifest=(FOLDER / case / f"{variant}.yaml").read_text())
    for disk in _disks(cases):
        lab.exec(disk.node, ["mkdir", "-p", "-m777", disk.path])
        kubectl(lab, "apply", manifest=yaml.safe_dump_all(volumes.objects([disk])))
    for workload in kubectl(lab, "get", "deployments,statefulsets", f"-n{NAMESPACE}", "-oname").split():
        kubectl(lab, "rollout", "status", workload, f"-n{NAMESPACE}")


def _disks(cases: Collection[str]) -> list[volumes.Disk]:
    manifests = [item for case in cases for item in yaml.safe_load_all((FOLDER / case / "fixed.yaml").read_text())]
    claims = [item["metadata"]["name"] for item in manifests if item["kind"] == "PersistentVolumeClaim"]
    return [volumes.Disk(node="worker-1", namespace=NAMESPACE, claim=claim, size="1Gi") for claim in claims]


@contextmanager
def installed(lab: Lab, cases: Collection[str], variant: str) -> Iterator[None]:
    try:
        install(lab, cases, variant)
        with team.broken_workload(lab, NAMESPACE):
            yield
    finally:
        kubectl(lab, "delete", "namespace", NAMESPACE, "--ignore-not-found")
        for disk in _disks(cases):
            kubectl(lab, "delete", "persistentvolume", disk.name, "--ignore-not-found")
            lab.exec(disk.node, ["rm", "-rf", disk.path])


@contextmanager
def overloaded(lab: Lab) -> Iterator[None]:
    kubectl(lab, "apply", "-ndefault", manifest=BUSY_PODS)
    try:
        kubectl(lab, "rollout", "status", "daemonset/busy", "-ndefault")
        yield
    finally:
        kubectl(lab, "delete", "daemonset/busy", "-ndefault", "--cascade=foreground")
