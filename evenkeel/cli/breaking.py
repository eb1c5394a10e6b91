"""What the commands share that break something: their settings, and the way in and out."""

from __future__ import annotations

import logging
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import typer

from evenkeel.cli import options
from evenkeel.cli.answers import FAILED, INTERRUPTED, NOTHING_JUDGED, refusing, say, wrapped

if TYPE_CHECKING:
    from evenkeel.chaos.settings import Settings as Settings
else:
    Settings = Any  # typer looks at what is written in a command's signature, and the import takes long


CHANGING: options.Group = {
    "cluster": (options.Cluster, ""),
    "kubeconfig": (options.Kubeconfig, None),
    "context": options.option(
        str, "", "Context in the kubeconfig; only a cluster that you name is changed.", metavar="NAME"
    ),
    "profile": (options.Profile, ""),
    "run_dir": (options.Recordings, None),
    "allow_disruption": (options.AllowDisruption, False),
}
"""What every command asks that changes a cluster."""
WATCHED: options.Group = {
    "namespace": (options.Namespace, ""),
    **options.WATCHING,
    "data_rate": options.option(float, 100.0, "Writes a second, with --data.", min=0.1),
}


def with_settings(own: options.Group) -> Callable[[options.Command], options.Command]:
    """For a command that changes a cluster. It gets what these options and `CHANGING` say as `settings`."""
    return options.having(CHANGING | own, "settings", _settings)


def _settings(cluster: str, kubeconfig: Path | None, context: str, run_dir: Path | None, **others: Any) -> Settings:
    """Those that are not named here have the same names and types as options."""
    from evenkeel import clusters
    from evenkeel.chaos.settings import Settings

    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    logging.getLogger("urllib3").setLevel(logging.ERROR)  # its warnings quote responses, which may echo credentials
    with refusing(ValueError):
        provider = clusters.select(cluster, kubeconfig, context, fallback="lab")
    return Settings(
        cluster=provider,
        kubeconfig=str(kubeconfig or ""),
        context=context,
        confirmed=bool(context),
        run_directory=str(run_dir or ""),
        **others,
    )


@contextmanager
def breaking(settings: Settings, ids: Collection[str] = (), *, allowed: bool) -> Iterator[None]:
    """Turn errors of the request or the cluster into one line and exit code 4; clean up after the last experiment."""
    from evenkeel.chaos import monitoring, progress, runner
    from evenkeel.chaos.custom import Custom
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.data.catalogue import find
    from evenkeel.data.system import DataError
    from evenkeel.prometheus import watchers
    from evenkeel.safety.lease import LeaseBusyError

    reached = False
    try:
        with refusing(runner.UsageError, watchers.WatcherError, DataError, ClusterError, LeaseBusyError, ValueError):
            for one in ids:
                _, fault = runner.find_experiment(one)
                if isinstance(fault, Custom) and (stays := fault.not_undone()):
                    say(f"{one}: Evenkeel can't undo {', '.join(stays)}; only the file's own rollbacks can")
            _ = settings.applications  # says what is wrong with their names
            monitoring.check_options(settings)
            if settings.data:
                find(settings.data)
            reached = runner.reach(settings, alone=allowed)
            with progress.shown(lambda line: say(wrapped(line, hanging=6))):
                yield
    finally:
        if reached and allowed:
            runner.leave(settings)


def exit_by(verdicts: Collection[str], *, interrupted: bool = False) -> None:
    """2: interrupted; 1: an experiment failed; 5: none could be judged."""
    if interrupted:
        raise typer.Exit(INTERRUPTED)
    if "fail" in verdicts:
        raise typer.Exit(FAILED)
    if "pass" not in verdicts:
        raise typer.Exit(NOTHING_JUDGED)
