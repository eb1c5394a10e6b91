"""What programs in the cluster see: a pod of the application is asked to resolve a name and to call a Service.

Through the API and its server, agnhost's netexec or one that answers /dial as it does: the name by the resolver of its
own container, the Service by its ClusterIP and the rules of its own node.
"""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlencode

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import NoVictimError
from evenkeel.kube.rest import RestError, resource
from evenkeel.prober.config import Target
from evenkeel.safety.preflight import APP, Permission

# A name that every cluster has.
QUESTION: Mapping[str, str | int] = {
    "host": "kubernetes.default.svc",
    "port": 443,
    "protocol": "http",
    "request": "hostname",
    "tries": 1,
}
ANSWER_S = 2.0
PERMISSION = Permission("get", "pods/proxy", "", APP)


def answered(context: ExperimentContext, path: str = "") -> bool:
    """Whether a pod of the application, by default any, gets an answer now. Raises `RestError` when none could be
    asked."""
    try:
        context.rest.request("GET", path or _path(context, ""), QUESTION, timeout_s=ANSWER_S)
    except RestError as error:
        if "lookup" in str(error) or "timed out" in str(error):
            return False
        raise
    return True


def require(context: ExperimentContext) -> None:
    """Without a baseline of names nothing that they depend on is broken. Raises `NoVictimError`."""
    try:
        resolved = answered(context)
    except RestError as error:
        raise NoVictimError(
            f"how names are resolved inside can't be measured: {context.app} does not answer /dial as agnhost's "
            f"netexec does ({error}); name one that does with --app"
        ) from error
    if not resolved:
        raise NoVictimError(f"{QUESTION['host']} can't be resolved before anything is broken; mend DNS first")


def targets(context: ExperimentContext, node: str = "") -> list[Target]:
    """The target `names`: one pod of the application (on `node`), asked ten times a second. None where it can't be, and
    where clients of our own ask for names."""
    if "dns" in context.inside:
        return []
    try:
        path = _path(context, node)
        answered(context, path)  # or can't be asked; whether names resolve is what is to be measured
    except RestError:
        return []
    path = f"{path}?{urlencode(QUESTION)}"
    return [context.api_target(path, name="names", kind="dns", reuse=True, interval_s=0.1)]


def _path(context: ExperimentContext, node: str) -> str:
    """Where a pod of the application is asked. Raises `RestError`."""
    pods = [p for p in context.app_pods() if p.ready and node in ("", p.spec.node_name)]
    if not pods:
        raise RestError(f"{context.app} has no Ready pod{f' on {node}' if node else ''}")
    pod = min(pods, key=lambda p: p.name)
    return resource("pods", pod.namespace, pod.name, "proxy", "dial")
