"""The API server gets many probes only from an experiment whose subject is the control plane."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import cluster_probes
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.files.custom import Custom

CONTROL_PLANE_PACKAGES = ("control_plane", "etcd")
OTHER_CONTROL_PLANE_FAULTS = ("F-09", "F-17", "F-20", "F-22", "F-29", "F-30")
THEIR_WORKER_TARGETS = (("F-17", "worker"), ("F-29", "rolling"))
EXPERIMENTS = [(fault.id, target) for fault in catalogue.all_faults().values() for target in fault.variants]


def is_about_the_control_plane(fault_id: str, target: str) -> bool:
    package = type(catalogue.fault(fault_id)).__module__.split(".")[-2]
    is_listed = package in CONTROL_PLANE_PACKAGES or fault_id in OTHER_CONTROL_PLANE_FAULTS
    return is_listed and (fault_id, target) not in THEIR_WORKER_TARGETS


def api_probes_per_second(settings: Settings, fault_id: str, target: str) -> float:
    experiment, fault = runner.find_experiment(fault_id, target)
    probed = cluster_probes.probes(preparation.open_run(experiment, settings, fault))
    return sum(1 / probe.interval_s for probe in probed if probe.kind.startswith("api-"))


def test_the_api_is_probed_closely_only_when_it_is_the_subject(settings: Settings) -> None:
    rates = {experiment: api_probes_per_second(settings, *experiment) for experiment in EXPERIMENTS}
    assert rates == {experiment: 50 if is_about_the_control_plane(*experiment) else 7.5 for experiment in EXPERIMENTS}


@pytest.mark.parametrize(
    ("provider", "may_hit_it"),
    [
        ({"module": "chaosk8s.pod.actions", "func": "terminate_pods", "arguments": {"ns": "shop"}}, False),
        ({"module": "chaosk8s.pod.actions", "func": "terminate_pods", "arguments": {"ns": "kube-system"}}, True),
        ({"type": "process", "path": "./break-something.sh"}, True),
    ],
)
def test_a_users_experiment_tests_the_control_plane_if_it_may_hit_it(
    provider: dict[str, Any], may_hit_it: bool
) -> None:
    fault = Custom(
        {"title": "theirs", "method": [{"type": "action", "provider": {"type": "python", **provider}}]}, Path()
    )
    assert ("file" in fault.control_plane_variants) == may_hit_it
