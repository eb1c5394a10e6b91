"""`evenkeel audit --fleet`, which audits many clusters in parallel and shows them in one matrix."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from evenkeel.base.result.verdict import (
    EXIT_BAD_INPUT,
    EXIT_INTERRUPTED,
    exit_code_of_parts,
)
from evenkeel.cli import options
from evenkeel.cli.output import exit_on_error, exit_with_error, print_result, print_stderr

if TYPE_CHECKING:
    from evenkeel.cli.fleet_audits import ClusterResult, Member

Fleet = Annotated[
    bool, typer.Option("--fleet", help="Audit many clusters, each in its own process, and show them in one matrix.")
]


def audit_fleet(
    fleet: Fleet = False,
    contexts: Annotated[
        list[str] | None,
        typer.Option(metavar="A,B,…", help="Contexts of the kubeconfig, separated by commas; may be repeated."),
    ] = None,
    kubeconfig: options.Kubeconfig = None,
    kubeconfigs: Annotated[
        Path | None,
        typer.Option(metavar="DIR", help="A directory of kubeconfigs, one per cluster; each current context is used."),
    ] = None,
    part: Annotated[
        str, typer.Option(metavar="K/N", help="Audit only shard K of N, counted from 0, to use N machines.")
    ] = "0/1",
    at_once: Annotated[
        int | None,
        typer.Option(metavar="N", min=1, help="Number of parallel audits; default: based on CPUs and free memory."),
    ] = None,
    run_dir: options.RunDir = None,
    profile: options.Profile = "",
    policy: options.Policy = "",
    controls: options.Controls = "",
    suites: options.Suites = None,
    strict_verdicts: options.Strict = False,
    output: options.Output = "text",
) -> None:
    """Audit the clusters, and print how many services of each exceed their outage limit in each scenario.

    Exit code 4 also means that a cluster could not be audited.
    """
    from evenkeel.cli import fleet_audits, fleet_text

    members = _select_shard(_members(contexts or [], kubeconfig, kubeconfigs), part)
    audit_args = options.to_arguments(
        profile=profile, policy=policy, controls=controls, suites=suites, strict=strict_verdicts
    )
    parallelism = at_once or fleet_audits.default_parallelism()
    results = fleet_audits.audit_all(members, audit_args, _base_directory(run_dir), parallelism)
    print_result(results, fleet_text.render(results), json=output == "json")
    if missing := len(members) - len(results):
        print_stderr(f"interrupted: {missing} of {len(members)} clusters were not audited")
        raise typer.Exit(EXIT_INTERRUPTED)
    raise typer.Exit(_exit_code(results))


def show_latest(
    fleet: Fleet = False,
    latest: Annotated[
        bool, typer.Option("--latest", help="Show the latest run of each cluster of the fleet instead of auditing.")
    ] = False,
    run_dir: options.RunDir = None,
    output: options.Output = "text",
) -> None:
    """Print the matrix of the fleet's latest runs, and exit as their audit did."""
    from evenkeel.cli import fleet_audits, fleet_text

    base = _base_directory(run_dir)
    results = [
        fleet_audits.read_result(*cluster_and_directory)
        for cluster_and_directory in fleet_audits.latest_run_directories(base)
    ]
    if not results:
        exit_with_error(f"{base}: there is no run of a fleet for --latest to show; run `evenkeel audit --fleet` first")
    print_result(results, fleet_text.render(results), json=output == "json")
    raise typer.Exit(_exit_code(results))


def _base_directory(run_dir: Path | None) -> Path:
    from evenkeel.report.runs import base_directory

    return (run_dir or base_directory()).absolute()


def _members(contexts: list[str], kubeconfig: Path | None, kubeconfigs: Path | None) -> list[Member]:
    """Return the clusters that either `--contexts` or `--kubeconfigs` names, or end the command with an error."""
    from evenkeel.cli.fleet_audits import Member

    names = [name.strip() for option in contexts for name in option.split(",") if name.strip()]
    if bool(names) == bool(kubeconfigs):
        exit_with_error("name the clusters to audit with either --contexts A,B or --kubeconfigs DIR")
    if kubeconfigs is None:
        return [Member(name, kubeconfig, name) for name in dict.fromkeys(names)]
    if kubeconfig:
        exit_with_error("--kubeconfig does not apply to --kubeconfigs; leave one of them out")
    with exit_on_error(OSError, about=f"--kubeconfigs {kubeconfigs}"):
        files = sorted(file for file in kubeconfigs.iterdir() if file.is_file() and not file.name.startswith("."))
    if not files:
        exit_with_error(f"--kubeconfigs {kubeconfigs}: the directory has no files; add one kubeconfig per cluster")
    return [Member(_name(file), file) for file in files]


def _name(file: Path) -> str:
    return file.stem if file.suffix in (".yaml", ".yml", ".kubeconfig", ".conf") else file.name


def _select_shard(members: list[Member], part: str) -> list[Member]:
    """Return every Nth cluster, so that clusters with similar names are spread across machines."""
    number, _, parts = part.partition("/")
    if not (number.isdigit() and parts.isdigit() and int(number) < int(parts)):
        exit_with_error(f"--part {part}: expected K/N, with K from 0 to N - 1")
    return members[int(number) :: int(parts)]


def _exit_code(results: list[ClusterResult]) -> int:
    """Return the exit code. A cluster that could not be audited outranks a failure, because its state is unknown."""
    codes = (None if result.error else result.exit_code for result in results)
    return exit_code_of_parts(EXIT_BAD_INPUT if code is None else code for code in codes)
