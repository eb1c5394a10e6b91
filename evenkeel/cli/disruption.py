"""Shared options, set-up and clean-up of the commands that disrupt a cluster."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Annotated, Any

import typer

from evenkeel.base.timing.durations import parse_duration
from evenkeel.cli import options
from evenkeel.cli.output import exit_on_error, exit_with_error, print_stderr, wrap_to_terminal

if TYPE_CHECKING:
    from evenkeel.chaos.context.settings import Settings as Settings
    from evenkeel.chaos.result import Result
else:
    Settings = Any  # Typer evaluates annotations at run time, and the real import is slow

DryRun = Annotated[bool, typer.Option("--dry-run", help="Only show what would be changed, and its blast radius.")]
DISRUPTION_OPTIONS: options.OptionGroup = {
    "cluster": (options.Cluster, ""),
    "kubeconfig": (options.Kubeconfig, None),
    "context": options.option(
        str, "", "Kubeconfig context. Only an explicitly named cluster is changed.", metavar="NAME"
    ),
    "policy": (options.Policy, ""),
    "profile": (options.Profile, ""),
    "run_dir": (options.RunDir, None),
    "allow_disruption": (options.AllowDisruption, False),
}
"""The options of every command that changes a cluster."""
EXPERIMENT_OPTIONS: options.OptionGroup = {
    "namespace": (options.Namespace, ""),
    **options.OBSERVATION_OPTIONS,
    "data_rate": options.option(float, 100.0, "Writes per second, with --data.", min=0.1, metavar="N"),
}
EDGE_OPTIONS: options.OptionGroup = {
    "edges": options.option(
        list[str],
        [],
        "For the dependency-* faults: a workload, as for --app, and the [NAMESPACE/]SERVICE or HOST:PORT "
        "that it calls; may be repeated.",
        "--edge",
        metavar="CALLER=DEPENDENCY",
    ),
    "dependencies_file": (Annotated[str, options.suite_option("dependencies", "--dependencies")], ""),
}


def to_seconds(duration: str, option: str) -> float:
    """Return the seconds of a duration such as `30m`, or end the command with an error about `option`."""
    try:
        return parse_duration(duration)
    except ValueError as error:
        exit_with_error(f"{option} {error}")


def with_settings(extra_options: options.OptionGroup) -> Callable[[options.Command], options.Command]:
    """Return a decorator that passes `DISRUPTION_OPTIONS` and `extra_options` to a command as `settings`."""
    return options.with_options(DISRUPTION_OPTIONS | extra_options, "settings", build_settings)


def build_settings(**values: Any) -> Settings:
    """Build the settings from the values of a command's options. Without a kubeconfig, they select the lab."""
    from evenkeel.chaos.context.settings import from_options
    from evenkeel.kube import clusters

    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    logging.getLogger("urllib3").setLevel(logging.ERROR)  # its warnings quote responses, which may echo credentials
    with exit_on_error(ValueError):
        provider = clusters.select(values["cluster"], values["kubeconfig"], values["context"], fallback="lab")
        return from_options(values | {"cluster": provider})


@contextmanager
def experiment_session(settings: Settings, *, allowed: bool) -> Iterator[None]:
    """Prepare the cluster for experiments, and clean up after the last one.

    `allowed` says that the cluster may be changed. Only then does this refuse a cluster that is stopped, wait for
    another run, heal dead runs, and clean up. Invalid input and cluster errors end the command with a one-line message
    and exit code 4.
    """
    from evenkeel.base import progress
    from evenkeel.chaos.clients.data.catalogue import find
    from evenkeel.chaos.clients.data.system import DataError
    from evenkeel.chaos.clients.traffic import preflight as traffic_preflight
    from evenkeel.chaos.context import monitoring
    from evenkeel.chaos.experiment import runner
    from evenkeel.chaos.experiment.steps import preparation
    from evenkeel.chaos.safety.lease import LeaseBusyError
    from evenkeel.kube.clusters.cluster import ClusterError
    from evenkeel.prometheus import config_check

    connected = False
    try:
        with exit_on_error(
            runner.UsageError, config_check.MonitoringConfigError, DataError, ClusterError, LeaseBusyError, ValueError
        ):
            _ = settings.applications, settings.named_edges  # raises if a name is invalid
            monitoring.check_options(settings)
            if settings.data_url:
                find(settings.data_url)  # raises if the URL is not supported
            cluster = settings.open_cluster()
            runner.check_reachable(cluster)
            connected = True
            if allowed:
                with progress.reporting_to(_show_progress):
                    preparation.wait_for_turn(settings)
            if traffic := traffic_preflight.check(settings):
                print_stderr(wrap_to_terminal(f"traffic during each fault: {traffic}", hanging=2))
            with progress.reporting_to(_show_progress):
                yield
    finally:
        if connected and allowed:
            runner.clean_up(settings)


def _show_progress(line: str) -> None:
    print_stderr(wrap_to_terminal(line, hanging=6))


def record_dependencies(settings: Settings, result: Result) -> None:
    """Merge the result's hard and soft dependencies into the file to commit, and say so. Raises `ProfileError`."""
    from evenkeel.base.profile import measurements

    path = settings.dependencies_path
    if measurements.record(path, result.dependencies):
        print_stderr(f"recorded in {path}; commit it, so that audits use it")
