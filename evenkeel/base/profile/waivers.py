"""Waivers: findings that the user accepts, each with an owner and an expiry date."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import date
from fnmatch import fnmatchcase
from typing import Annotated

from msgspec import Meta

from evenkeel.base.profile.section import Section

Text = Annotated[str, Meta(pattern=r"\S")]


class Selector(Section, frozen=True):
    """The objects that a waiver covers. A key that is left out matches everything."""

    kind: str = ""
    namespace: str = ""
    """A glob."""
    name: str = "*"
    """A glob, or the full name of a subject that is no Kubernetes object, such as "the control plane"."""
    labels: Mapping[str, str] = {}

    def matches(self, reference: str, labels: Mapping[str, str]) -> bool:
        """Return whether it selects an object, such as "Deployment shop/web", that has these labels."""
        kind, _, path = reference.partition(" ")
        namespace, _, name = path.rpartition("/")
        if self.kind and self.kind != kind:
            return False
        if self.namespace and not fnmatchcase(namespace, self.namespace):
            return False
        if not fnmatchcase(name, self.name) and reference != self.name:
            return False
        return self.labels.items() <= labels.items()


class Waiver(Section, frozen=True, kw_only=True):
    """A finding that is accepted, with all outages that it causes. It stays in the report."""

    DERIVED = ("file", "line", "number")

    control: Text
    """The id of one control, or a kind of weakness such as `no-recovery`."""
    justification: Text
    owner: Text
    expires: date
    """The last day on which it is valid."""
    selector: Selector = Selector()
    ticket: str = ""
    file: str = ""
    line: int = 0
    number: int = 0  # in the file, from 1

    @property
    def reference(self) -> str:
        """The name of the waiver in findings, such as "waiver 2 of APP-12"."""
        return f"waiver {self.number} of {self.control}"
