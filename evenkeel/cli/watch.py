"""`evenkeel prove --watch` and `--during`: observe a disruption that Evenkeel does not cause."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.data import watch_writes
from evenkeel.cli.disruption import DISRUPTION_OPTIONS, Settings, build_settings, to_seconds
from evenkeel.cli.output import exit_with_error

_SHARED = DISRUPTION_OPTIONS | options.OBSERVATION_OPTIONS
_CLUSTER_OPTIONS = ("kubeconfig", "context", "policy", "profile")
_PROBE_OPTIONS = ("app_url", "app_header", "app_ca", "app_expect")
WATCH_OPTIONS: options.OptionGroup = {
    **{name: _SHARED[name] for name in ("cluster", *_CLUSTER_OPTIONS, "run_dir", *_PROBE_OPTIONS, "app_rate")},
    "namespace": (options.Namespace, ""),
    "dependencies_file": (str, ""),
}


@options.with_options(WATCH_OPTIONS, "settings", build_settings)
def observe(
    service: str = "",
    watch: Annotated[
        str,
        typer.Option(
            metavar="DURATION",
            help="Inject nothing, and observe for this long: the services, or the writes to --data.",
        ),
    ] = "",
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
            help="With --watch or --during, create pods that probe from inside, so that a service needs no URL.",
        ),
    ] = False,
    data: str = "",
    data_rate: float = 100.0,
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Observe services or a data store for a time, or services while a command runs."""
    if watch and during:
        exit_with_error("--during does not apply to --watch; leave one of them out")
    if not watch and not during.strip():
        exit_with_error("give --watch a duration, such as 30m, or --during a command")
    seconds = to_seconds(watch, "--watch") if watch else 0.0
    if data:
        if (
            during
            or service
            or probe_pods
            or any(getattr(settings, n) for n in ("namespace", *_CLUSTER_OPTIONS, *_PROBE_OPTIONS))
        ):
            exit_with_error(
                "--data, or $EVENKEEL_DATA, observes only that store, and only with --watch; "
                "observe the cluster's services in a second run without it"
            )
        watch_writes(data, seconds, data_rate, settings.samples_directory(), output)
        return
    if not service and any(getattr(settings, name) for name in _PROBE_OPTIONS):
        exit_with_error("--app-url and its options need one service; define requests under `probes` in the policy")
    from evenkeel.cli import watch_runner

    raise typer.Exit(
        watch_runner.execute(service, settings, during, seconds, probe_pods=probe_pods, json=output == "json")
    )
