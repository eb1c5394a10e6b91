"""Every product of the catalogue is recognized in its examples, and in the same way by every part of the engine."""

from __future__ import annotations

import re
from collections import Counter

import pytest

from evenkeel.audit.catalogue import all_controls
from evenkeel.audit.keywords import control_keywords
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.snapshot.redaction import Redaction
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.simulation.elections import find_election
from evenkeel.model.software.catalogue import ELECTIONS, PRODUCTS, names_data_store, product_of
from evenkeel.model.software.product import ProbeRules
from evenkeel.model.software.replication import program_state_sign
from evenkeel.model.software.singletons import responsible_control
from evenkeel.model.software.traits import TRAITS, Trait, has_trait
from tests.model.impact.clusters import Manifest, cell, container, snapshot, web

each_product = pytest.mark.parametrize("name", PRODUCTS)
each_election = pytest.mark.parametrize("name", ELECTIONS)


def members(image: str, *settings: str, replicas: int = 3) -> list[Manifest]:
    return web(replicas, "StatefulSet", {"containers": [container() | {"image": image, "args": list(settings)}]})


def workload_of(image: str, *settings: str) -> Workload:
    [workload] = snapshot(*members(image, *settings), live=False).derive(all_workloads)
    return workload


def images_with(election: str) -> tuple[str, ...]:
    return next(product.examples.matches for product in PRODUCTS.values() if ELECTIONS[election] in product.elections)


@each_product
def test_a_product_is_recognized_in_its_examples_and_not_in_its_counterexamples(name: str) -> None:
    product = PRODUCTS[name]
    assert product.examples.matches
    assert product.examples.does_not_match
    for image in (*map(image_name, product.examples.matches), *product.names, *product.data_dirs):
        claimed_by = [
            key
            for key, candidate in PRODUCTS.items()
            if image in candidate.names or any(re.fullmatch(pattern, image) for pattern in candidate.images)
        ]
        assert claimed_by == [name], image
        assert product_of(image) is product, image
    for image in product.examples.does_not_match:
        assert product_of(image_name(image)) is not product, image


@each_product
def test_all_images_of_a_product_have_its_state_and_its_control(name: str) -> None:
    product = PRODUCTS[name]
    assert not product.control or product.control in all_controls()
    for image in product.examples.matches:
        workload = workload_of(image)
        sign = program_state_sign(workload)
        assert (sign is not None and sign.per_pod) == product.keeps_data, image
        assert responsible_control(workload) == product.control, image


def test_no_two_products_share_a_port_or_an_election() -> None:
    keys = Counter(
        key for product in PRODUCTS.values() for key in (*product.ports, *(e.name for e in product.elections))
    )
    assert [key for key, count in keys.items() if count > 1] == []


@each_election
def test_all_images_of_a_product_have_its_election_and_the_same_impact(name: str) -> None:
    example = ELECTIONS[name].example
    impacts = set()
    for image in images_with(name):
        election = find_election(workload_of(image, *example.settings))
        assert election is not None, image
        assert (election.product.name, election.timeout_s) == (name, pytest.approx(example.timeout_s)), image
        pod = cell(Scenario.POD, *members(image, *example.settings), live=False)
        impacts.add((pod.effect, pod.seconds))
    assert len(impacts) == 1


@pytest.mark.integration
@each_election
def test_a_saved_snapshot_keeps_the_settings_of_an_election(name: str) -> None:
    settings = "\n".join(ELECTIONS[name].example.settings)
    assert Redaction(control_keywords()).text(settings) == settings


@pytest.mark.parametrize("image", ["mongo:7", "mongodb-community-server:7", "shop-mongo:7"])
def test_a_replica_set_is_out_during_its_election_whatever_its_image_is_called(image: str) -> None:
    assert cell(Scenario.POD, *members(image, "--replSet", "rs0", replicas=2), live=False).effect is Effect.OUT


def test_a_name_alone_adds_the_doubt_about_data_but_no_election() -> None:
    assert names_data_store("shop-etcd")
    assert find_election(workload_of("shop-etcd")) is None


@pytest.mark.parametrize("trait", Trait)
def test_a_trait_is_recognized_in_its_examples_also_in_a_saved_snapshot(trait: Trait) -> None:
    examples = TRAITS[trait].examples
    assert {has_trait(image_name(image), trait) for image in examples.matches} == {True}
    assert {has_trait(image_name(image), trait) for image in examples.does_not_match} == {False}
    assert set(filter(str.isalpha, TRAITS[trait].images)) <= control_keywords()


@pytest.mark.parametrize("name", [name for name, product in PRODUCTS.items() if product.probes != ProbeRules()])
def test_the_probes_of_a_product_need_what_its_examples_say(name: str) -> None:
    rules = PRODUCTS[name].probes
    assert len(set(rules.examples.values())) > 1
    patterns = {"quorum": rules.needs_quorum, "recovery": rules.needs_recovery, "peers": rules.needs_peers}
    for probe, expected in rules.examples.items():
        needs = [need for need, pattern in patterns.items() if pattern and re.search(pattern, probe)]
        assert [*needs, "process"][0] == expected, probe
