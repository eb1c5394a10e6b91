"""The summary for a CI job's page: GitHub-flavoured Markdown, short, with everything that did not pass."""

from __future__ import annotations

import re
from functools import cache

import jinja2
from markupsafe import Markup

from evenkeel.report import matrix, page, wording
from evenkeel.result.model import Run, Tally, Verdict

SIGNS = {
    Verdict.PASS: "✅",
    Verdict.FAIL: "❌",
    Verdict.UNKNOWN: "❔",
    Verdict.WAIVED: "☑️",
    Verdict.ADVICE: "💡",
    Verdict.NOT_APPLICABLE: "➖",
}
MOST_FINDINGS = 20
MOST_SERVICES = 40
MOST_FIXES = 5

# Markup, mentions, references to issues, emoji, formulas; then bare addresses, which become links by themselves.
_ACTIVE = re.compile(r"[\\`*_\[\]<>#|~&@$]|:(?=//|\w+:)|(?<=www)\.", re.IGNORECASE)

_CODE = re.compile("&#96;(.+?)&#96;")  # backticks, escaped


def render(run: Run) -> str:
    """The page. Every name is escaped: none becomes a link, a mention or markup."""
    cluster = run.cluster
    rows = matrix.worst_first(run.matrix.rows if run.matrix is not None else [])
    written = (
        _environment()
        .get_template("summary.md.j2")
        .render(
            run=run,
            facts={
                "Cluster": " ".join(filter(None, (cluster.label, cluster.distribution, cluster.version))),
                "Nodes": len(cluster.nodes),
                "Profile": run.profile.name,
                "Timings": run.timings,
                "Started": wording.clock(run.started),
                "Run": run.id,
            },
            rows=rows,
            losses=matrix.columns(rows),
            fixes=matrix.fixes(rows, run.controls)[:MOST_FIXES],
            layers=[(name, Tally.of(c.verdict for c in those)) for name, those in wording.layers(run.controls).items()],
            passed=[control for control in run.controls if control.verdict is Verdict.PASS],
            signs=SIGNS,
            most=MOST_FINDINGS,
            services=MOST_SERVICES,
        )
    )
    return re.sub(r"\n{3,}", "\n\n", written).strip() + "\n"


@cache
def _environment() -> jinja2.Environment:
    """Takes what this module has escaped for markup that needs no more escaping."""
    made = page.environment().overlay(finalize=_written)
    made.filters = made.filters | {"prose": prose}
    return made


def _written(value: object) -> object:
    return Markup(escaped(value)) if type(value) is str else value


def escaped(text: str) -> str:
    """Text as Markdown that shows exactly this text, on one line."""
    return _ACTIVE.sub(lambda found: f"&#{ord(found[0])};", wording.one_line(text))


def prose(text: str) -> Markup:
    """The same, but `code` is shown as code. It is found after everything was escaped, so that no name can end it."""
    return Markup(_CODE.sub(r"<code>\1</code>", escaped(text)))
