"""Finds the places where a setting or a configuration file may name a Service as a network address.

The format of the text is unknown, so only the characters around a name and the keys above it are evaluated. Every
pattern runs in linear time, and on a bounded context.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from evenkeel.model.dependencies.hosts import ServiceDirectory, is_cluster_host

CONTEXT_LENGTH = 200
"""The number of characters before and after a name that are evaluated."""
MAX_KEY_DEPTH = 12
ADDRESS_WORDS = frozenset(
    {"host", "hostname", "addr", "address", "addresses", "url", "uri", "endpoint", "server", "broker", "node", "seed"}
    | {"upstream", "dsn", "fqdn", "peer", "sentinel", "quorum", "contactpoint", "h", "proxy", "master"}
)
"""The last words of keys whose values are addresses, such as `DB_HOST`. A plural counts too."""
ADDRESS_SUFFIXES = ("host", "addr", "url", "server")  # as in PGHOST

_HOST = re.compile(r"\w[\w.-]*+", re.ASCII)
_LABEL = re.compile(r"\w[\w-]*+", re.ASCII)
_IPV4 = re.compile(r"(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}")
_KEY_WORD = re.compile(r"[A-Z]++(?![a-z])|[A-Z]?[a-z]++")
_COMMENT = re.compile(r"\s*+(?:#|//|;|<!--|/?\*)")
_LINE_KEY = re.compile(r"([\s-]*+)[\"'<\[]?([\w.-]{0,100})")
_URL_START = re.compile(r"(?<![\w+.:-])[\w+.:-]*+(?<=:)///?(?:[^\s/]*@)?(?:[\w.:-]++,)*+$|@tcp\($")
_USER_INFO_END = re.compile(r"(?::[^\s/@,\"']*+)?@|:/")
_PORT = re.compile(r"(:| +)(\d{1,5})(?![\w.-])")
_URL_HOST_END = re.compile(r"$|[\s/?,;\"']")
_KEY = re.compile(
    r"(?<![\w.-])(?:([\w.-]++)[\"']?\s*+(?:=>?|:(?![/\d])|>)|(--?[A-Za-z][\w.-]*+)\s|(?<![^\n])\s*+([A-Za-z][\w.-]*+)\s"
    r"|(?<=\([\"'])([\w.-]++)[\"']\s*+,)"  # the first argument of a call, as in define('DB_HOST', 'db')
)
_LIST_START = re.compile(r"[\s\"'\[(-]*+(?:[\w.:-]++[\"']?\s*+,[\s\"']*+)*+")
_VALUE_END = re.compile(r"\s*+$|[\"',;\]})<]|\s++(?:[-#;&|]|\w++=)|:[$\d{]")


class Mention(NamedTuple):
    """A host name in a text. `context` holds the lower-case words of the keys that it is a value of.

    `certain` means that the syntax or the key shows it to be an address. Otherwise it is one only if the Service has
    the `port`, which is 0 if none follows the name. `has_colon` tells `host:port` from `host port`. `scheme` is
    that of a URL, which `omits_port` if nothing can follow its host as a port.
    """

    host: str
    port: int
    certain: bool
    context: frozenset[str]
    has_colon: bool = False
    scheme: str = ""
    omits_port: bool = False


@lru_cache(maxsize=16_384)
def key_words(key: str) -> tuple[str, ...]:
    """Return the lower-case words of a key: `db` and `host` for `DB_HOST`, `dbHost` and `--db.host`."""
    return tuple(word.lower() for word in _KEY_WORD.findall(key[-CONTEXT_LENGTH:]))


@lru_cache(maxsize=16_384)
def is_address_key(key: str) -> bool:
    """Return whether a key's name says that its value is an address."""
    words = key_words(key)
    if words[-1:] == ("list",) or words[-2:] in (("host", "name"), ("host", "port"), ("service", "name")):
        words = words[:-1]
    if not words:
        return False
    singular = words[-1].removesuffix("s")
    if singular == "point":
        return words[-2:-1] in (("contact",), ("end",))
    if singular in ("service", "svc"):
        return len(words) > 1
    return words[-1] in ADDRESS_WORDS or singular in ADDRESS_WORDS or singular.endswith(ADDRESS_SUFFIXES)


def is_bare_word(text: str) -> bool:
    """Return whether the text is a single DNS label, which only its key can mark as an address."""
    return _LABEL.fullmatch(text) is not None


