"""What pages and pictures are made with: the templates in reports/templates, and the words that they use."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterable
from functools import cache

import jinja2
from markupsafe import Markup, escape

from evenkeel.installation import content
from evenkeel.report import axis, matrix, wording
from evenkeel.result.probed import probed

TEMPLATES = content.folder("reports") / "templates"
WORDS = (
    *(wording.advice, wording.advised, wording.against_budget, wording.allowed, wording.checked, wording.clock),
    *(wording.count, wording.counting, wording.decisive, wording.duration, wording.elapsed, wording.found),
    *(wording.headline, wording.layer, wording.measured, wording.outcome, wording.place, wording.since),
    *(wording.unproven, wording.waiver, wording.word, wording.without_marks, wording.wrong),
    *(matrix.brief, matrix.cell, matrix.cells, matrix.changes, matrix.effect, matrix.lasts, matrix.sentence),
)
"""Functions that templates use as filters."""


@cache
def environment() -> jinja2.Environment:
    """Every value is escaped, and a name that is missing is an error."""
    made = jinja2.Environment(
        loader=jinja2.FileSystemLoader(TEMPLATES),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        finalize=_written,
    )
    made.filters |= {function.__name__: function for function in WORDS}
    made.filters |= {
        "longest_outage": wording.longest_outage,
        "footnote": matrix.footnote,
        "losses": matrix.headline,
        "probed": probed,
        "prose": prose,
        "sign": matrix.SIGNS.__getitem__,
        "title": matrix.TITLES.__getitem__,
    }
    made.globals |= {"axis": axis.Linear, "labelled": axis.labelled, "ticks": axis.ticks, "verdicts": wording.VERDICTS}
    return made


def _written(value: object) -> object:
    """Numbers with a fraction are coordinates."""
    if type(value) is float:
        return axis.n(value)
    return wording.printable(value) if type(value) is str else value


def prose(text: str) -> Markup:
    """A text for people, with its `code` as such. It is found after everything was escaped: what a cluster says stays
    text."""
    return Markup(wording.CODE.sub(r"<code>\1</code>", str(escape(wording.printable(text)))))


def fill(template: str, **values: object) -> Markup:
    """A part of a page, such as a picture: an SVG element that the page's style sheet gives its colours."""
    return Markup(environment().get_template(template).render(values))


def page(template: str, styles: Iterable[str], scripts: Iterable[str] = (), **values: object) -> str:
    """A page that needs no other file. Its policy allows exactly these styles and scripts, by their hashes."""
    style, script = joined(styles), joined(scripts)
    own = {"style": style, "script": script, "style_hash": _digest(style), "script_hash": _digest(script)}
    return environment().get_template(template).render(own, **values)


def joined(names: Iterable[str]) -> Markup:
    """Styles, or scripts, as one text."""
    return Markup("".join((TEMPLATES / name).read_text() for name in names))


def _digest(text: str) -> str:
    """As a Content-Security-Policy names a style or script."""
    return "sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()
