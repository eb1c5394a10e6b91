"""A short summary of everything that did not pass, in GitHub-flavoured Markdown for a CI job's page."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cache
from textwrap import indent

import jinja2
from markupsafe import Markup

from evenkeel.base.result.model import Run, Verdict, VerdictCounts
from evenkeel.base.result.probe_summary import describe_probes
from evenkeel.report import coverage, environments, matrix, matrix_notes, page, results, teams, weaknesses, wording
from evenkeel.report.escaping import escape_markdown
from evenkeel.report.fixes import fixable_rows, fixes_title, rank_fixes

ICONS = {
    Verdict.PASS: "✅",
    Verdict.FAIL: "❌",
    Verdict.UNKNOWN: "❔",
    Verdict.WAIVED: "☑️",
    Verdict.ADVICE: "💡",
    Verdict.NOT_APPLICABLE: "➖",
}
MAX_FINDINGS = 20
MAX_SERVICES = 40
MAX_FIXES = 5

_ESCAPED_CODE = re.compile("&#96;(.+?)&#96;")  # backticks, escaped


def render(run: Run) -> str:
    """Return the summary. Names are escaped, so none becomes a link, a mention or markup."""
    run, cluster = matrix.only_tested(run), run.cluster
    rows = matrix.worst_first(run.matrix.rows if run.matrix is not None else [])
    document = (
        _environment()
        .get_template("summary.md.j2")
        .render(
            run=run,
            facts={
                "Cluster": " ".join(filter(None, (cluster.label, cluster.distribution, cluster.version))),
                "Nodes": len(cluster.nodes),
                "Profile": run.profile.name,
                "Timings": run.timings,
                "Started": wording.format_time(run.started),
                "Run": run.id,
                "Text of logs and exceptions": run.private_text,
            },
            rows=rows,
            tests=results.planned_and_own(run),
            scenarios=matrix.columns(rows),
            weaknesses=weaknesses.of_run(run),
            fixes=rank_fixes(fixable_rows(run, rows), run.controls)[:MAX_FIXES],
            fixes_title=fixes_title(run),
            legend=matrix_notes.legend(rows),
            notes={
                "Through dependencies": matrix_notes.chains(rows),
                "Unknown": matrix_notes.unknown_reasons(rows),
                "Assumed": run.matrix.assumed_defaults if run.matrix is not None else [],
            },
            layers=[
                (name, VerdictCounts.from_verdicts(c.verdict for c in members))
                for name, members in wording.group_by_layer(run.controls).items()
            ],
            passed=[control for control in run.controls if control.verdict is Verdict.PASS],
            teams=teams.totals([run]),
            team_columns=teams.COLUMNS,
            left_out=coverage.describe_left_out(run),
            probes=describe_probes(*run.experiments),
            icons=ICONS,
            max_findings=MAX_FINDINGS,
            max_services=MAX_SERVICES,
        )
    )
    return re.sub(r"\n{3,}", "\n\n", document).strip() + "\n"


def render_environments(runs: Sequence[Run]) -> str:
    """Return the summary of several environments: that of the terminal, in a block where names can't be markup."""
    from evenkeel.report.terminal import short_text  # imported late: only this summary needs rich

    verdict = escape_markdown(short_text.verdict_line(runs).plain)
    text = short_text.render(runs, width=110, all_command="The report of each environment")
    return f"## {ICONS[environments.overall_verdict(runs)]} {verdict}\n\n{indent(text, '    ')}\n"


@cache
def _environment() -> jinja2.Environment:
    """Return a Jinja environment that escapes strings for Markdown instead of HTML."""
    environment = page.environment().overlay(finalize=_finalize)
    environment.filters = environment.filters | {"prose": prose}
    return environment


def _finalize(value: object) -> object:
    return Markup(escape_markdown(value)) if type(value) is str else value


def prose(text: str) -> Markup:
    """Escape `text` and render its backticks as inline code. Escaping comes first, so names cannot inject HTML."""
    return Markup(_ESCAPED_CODE.sub(r"<code>\1</code>", escape_markdown(text)))
