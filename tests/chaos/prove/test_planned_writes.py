"""The plan says which requests may write, and about how many there will be."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.cli import writes_text
from tests.chaos.prove.test_preview import namespace
from tests.model.impact.clusters import snapshot

__all__ = ["namespace"]

pytestmark = pytest.mark.integration(simulated=True)

ORDER = "{method: POST, path: '/orders?key=hunter2', body: hunter2, headers: {X-Key: hunter2}, rate: 2}"
PROBES = f"probes: {{reference/shop: [{ORDER}, {{path: /cart}}]}}\n"


@pytest.fixture
def shop(namespace):
    namespace.deploy("shop")
    return namespace


def of_faults(shop, policy, **options):
    run = shop.planned("pod", policy=policy)
    faults = writes_text.Faults(run.estimates.application, 300)
    return list(writes_text.of_faults(replace(run.settings, **options), run.settings.load_profile(), faults))


def test_the_dry_run_names_a_write_without_its_query_headers_or_body(shop):
    shop.policy.write_text(f"inside: [service]\n{PROBES}")
    output = shop.preview("--scenario=pod").output
    assert writes_text.HEADING in output
    assert "POST /orders to reference/shop" in output
    assert not any(text in output for text in ("hunter2", "X-Key", "/cart"))


def test_a_plan_that_only_reads_says_nothing_of_writes(shop):
    assert writes_text.HEADING not in shop.preview("--scenario=pod").output


@pytest.mark.parametrize(
    ("probe", "line"),
    [
        (ORDER, "POST /orders to reference/shop: 4 a second, about 1,200 in 5 min."),
        ("{method: DELETE}", "DELETE / to reference/shop: 12 a second, about 3,600 in 5 min."),
        (
            "{method: PUT, url: 'http://me:hunter2@127.0.0.1/a?b=hunter2'}",
            "PUT /a to reference/shop: 10 a second, about 3,000 in 5 min.",
        ),
        ("{type: tcp, body: hunter2}", "TCP request to reference/shop: 10 a second, about 3,000 in 5 min."),
        ("{type: tcp}", ""),
        ("{method: HEAD}", ""),
    ],
)
def test_the_number_counts_every_manner_in_which_a_probe_is_sent(shop, probe, line):
    assert of_faults(shop, f"probes: {{reference/shop: [{probe}]}}") == ([line] if line else [])


def test_the_users_code_and_the_data_client_are_listed(shop):
    lines = of_faults(shop, "journeys: [shop.py::buy]", locustfile="users.py", data_url="redis://:hunter2@127.0.0.1")
    assert [writes_text.UNKNOWN in line for line in lines] == [True, True, False]
    assert "buy: 2 a second, about 600" in lines[0]
    assert "hunter2" not in "".join(lines)


@pytest.mark.parametrize(
    ("policy", "disposable", "rate"),
    [
        ("traffic: {max_users: 20}", False, "up to 20 a second, which makes about 3,500"),
        ("", False, ""),
        ("", True, "a second"),
    ],
)
def test_a_load_test_is_listed_if_it_may_multiply_a_write(shop, policy, disposable, rate):
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"}
    scaling = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 4}
    shop.add("autoscaling/v2", "HorizontalPodAutoscaler", "shop", spec=scaling)
    settings = shop.planned("pod", policy=PROBES + policy).settings
    lines = writes_text.of_load_tests(
        settings, settings.load_profile(), snapshot(*shop.objects), ["reference"], disposable=disposable
    )
    assert [line.startswith("POST /orders in") and rate in line for line in lines] == ([True] if rate else [])
