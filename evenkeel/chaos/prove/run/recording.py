"""Begins the record of a run, and reads the results of earlier runs."""

from __future__ import annotations

from pathlib import Path

import msgspec

from evenkeel.audit import inventory
from evenkeel.audit.header import profile_header
from evenkeel.base.result import model
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Tested
from evenkeel.chaos.context.settings import Settings
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.report import origin, runs
from evenkeel.report.writer import RunHeader, RunWriter


def earlier_results(snapshot: Snapshot, settings: Settings) -> list[Tested]:
    """Return the results of earlier runs in the same base directory and on the same cluster, even if interrupted."""
    directory = Path(settings.run_directory).absolute()
    base = directory.parent if settings.run_directory and runs.is_run_directory(directory) else runs.base_directory()
    cluster = msgspec.convert(snapshot.cluster, model.Cluster)
    return [
        tested
        for header in runs.newest_headers(base)
        if header.plan is not None
        and (header.cluster.provider, header.cluster.name) == (cluster.provider, cluster.name)
        and header.cluster.environment == settings.environment
        and header.started <= model.timestamp()
        for tested in header.plan.tested
        # A new installation may have other code under the same image tag. So results of rollouts and pod losses are not
        # reused in an environment: these faults find the most, and take the least time.
        if not (settings.environment and tested.test.scenario in (Scenario.ROLLOUT, Scenario.POD))
    ]


def start_run(snapshot: Snapshot, settings: Settings) -> RunWriter:
    """Begin an empty run, in a new directory unless the settings name one. Raises `OSError` if that isn't writable."""
    directory = Path(settings.run_directory) if settings.run_directory else runs.new_run_directory()
    writer = RunWriter(directory, origin.collect())
    profile = settings.load_profile()
    writer.set_header(RunHeader(snapshot.cluster, profile_header(profile), inventory=inventory.take(snapshot, profile)))
    writer.save()
    writer.mark_as_latest()
    writer.render()
    return writer
