"""The result of an experiment as text, for a terminal or a failed test."""

from __future__ import annotations

from evenkeel.base.result.alerts import describe_alert
from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.probe_summary import bare_reason, describe_probes
from evenkeel.base.wording import printable
from evenkeel.chaos.result import Result, outage_text


def verdict_text(result: Result) -> str:
    target_suffix = f": {result.target}" if result.target != result.variant else ""
    return printable(f"{result.verdict.upper():8} {result.fault} {result.name}{target_suffix}\n  {bare_reason(result)}")


def result_text(result: Result) -> str:
    lines = [verdict_text(result)]
    if sentences := describe_probes(result):
        lines.append(f"  {sentences}")
    lines += [f"  accepted outage: {service}" for service in result.blast_radius]
    if result.proof.what:
        lines.append(f"  {'proven' if result.proof.proven else 'NOT proven'}:")
        lines += [
            f"    {name}: {value} -> {(result.proof.after or {}).get(name, 'not read')}"
            for name, value in (result.proof.before or {}).items()
        ]
    for request in result.targets:
        limit = "observed" if request.budget_s is None else f"limit {request.budget_s:g} s"
        during = request.latency.during
        slowest = "" if during.max_s is None else f", p99 {during.p99_s or 0:.3f} s, max {during.max_s:.3f} s"
        lines.append(
            f"  {request.verdict:8} {request.name:16} out {outage_text(request)}"
            f" ({limit}), {request.failed}/{request.requests} failed{slowest}"
        )
        if request.kind == TRAFFIC_KIND and request.reason:
            lines.append(f"  {'':8} {request.reason}")
        if request.kind == "app" and request.probe:
            lines.append(f"  {'':8} {request.probe}{'' if request.functional else ': reachability only'}")
    lines += [f"  {c.verdict:8} {c.name}: {c.message}" for c in result.checks if c.affects_verdict]
    lines += [f"  {'info':8} {c.name}: {c.verdict}, {c.message}" for c in result.checks if not c.affects_verdict]
    lines += [f"  {s.verdict:8} Prometheus, {s.name}: {s.message}" for s in result.corroboration.observations]
    lines += [f"  {'alert':8} {describe_alert(alert)}" for alert in result.alerts or ()]
    lines += [f"  {p.since_injection_s:+8.2f} s {p.kind}: {p.what}" for p in result.phases]
    return printable("\n".join(lines))
