"""Describes the probes that an experiment sent to its applications, and what they can show."""

from __future__ import annotations

from evenkeel.base.result.model import Experiment, RequestResult

REACHABLE_ONLY = "shows that it is reachable, not that it works"


def describe_probes(*experiments: Experiment) -> str:
    """Return a sentence for each application that says with which requests it was probed, or that it was not.

    If none of its probes is a real request, such as when all are health checks, the sentence warns that they show only
    that it is reachable. The result is empty if the experiments name no probed or unprobed application.
    """
    by_application: dict[str, list[RequestResult]] = {}
    for experiment in experiments:
        for request in experiment.targets:
            if request.kind == "app" and request.probe and request.requests:
                by_application.setdefault(request.application or experiment.application, []).append(request)
    unprobed = dict.fromkeys(name for experiment in experiments for name in experiment.unprobed)
    sentences = [f"{name} was not probed, so this result says nothing about it." for name in unprobed]
    for name, request_results in by_application.items():
        probes = " and ".join(dict.fromkeys(request.probe for request in request_results))
        caveat = "" if any(request.functional for request in request_results) else f", which {REACHABLE_ONLY}"
        sentences.append(f"{name} was probed with {probes}{caveat}.")
    return " ".join(sentences)


def with_probes(reason: str, experiment: Experiment) -> str:
    """Return the reason for a verdict, followed by what was probed."""
    sentences = describe_probes(experiment)
    return f"{reason}. {sentences}" if sentences else reason


def bare_reason(experiment: Experiment) -> str:
    """Return the experiment's reason without the text added by `with_probes`, which some reports show separately."""
    return experiment.reason.replace(with_probes("", experiment), "")
