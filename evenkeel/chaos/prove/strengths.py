"""Decides from a silence whether a dependency is hard or soft. Audits read the result from a file."""

from __future__ import annotations

from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.chaos.prove import needs
from evenkeel.chaos.prove.scene import Scene, summary, suspects


def measure(scene: Scene) -> DependencyOutcome | None:
    """Return how the caller behaved during a silence of its dependency, or None if the trial does not show that.

    Any failing request shows that the dependency is hard. It counts as soft only if the policy defines a probe for the
    caller, and every relevant call has succeeded.
    """
    trial, call = scene.trial, scene.application.call(scene.subject)
    defined = [probe for probe in trial.of([call.caller]) if probe.is_defined]
    recovers = Recovery.NO if call.caller in trial.restarted else Recovery.UNKNOWN
    unowned = (requests for requests in trial.of([""]) if not requests.is_users)
    clients = (*defined, *scene.own_clients, *unowned)
    sent = [(client, client.started_between(trial.in_place, trial.lifted)) for client in clients]
    hanging = needs.hanging(trial, call.caller)
    if requests := hanging or needs.needing(scene):
        if requests.is_users and len(suspects(scene.application, trial.fault, requests)) > 1:
            return None
        response = Response.HANGS if hanging else Response.FAILS
        evidence = summary(trial, requests)
        recovers = recovers if call.caller in trial.failing else Recovery.YES
    elif defined and all(calls and all(sent_call.ok for sent_call in calls) for _, calls in sent):
        if trial.new_pods(call.caller):
            return None  # a new pod has no filter
        response, evidence = Response.UNAFFECTED, f"all {sum(len(calls) for _, calls in sent)} requests succeeded"
    else:
        return None
    service = scene.application.services[call.caller]
    return DependencyOutcome(
        caller=service.row.workloads[0],
        dependency=call.reference,
        response=response,
        recovers=recovers,
        evidence=evidence,
        probes=sorted({probe.target.request for probe in trial.of([call.caller]) if probe.target is not None}),
        workload_digest=service.digest,
    )
