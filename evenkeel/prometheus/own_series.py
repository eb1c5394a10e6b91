"""Tells this cluster's series from those of other clusters in the same Prometheus.

Neither the name of a label nor that of a node or a workload shows whose a series is. A pod's UID does, and
kube-state-metrics and the kubelets export it. A label identifies the cluster if one of its values goes with everything
that is known to be in the cluster.
"""

from __future__ import annotations

import json
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.prometheus.client import Prometheus
from evenkeel.prometheus.pod_targets import PodIdentity
from evenkeel.prometheus.ready_pods import DETECTION_SCRAPES, pod_pattern, probes_selector
from evenkeel.prometheus.series import Series, are_concurrent, counter_increases, scrape_interval

NO_OWN_TARGET = "none of its targets is a node of this cluster or one of these pods: does it monitor another one?"
_TARGET_LABELS = ("job", "instance")
_UID_LABELS = ("uid", "pod_uid")
_RANDOMLY_NAMING = ("ReplicaSet", "DaemonSet", "Job")


@dataclass(frozen=True, kw_only=True)
class ClusterFacts:
    """What the API server shows of this cluster."""

    workloads: Sequence[tuple[str, str, str]]  # the namespace, name and kind of those under test
    pods: Sequence[Pod]  # all in their namespaces
    nodes: Sequence[Node] | None  # None if they may not be listed
    former_pods: Collection[str] = ()  # the UIDs of pods that were seen earlier, or their names if those are random
    earlier_pods: Sequence[PodIdentity] = ()  # of the workloads, by the addresses that they had

    @property
    def node_names(self) -> dict[str, str]:
        """The name of each known node, by that name and by its addresses."""
        if self.nodes is None:
            placed = [(pod.spec.node_name, pod.status.host_ip) for pod in self.pods if pod.spec.node_name]
            return {name: node for node, address in placed for name in (node, address) if name}
        return {name: node.name for node in self.nodes for name in (node.name, *node.addresses)}

    @property
    def pod_names(self) -> set[str]:
        """The UIDs and the random names of the pods. No other cluster has them."""
        random = (pod.name for pod in self.pods if pod.controller and pod.controller.kind in _RANDOMLY_NAMING)
        return {*(pod.metadata.uid for pod in self.pods), *random, *self.former_pods} - {""}


@dataclass(frozen=True, kw_only=True)
class OwnSeries:
    """Selects this cluster's series. With a `problem`, they can't be told from those of another cluster."""

    labels: Mapping[str, str]
    is_proven: bool  # the series with these labels have the UIDs of the workloads' pods
    problem: str

    def includes(self, series: Series) -> bool:
        """Return whether `series` is from this cluster."""
        return _has_labels(series, self.labels)

    def narrow(self, selector: str) -> str:
        """Return a series selector with `labels` added to its matchers."""
        if not self.labels:
            return selector
        own = ",".join(f"{_quoted(name)}={json.dumps(value)}" for name, value in self.labels.items())
        metric, brace, matchers = selector.partition("{")
        return f"{metric}{{{own},{matchers}" if brace and matchers.strip() != "}" else f"{metric}{{{own}}}"

    def without_copies(self, exported: Sequence[Series]) -> Sequence[Series]:
        """Return the longest of the series of one object, if they are known to be copies from several exporters."""
        return [max(exported, key=lambda series: len(series.times))] if exported and self.is_proven else exported


def identify(prometheus: Prometheus, facts: ClusterFacts, up: Sequence[Series], begin: float, end: float) -> OwnSeries:
    """Find this cluster among the series between two Unix times of the server. Raises `PrometheusError`.

    `up` has the `up` series of all scrape targets in that period, `with_usual_labels`.
    """
    infos: list[Series] = []
    probes: list[Series] = []
    for namespace, name, kind in facts.workloads:
        info = f'kube_pod_info{{namespace="{namespace}",pod=~"{pod_pattern(name, kind)}"}}'
        infos += filter(_uid, prometheus.samples(info, end, end - begin))
        probes += filter(_uid, prometheus.samples(probes_selector(namespace, name, kind), end, end - begin))
    own_pods = {*(pod.metadata.uid for pod in facts.pods), *facts.former_pods}

    def is_own(series: Series) -> bool:
        return _uid(series) in own_pods or series.labels.get("pod") in own_pods

    witnesses = [list(filter(is_own, infos)), list(filter(is_own, probes))]
    # A pod that runs, and that the API server does not know, is in another cluster.
    strangers = [series for series in infos if not is_own(series) and series.times[-1] > _recently(series, end)]
    strangers += [series for series in probes if not is_own(series) and _is_rising(series, end)]
    labels = _cluster_labels(facts, up, witnesses, strangers)
    is_proven = any(witnesses)
    nodes = facts.node_names
    if not is_proven and all("pod" in series.labels or series.names.isdisjoint(nodes) for series in up):
        # Only pods are known, and their own labels set them apart from other workloads, not from other clusters.
        of_pods = {value for pod in facts.pods for value in (pod.namespace, *pod.labels.values())}
        labels = {label: value for label, value in labels.items() if value not in of_pods | nodes.keys()}
    own_up = [series for series in up if _has_labels(series, labels)]
    pods = [*map(PodIdentity.of, facts.pods), *facts.earlier_pods]
    no_pods = [series for series in own_up if not any(pod.is_target(series) for pod in pods)]
    has_own_target = len(no_pods) < len(own_up) or any(not series.names.isdisjoint(nodes) for series in own_up)
    problem = ""
    if stranger := next((series for series in strangers if _has_labels(series, labels)), None):
        pod = f"{stranger.labels.get('namespace')}/{stranger.labels.get('pod')}"
        problem = f"it has a pod {pod} of another cluster, and no label sets this cluster's series apart"
    elif up and not (is_proven or has_own_target):
        problem = NO_OWN_TARGET
    elif not is_proven and (node := _node_with_twin(no_pods, nodes)):
        problem = f"it may have a node {node} in several clusters; scrape kube-state-metrics to tell them apart"
    return OwnSeries(labels=labels, is_proven=is_proven, problem=problem)


