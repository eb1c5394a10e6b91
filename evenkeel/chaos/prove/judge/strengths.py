"""Decides from a blackhole whether a dependency is hard or soft. Audits read the result from a file."""

from __future__ import annotations

from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.chaos.prove.judge import needs
from evenkeel.chaos.prove.judge.scene import Scene, summary, suspects


def measure(scene: Scene) -> DependencyOutcome | None:
    """Return how the caller behaved during a blackhole of its dependency, or None if the trial does not show that.

    The dependency is hard if a client's
    requests hang or fail meanwhile. It counts as soft only if the policy defines a probe for the caller, and every
    relevant call has succeeded.
    """
    trial, call = scene.trial, scene.application.call(scene.test)
    policy_probes = [probe for probe in trial.of([call.caller]) if probe.is_defined and probe.is_real]
    # A caller that had to be repaired did not recover by itself. It counts as recovered if its requests failed during
    # the fault and no longer did at the end.
    recovers = Recovery.NO if call.caller in trial.repaired else Recovery.UNKNOWN
    probes_of_no_service = (requests for requests in trial.of([""]) if not requests.is_users)
    clients = (*policy_probes, *scene.own_clients, *probes_of_no_service)
    sent = [(client, client.started_between(trial.in_place, trial.lifted)) for client in clients]
    hanging = needs.hanging(trial, call.caller)
    if requests := hanging or needs.needing(scene):
        if requests.is_users and len(suspects(scene.application, trial.fault, requests)) > 1:
            return None  # another victim of the same fault may have made the user's code fail
        response = Response.HANGS if hanging else Response.FAILS
        evidence = summary(trial, requests)
        recovers = recovers if call.caller in trial.failing else Recovery.YES
    elif policy_probes and all(calls and all(sent_call.ok for sent_call in calls) for _, calls in sent):
        if trial.new_pods(call.caller):
            return None  # the packets of a new pod were not dropped
        response, evidence = Response.UNAFFECTED, f"all {sum(len(calls) for _, calls in sent)} requests succeeded"
    else:
        return None
    service = scene.application.services[call.caller]
    return DependencyOutcome(
        caller=service.culprit,
        dependency=call.reference,
        response=response,
        recovers=recovers,
        evidence=evidence,
        probes=sorted({probe.probe.request for probe in trial.of([call.caller]) if probe.probe is not None}),
        workload_digest=service.digest,
    )
