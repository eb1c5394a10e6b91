"""The command `evenkeel audit` with all of its modes. It never changes a cluster.

Exit codes: 0 nothing failed, 1 a control failed, 4 invalid input, 5 nothing to evaluate.
"""

from __future__ import annotations

import sys
from contextlib import nullcontext, redirect_stdout
from pathlib import Path
from typing import Annotated

import typer

from evenkeel.audit.options import value_of
from evenkeel.cli import environments, fleet, options, rehearse, simulate
from evenkeel.cli.modes import Mode, with_modes
from evenkeel.cli.output import exit_on_error, exit_with_error
from evenkeel.cli.report_paths import print_report_paths, run_directory
from evenkeel.kube import clusters
from evenkeel.kube.snapshot import gc_pause
lazy from evenkeel.cli import audit_output, base_audit, environment_audits, suite_runner

app = typer.Typer()

OUTPUT_FORMATS = ("text", "json", "html", "matrix", "github", "gitlab")


@app.command()
@with_modes(
    Mode(fleet.show_latest, {"latest"}),
    Mode(fleet.audit_fleet, {"fleet"}),
    Mode(rehearse.rehearse, {"rehearse"}, ("text", "json", "html")),
    Mode(simulate.simulate, {"drains", "upgrades", "nodes", "zones", "spot"}),
)
@options.with_options(options.EVALUATION_OPTIONS, "evaluation_args")
@options.with_options(environments.OPTIONS, "reader", environments.EnvironmentReader)
def audit(
    paths: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[PATH]...", help="A repository, chart, overlay, manifest or cluster dump, or - for standard input."
        ),
    ] = None,
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    owners: options.Owners = None,
    cluster: options.Cluster = "",
    snapshot: Annotated[Path | None, options.suite_option("snapshot")] = None,
    suites: options.Suites = None,
    check_images: Annotated[bool, options.suite_option("check_images")] = False,
    what_if: Annotated[
        list[str] | None,
        typer.Option(
            "--if",
            metavar="CHANGE",
            help="Show what a change would do to the failure matrix: 'shop/web replicas=3', or a file of patches; may "
            "be repeated.",
        ),
    ] = None,
    base: Annotated[
        str | None,
        typer.Option(
            "--base",
            metavar="GIT_REF",
            help="Report only what the changes to PATH since it branched off from GIT_REF make better or worse, and "
            "fail only on what is new.",
        ),
    ] = None,
    advice: Annotated[
        bool, typer.Option("--advice", help="Also print advisory findings, which never fail an audit.")
    ] = False,
    show_all: options.ShowAll = False,
    output: Annotated[
        str,
        options.output_option(
            *OUTPUT_FORMATS,
            help="text: the summary; html: write the report, and print its path; "
            "matrix: only the failure matrix and what to fix first; "
            "json: one run as in run.json, which combines all environments; "
            "github: annotations of a pull request; gitlab: a code quality report.",
        ),
    ] = "text",
    run_dir: options.RunDir = None,
    *,
    reader: environments.EnvironmentReader,
    evaluation_args: list[str],
) -> None:
    """Show what each failure would do to each service of a repository or a cluster.

    Charts and overlays in PATH are rendered. Without PATH, the cluster of the kubeconfig's current context is audited.

    No option makes this command change a cluster.

    Exit codes: 0 nothing failed, 1 something failed, 4 invalid input, 5 nothing to evaluate.
    """
    paths = paths or []
    if reader.has_options and not paths:
        exit_with_error("--environment, --values, --set, --fetch and --root need a PATH to audit")
    if base is not None and (not base or not paths or "-" in paths or what_if):
        exit_with_error("--base needs a Git ref and a PATH in a checkout, and can't be combined with --if")
    if base and (output in ("html", "matrix") or advice or show_all):
        exit_with_error("--base prints only what changed, so --all, --advice, -o matrix and -o html do not apply")
    if base and (owners or namespace):  # a change could hide its failures by changing their owner or namespace
        exit_with_error("--base judges the whole change, whoever owns it; leave out --owner and --namespace")
    if output == "html":
        run_dir = run_directory(run_dir)
    if not paths and not snapshot:
        with exit_on_error(ValueError):
            cluster = clusters.select(cluster, kubeconfig, context, fallback="")
    source = {"cluster": cluster, "manifests": paths, "snapshot": snapshot, "if": what_if}
    source_args = options.to_arguments(
        kubeconfig=kubeconfig, context=context, namespace=namespace, owner=owners, **source
    )
    arguments = [*source_args, *evaluation_args, *options.to_arguments(check_images=check_images)]
    if base:
        with gc_pause.paused():
            exit_code = base_audit.run(paths, base, reader, arguments, run_dir, suites or (), output)
        raise typer.Exit(exit_code)
    with gc_pause.paused():  # an audit keeps nearly all objects that it allocates
        if paths:
            selected = reader.read(paths, value_of(arguments, "--policy"))
            named = len(selected) > 1 or bool(reader.environment)
            results = environment_audits.audit_all(selected, arguments, run_dir, suites or (), named=named)
            results = environment_audits.within_part(results)
            if run_dir and len(selected) > 1:
                environment_audits.write_summary(results, run_dir)
        else:
            selected = []
            results = [suite_runner.audit(arguments, run_dir, suites or ())]
    with redirect_stdout(sys.stderr) if output == "html" else nullcontext():  # standard output has only the paths
        audit_output.print_results(results, output, advice=advice, show_all=show_all)
    if output == "text" and not reader.environment:
        audit_output.print_init_hint(selected, results)
    print_report_paths([result.report for result in results if result.report], output)
    audit_output.print_errors(results, show_all=show_all)
    raise typer.Exit(environment_audits.exit_code(results))