def _cluster_labels(
    facts: ClusterFacts, up: Sequence[Series], witnesses: Sequence[Sequence[Series]], strangers: Sequence[Series]
) -> dict[str, str]:
    """Return the labels that set this cluster apart from another one, or none if no other one shows.

    `witnesses` are this cluster's series of pods, by metric, and `strangers` are those of other clusters. A label that
    only divides the cluster, such as a zone, has no value that goes with all of its nodes and pods.
    """
    known = facts.node_names | {name: name for name in facts.pod_names}
    by_metric, by_job = defaultdict(list), defaultdict(list)
    for metric, found in enumerate([up, *witnesses]):
        for series in found:
            for named in {known[name] for name in series.names if name in known}:
                by_metric[metric, named].append(series)
                by_job[metric, named, series.labels.get("job")].append(series)
    own_jobs = {job for _, _, job in by_job}

    def is_external(label: str, value: str) -> bool:
        """Return whether the label names the source of the series, and is no property of some jobs."""
        others = [series for series in up if series.labels.get(label, "") != value]
        is_everywhere = all(label in series.labels for series in others)
        has_rival = facts.nodes is not None and any(series.labels.get("job") in own_jobs for series in others)
        if not (value and others and (is_everywhere or has_rival)):
            return False
        jobs = {series.labels.get("job") for series in up if series.labels.get(label) == value}
        of_nodes = ({s.labels.get(label) for s in group if "pod" not in s.labels} for group in by_job.values())
        has_twin = len(jobs) > 1 and any({value} < values for values in of_nodes)
        return has_twin or _common_value(label, by_job.values()) is not None

    candidates = sorted({label for series in up for label in series.labels}.difference(_TARGET_LABELS))
    return {
        label: value
        for label in candidates
        if (value := _common_value(label, by_metric.values())) is not None and value not in known
        if any(series.labels.get(label, "") != value for series in strangers) or is_external(label, value)
    }


def _common_value(label: str, groups: Iterable[Sequence[Series]]) -> str | None:
    """Return the only value of `label` that occurs in each group, or None. A missing label has the empty value."""
    values = [{series.labels.get(label, "") for series in group} for group in groups]
    common = set.intersection(*values) if values else set()
    return common.pop() if len(common) == 1 else None


def _node_with_twin(up: Sequence[Series], nodes: Mapping[str, str]) -> str:
    """Return a node that is the target of one job twice at the same time, or an empty string."""
    targets = defaultdict(list)
    for series in up:
        for node in {nodes[name] for name in series.names if name in nodes and "pod" not in series.labels}:
            targets[node, series.labels.get("job")].append(series)
    return min((node for (node, _), found in targets.items() if are_concurrent(found)), default="")


def _has_labels(series: Series, labels: Mapping[str, str]) -> bool:
    return all(series.labels.get(name, "") == value for name, value in labels.items())


def _uid(series: Series) -> str:
    return next((series.labels[label] for label in _UID_LABELS if label in series.labels), "")


def _recently(series: Series, end: float) -> float:
    """Return the time after which a series has samples only if its pod still exists."""
    return end - DETECTION_SCRAPES * (scrape_interval([series]) or 0.0)


def _is_rising(counter: Series, end: float) -> bool:
    """Return whether a counter of probes still rises. A kubelet may export that of a deleted pod for a while."""
    rises = [step.at for step in counter_increases(counter, counter.times[0])]
    period_s = scrape_interval([Series(labels={}, times=rises, values=rises)]) or 0.0
    return bool(rises) and rises[-1] > min(_recently(counter, end), end - DETECTION_SCRAPES * period_s)


def _quoted(label: str) -> str:
    return label if re.fullmatch(r"[a-zA-Z_]\w*", label, re.ASCII) else json.dumps(label)
