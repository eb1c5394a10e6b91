"""Loads the catalogue of known products from `products/`, which has one file for each product.

Every command recognizes products through this module. When a container's image identifies a product, the product's
controls and leader election rules apply. A matching name or port is only a hint that the product may be there.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from pathlib import Path

import msgspec

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.software import images
from evenkeel.model.software.product import ElectionRules, Product
from evenkeel.model.software.traits import TRAITS

_EDITIONS = re.compile(
    r"v?\d.*|pg\d+|(rhel|el|c|ubi|centos|debian)\d*s?|alpine|bin|broker|ce|cluster|community|core|custom|ee|enterprise|"
    r"ha|image|jetstream|kraft|leader|main|management|master|native|node|oss|primary|replicas?|secondary|server|single|"
    r"slave|stack|standalone|streaming|xtradb"
)
"""Words that may follow a product's name. After any other, as in `redis-commander`, it is a client of the product."""
_CLIENT_WORDS = frozenset({"exporter", "operator", "proxy", "for", "fluentd", "logstash"})
_GENERIC_NAMES = ("db", "database", "datastore")


def _load(file: Path) -> Product:
    try:
        return msgspec.convert(bounded_yaml.load_file(file), Product)
    except msgspec.ValidationError as error:
        raise ValueError(f"{file} describes no product: {error}") from error


PRODUCTS: Mapping[str, Product] = {
    file.stem: _load(file) for file in sorted(Path(__file__).with_name("products").glob("*.yaml"))
}
ELECTIONS: Mapping[str, ElectionRules] = {
    rules.name: rules for product in PRODUCTS.values() for rules in product.elections
}
PRODUCT_BY_PORT: Mapping[int, Product] = {port: product for product in PRODUCTS.values() for port in product.ports}
_BY_NAME = {name: product for product in PRODUCTS.values() for name in product.names}
_BY_PATTERN = {pattern: product for product in PRODUCTS.values() for pattern in product.images}


@lru_cache(maxsize=65_536)
def product_of(image: str) -> Product | None:
    """Return the product that has an image of this short name, or None."""
    if _is_client(image):
        return None
    return _BY_NAME.get(image) or next((p for pattern, p in _BY_PATTERN.items() if re.fullmatch(pattern, image)), None)


def products_checked_by(snapshot: Snapshot, control: str) -> dict[str, Product]:
    """Return the products in the snapshot for which a control is responsible, by the short names of their images."""
    recognized = ((image, product_of(image)) for image in snapshot.derive(images))
    return {image: product for image, product in recognized if product is not None and product.control == control}


def names_data_store(name: str) -> bool:
    """Return whether the name of an image or a workload suggests a data store, and not one of its clients."""
    product = _suggested_product(name)
    return product.keeps_data if product is not None else _subject(name) in _GENERIC_NAMES


@lru_cache(maxsize=65_536)
def possible_elections(image: str) -> tuple[ElectionRules, ...]:
    """Return the elections in which an image may take part. Whether it does depends on their `enabled_by`.

    If its name only suggests a product, as `shop-mongo` does, only the elections with an `enabled_by` pattern are
    returned, because the settings can confirm those. An image may also bundle another product that holds elections.
    """
    if _is_client(image):
        return ()
    product = _suggested_product(image)
    is_certain = product_of(image) is not None
    own = [rules for rules in product.elections if is_certain or rules.enabled_by] if product is not None else []
    bundled = [rules for rules in ELECTIONS.values() if rules.other_images and re.search(rules.other_images, image)]
    return tuple(dict.fromkeys([*bundled, *own]))


def search_terms() -> Iterator[str]:
    """Yield the names, paths and regular expressions that the catalogue looks for in the texts of objects."""
    for product in PRODUCTS.values():
        yield from (*product.names, *product.images, *product.data_dirs.values())
        yield from (product.durable_if or "", product.empty_member_rejoins_if, product.probes.starts_alone_if)
        yield from (product.probes.needs_quorum, product.probes.needs_recovery, product.data_dir_setting)
        yield from msgspec.structs.astuple(product.seal) if product.seal else ()
    for trait_patterns in TRAITS.values():
        yield from trait_patterns.images
    for rules in ELECTIONS.values():
        yield from (rules.name, rules.timeout_setting, rules.enabled_by, rules.other_images)
        yield from (factor.pattern for factor in rules.timeout_factors)
        if label := rules.leader_label:
            yield from (term for key_and_pattern in label.keys for term in key_and_pattern)
            yield from (*label.values, label.key_setting, label.value_setting)


def _suggested_product(name: str) -> Product | None:
    return product_of(name) or _BY_NAME.get(_subject(name))


def _subject(name: str) -> str:
    """Return the last word of a name that is no edition or version, or "" if the name is that of a client."""
    words = _words(name)
    while words and _EDITIONS.fullmatch(words[-1]):
        words.pop()
    return words[-1].rstrip("0123456789") if words and not _is_client(name) else ""


def _is_client(name: str) -> bool:
    return not _CLIENT_WORDS.isdisjoint(_words(name))


def _words(name: str) -> list[str]:
    return re.split(r"[-_.]", name.lower())
