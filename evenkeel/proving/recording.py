"""Writes the run.json and the reports of a run, and reads the results of earlier runs."""

from __future__ import annotations

import sys
from pathlib import Path

import msgspec

from evenkeel.audit.session import profile_header
from evenkeel.chaos.settings import Settings
from evenkeel.confidentiality import private_files
from evenkeel.installation.version import own_version
from evenkeel.report import formats, origin, runs
from evenkeel.result import model
from evenkeel.result.plan import Tested
from evenkeel.snapshot.snapshot import Snapshot


def earlier_results(snapshot: Snapshot, settings: Settings) -> list[Tested]:
    """Return what the runs beside this one have tested on the same cluster, also those that were interrupted."""
    directory = Path(settings.run_directory).absolute()
    base = directory.parent if settings.run_directory and runs.is_run_directory(directory) else runs.base_directory()
    cluster = msgspec.convert(snapshot.cluster, model.Cluster)
    return [
        tested
        for header in runs.newest_headers(base)
        if header.plan is not None
        and (header.cluster.provider, header.cluster.name) == (cluster.provider, cluster.name)
        and header.started <= model.timestamp()
        for tested in header.plan.tested
    ]


def start_run(snapshot: Snapshot, settings: Settings) -> tuple[model.Run, Path]:
    """Return an empty run and its directory. Raises `OSError` if that can't be created."""
    directory = Path(settings.run_directory).absolute() if settings.run_directory else runs.new_run_directory()
    private_files.make_directory(directory)
    run = model.Run(
        id=runs.id_for_directory(directory),
        started=model.timestamp(),
        tool=model.Tool(version=own_version()),
        origin=model.Origin(operator=origin.operator(), command=origin.redacted_command(sys.argv)),
        cluster=msgspec.convert(snapshot.cluster, model.Cluster),
        profile=msgspec.convert(profile_header(settings.load_profile()), model.Profile),
    )
    save(run, directory)
    runs.update_latest_link(directory)
    return run, directory


def save(run: model.Run, directory: Path, exit_code: int | None = None) -> Path:
    """Write run.json and all reports, and return the path of the HTML page. Raises `OSError`."""
    run.summarize(exit_code)
    digest = runs.digest(runs.write_run(run, directory))
    paths = {name: write(run, directory, digest) for name, write in formats.FORMATS.items()}
    return paths["html"]
