"""Simulates every disruption of each scenario, and collects the impact on each service.

A scenario is a column of the failure matrix, and a disruption is one case of it, such as the failure of one node. A
backend is the set of pods behind a service. In a termination race, a deleted pod stops while it still gets requests.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from evenkeel.base.extensions import collect_by_key
from evenkeel.base.profile import Profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.base.result.reasons import Reason
from evenkeel.kube.snapshot.snapshot import NotApplicable, Unreadable
from evenkeel.model.impact.assessment import Impact, assess, combine_alternatives
from evenkeel.model.impact.estimate import Estimate, worst_estimate
from evenkeel.model.impact.open_connections import OpenConnections
from evenkeel.model.impact.propagation import ServiceGraph
from evenkeel.model.impact.termination import Races, deaths_behind_proxies
from evenkeel.model.simulation import scenarios
from evenkeel.model.simulation.builders.model import Model
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.simulate import Disruption, ScenarioModel

SCENARIOS: Mapping[Scenario, ScenarioModel] = collect_by_key(scenarios, "SCENARIOS")
MAX_NODES_WITH_TARGETS = 100
"""In a larger cluster, only the worst case of each cell is kept, and not the impact of each node and zone."""
_SIMULATED_AS = {Scenario.CONTROL_PLANE: Scenario.NODE, Scenario.UPGRADE: Scenario.DRAIN}


@dataclass
class Column:
    """The impact of one scenario on the affected backends. Each dictionary is indexed by the backend's key.

    `candidates` has all estimates for a backend, and its cell shows the worst of them. `by_target` has the worst
    estimate for each node or zone, and is None if those were not kept. If `unknown` is set, it says why the scenario
    could not be simulated.

    `doubts` has the longest `possible` outage that depends on behavior which no manifest shows, such as a race when a
    pod terminates. `doubts_by_target` has such an outage for each node or zone.
    """

    candidates: dict[str, list[Estimate]] = field(default_factory=lambda: defaultdict(list))
    by_target: dict[str, dict[str, Estimate]] | None = None
    unknown: Reason | None = None
    doubts: dict[str, Estimate] = field(default_factory=dict)
    doubts_by_target: dict[str, dict[str, Estimate]] = field(default_factory=lambda: defaultdict(dict))


class Columns:
    """Computes the columns of the failure matrix for one snapshot.

    For manifests, the model has several clusters, each with another placement of the pods. For a real cluster, a
    disruption that belongs to several scenarios is simulated only once.
    """

    def __init__(self, model: Model, profile: Profile, graph: ServiceGraph) -> None:
        self._clusters = model.clusters
        self._races = Races()
        self._connections = OpenConnections(model, profile, graph)
        self._graph = graph
        self._impacts: dict[Disruption, dict[str, Impact]] = {}

    def compute(self, scenario: Scenario) -> Column | None:
        """Return the column of a scenario, or None if the scenario cannot happen."""
        column = self._simulate(scenario)
        if column is not None and scenario is Scenario.POD:
            # After a pod has died, a proxy or a gRPC client may keep sending requests to it. These possible outages are
            # added for the backends that have no other in `doubts`.
            late_reactions = deaths_behind_proxies(self._clusters[0].backends) | self._connections.reconnects()
            column.doubts = late_reactions | column.doubts
        return column

    def _simulate(self, scenario: Scenario) -> Column | None:
        """Simulate every disruption of the scenario and return the column, or None if the scenario does not apply.

        A disruption is one case of the scenario, such as the failure of one particular node. For manifests, the
        disruptions of all placements are merged into one worst case. For a real cluster that is not too large, the
        column also keeps the result for each node or zone.
        """
        scenario_model = SCENARIOS.get(scenario)
        if scenario_model is None:
            return None
        cluster = self._clusters[0]
        try:
            by_placement = [list(scenario_model.disruptions(placement)) for placement in self._clusters]
        except NotApplicable:
            return None
        except Unreadable as error:
            return Column(unknown=error.reason)
        if scenario_model.evicts and cluster.unknown_budgets:
            return Column(unknown=cluster.unknown_budgets)
        if cluster.from_manifests:
            impacts = [self._over_placements(by_placement, scenario)]
            return self._column(impacts, [self._races.of(disruption, "") for disruption in by_placement[0]])
        impacts = self._assess(cluster, by_placement[0], scenario)
        races = list(map(self._races_unless_blocked, by_placement[0], impacts, strict=False))
        column = self._column(impacts, races)
        if scenario_model.cluster_wide and len(cluster.state.nodes) <= MAX_NODES_WITH_TARGETS:
            column.by_target = defaultdict(dict)
            for disruption, impact, race in zip(by_placement[0], impacts, races, strict=True):
                target_column = self._column([impact], [race]) if disruption.target else Column()
                for key, estimates in target_column.candidates.items():
                    column.by_target[key][disruption.target] = worst_estimate(estimates)
                for key, doubt in target_column.doubts.items():
                    column.doubts_by_target[key][disruption.target] = doubt
        return column

    def of_disruptions(self, disruptions: Sequence[Disruption], scenario: Scenario) -> Column:
        """Return a column for only the given disruptions of a real cluster.

        If a backend blocks the drain, the column has the outage that its clients see instead of the blockage.
        """
        all_impacts = self._assess(self._clusters[0], disruptions, scenario)
        unblocked = [
            {
                key: impact._replace(overall=impact.outage) if impact.overall.blocked else impact
                for key, impact in impacts.items()
            }
            for impacts in all_impacts
        ]
        return self._column(unblocked, list(map(self._races_unless_blocked, disruptions, all_impacts, strict=False)))

    def _races_unless_blocked(self, disruption: Disruption, impacts: Mapping[str, Impact]) -> dict[str, Estimate]:
        """Return the termination races of the disruption by backend, except for backends that block the disruption."""
        races = self._races.of(disruption, disruption.target).items()
        return {key: race for key, race in races if not (key in impacts and impacts[key].overall.blocked)}

    def _over_placements(self, disruptions: Sequence[Sequence[Disruption]], scenario: Scenario) -> dict[str, Impact]:
        """Return the worst impact on each backend over all placements of the pods in the manifests.

        `disruptions` has a list for each placement. An impact is marked as `possible` if another placement avoids it.
        """
        placements: list[dict[str, Impact]] = []
        for cluster, all_ways in zip(self._clusters, disruptions, strict=True):
            placements.append(_worst(self._assess(cluster, all_ways, scenario)))
            # The first placement is the worst one. If it causes only partial outages, the others are not simulated.
            if all(impact.overall.effect is Effect.PART for impact in placements[0].values()):
                break
        return combine_alternatives(placements)

    def _assess(
        self, cluster: Cluster, disruptions: Sequence[Disruption], scenario: Scenario
    ) -> list[dict[str, Impact]]:
        """Return the impacts of each disruption, in order. Cluster-wide disruptions of a real cluster are cached."""
        if cluster.from_manifests or not SCENARIOS[scenario].cluster_wide:
            return [assess(cluster, disruption, scenario) for disruption in disruptions]
        for disruption in disruptions:
            if disruption not in self._impacts:
                self._impacts[disruption] = assess(cluster, disruption, _SIMULATED_AS.get(scenario, scenario))
        return [self._impacts[disruption] for disruption in disruptions]

    def _column(self, impacts: Sequence[Mapping[str, Impact]], races: Sequence[Mapping[str, Estimate]]) -> Column:
        """Return a column with each backend's own estimates and the outages that it inherits from its dependencies.

        The items of `impacts` and `races` each describe a disruption, by the keys of the backends. A race is a
        possible outage in which a terminating pod stops serving before its clients have stopped using it. Races become
        the column's `doubts`, as do outages that open connections prolong.
        """
        column = Column()
        outages: dict[str, list[Estimate]] = defaultdict(list)
        for impact_by_key in impacts:
            for key, impact in impact_by_key.items():
                column.candidates[key].append(impact.overall)
                if impact.outage.effect is not Effect.OK:
                    outages[key].append(impact.outage)
        worst_outages = {
            key: max(estimates, key=lambda estimate: estimate.severity) for key, estimates in outages.items()
        }
        for key, inherited in self._graph.propagate(worst_outages | self._graph.down_now).items():
            column.candidates[key] += inherited
        # Partial outages in the same disruption add up. For manifests, `impacts` is already merged from several
        # disruptions, so its outages need not happen at the same time.
        if not self._clusters[0].from_manifests:
            for impact_by_key in impacts:
                together = {key: impact.outage for key, impact in impact_by_key.items()}
                for key, estimate in self._graph.compound(together).items():
                    column.candidates[key].append(estimate)
        own_races = _longest(pair for race_by_key in races for pair in race_by_key.items())
        inherited_races = {key: estimates[0] for key, estimates in self._graph.propagate(own_races).items()}
        prolonged = _longest(self._connections.prolong(column.candidates))
        column.doubts = inherited_races | own_races | prolonged
        return column


def _longest(estimates: Iterable[tuple[str, Estimate]]) -> dict[str, Estimate]:
    """Return the longest estimate for each key. In a tie, the one in which more requests fail wins."""
    longest: dict[str, Estimate] = {}
    for key, estimate in estimates:
        known = longest.setdefault(key, estimate)
        if (estimate.duration_s, estimate.failed_fraction) > (known.duration_s, known.failed_fraction):
            longest[key] = estimate
    return longest


def _worst(impacts: Iterable[Mapping[str, Impact]]) -> dict[str, Impact]:
    """Return the worst impact for each key. The `overall` and `outage` estimates are chosen separately."""
    worst: dict[str, Impact] = {}
    for impact_by_key in impacts:
        for key, impact in impact_by_key.items():
            pairs = zip(worst.get(key, impact), impact, strict=True)
            worst[key] = Impact(*(max(pair, key=lambda estimate: estimate.severity) for pair in pairs))
    return worst
