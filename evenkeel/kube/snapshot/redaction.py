"""Redacts objects before they are saved. Structure, names, numbers and the words that controls look for are kept.

Any other word in environment variables, arguments, ConfigMaps, annotations or custom resources may be a password, and
is replaced by a token. Equal words get equal tokens, so comparisons still work. Tokens are hashed with a key that is
then discarded, so the words can't be recovered by brute force.
"""

from __future__ import annotations

import hashlib
import re
import secrets
from collections.abc import Callable, Collection, Iterable
from functools import cache, lru_cache
from typing import Annotated, Any, NamedTuple, get_args, get_origin

import msgspec

from evenkeel.kube.objects.base import FreeText, ImageReference, Object

CREDENTIAL_PLACEHOLDER = "(not saved)"
"""Replaces every value whose field or variable is named like a credential."""
REDACTED_WORD_PREFIX = "hidden"
MAX_CACHED_TEXT_LENGTH = 1_000
"""Shorter texts are cached, because all pods of a workload repeat them."""
WORD_PATTERN = re.compile(r"[^\s\"'`=:,;/@()\[\]{}<>|&?!\\.#$]+")
_CREDENTIAL = re.compile(
    r"pass(?:w|phrase|$)|pwd|secret(?!s)|token|credential|api[_-]?key|private[_-]?key|[_-]key$|dsn$|connection_?string"
    r"|authorization$",
    re.IGNORECASE,
)
_USER_INFO = re.compile(r"(?<=//)[^/@]*@|^[^/@]*:[^/@]*@(?!sha\d+:)")
_URL_PASSWORD = re.compile(r"(//[^/@:\s]*:)(?!\$[({])[^/@\s]+(?=@)")
_TOKEN = re.compile(rf"{REDACTED_WORD_PREFIX}[0-9a-f]{{10}}")
_WHITESPACE = re.compile(r"\s")
_HARMLESS = re.compile(
    r".{1,4}"  # too short to be a secret
    r"|[+-]?\d{1,7}(?:[numkKMGTPE]i?[bB]?|[numµ]?s|[bBhdwy%]|[eE][+-]?\d{1,3})?"  # numbers with their units
    r"|(?:\d{1,5}h)?\d{1,2}m(?:\d{1,2}s)?"  # a duration as Go prints it
    r"|\d{4}-\d\d-\d\dT\d\d"
    r"|-Xm[sx]\d{1,12}[A-Za-z]?"  # the size of a heap
)
_API_CONSTANTS = frozenset(
    {
        *("Terminating", "NotTerminating", "BestEffort", "NotBestEffort", "PriorityClass", "CrossNamespacePodAffinity"),
        *("VolumeAttributesClass", "Container", "PersistentVolumeClaim", "NotIn", "Exists", "DoesNotExist"),
        *("cloudProviderTarget", "maxSize"),
    }
)
"""Words in quotas, limit ranges, volumes and Cluster Autoscaler's status. Simulations and rehearsals need them."""
_SETTING = re.compile(r"[A-Za-z][A-Za-z0-9_-]{4,}")
_WORD_BOUNDARY = re.compile(r"[_-]+|(?<=[a-z])(?=[A-Z])")
_NAME_FIELD = re.compile(r"^(?:name|namespace|kind|apiVersion|group)$|(?<![Uu]ser)Name$")
"""Matches fields of custom resources whose values are names, such as `secretName`."""

Redactor = Callable[["Redaction", Any], Any]


class _Vocabulary(NamedTuple):
    """Words in lower case, their spellings as settings, and the parts that they consist of."""

    words: set[str]
    settings: set[str]
    parts: set[str]


def _vocabulary(known: Collection[str]) -> _Vocabulary:
    words = {word.lower() for word in known}
    settings = {_normalize_setting(word) for word in words if _SETTING.fullmatch(word)}
    parts = {part.lower() for word in {*known, *words} for part in _WORD_BOUNDARY.split(word) if part.isalpha()}
    return _Vocabulary(words, settings, parts)


