"""The functions that Chaos Toolkit calls when it runs one of Evenkeel's experiment files.

The experiment files call `run_fault`, so that `chaos run experiments/pods/pod-kill.yaml` does what `prove --fault
pod-kill` does. They also name this module as a Chaos Toolkit control. The control refuses to run without permission,
points the probes of the steady-state hypothesis at the cluster under test (`hypothesis.py`), and turns the verdict into
an exit code, which is 0 only for a pass. Read this file first, starting at `configure_control`.
"""

from __future__ import annotations

import sys
from contextlib import ExitStack, suppress
from typing import Any

import msgspec
from chaoslib.exceptions import InterruptExecution

from evenkeel.base.confidentiality import redact
from evenkeel.chaos.context.settings import Settings, from_environment
from evenkeel.chaos.experiment.run import run
from evenkeel.chaos.experiment.runner import DISRUPTION_NOT_ALLOWED
from evenkeel.chaos.faults import catalogue, experiment_file
from evenkeel.chaos.faults.experiment_file import TOOLKIT, extension
from evenkeel.chaos.result import FAIL, PASS
from evenkeel.chaos.safety.cancellation import ending_with_callers
from evenkeel.chaos.toolkit import hypothesis
from evenkeel.kube import clusters

USAGE_EXIT_CODE = 4

_settings: Settings | None = None  # read once: while the hypothesis is evaluated, KUBECONFIG names a temporary file
_hypothesis_scope = ExitStack()
_experiment_scope = ExitStack()


def configure_control(experiment: dict[str, Any]) -> None:
    """Read the settings, and route the experiment's actions through `run_fault`. Chaos Toolkit calls this hook first.

    Raises `SystemExit` with code 4 if the experiment or the settings are invalid, or disruption is not allowed.
    """
    global _settings
    try:
        _guard_method(experiment)
        _settings = from_environment()
        refusal = "" if _settings.allow_disruption else DISRUPTION_NOT_ALLOWED
    except (ValueError, KeyError) as error:
        refusal = str(error)
    if refusal or _settings is None:
        sys.stderr.write(f"evenkeel: {refusal}\n")
        raise SystemExit(USAGE_EXIT_CODE)
    _experiment_scope.enter_context(ending_with_callers())
    with suppress(Exception):  # the hypothesis or the fault reports why the cluster can't be opened
        cluster = _settings.open_cluster()
        # Remember the kubeconfig's path, because $KUBECONFIG changes while the hypothesis is evaluated.
        if _settings.cluster == clusters.BY_KUBECONFIG:
            _settings = msgspec.structs.replace(_settings, kubeconfig=str(cluster.kubeconfig))


def cleanup_control() -> None:
    """Stop watching for a cancelled CI job. Chaos Toolkit calls this hook last."""
    _experiment_scope.close()


def _guard_method(document: dict[str, Any]) -> None:
    """Replace the chaostoolkit-kubernetes actions of a shipped experiment with `run_fault`, in place.

    The fault then runs the original action with Evenkeel's safety checks and rollback. Raises `ValueError` if the user
    has added sections to a copy of the experiment.
    """
    if (own := extension(document)) is None:
        return
    if sections := experiment_file.user_sections(document, catalogue.fault(str(own["arguments"]["fault"]))):
        raise ValueError(
            f"nothing was changed: this copy of a shipped experiment has its own {' and '.join(sections)}; "
            "remove its controls and extensions, fill in its variables, and run it with `evenkeel prove --fault FILE`"
        )
    for action in document["method"]:
        action["provider"] = {"type": "python", "module": TOOLKIT, "func": "run_fault", "arguments": own["arguments"]}


def before_hypothesis_control(context: dict[str, Any], configuration: dict[str, Any]) -> None:
    """Point the probes of the steady-state hypothesis at the cluster and the application under test.

    Raises:
        InterruptExecution: That is not possible. Chaos Toolkit ignores every other exception of a control, and would
            then probe whichever cluster the kubeconfig's current context names.
    """
    try:
        _hypothesis_scope.enter_context(hypothesis.targeting(_settings or from_environment(), context, configuration))
    except Exception as error:
        message = redact.message(str(error))
        raise InterruptExecution(
            f"evenkeel: the steady-state hypothesis can't be evaluated: {message}. "
            "Check EVENKEEL_CLUSTER, EVENKEEL_CONTEXT and EVENKEEL_APP"
        ) from None


def after_hypothesis_control(context: dict[str, Any]) -> None:
    """Restore the environment that `before_hypothesis_control` changed."""
    _hypothesis_scope.close()


def all_replicas_are_ready() -> bool:
    """Return whether the application has as many Ready pods as it should. A pod can run, and still not serve."""
    return hypothesis.has_ready_replicas(_settings or from_environment())


def run_fault(fault: str, target: str, **durations: Any) -> dict[str, Any]:
    """Run the fault with this name or id on `target`, and return the result as an entry of `experiments[]` in run.json.

    `durations` are further fields of `Experiment`, in seconds.
    """
    chosen, found = experiment_file.from_arguments({"fault": fault, "target": target, **durations})
    result = run(chosen, _settings or from_environment(), found)
    return dict(msgspec.to_builtins(result))


def after_experiment_control(context: dict[str, Any], state: dict[str, Any]) -> None:
    """Add the result to Chaos Toolkit's journal under the key `evenkeel`.

    The verdict `fail` becomes a deviation, and any other verdict except `pass` a failed experiment.
    """
    results = [activity["output"] for activity in state.get("run") or () if isinstance(activity.get("output"), dict)]
    state["evenkeel"] = results[0] if results else {}
    verdict = state["evenkeel"].get("verdict")
    if verdict == FAIL:
        state["deviated"] = True
    elif verdict != PASS:
        state["status"] = "failed"
