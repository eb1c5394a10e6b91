"""Edges are parsed and resolved to pods and addresses, and their observations never claim more than they show."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.base.result.model import Bucket, Window
from evenkeel.chaos.checks import dependencies
from evenkeel.chaos.context import edges
from evenkeel.chaos.context.edges import EdgeObservation
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import consent, injection, preparation
from evenkeel.chaos.faults.network import edge_resolution
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.history import EdgeEvents, RecordedProbes
from evenkeel.chaos.history.sample import ProbeRecording
from evenkeel.chaos.result import RequestResult, Result, Verdict
from evenkeel.kube.clusters.nodes.pod_filter import Destination
from tests.chaos.checks.test_caller_behavior import PROBE, Caller, during, probed
from tests.chaos.fake_api import PODS, TEMPLATE, FakeApi

DB = "/api/v1/namespaces/data/services/db"
EDGE = "reference/web=data/db"


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("web=db", ("Deployment shop/web", "Service shop/db")),
        ("statefulset/jobs/worker=data/db", ("StatefulSet jobs/worker", "Service data/db")),
        ("Deployment shop/web=Service data/db", ("Deployment shop/web", "Service data/db")),
        ("web=service/db", ("Deployment shop/web", "Service service/db")),
        ("web=DB.example.com:5432", ("Deployment shop/web", "db.example.com:5432")),
        ("web=[fd00::1]:443", ("Deployment shop/web", "[fd00::1]:443")),
    ],
)
def test_an_edge_is_named_by_short_names_or_by_references(value: str, expected: tuple[str, str]) -> None:
    [edge] = edges.parse([value], "shop")
    assert (str(edge.caller), str(edge.dependency)) == expected


@pytest.mark.parametrize("value", ["web", "=db", "a,b=db", "web=db.example.com", "web=db:0", "web=$(id):80"])
def test_an_invalid_edge_is_rejected_with_the_format(value: str) -> None:
    with pytest.raises(ValueError, match="CALLER=DEPENDENCY"):
        edges.parse([value], "shop")


@pytest.fixture(autouse=True)
def database(request: pytest.FixtureRequest) -> None:
    """Give the fake cluster a Service, and its pods addresses."""
    if "api" in request.fixturenames:
        api = request.getfixturevalue("api")
        spec = {"clusterIP": "10.96.0.9", "ports": [{"port": 5432}]}
        api.objects[DB] = {"metadata": {"name": "db", "namespace": "data"}, "spec": spec}
        for number, pod in enumerate(api.list_objects(PODS)):
            pod["status"]["podIP"] = f"10.244.0.{number}"


def selected(settings: Settings, *names: str) -> ExperimentRun:
    """Return a run of dependency-block whose victim is chosen as in a dry run."""
    experiment, fault = runner.find_experiment("dependency-block")
    run = preparation.open_run(experiment, replace(settings, edges=names), fault)
    run.context.cluster.dry_run = True
    run.victim = fault.select(run.context, "edges")
    return run


def test_every_pod_of_the_caller_is_hit_so_the_outage_must_be_accepted(settings: Settings) -> None:
    run = selected(settings, EDGE)
    assert len(run.victim.edges[0].pods) == 4
    radius = consent.blast_radius(run.context, run.fault, run.victim)
    [refusal] = injection.refusals(run, run.victim, radius)
    assert "reference/web (4 Ready pods)" in str(refusal)
    assert "--accept-outage" in str(refusal)


def test_a_pod_that_is_terminating_after_a_rollout_is_waited_for_and_not_hit(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = selected(settings, EDGE)
    run.context.cluster.dry_run = False
    stopping = api.list_objects(PODS)[0]
    stopping["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    monkeypatch.setattr("evenkeel.base.progress.report", lambda _: stopping["status"].update(phase="Succeeded"))
    edge = edge_resolution.resolve(run.context, run.context.edges[0], Impairment.BLOCK)
    assert len(edge.pods) == 3


def test_the_digest_of_a_caller_follows_its_config_map(api, settings, monkeypatch):
    monkeypatch.setitem(TEMPLATE["spec"]["containers"][0], "envFrom", [{"configMapRef": {"name": "settings"}}])
    digests = []
    for fallback in ("on", "off", "on"):
        config_map = {"metadata": {"name": "settings"}, "data": {"fallback": fallback}}
        api.objects["/api/v1/namespaces/reference/configmaps/settings"] = config_map
        digests.append(selected(settings, EDGE).victim.edges[0].workload_digest)
    assert digests[0] == digests[2] != digests[1]


def test_a_caller_on_the_host_network_is_refused(api: FakeApi, settings: Settings) -> None:
    api.list_objects(PODS)[0]["spec"]["hostNetwork"] = True
    with pytest.raises(NoVictimError, match="uses hostNetwork"):
        selected(settings, EDGE)


def test_a_dependency_without_an_address_is_refused(api: FakeApi, settings: Settings) -> None:
    with pytest.raises(NoVictimError, match="Service data/absent does not exist"):
        selected(settings, "reference/web=data/absent")
    api.objects[DB]["spec"] = {"type": "ExternalName", "externalName": "db.example.com"}
    with pytest.raises(NoVictimError, match=r"db\.example\.com:PORT"):
        selected(settings, EDGE)


def concluded(run: ExperimentRun, caller: Caller, *traffic: RequestResult, leak: str = "", **observed: Any) -> Result:
    run.problems = [leak] if leak else []
    run.times = FaultTimes(injected=0, injection_finished=0, rollback_started=15, rollback_finished=15)
    probes = probed(caller, replace(PROBE, application="Deployment reference/web"), until=50)
    samples = {series.probe.name: list(series.samples) for series in probes}
    recording = ProbeRecording(probes=[series.probe for series in probes], samples=samples)
    observations = [EdgeObservation(**{"hit_packets": 9, "reconnected": True} | observed)] * len(run.victim.edges)
    history = replace(
        collection.of_block(run),
        probes=RecordedProbes(since=-3, until=50, outside=recording),
        edges=EdgeEvents(edges=run.victim.edges, observations=observations, connections_reset=12),
    )
    result = Result(name="dependency-block", verdict=Verdict.UNKNOWN, targets=list(traffic))
    dependencies.add_outcomes(history, run.profile, result)
    return result


@pytest.mark.parametrize(
    ("caller", "observed", "expected"),
    [
        (during(0.01, 200), {}, "unaffected yes pass"),
        (during(0.01, 200), {"hit_packets": 0}, "unknown unknown unknown"),
        (during(0.01, 200), {"leak": "a pod is new"}, "unknown yes unknown"),
        (during(0.01, 200), {"reconnected": False}, "unaffected unknown unknown"),
        (during(0.01, 503), {"leak": "a pod is new", "reconnected": False}, "fails yes pass"),
        (during(0.01, 503), {"surviving_connections": 1}, "fails unknown unknown"),
        (during(0.01, 503), {"replaced": True}, "fails unknown unknown"),
        (during(0.01, 503, end=99), {}, "fails no fail"),
        (during(99, 200), {}, "hangs yes fail"),
    ],
)
def test_outcome_claims_only_what_the_filters_and_probes_show(
    settings: Settings, caller: Caller, observed: dict[str, Any], expected: str
) -> None:
    result = concluded(selected(settings, EDGE), caller, **observed)
    [outcome], [check] = result.dependencies, result.checks
    assert f"{outcome.response} {outcome.recovers} {check.verdict}" == expected
    assert ("kubectl -n reference rollout restart deployment/web" in check.message) == (outcome.recovers == "no")


def test_a_failure_is_not_blamed_on_one_of_two_dependencies_that_were_blocked_together(settings: Settings) -> None:
    both = (EDGE, "reference/web=192.0.2.1:443")
    failed = concluded(selected(settings, *both), during(0.01, 503)).dependencies
    assert [dependency.strength for dependency in failed] == [None] * 2
    soft = concluded(selected(settings, *both), during(0.01, 200)).dependencies
    assert [dependency.strength for dependency in soft] == ["soft"] * 2


@pytest.mark.parametrize(
    ("edge_count", "failed_in_fault", "failed", "response"),
    [(1, 0, 0, "unaffected"), (1, 90, 90, "fails"), (1, 1, 1, "unknown"), (1, 5, 9, "unknown"), (2, 90, 90, "unknown")],
)
def test_a_dependency_is_not_soft_if_requests_of_the_locustfile_failed_while_it_was_blocked(
    settings: Settings, edge_count: int, failed_in_fault: int, failed: int, response: str
) -> None:
    run = selected(settings, *[EDGE, "reference/web=192.0.2.9:80"][:edge_count])
    windows = [Window(start="", end="", duration_s=9, failed=failed_in_fault)] if failed_in_fault else []
    timeline = [Bucket(-1, 0, failed - failed_in_fault), Bucket(1, 0, failed_in_fault)]
    buy = RequestResult(
        name="GET buy",
        kind="traffic",
        verdict=Verdict.UNKNOWN,
        failed=failed_in_fault,
        outage_windows=windows,
        timeline=timeline,
    )
    outcome = concluded(run, during(0.01, 200), buy).dependencies[0]
    assert outcome.response == response
    assert ("GET buy" in outcome.evidence) == bool(failed)


def test_the_node_ports_and_the_load_balancer_of_a_dependency_are_blocked_too(api: FakeApi, settings: Settings) -> None:
    api.objects[DB]["spec"] |= {"type": "LoadBalancer", "ports": [{"port": 5432, "nodePort": 30432}]}
    api.objects[DB]["status"] = {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}, {"hostname": "db.example"}]}}
    api.list_objects("/api/v1/nodes")[0]["status"]["addresses"] = [{"type": "InternalIP", "address": "192.0.2.1"}]
    destinations = selected(settings, EDGE).victim.edges[0].destinations
    assert {Destination("192.0.2.1", 30432), Destination("203.0.113.7", 5432)} <= set(destinations)