_keyword_vocabulary = lru_cache(maxsize=2)(_vocabulary)  # every file has the same thousands of keywords


class Redaction:
    """Redacts the objects of one file. The `known` words and the names of `objects` are kept."""

    def __init__(self, known: Collection[str], objects: Iterable[Object] = ()) -> None:
        keywords = _keyword_vocabulary(frozenset(known))
        names = _vocabulary(_object_names(objects))
        self._known = keywords.words | names.words
        self._known_settings = keywords.settings | names.settings
        self._known_parts = keywords.parts | names.parts
        self._key = secrets.token_bytes(32)
        self._word_cache: dict[str, str] = {}
        self._text_cache: dict[str, str] = {}

    def redact_object(self, obj: Object) -> Any:
        """Return the object as plain data, with everything that may be secret replaced."""
        redactor = _redactor_for(type(obj))
        data = msgspec.to_builtins(obj)
        return data if redactor is None else redactor(self, data)

    def text(self, text: str) -> str:
        """Redact a text word by word. The value after a word like `password` is always hidden, up to the next space."""
        redacted = self._text_cache.get(text)
        if redacted is None:
            end = 0
            parts = []
            after_keyword = False  # the previous word was one like `password`
            in_secret_value = False
            source = _URL_PASSWORD.sub(rf"\1{REDACTED_WORD_PREFIX}", text)  # it may be a known word, such as `guest`
            for match in WORD_PATTERN.finditer(source):
                separator = source[end : match.start()]
                in_secret_value = "\n" not in separator and (
                    after_keyword or (in_secret_value and not _WHITESPACE.search(separator))
                )
                parts += [separator, REDACTED_WORD_PREFIX if in_secret_value else self._redact_word(match[0])]
                after_keyword = not in_secret_value and _CREDENTIAL.search(match[0]) is not None
                end = match.end()
            redacted = "".join([*parts, source[end:]])
            if len(text) < MAX_CACHED_TEXT_LENGTH:
                self._text_cache[text] = redacted
        return redacted

    def _redact_word(self, word: str) -> str:
        if word not in self._word_cache:
            token = hashlib.blake2s(word.encode(), key=self._key, digest_size=5).hexdigest()
            self._word_cache[word] = word if self._is_harmless(word) else f"{REDACTED_WORD_PREFIX}{token}"
        return self._word_cache[word]

    def _is_harmless(self, word: str) -> bool:
        """Return whether a word can't be a secret, and may therefore be saved as it is.

        That holds for very short words, short numbers and round sizes, known words and settings, and compounds such as
        `http_requests_total` whose parts are all known.
        """
        if _HARMLESS.fullmatch(word) or word in _API_CONSTANTS or word.lstrip("-").lower() in self._known:
            return True
        if _SETTING.fullmatch(word) and _normalize_setting(word) in self._known_settings:
            return True
        if word.isdigit():
            return len(word) < 16 and (int(word) % 1000 == 0 or int(word) % 1024 == 0)  # a size in bytes
        parts = [part for part in _WORD_BOUNDARY.split(word) if part]
        return len(parts) > 1 and any(len(part) > 3 for part in parts) and all(map(self._is_known_part, parts))

    def _is_known_part(self, part: str) -> bool:
        """Return whether a part of a compound word, such as `http_requests_total` or `alertmanager-0`, is harmless."""
        return part.lower() in self._known_parts or (part.isdigit() and len(part) < 3)


def is_redacted(text: str) -> bool:
    """Return whether a text of a saved snapshot shows that something in it was replaced."""
    return text == CREDENTIAL_PLACEHOLDER or _TOKEN.search(text) is not None


def _normalize_setting(word: str) -> str:
    """Return the same string for `heartbeat-timeout`, `heartbeatTimeout` and `HEARTBEAT_TIMEOUT`."""
    return word.lower().replace("-", "").replace("_", "")