def may_name_service(text: str, services: ServiceDirectory) -> bool:
    """Return whether the text contains a Service's name, IP or Ingress host. It is much faster than `mentions`."""
    if ".svc" in text or not services.names.isdisjoint(_LABEL.findall(text.lower())):
        return True
    if services.ingress_by_host and not services.ingress_by_host.keys().isdisjoint(_HOST.findall(text.lower())):
        return True
    return "." in text and not services.by_address.keys().isdisjoint(_IPV4.findall(text))


def mentions(text: str, key: str, services: ServiceDirectory) -> Iterator[Mention | None]:
    """Yield one result for each Service's name in `text`, which is the value of `key`. A file has the key "".

    The result is None if the name is not an address, so that the caller can limit the number of names evaluated.
    """
    if "\n" not in text:
        yield from _mentions_in_line(text, [key] if key else [], services)
        return
    parents = [(-2, key)]  # the indentation and key of each enclosing line
    for line in text.split("\n"):
        line_key = _LINE_KEY.match(line)
        if line_key is None or not line.strip() or _COMMENT.match(line):
            continue
        is_section = line.startswith("[") and line.endswith("]")  # of an INI or TOML file
        indentation = -1 if is_section else line_key.end(1)
        while parents[-1][0] >= indentation:
            parents.pop()
        if may_name_service(line, services):
            parent_keys = [parent_key for _, parent_key in parents if parent_key]
            yield from _mentions_in_line(line, parent_keys, services)
        if len(parents) < MAX_KEY_DEPTH:
            parents.append((indentation, line_key[2]))


def _mentions_in_line(line: str, parent_keys: list[str], services: ServiceDirectory) -> Iterator[Mention | None]:
    """Yield a result for each host name in the line that may mean a Service: a mention, or None if it is no address."""
    for match in _HOST.finditer(line):
        host = match[0].lower().rstrip(".")
        has_service_name = not services.names.isdisjoint(host.split(".", 2)[:2])
        if not (has_service_name or host in services.by_address or is_cluster_host(host)):
            continue
        before = line[max(0, match.start() - CONTEXT_LENGTH) : match.start()]
        after = line[match.end() : match.end() + CONTEXT_LENGTH]
        yield _evaluate(host, before, after, parent_keys)


def _evaluate(host: str, before: str, after: str, parent_keys: list[str]) -> Mention | None:
    """Return the mention of `host` between two texts, or None if it is a user, scheme, path, variable or mere word.

    `before` and `after` are the text around the host in its line, and `parent_keys` are the keys that enclose the line.
    The host is certainly an address in the four cases that are marked below. Otherwise it counts only if a port
    follows.
    """
    is_variable = before.endswith(("$", "${", "$("))
    is_in_comment = " #" in f" {before}"
    if _USER_INFO_END.match(after) or is_variable or is_in_comment:
        return None
    url_start = _URL_START.search(before) if "//" in before or before.endswith("(") else None
    if url_start is None and before.endswith("/"):
        return None  # a segment of a path
    key, value_start = _nearest_key(before[: url_start.start()] if url_start else before)
    keys = [*parent_keys, key] if key else parent_keys
    port = _PORT.match(after)
    is_list_item = _LIST_START.fullmatch(before, value_start) is not None
    is_whole_value = is_list_item and _VALUE_END.match(after) is not None
    certain = (
        url_start is not None  # http://db
        or "svc" in host.split(".", 4)[2:4]  # db.shop.svc, in any cluster domain
        or (is_whole_value and bool(keys) and is_address_key(keys[-1]))  # DB_HOST=db
        or (before.endswith("@") and ":" in before)  # user:password@db
    )
    if not certain and port is None:
        return None
    scheme = url_start[0].partition("://")[0].rpartition(":")[2].lower() if url_start else ""
    omits_port = url_start is not None and _URL_HOST_END.match(after) is not None
    has_colon = port is not None and port[1] == ":"
    return Mention(host, int(port[2]) if port else 0, certain, _context(*keys), has_colon, scheme, omits_port)


@lru_cache(maxsize=16_384)
def _context(*keys: str) -> frozenset[str]:
    return frozenset(word for key in keys for word in key_words(key))


def _nearest_key(before: str) -> tuple[str, int]:
    """Return the last key, flag or directive in the start of a line, and the offset at which its value begins."""
    key = ""
    value_start = 0
    for match in _KEY.finditer(before):
        key = match[1] or match[2] or match[3] or match[4]
        value_start = match.end()
    return key, value_start
