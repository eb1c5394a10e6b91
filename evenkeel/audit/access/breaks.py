"""Reports breaks as the findings of a control. A break is a problem that the model found on the path of a request."""

from __future__ import annotations

from collections.abc import Iterable

from evenkeel.audit.expect import Expect
from evenkeel.model.reachability.request import Break, Certainty


def report_breaks(expect: Expect, breaks: Iterable[Break]) -> None:
    """Record each break that is at least likely as a failing finding, and each less certain break as uncertain.

    A break that lies on the path of several requests is reported once, with its highest certainty. If the break is a
    missing object, `expect.present` reports it, because a part of the input that was not read may hold that object.
    """
    distinct: dict[tuple[str, str, str], Break] = {}
    for path_break in sorted(breaks, key=lambda candidate: -candidate.certainty):
        distinct.setdefault(
            (path_break.subject.reference, path_break.path, path_break.target or path_break.what), path_break
        )
    for path_break in distinct.values():
        if path_break.certainty < Certainty.LIKELY:
            expect.uncertain(path_break.subject, path_break.what)
        elif path_break.missing is not None:
            kinds, namespace = path_break.missing
            expect.present(
                path_break.subject,
                False,
                path_break.what,
                path=path_break.path,
                value=path_break.value,
                target=path_break.target,
                kinds=kinds,
                namespaces=[namespace],
            )
        else:
            expect(
                path_break.subject,
                False,
                path_break.what,
                path=path_break.path,
                value=path_break.value,
                target=path_break.target,
                broken=True,
            )