def _object_names(objects: Iterable[Object]) -> set[str]:
    """Return the names, namespaces and labels of objects without an owner. Owned objects are named after those."""
    names: set[str] = set()
    for obj in objects:
        if not obj.metadata.owner_references:
            names.update((obj.name.lower(), obj.namespace.lower()))
            for key, value in obj.labels.items():
                names.update((value.lower(), *map(str.lower, WORD_PATTERN.findall(key))))
    return names


# A redactor is built once per type, so that the many fields that can't hold a secret are skipped.


@cache
def _redactor_for(field_type: Any) -> Redactor | None:
    """Return the function that redacts values of a type, or None if they can't hold a secret.

    Fields that are annotated as `FreeText` or `ImageReference`, and untyped ones, can hold a secret. A struct, a dict,
    a list or a union needs redaction if a type within it does.
    """
    origin = get_origin(field_type)
    type_arguments = get_args(field_type)
    if field_type is Any:
        return _redact_untyped
    if origin is Annotated:
        if field_type == FreeText:
            return Redaction.text
        if field_type == ImageReference:
            return _redact_image
        return _redactor_for(type_arguments[0])
    if isinstance(field_type, type) and issubclass(field_type, msgspec.Struct):
        redactors = {
            f.encode_name: redactor
            for f in msgspec.structs.fields(field_type)
            if (redactor := _redactor_for(f.type)) is not None
        }
        return _struct_redactor(redactors) if redactors else None
    if origin is dict:
        redactor = _redactor_for(type_arguments[1])
        if redactor is None:
            return None
        return _redact_mapping if redactor is Redaction.text else _redact_untyped
    if origin is list:
        item_redactor = _redactor_for(type_arguments[0])
        if item_redactor is None:
            return None
        return lambda redaction, value: [item_redactor(redaction, item) for item in value]
    # What remains is a union, such as `FreeText | None`, or a plain type, which has no arguments.
    return next((redactor for item in type_arguments if (redactor := _redactor_for(item)) is not None), None)


def _struct_redactor(redactors: dict[str, Redactor]) -> Redactor:
    """Return a redactor that applies `redactors`, by field name, to a struct that was converted to a dict."""

    def redact(redaction: Redaction, value: dict[str, Any]) -> dict[str, Any]:
        if _named_like_a_credential(value):
            return {**value, "value": CREDENTIAL_PLACEHOLDER}
        return {k: redactors[k](redaction, v) if k in redactors and v is not None else v for k, v in value.items()}

    return redact


def _redact_image(redaction: Redaction, value: str) -> str:
    return _USER_INFO.sub("", value)


def _redact_mapping(redaction: Redaction, value: dict[str, Any]) -> dict[str, Any]:
    return {
        k: CREDENTIAL_PLACEHOLDER if _is_credential(k, v) else _redact_untyped(redaction, v) for k, v in value.items()
    }


def _redact_untyped(redaction: Redaction, value: Any) -> Any:
    """Redact every string in nested data, such as the spec of a custom resource.

    A field that holds a name, such as `secretName`, is kept. A value whose key or variable is named like a credential
    is replaced as a whole. Other strings are redacted word by word.
    """
    if isinstance(value, str):
        return redaction.text(value)
    if isinstance(value, list):
        return [_redact_untyped(redaction, item) for item in value]
    if isinstance(value, dict):
        if _named_like_a_credential(value):
            return {**value, "value": CREDENTIAL_PLACEHOLDER}
        return {
            k: v
            if isinstance(v, str) and _NAME_FIELD.search(k)
            else CREDENTIAL_PLACEHOLDER
            if _is_credential(k, v)
            else _redact_untyped(redaction, v)
            for k, v in value.items()
        }
    return value


def _named_like_a_credential(value: dict[str, Any]) -> bool:
    """Return whether this is a variable, header or parameter such as `{name: DB_PASSWORD, value: …}`."""
    return isinstance(value.get("value"), str) and _CREDENTIAL.search(str(value.get("name", ""))) is not None


def _is_credential(key: str, value: Any) -> bool:
    return isinstance(value, str) and _CREDENTIAL.search(key) is not None
