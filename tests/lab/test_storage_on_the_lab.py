"""Dynamically provisioned volumes outlive their pods and an outage of the provisioner."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest

from evenkeel.kube.rest import RestError
from evenkeel.lab import readiness
from evenkeel.lab.lab import Lab
from tests.lab.example import kubectl
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="stateful")]

PROVISIONER = ("--namespace=local-path-storage", "deployment/local-path-provisioner")
PROVISIONING_TIMEOUT_S = 60.0
WAITING_S = 5.0
COUNTER = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: counter, namespace: reference}
spec:
  replicas: 1
  serviceName: counter
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: counter}}
  template:
    metadata: {labels: {app: counter}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 1000}
      containers:
        - name: counter
          image: localhost/shell:1
          # How often it has started with this volume
          command: [sh, -c, "echo >> /data/starts; wc -l < /data/starts; exec sleep 1d"]
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Mi}}
"""


@pytest.fixture(scope="module")
def counter(lab: Lab) -> Iterator[Lab]:
    """A pod that counts its starts in a volume."""
    with installed_system(lab, "local-path"):
        kubectl(lab, "apply", manifest=COUNTER)
        try:
            yield lab
        finally:
            kubectl(lab, "delete", manifest=COUNTER)
            kubectl(lab, "delete", "persistentvolumeclaims", "--namespace=reference", "--selector=app=counter")
            readiness.wait_for("the volumes to be removed", lambda: volumes(lab), PROVISIONING_TIMEOUT_S)


def volumes(lab: Lab) -> list[str]:
    return kubectl(lab, "get", "persistentvolumes", "--output=name").split()


def starts(lab: Lab, pod: str) -> str:
    try:
        return kubectl(lab, "logs", "--namespace=reference", pod).strip()
    except AssertionError as error:
        raise RestError(str(error)) from error


def start_count_problems(lab: Lab, pod: str, wanted: str) -> list[str]:
    found = starts(lab, pod)
    return [] if found == wanted else [f"{pod} has counted {found or 'nothing'}"]


def kill(lab: Lab, pod: str) -> None:
    kubectl(lab, "delete", "pod", "--namespace=reference", "--grace-period=0", "--force", pod)


def test_recreated_pod_keeps_its_volume_data(counter: Lab) -> None:
    readiness.wait_for(
        "the first start", lambda: start_count_problems(counter, "counter-0", "1"), PROVISIONING_TIMEOUT_S
    )
    kill(counter, "counter-0")
    readiness.wait_for(
        "the second start", lambda: start_count_problems(counter, "counter-0", "2"), PROVISIONING_TIMEOUT_S
    )


def test_without_the_provisioner_only_new_claims_wait(counter: Lab) -> None:
    readiness.wait_for("the first pod", lambda: start_count_problems(counter, "counter-0", "2"), PROVISIONING_TIMEOUT_S)
    kubectl(counter, "scale", "--replicas=0", *PROVISIONER)
    try:
        kill(counter, "counter-0")
        kubectl(counter, "scale", "--namespace=reference", "--replicas=2", "statefulset/counter")
        readiness.wait_for(
            "the third start", lambda: start_count_problems(counter, "counter-0", "3"), PROVISIONING_TIMEOUT_S
        )
        time.sleep(WAITING_S)
        assert len(volumes(counter)) == 1
    finally:
        kubectl(counter, "scale", "--replicas=1", *PROVISIONER)
    readiness.wait_for(
        "the second pod", lambda: start_count_problems(counter, "counter-1", "1"), PROVISIONING_TIMEOUT_S
    )
