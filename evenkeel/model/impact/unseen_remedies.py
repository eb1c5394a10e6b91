"""Makes an outage unknown if what prevents it may be there, although the manifests don't show it."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Cell, Effect
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.snapshot.admission_policies import Addition, policy_that_may_add
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.simulation.model import Backend, Owner


def with_doubt(cell: Cell, backend: Backend, snapshot: Snapshot) -> Cell:
    """Return an unknown cell if something outside the manifests may remove the cell's root cause, or else the cell.

    An admission policy may add a disruption budget or a spread rule, and a Namespace's label may add a readiness gate.
    """
    if snapshot.live or not cell.causes or cell.effect in (Effect.OK, Effect.UNKNOWN):
        return cell
    cause = cell.causes[0]
    owner = next((pod.owner for pod in backend.pods if pod.owner.reference == cause.object), None)
    doubt = _doubt(cause, owner, snapshot) if owner is not None else ""
    if not doubt:
        return cell
    reason = f"{doubt}; audit the cluster to see"
    return Cell(
        scenario=cell.scenario,
        effect=Effect.UNKNOWN,
        allowed_s=cell.allowed_s,
        fault=cell.fault,
        reason=reason,
        reason_code=ReasonCode.NOT_IN_MANIFESTS,
    )


def _doubt(cause: Cause, owner: Owner, snapshot: Snapshot) -> str:
    """Return what may remove the cause without appearing in the owner's manifest, or an empty string."""
    if cause.code is CauseCode.NO_READINESS_GATE:
        if snapshot.get_object(Namespace, "", owner.namespace) is not None:
            return ""
        return f"it needs a readiness gate, which a label of namespace {owner.namespace} may add"
    budget_policy = policy_that_may_add(snapshot, Addition.BUDGET, owner.kind, owner.namespace)
    if budget_policy and cause.code is CauseCode.NO_DISRUPTION_BUDGET:
        return f"{budget_policy} may generate a disruption budget"
    spread_policy = policy_that_may_add(snapshot, Addition.SPREAD, owner.kind, owner.namespace)
    # A drain without a budget stops all pods only if they are on the same node.
    if spread_policy and cause.code in (CauseCode.NO_SPREAD_RULE, CauseCode.NO_DISRUPTION_BUDGET):
        return f"{spread_policy} may add a rule that spreads the pods"
    return ""
