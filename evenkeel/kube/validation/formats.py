"""Checks of single values. Each returns what is wrong with a value, or an empty string, and never quotes it.

Source: k8s.io/apimachinery/pkg/util/validation.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Callable
from functools import cache, lru_cache
from typing import Any
lazy import zoneinfo

from evenkeel.kube import quantities

Check = Callable[[Any], str]

_LABEL = r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?"
_SUBDOMAIN = rf"{_LABEL}(?:\.{_LABEL})*"
_WORD = r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
_LOWER_CASE = "lower-case letters, digits and dashes"


def matching(pattern: str, message: str, max_length: int = 4096) -> Check:
    """Return a check that a string matches `pattern`."""
    fullmatch = re.compile(pattern, re.ASCII | re.DOTALL).fullmatch

    @lru_cache(maxsize=4096)
    def check(value: str) -> str:
        return "" if len(value) <= max_length and fullmatch(value) else message

    return check


def one_of(*allowed: str) -> Check:
    """Return a check that a string is one of those given."""
    *others, last = filter(None, allowed)
    message = f"must be {', '.join(others)} or {last}" if others else f"must be {last}"
    return lambda value: "" if value in allowed else message


def between(low: int, high: int) -> Check:
    """Return a check that a number is at least `low` and at most `high`."""
    return lambda value: "" if low <= value <= high else f"must be between {low} and {high}"


def at_least(low: int) -> Check:
    """Return a check that a number is at least `low`."""
    return lambda value: "" if value >= low else f"must be {low} or more"


def optional(check: Check) -> Check:
    """Return a check that also accepts 0 and the empty string, which in many fields mean that they are not set."""
    return lambda value: check(value) if value else ""


dns_label = matching(_LABEL, f"is not a valid name: use at most 63 {_LOWER_CASE}", 63)
dns_subdomain = matching(_SUBDOMAIN, f"is not a valid name: use {_LOWER_CASE}", 253)
host = matching(rf"(?:\*\.)?{_SUBDOMAIN}", f"is not a valid host name: use {_LOWER_CASE}", 253)
qualified_name = matching(
    rf"(?:(?=[^/]{{1,253}}/){_SUBDOMAIN}/)?{_WORD}", "is not a valid key: use a form like `name` or `example.com/name`"
)
label_value = matching(
    f"(?:{_WORD})?", "is not a valid label: use at most 63 letters, digits, dashes, dots and underscores"
)
path_segment = matching(r"(?!\.\.?$)[^/%]*", "is not a valid name: it may not contain / or %")
config_key = matching(
    r"(?!\.$|\.\.)[-.\w]+", "is not a valid key: use letters, digits, dashes, dots and underscores", 253
)
variable_name = matching(r"[ -<>-~]+", "is not a valid variable name: use printable ASCII characters except =")
relative_path = matching(r"(?!/|(?:.*/)?\.\.(?:/|$)).*", "must be a relative path without ..")
timestamp = matching(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)", "is not an RFC 3339 time")
port_name = matching(
    rf"(?=.*[a-z])(?!.*--){_LABEL}",
    f"is not a valid port: use a number without quotes, or at most 15 {_LOWER_CASE}",
    15,
)
name_prefix = matching(rf"{_SUBDOMAIN}-*", f"is not a valid name: use {_LOWER_CASE}", 253)
driver_name = matching(rf"(?i:{_SUBDOMAIN})", "is not a valid name of a driver", 63)
search_domain = matching(rf"\.|_?{_LABEL}(?:[._]_?{_LABEL})*\.?", "is not a valid domain", 254)
container_resource = matching(
    rf"cpu|memory|ephemeral-storage|hugepages-\w+|{_SUBDOMAIN}/{_WORD}",
    "is not a resource: use cpu, memory, ephemeral-storage, or a name like example.com/device",
)
quota_resource = matching(
    r"(?:(?:requests|limits)\.)?(?:cpu|memory|ephemeral-storage)|(?:requests\.)?(?:storage|hugepages-\w+)"
    r"|pods|services(?:\.nodeports|\.loadbalancers)?|secrets|configmaps|persistentvolumeclaims|resourcequotas"
    rf"|replicationcontrollers|{_SUBDOMAIN}/{_WORD}",
    "is not a resource that can be limited",
)
_UNITS = {0, quantities.quantity("1m"), *(base**power for base in (1000, 1024) for power in range(7))}
_BASE64 = re.compile(r"[A-Za-z0-9+/]*={0,2}")


def not_empty(value: str) -> str:
    """Check a field in which an empty string does not select the default."""
    return "" if value else "may not be empty"


def rule_host(value: str) -> str:
    """Check the host of an Ingress rule. A valid IP address, for which `ip_address` returns no error, is refused."""
    return "must be a name, not an IP address" if not ip_address(value) else host(value)


def annotation_key(value: str) -> str:
    """Check the key of an annotation, in which case does not matter."""
    return qualified_name(value.lower())


def port(value: int | str) -> str:
    """Check the number or the name of a port."""
    if isinstance(value, str):
        return port_name(value)
    return "" if 0 < value < 65536 else "is not a valid port: use 1 to 65535"


def base64(value: str) -> str:
    """Check padded base64, in which Go ignores line breaks."""
    text = value.replace("\n", "").replace("\r", "")
    return "" if len(text) % 4 == 0 and _BASE64.fullmatch(text) else "is not base64"


@lru_cache(maxsize=4096)
def quantity(value: str | float) -> str:
    """Check a resource quantity."""
    try:
        quantities.quantity(value)
    except quantities.InvalidValueError:
        return "is not a valid quantity"
    return ""


@lru_cache(maxsize=4096)
def amount(value: str | float) -> str:
    """Check that a valid quantity is not negative."""
    return "may not be negative" if quantities.quantity(value) < 0 else ""


def positive_amount(value: str | float) -> str:
    """Check that a valid quantity is more than 0."""
    return "" if quantities.quantity(value) > 0 else "must be more than 0"


def divisor(value: str | float) -> str:
    """Check that a valid quantity is a unit in which the downward API can state a resource. 0 means 1."""
    return "" if quantities.quantity(value) in _UNITS else "must be a unit such as 1, 1m or 1Mi"


def count_or_percent(value: int | str) -> str:
    """Check a number of pods or a percentage, such as maxSurge."""
    if isinstance(value, int):
        return "may not be negative" if value < 0 else ""
    return "" if quantities.PERCENT.fullmatch(value) else "must be a number without quotes, or a percentage"


def share(value: int | str) -> str:
    """Check a number of pods or a percentage of at most 100, such as maxUnavailable."""
    return count_or_percent(value) or (
        "may be at most 100%" if isinstance(value, str) and int(value[:-1]) > 100 else ""
    )


def ip_address(value: str) -> str:
    """Check an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(value)
    except ValueError:
        return "is not an IP address"
    return ""


