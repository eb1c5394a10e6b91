"""The HTML report: a single file that is readable without other files, a network or JavaScript.

Its Content-Security-Policy allows only its own style and script, by hash. Every value from the cluster is escaped by
Jinja, or encoded as JSON that cannot close its script element.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from datetime import timedelta
from typing import Any

import msgspec
from markupsafe import Markup

from evenkeel.base.result.model import Control, Finding, Proof, Run, Verdict, VerdictCounts, parse_timestamp
from evenkeel.report import (
    graph,
    graph_layout,
    load_chart,
    overview,
    page,
    results,
    teams,
    timeline,
    weaknesses,
    wording,
)
from evenkeel.report.fixes import Fix, fixes_title
from evenkeel.report.matrix import only_tested
from evenkeel.report.scopes import Scopes

STYLES = ("colours.css", "timeline.css", "curves.css", "report.css", "matrix.css", "graph.css")
SCRIPTS = ("filter.js", "matrix.js", "graph.js", "controls.js", "report.js")
MAX_INLINE_FINDINGS = 25  # per control; the script renders further findings on demand
MAX_OPEN_PASSES = 4  # if more faults passed, each is collapsed to one line
MAX_OPEN_WEAKNESSES = 3  # each further one is collapsed to one line
INITIALLY_VISIBLE_SERVICES = 12  # rows of the matrix that are visible before it is expanded
MAX_VALUE_LENGTH = 300  # characters; run.json has a finding's complete value


def render(run: Run, digest: str = "") -> str:
    """Return the HTML page. The output is deterministic. `digest` is the SHA-256 of the run's run.json."""
    run = only_tested(run)
    controls = sorted(run.controls, key=wording.worst_first)
    faults = sorted(enumerate(run.experiments, 1), key=lambda fault: fault[1].verdict is Verdict.PASS)
    scopes = Scopes(run)
    return page.render_page(
        "report.html.j2",
        STYLES,
        SCRIPTS,
        run=run,
        controls=controls,
        layers=[
            (name, VerdictCounts.from_verdicts(c.verdict for c in members))
            for name, members in wording.group_by_layer(controls).items()
        ],
        experiments=[(number, e, timeline.draw(e), timeline.events(e)) for number, e in faults],
        folds_passes=sum(e.verdict is Verdict.PASS for e in run.experiments) > MAX_OPEN_PASSES,
        tests=results.planned_and_own(run),
        scopes=scopes,
        teams=teams.totals([run]),
        team_columns=teams.COLUMNS,
        listed_fixes=overview.MAX_FIXES,
        fix_changes=_fix_changes,
        finding_verdict=_finding_verdict,
        loads=[(load, load_chart.draw(load)) for load in run.loads],
        weaknesses=weaknesses.of_run(run),
        open_weaknesses=MAX_OPEN_WEAKNESSES,
        fixes_title=fixes_title(run),
        overview=overview.build(run),
        graph=graph.build(run.matrix),
        box_size=(graph_layout.BOX_WIDTH, graph_layout.BOX_HEIGHT),
        initial_services=INITIALLY_VISIBLE_SERVICES,
        digest=digest,
        fixed=_count_fixed(run),
        due=_next_test_date(run),
        findings=_findings_json(controls, scopes),
        profile=_flatten(run.profile.values),
        inline_findings=MAX_INLINE_FINDINGS,
        display_value=display_value,
        proof_rows=_proof_rows,
        patch_command=overview.patch_command,
        yaml=overview.as_yaml,
    )


def _finding_verdict(finding: Finding) -> str:
    """Return the verdict of a control that has only this finding."""
    return (Verdict.ADVICE if finding.advice else Verdict.WAIVED if finding.waiver else Verdict.FAIL).value


def _fix_changes(fix: Fix, scopes: Scopes) -> str:
    """Return the objects of a fix as JSON, each with the scope and the text by which the filter finds it."""
    return json.dumps(
        [
            {"name": name, "scopes": [scopes.of_cause(reference)], "text": " ".join([name, *fix.controls]).lower()}
            for reference, name in zip(fix.objects, map(wording.printable, fix.objects), strict=True)
        ]
    )


def _count_fixed(run: Run) -> int:
    """Return the number of controls that failed in the earlier run and pass now."""
    passed = {control.id for control in run.controls if control.verdict is Verdict.PASS}
    return len(passed.intersection(run.diff_from_earlier.failed)) if run.diff_from_earlier is not None else 0


def _next_test_date(run: Run) -> str:
    """Return the date on which the next test is due; empty if the policy has no `test_every_days`."""
    days = run.profile.values.get("test_every_days")
    return f"{parse_timestamp(run.started).date() + timedelta(days=days):%Y-%m-%d}" if isinstance(days, int) else ""


def display_value(json_value: Any) -> str:
    """Format a JSON value for the page. Long values are truncated, and None is shown as `null`."""
    text = "null" if json_value is None else wording.format_value(json_value)
    return text if len(text) <= MAX_VALUE_LENGTH else text[: MAX_VALUE_LENGTH - 1] + "…"


def _proof_rows(proof: Proof) -> list[tuple[str, Any, Any]]:
    """Return (name, before, after) for each value that a proof compared."""
    before = proof.before
    after = proof.after
    if isinstance(before, dict) and isinstance(after, dict):
        return [(str(key), before.get(key), after.get(key)) for key in {**before, **after}]
    return [(proof.what, before, after)]


def _flatten(values: dict[str, Any], prefix: str = "") -> list[tuple[str, str]]:
    """Return nested profile values as pairs of dotted key and text."""
    rows = []
    for key, item in values.items():
        if isinstance(item, dict) and item:
            rows += _flatten(item, f"{prefix}{key}.")
        else:
            rows.append((f"{prefix}{key}", display_value(item)))
    return rows


def _findings_json(controls: Sequence[Control], scopes: Scopes) -> Markup:
    """Return the findings that the script renders on demand, as a string table and rows of indexes into it."""
    texts: dict[str, int] = {}

    def index(text: str) -> int:
        return texts.setdefault(wording.printable(text), len(texts))

    rows = {
        n: [
            [
                index(part)
                for part in (
                    f.object,
                    wording.file_location(f),
                    f.path,
                    display_value(f.value),
                    f.message,
                    wording.describe_waiver(f) or ("advice" if f.advice else ""),
                    _finding_verdict(f),
                    *scopes.of_finding(f),
                )
            ]
            for f in control.findings
        ]
        for n, control in enumerate(controls)
        if len(control.findings) > MAX_INLINE_FINDINGS
    }
    raw = msgspec.json.encode({"texts": list(texts), "rows": rows}).decode()
    for character in "<>&\u2028\u2029":
        raw = raw.replace(character, f"\\u{ord(character):04x}")
    return Markup(raw)
