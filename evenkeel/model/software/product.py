"""The format of the files in `products/`, and of `traits.yaml`."""

from __future__ import annotations

import math
import re
from typing import Literal

from msgspec import Struct

from evenkeel.model.software import write_quorums


class _Record(Struct, frozen=True, forbid_unknown_fields=True):
    """A part of a product's file. A misspelt key is an error."""


class TimeoutFactor(_Record, frozen=True):
    """A number in the settings: the first group of `pattern` times `unit`, or `default` if it is absent or 0."""

    default: float
    pattern: str = ""
    unit: float = 1

    def read(self, settings: str) -> float:
        """Return the value that the factor has in `settings`."""
        match = re.search(self.pattern, settings) if self.pattern else None
        return (float(match[1]) * self.unit if match else 0) or self.default


class ElectionExample(_Record, frozen=True):
    """A test case: the lines of a configuration that enables an election, and the timeout that follows from them."""

    timeout_s: float
    settings: tuple[str, ...] = ()


class LeaderLabelRules(_Record, frozen=True):
    """The label that a product gives to the pod of its leader. `key_setting` and `value_setting` change it."""

    keys: tuple[tuple[str, str], ...]  # each with a pattern for the settings that turn it on; the first match applies
    values: tuple[str, ...]
    key_setting: str = ""
    value_setting: str = ""

    def labels(self, settings: str) -> list[dict[str, str]]:
        """Return the labels, one of which the leader gets with these settings.

        The list is empty if the leader gets no label, or if the settings name several different keys for it.
        """
        default_key = next((key for key, pattern in self.keys if re.search(pattern, settings)), None)
        if default_key is None:
            return []
        keys = _values_of(self.key_setting, settings) or [default_key]
        values = _values_of(self.value_setting, settings) or self.values
        return [{keys[0]: value} for value in values] if len(keys) == 1 else []


def _values_of(setting: str, settings: str) -> list[str]:
    """Return the different values of the keys and variables whose names end in a match of `setting`."""
    pattern = rf"""(?i){setting}["']?[:=][ \t]*["']?([\w./-]*)"""
    return list(dict.fromkeys(re.findall(pattern, settings))) if setting else []


class ElectionRules(_Record, frozen=True):
    """How the members of a product detect the failure of their leader, and how many of them writes need.

    Source: each product's documentation for its default timeout.
    """

    name: str  # as in the recovery objectives and the prober's targets
    timeout_factors: tuple[TimeoutFactor, ...]  # multiplied, the seconds until the members give up on the leader
    example: ElectionExample
    timeout_setting: str = ""  # the setting that changes the timeout, for remedies
    enabled_by: str = ""  # the configuration must match this pattern, or there is no automatic failover
    other_images: str = ""  # a pattern for a part of the names of other images that may contain the product
    crash_detection_s: float | None = None  # for a killed leader, if closed connections reveal it
    quorum_rule: str = "majority"  # a key of `write_quorums.RULES`
    sharded: bool = False  # each piece of data is on a few members, so a majority of all may not have it
    leader_label: LeaderLabelRules | None = None

    @property
    def default_timeout_s(self) -> float:
        """The timeout if no setting changes it."""
        return math.prod(factor.default for factor in self.timeout_factors)

    def timeout_s(self, settings: str) -> float:
        """Return the seconds until members with these settings give up on an unreachable leader."""
        return math.prod(factor.read(settings) for factor in self.timeout_factors)

    def write_quorum(self, settings: str, members: int) -> write_quorums.WriteQuorum:
        """Return how many of the members must run for all writes to succeed."""
        return write_quorums.RULES[self.quorum_rule](settings, members)


class ImageExamples(_Record, frozen=True):
    """Test cases: references of images that are the product, and of similar ones that are not."""

    matches: tuple[str, ...]
    does_not_match: tuple[str, ...]


class ImageSet(_Record, frozen=True):
    """Patterns for the whole short names of some images, with their test cases."""

    images: tuple[str, ...]
    examples: ImageExamples


class ProbeRules(_Record, frozen=True):
    """Patterns for probes, written as `GET /path`, `tcp 5432` or their command, that check more than the process.

    Source: each product's documentation of its health checks.
    """

    needs_quorum: str = ""
    needs_recovery: str = ""  # it fails until the log is replayed or the data is loaded
    recovery_needs_peers: bool = False
    starts_alone_if: str = ""  # a pattern for settings with which a member does not need the pods beside it
    needs_peers: str = ""  # it fails until a member that restarts with its data has reached those that it remembers
    clustered_if: str = ""  # a pattern for the settings with which `needs_peers` applies
    examples: dict[str, Literal["quorum", "recovery", "peers", "process"]] = {}  # test cases: what each probe needs


class SealRules(_Record, frozen=True):
    """Patterns for the settings of a product that serves nothing after a start until it is given a key."""

    configured: str  # the server's configuration is visible
    automatic: str  # it fetches the key itself
    no_server: str  # the command line of something that is never sealed
    unseal_command: str
    noticed_by: str  # the probes that fail while it is sealed


class Product(_Record, frozen=True):
    """A database, cache, message broker or service registry. Image names are without registry, path and tag."""

    title: str  # in messages
    examples: ImageExamples
    names: tuple[str, ...] = ()  # of its images; at the end of a longer name, as in `shop-redis`, they suggest it
    images: tuple[str, ...] = ()  # patterns for the whole names of its other images
    ports: tuple[int, ...] = ()  # on which it listens by default; they only suggest it
    data_dirs: dict[str, str] = {}  # by image name, because each publisher chooses its own
    data_dir_setting: str = ""  # a pattern for the flags and variables that set the data directory
    keeps_data: bool = True  # each pod has data of its own, unless replication is configured
    needs_majority: bool = False  # however it is configured
    single_copy_shards: bool = False  # a cluster has one copy of each shard, unless more are asked for
    backing_service: bool = False  # it calls no application, even if it shares a ConfigMap with one
    control: str = ""  # the id of the control that checks its member count and replication
    elections: tuple[ElectionRules, ...] = ()  # the first that is enabled applies
    durable_if: str | None = None  # with settings that match, its data must outlive a pod; `data_dirs` imply that
    empty_member_rejoins_if: str = ""  # if set, a member without its data is refused unless the settings match
    probes: ProbeRules = ProbeRules()
    seal: SealRules | None = None
