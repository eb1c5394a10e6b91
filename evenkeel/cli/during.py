"""`evenkeel prove --during`: observe a disruption that Evenkeel does not cause."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.disruption import DISRUPTION_OPTIONS, Settings, build_settings
from evenkeel.cli.output import exit_with_error

_SHARED = DISRUPTION_OPTIONS | options.OBSERVATION_OPTIONS
_CLUSTER_OPTIONS = ("kubeconfig", "context", "policy", "profile", "prometheus_url")
_PROBE_OPTIONS = ("app_url", "app_header", "app_ca", "app_expect")
DURING_OPTIONS: options.OptionGroup = {
    **{name: _SHARED[name] for name in ("cluster", *_CLUSTER_OPTIONS, "run_dir", *_PROBE_OPTIONS, "app_rate")},
    "namespace": (options.Namespace, ""),
    "dependencies_file": (str, ""),
}


@options.with_options(DURING_OPTIONS, "settings", build_settings)
def observe(
    service: str = "",
    during: Annotated[
        str,
        typer.Option(
            metavar="COMMAND",
            help="Inject nothing, and observe the services while this shell command runs.",
        ),
    ] = "",
    probe_pods: Annotated[
        bool,
        typer.Option(
            "--probe-pods",
            help="With --during, create pods that probe from inside, so that a service needs no URL.",
        ),
    ] = False,
    data: str = "",
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Observe services while a command runs."""
    if not during.strip():
        exit_with_error("--during is empty; give it a command, such as 'sleep 1800'")
    if data:
        exit_with_error("--data, or $EVENKEEL_DATA, does not apply to --during; use `chaos.writes` in a test")
    if not service and any(getattr(settings, name) for name in _PROBE_OPTIONS):
        exit_with_error("--app-url and its options need one service; define requests under `probes` in the policy")
    from evenkeel.cli import during_runner

    raise typer.Exit(during_runner.execute(service, settings, during, probe_pods=probe_pods, json=output == "json"))
