"""A verdict says how many objects it covers, each counted once."""

from __future__ import annotations

from evenkeel.audit.expect import Expect
from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.workload import Deployment


def deployment(name: str) -> Deployment:
    return Deployment(kind="Deployment", metadata=Metadata(name=name, namespace="shop"))


def test_an_object_with_several_expectations_counts_once() -> None:
    expect = Expect()
    cart = deployment("cart")
    expect(cart, True)
    expect(cart, False, "is wrong")
    expect(deployment("cart"), True)
    expect.uncertain(deployment("search"), "can't be read")
    assert expect.checked_counts == {"Deployment": 2}


def test_subject_that_is_not_a_kubernetes_object_has_no_kind() -> None:
    expect = Expect()
    expect("cluster", True)
    expect.attested("cluster", "there is only one", "nobody can tell")
    expect(deployment("cart"), True)
    assert expect.checked_counts == {"": 1, "Deployment": 1}


def test_nothing_is_counted_without_expectations() -> None:
    assert not Expect().checked_counts