def cidr(value: str) -> str:
    """Check a range of IP addresses. Host bits may be set, as Kubernetes allows before 1.36."""
    try:
        ipaddress.ip_network(value.strip(), strict=False)
    except ValueError:
        value = ""
    return "" if value.strip().partition("/")[2].isdigit() else "is not a range of IP addresses, such as 10.0.0.0/8"


def time_zone(value: str) -> str:
    """Check the name of a time zone, if this machine has the time zone database."""
    return "is not a known time zone" if _time_zones() and value not in _time_zones() else ""


@cache
def _time_zones() -> set[str]:
    zones = zoneinfo.available_timezones()
    return zones if "US/Eastern" in zones else set()  # some distributions package the older names separately


_CRON_FIELDS = (
    (0, 59, ""),
    (0, 23, ""),
    (1, 31, ""),
    (1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"),
    (0, 6, "sun mon tue wed thu fri sat"),
)
_CRON_MACRO = re.compile(r"@(yearly|annually|monthly|weekly|daily|midnight|hourly|every ([\d.]+([nuµm]?s|m|h))+)")
_CRON_RANGE = re.compile(r"(?:[*?]|(\w{1,9})(?:-(\w{1,9}))?)(?:/0*[1-9]\d*)?", re.ASCII)


def schedule(value: str) -> str:
    """Check the schedule of a CronJob.

    Source: Kubernetes documentation, "CronJob", section "Schedule syntax".
    """
    fields = value.lower().split()
    is_valid = len(fields) == len(_CRON_FIELDS) and all(
        _is_cron_range(entry, *limits)
        for field, limits in zip(fields, _CRON_FIELDS, strict=True)
        for entry in filter(None, field.split(","))
    )
    return "" if is_valid or _CRON_MACRO.fullmatch(value) else "is not a cron schedule of five fields"


def _is_cron_range(entry: str, low: int, high: int, names: str) -> bool:
    """Return whether an entry such as `*/5`, `3` or `mon-fri` is in ascending order between `low` and `high`.

    `names` has the words that may stand for the numbers from `low` upwards.
    """
    if not (match := _CRON_RANGE.fullmatch(entry)):
        return False
    named = {name: number for number, name in enumerate(names.split(), low)}
    ends = [low, *(int(end) if end.isdigit() else named.get(end, -1) for end in match.groups() if end), high]
    return ends == sorted(ends)
