"""Searches settings for addresses, with limits that keep a hostile or huge configuration from taking long."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice
from typing import NamedTuple

from evenkeel.model.dependencies import addresses
from evenkeel.model.dependencies.addresses import Mention
from evenkeel.model.dependencies.hosts import ServiceDirectory

MAX_NAMES_PER_TEXT = 2_000
MAX_TEXT_LENGTH = 256 * 1024
MAX_TOTAL_NAMES = 300_000
MAX_TOTAL_LENGTH = 16 * 1024 * 1024
"""The total length of the distinct texts that contain a Service's name and are therefore searched in detail."""
MAX_TOTAL_SETTINGS = 5_000_000


class SearchResult(NamedTuple):
    """The distinct mentions in a text, and whether all of the text was searched."""

    mentions: Sequence[Mention]
    is_complete: bool


NOTHING = SearchResult((), is_complete=True)


class TextSearch:
    """Searches each distinct text of a snapshot once."""

    def __init__(self, services: ServiceDirectory) -> None:
        self._services = services
        self._remaining_length = MAX_TOTAL_LENGTH
        self._remaining_names = MAX_TOTAL_NAMES
        self._remaining_settings = MAX_TOTAL_SETTINGS
        self._is_relevant: dict[str, bool] = {}
        self._results: dict[tuple[str, str], SearchResult] = {}

    @property
    def is_exhausted(self) -> bool:
        """Whether so many settings were searched that the caller must stop."""
        return self._remaining_settings <= 0

    def search(self, key: str, text: str) -> SearchResult:
        """Return the mentions in `text`, which is the value of `key`. A file has the key ""."""
        self._remaining_settings -= 1
        is_relevant = self._is_relevant.get(text)
        if is_relevant is None:
            is_relevant = self._is_relevant[text] = addresses.may_name_service(text, self._services)
        if not is_relevant:
            return NOTHING
        result = self._results.get((key, text))
        if result is None:
            result = self._results[key, text] = self._search(key, text)
        self._remaining_settings -= len(result.mentions)
        return result

    def _search(self, key: str, text: str) -> SearchResult:
        """Search the text as far as the limits on length and names allow, and deduct that from the overall limits."""
        if addresses.is_bare_word(text) and not addresses.is_address_key(key):
            return NOTHING
        searched = text[: min(MAX_TEXT_LENGTH, self._remaining_length)]
        max_names = min(MAX_NAMES_PER_TEXT, self._remaining_names)
        names = list(islice(addresses.mentions(searched, key, self._services), max_names))
        self._remaining_length -= len(searched)
        self._remaining_names -= len(names)
        mentions = [mention for mention in dict.fromkeys(names) if mention is not None]
        return SearchResult(mentions, len(searched) == len(text) and len(names) < max_names)
