"""Alerts: rules that work, that use error ratios, and that cover the loss of availability."""

from __future__ import annotations

from collections.abc import Set

from evenkeel.audit.lifecycle import alerting, monitoring, watched_metrics
from evenkeel.audit.nouns import Expect, View, control
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, ScaledObject
from evenkeel.snapshot.snapshot import Unreadable

WORDS = {
    "node": "a node that is not Ready",
    "etcd-leader": "etcd without a leader, or changing it often",
    "errors": "failed requests (5xx)",
    "autoscaler-at-max": "an autoscaler at its maximum",
}


@control(
    "LCM-14",
    "Alert rules are valid, compare error ratios, and cover the loss of availability",
    severity="medium",
    cluster_wide=True,
    reason="A rule with an invalid expression, or on a metric that doesn't exist, never fires. One on the absolute "
    "number of errors fires too late for small services.",
    remedy="Correct the expression; divide errors by all requests; add alerts on NotReady nodes, etcd's leader, 5xx "
    "responses, and autoscalers at their maximum.",
    source="S3-28, S4-25",
)
def test_alert_rules(view: View, expect: Expect) -> None:
    """All rules of PrometheusRules and of rule files in ConfigMaps: each expression is valid. No alert compares a rate
    of failed requests (known by a status label of 5xx, or by name) with a number other than 0 without dividing it by
    all requests; expressions of recording rules are followed. On a cluster, every metric that an alert uses exists in
    Prometheus or is recorded by a rule, except metrics in `absent()` and after `unless`. Each subject in
    `lifecycle.alerts` has an alert: nodes and etcd's leader where there is a Prometheus (etcd unless the control plane
    is hidden), an autoscaler at its maximum where there are autoscalers, failed requests always. In manifests without
    an alert on nodes the subjects are unknown: those rules are about one application.
    """
    snapshot = view.snapshot
    every, wanted = snapshot.derive(alerting.rules), _wanted(view)
    if not every and not wanted:
        expect.not_applicable("there are no alert rules and no Prometheus")
    known = {rule.record: rule.tree for rule in every if rule.record and rule.tree is not None}
    covered: set[str] = set()
    for rule in every:
        if isinstance(rule.error, Unreadable):
            expect.uncertain(rule.object, f"{rule.name}: {rule.error}")
            continue
        expect(rule.object, rule.error is None, f"{rule.name}: {rule.error}", path=rule.path, value=rule.text)
        if rule.tree is None or not rule.alert:
            continue
        covered |= watched_metrics.subjects(rule.tree, known)
        for comparison in watched_metrics.bare_error_rates(rule.tree, known):
            message = f"{rule.name} compares errors per second; divide them by all requests: {comparison}"
            expect(rule.object, False, message, path=rule.path, value=rule.text)
    if any(isinstance(rule.error, Unreadable) for rule in every):
        wanted = [subject for subject in wanted if subject in covered]  # a rule that was not read may cover the others
    if not snapshot.live and "node" not in covered and not covered.issuperset(wanted):
        expect.uncertain("alert rules", "these manifests have none about nodes; others may watch the cluster")
        wanted = []
    for subject in wanted:
        expect("alert rules", subject in covered, f"no alert covers {WORDS[subject]}", path="expr", value=subject)
    if every and snapshot.live:
        alerts = [rule for rule in every if rule.tree is not None and rule.alert]
        _exist(alerts, known.keys() | alerting.SYNTHETIC, view, expect)
    elif every:
        expect.note("manifests don't show whether the metrics exist")


def _wanted(view: View) -> list[str]:
    snapshot, profile = view.snapshot, view.profile
    watched = monitoring.present(snapshot)
    if not watched and not snapshot.derive(alerting.rules):
        return []
    needed = {
        "node": watched,
        "etcd-leader": watched and profile.control_plane != "hidden",
        "errors": True,
        "autoscaler-at-max": bool(snapshot.of(HorizontalPodAutoscaler) or snapshot.of(ScaledObject)),
    }
    return [subject for subject in profile.lifecycle.alerts if needed[subject]]


def _exist(alerts: list[alerting.Rule], made: Set[str], view: View, expect: Expect) -> None:
    """`made`: the metrics that Prometheus makes itself."""
    try:
        if not view.profile.prometheus.url and not monitoring.present(view.snapshot):
            raise Unreadable("found no Prometheus to ask whether the metrics exist")
        there = made | set(monitoring.scraped(view).metrics)
    except Unreadable as error:
        expect.uncertain("alert rules", f"can't tell whether the metrics exist: {error}")
        return
    for rule in alerts:
        missing = sorted(watched_metrics.needed(rule.tree) - there) if rule.tree else []
        message = f"{rule.name} uses metrics that Prometheus does not have: {', '.join(missing)}"
        expect(rule.object, not missing, message, path=rule.path, value=rule.text)
