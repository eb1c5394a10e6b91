"""Systems whose members agree on a leader: when it goes, nobody's writes are taken until another one leads."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass

from msgspec.structs import replace

from evenkeel.impact import causes
from evenkeel.impact.backend import Member
from evenkeel.impact.estimate import Estimate, out
from evenkeel.result.matrix import Effect
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.software import configuration, image_name
from evenkeel.snapshot.views.workloads import Workload


def _number(pattern: str, unit: float = 1.0) -> Callable[[str], float | None]:
    """Reads the first such number of a configuration, in seconds."""

    def read(told: str) -> float | None:
        found = re.search(pattern, told)
        return float(found[1]) * unit if found else None

    return read


def _limit_of_zookeeper(told: str) -> float | None:
    tick, limit = _number(r"tickTime[=\s]+(\d+)", 1e-3)(told), _number(r"syncLimit[=\s]+(\d+)")(told)
    return (tick or 2.0) * (limit or 5.0)


@dataclass(frozen=True)
class Product:
    """What is known of one kind of system."""

    name: str  # that of the profile's budgets and of the prober's targets
    images: str  # regular expressions, this one and the next
    silent_s: float  # by default, until its members give up a leader that says nothing
    setting: str  # which changes that
    given: Callable[[str], float | None]
    elects: str = ""  # in its configuration; without it nobody takes over
    hears_s: float | None = None  # the same for one that was killed, where closed connections are enough
    votes: bool = True  # most members must be left; else something outside of them decides


PRODUCTS = (
    Product("etcd", r"^etcd$", 1, "--election-timeout", _number(r"election-timeout[=\s]+(\d+)", 1e-3)),
    Product("zookeeper", r"^zookeeper$", 10, "syncLimit", _limit_of_zookeeper, hears_s=1),
    Product(
        "redis",
        r"^(redis|valkey)$",
        30,
        "down-after-milliseconds",
        _number(r"down-after-milliseconds\s+\S+\s+(\d+)", 1e-3),
        elects=r"sentinel",
    ),
    Product(
        "postgresql",
        r"^(?!.*exporter).*(postgres|patroni|spilo)",
        30,
        "Patroni's ttl",
        _number(r"\bttl:\s*(\d+)"),
        elects=r"(?i)patroni|spilo",
        votes=False,
    ),
    Product("rabbitmq", r"^rabbitmq$", 10, "net_ticktime", _number(r"net_ticktime\s*=\s*(\d+)"), hears_s=1),
    Product(
        "kafka",
        r"^(cp-)?kafka(-native)?$",
        9,
        "broker.session.timeout.ms",
        _number(r"broker\.session\.timeout\.ms\s*=\s*(\d+)", 1e-3),
    ),
    Product(
        "mongodb",
        r"^mongo(db)?$",
        10,
        "settings.electionTimeoutMillis",
        _number(r"electionTimeoutMillis\W+(\d+)", 1e-3),
        elects=r"replSet|REPLICA_SET",
    ),
)
"""Defaults are those of each product's documentation; RabbitMQ's is the longest measured with quorum queues."""
NAMES = frozenset(product.name for product in PRODUCTS)


@dataclass(frozen=True)
class Led:
    """One such system. Who leads is not to be seen in its objects: any of its members may."""

    product: Product
    silent_s: float

    def agree(self, left: int, count: int) -> bool:
        """Whether those that are left may choose a leader."""
        return left > 0 and (not self.product.votes or 2 * left > count)

    def one_killed(self, member: Member, count: int, lost: str) -> Estimate:
        """Its pod is soon made anew, and may then go on leading."""
        back_s = member.starts_s
        if not self.agree(count - 1, count):
            return out(back_s, lost, causes.without_majority(member))
        hears_s = self.silent_s if self.product.hears_s is None else self.product.hears_s
        return self._leaderless(member, min(hears_s, back_s), lost)

    def silent(self, member: Member, lost: str) -> Estimate:
        """Its node is dead, or cut off."""
        return self._leaderless(member, self.silent_s, lost)

    def _leaderless(self, member: Member, seconds: float, lost: str) -> Estimate:
        found = out(seconds, lost, causes.leaderless(member, seconds, self.product.setting))
        return replace(found, possible=True) if found.effect is Effect.OUT else found


def of(member: Member, snapshot: Snapshot) -> Led | None:
    """Whether the member may lead others. None: it doesn't, as far as objects show."""
    return snapshot.derive(_led, member.workload) if member.kind == "StatefulSet" else None


def _led(_: Snapshot, workload: Workload) -> Led | None:
    if workload.effective_replicas < 2:
        return None
    names = [image_name(container.image) for container in workload.spec.containers or ()]
    product = next((each for each in PRODUCTS if any(re.search(each.images, name) for name in names)), None)
    if product is None:
        return None
    told = configuration(workload)
    return Led(product, product.given(told) or product.silent_s) if re.search(product.elects, told) else None
