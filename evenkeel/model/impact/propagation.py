"""Propagates outages from a service to those that depend on it.

A backend is the set of pods behind a service. A caller is `certain` if its dependency is hard, and `external_only` if
only its requests from outside the cluster need the dependency, as with an ingress controller.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Mapping, Sequence
from math import prod
from typing import NamedTuple

from msgspec.structs import replace

from evenkeel.base.result.matrix import Dependency, Effect, Strength
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.model.impact.adjustments import starts_on_demand
from evenkeel.model.impact.estimate import Estimate, worst_estimate
from evenkeel.model.simulation.model import Backend, Link

MAX_CHAIN_LENGTH = 12
"""A longer chain of services is shown without its middle."""


class _Caller(NamedTuple):
    key: str
    certain: bool
    external_only: bool


class ServiceGraph:
    """The dependency graph between backends, which are identified by their keys and shown by their `names`."""

    def __init__(self, links: Sequence[Link], names: Mapping[str, str]) -> None:
        """Index the `links` (dependencies) by caller for display, and by target for propagating outages.

        Soft dependencies are shown, but pass on no outage. A target may be a subset of a backend, such as the one pod
        that a client addresses. Outages spread from the subset, while the caller's list of dependencies shows the whole
        backend.
        """
        self._names = dict(names)
        self._callers: dict[str, list[_Caller]] = defaultdict(list)
        self._dependencies: dict[str, dict[tuple[str, bool], Dependency]] = defaultdict(dict)
        self.down_now: dict[str, Estimate] = {}
        """An unknown estimate for each dependency that does not serve even without a disruption."""
        linked = set()
        # The strongest links come first, so that a weaker link between the same backends is skipped.
        for source, target, edge in sorted(links, key=lambda link: list(Strength).index(link.edge.strength)):
            if (source.key, target.key, edge.external_only) in linked:
                continue
            linked.add((source.key, target.key, edge.external_only))
            whole = target.subset_of or target
            if target.key not in self._names:
                self._names[target.key] = target.key if target.unknown else f"{names[whole.key]} ({target.subset_name})"
            if whole is not source and not target.unknown:  # an unknown target is one whose pods were not found
                dependency = Dependency(
                    service=names[whole.key],
                    strength=edge.strength,
                    evidence=edge.evidence,
                    external_only=edge.external_only,
                )
                self._dependencies[source.key].setdefault((whole.key, edge.external_only), dependency)
            if edge.strength is not Strength.SOFT:
                self._callers[target.key].append(
                    _Caller(source.key, edge.strength is Strength.HARD, edge.external_only)
                )
                if reason := _why_down(target):
                    code = ReasonCode.NOT_MODELLED if target.unknown else ReasonCode.DEPENDENCY_DOWN
                    self.down_now[target.key] = Estimate(Effect.UNKNOWN, reason=Reason(code, reason))

    def name(self, key: str) -> str:
        """Return the name by which the backend is shown."""
        return self._names[key]

    def dependencies(self, key: str) -> list[Dependency]:
        """Return the services that the backend with this key depends on."""
        return list(self._dependencies.get(key, {}).values())

    def propagate(self, outages: Mapping[str, Estimate]) -> dict[str, list[Estimate]]:
        """Return the outages that each backend inherits from its direct and indirect dependencies, by its key.

        A backend inherits the worst of the `outages` that reach it, and also the worst certain one if that differs. An
        outage becomes `possible` once it has crossed an inferred edge. Ingress and gateway controllers affect the
        services behind them, but not the callers of those services inside the cluster.
        """
        inherited: dict[str, list[Estimate]] = defaultdict(list)
        reached: set[tuple[str, bool, bool]] = set()
        # Search breadth-first from each outage to its callers, starting with the worst outage. `reached` has
        # (backend key, certain, external only) for each inherited outage, so that a milder one is not added later.
        roots = [key for key in outages if key in self._callers]
        for root in sorted(roots, key=lambda key: outages[key].severity, reverse=True):
            outage = outages[root]
            queue: deque[tuple[str, bool, tuple[str, ...]]] = deque([(root, not outage.possible, (self._names[root],))])
            while queue:
                key, certain, chain = queue.popleft()
                for caller in self._callers.get(key, ()):
                    still_certain = certain and caller.certain
                    seen = {(caller.key, True, caller.external_only), (caller.key, still_certain, caller.external_only)}
                    if caller.key == root or not reached.isdisjoint(seen):
                        continue
                    reached.add((caller.key, still_certain, caller.external_only))
                    longer = _prepend(self._names.get(caller.key, caller.key), chain)
                    inherited[caller.key].append(_inherit(outage, still_certain, longer))
                    if not caller.external_only:
                        queue.append((caller.key, still_certain, longer))
        return inherited

    def compound(self, outages: Mapping[str, Estimate]) -> dict[str, Estimate]:
        """Return a combined estimate for each backend that several partial `outages` of one disruption affect.

        A request fails if it reaches a failed pod of the service, or of any service that it certainly needs. The pods
        are chosen independently, so the probabilities of success are multiplied.
        """
        partial = {
            key: outage for key, outage in outages.items() if outage.effect is Effect.PART and not outage.possible
        }
        fractions = defaultdict(list)
        for root, outage in partial.items():
            for key in self._with_certain_callers(root):
                fractions[key].append(outage.failed_fraction)
        combined = {
            key: 1 - prod(1 - share for share in shares) for key, shares in fractions.items() if len(shares) > 1
        }
        inherited = self.propagate(partial) if combined else {}
        return {
            key: replace(partial.get(key) or worst_estimate(inherited[key]), failed_fraction=fraction)
            for key, fraction in combined.items()
        }

    def _with_certain_callers(self, root: str) -> set[str]:
        """Return the key `root` and the keys of all backends that certainly need it, directly or indirectly."""
        reached = {root}
        queue = deque(reached)
        while queue:
            callers = self._callers.get(queue.popleft(), ())
            further = {caller.key for caller in callers if caller.certain and not caller.external_only} - reached
            reached |= further
            queue.extend(further)
        return reached


def _why_down(backend: Backend) -> str:
    """Return why the backend does not serve now. It is empty if it does, or if it is started on demand."""
    if backend.serving or backend.unknown:
        return backend.unknown
    if backend.pods or backend.subset_of or any(workload.effective_replicas for workload in backend.workloads):
        return "it has no Ready pod now"
    if any(workload.replicas for workload in backend.workloads):
        return "its autoscaler may leave it without pods"
    return "" if any(map(starts_on_demand, backend.workloads)) else "it is scaled to zero"


def _prepend(name: str, chain: tuple[str, ...]) -> tuple[str, ...]:
    """Return the chain with `name` in front. A chain of `MAX_CHAIN_LENGTH` loses its first two names to an ellipsis."""
    return (name, *chain) if len(chain) < MAX_CHAIN_LENGTH else (name, "…", *chain[2:])


def _inherit(outage: Estimate, certain: bool, chain: Sequence[str]) -> Estimate:
    """Return a dependency's outage as a caller sees it. `chain` leads from the caller to the dependency."""
    if outage.effect is Effect.UNKNOWN:
        reason = outage.reason and Reason(outage.reason.code, f"it needs {chain[-1]}: {outage.reason}")
        return replace(outage, chain=chain, reason=reason)
    # It is the dependency that is stuck. The caller recovers by itself when that is fixed.
    effect = Effect.OUT if outage.effect is Effect.STUCK else outage.effect
    return replace(outage, effect=effect, possible=not certain, chain=chain)
