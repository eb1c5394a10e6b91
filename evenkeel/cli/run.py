"""`evenkeel run`: audits, permitted experiments and load tests on one cluster, with one report."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Annotated, Any

import typer

from evenkeel.audit import suites
from evenkeel.base.profile import ProfileError
from evenkeel.base.profile.night import DEFAULT_TIME
from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_NOTHING_EVALUATED
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import audit_output, environments, options
from evenkeel.cli.disruption import build_settings, experiment_session, to_seconds
from evenkeel.cli.output import exit_on_error, exit_with_error, print_stderr, wrap_to_terminal
from evenkeel.cli.report_paths import run_directory
from evenkeel.kube import clusters
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.provider import ProviderUnavailableError
lazy from evenkeel.chaos.context import night as nights
lazy from evenkeel.cli import exit_text, run_session

app = typer.Typer()

APP: options.OptionGroup = {"app": (options.App, "")}
"""Without a default, so that naming the reference application differs from naming none."""
REPOSITORY_OPTIONS: options.OptionGroup = environments.OPTIONS | {
    "environment": options.option(
        list[str], [], "Install this declared environment into a new kind cluster, and test it.", metavar="NAME"
    )
}


@app.command()
@options.with_options(options.EVALUATION_OPTIONS | options.OBSERVATION_OPTIONS | APP, "suite_values", dict)
@options.with_options(REPOSITORY_OPTIONS, "reader", environments.EnvironmentReader)
def run(
    cluster: options.Cluster = "",
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    owners: options.Owners = None,
    conformance: Annotated[bool, options.suite_option("conformance")] = False,
    complete: Annotated[bool, options.suite_option("complete")] = False,
    custom_suites: options.Suites = None,
    only_suites: Annotated[
        bool, typer.Option("--only-suites", help="With --environment, install it and run only the tests of --suites.")
    ] = False,
    allow_external: Annotated[
        bool, typer.Option("--allow-external", help="With --environment, permit addresses outside the cluster.")
    ] = False,
    timings: Annotated[str, options.suite_option("timings")] = "fast",
    keep: Annotated[bool, typer.Option("--keep", help="Keep the cluster running if this command started it.")] = False,
    show_all: options.ShowAll = False,
    run_dir: options.RunDir = None,
    scenarios: options.Scenarios = None,
    time_limit: Annotated[
        str,
        typer.Option(
            "--time",
            metavar="DURATION",
            help=f"The time for the planned faults; default: `night.time` in the policy. Without either, they get "
            f"{DEFAULT_TIME}, and the run does not pass if that is too short.",
        ),
    ] = "",
    control_planes: Annotated[
        int, typer.Option(metavar="N", help="With --environment, the control-plane nodes: 1 or 3.")
    ] = 3,
    workers: Annotated[int, typer.Option(metavar="N", help="With --environment, the workers: 1 to 3.")] = 3,
    dry_run: Annotated[
        bool,
        typer.Option("--dry-run", help="Only check the input, and print the plan of the faults."),
    ] = False,
    *,
    reader: environments.EnvironmentReader,
    suite_values: dict[str, Any],
) -> None:
    """Run a whole night on a cluster: controls and, if permitted, load, faults and your tests.

    It tests -n NAMESPACE, or `night.namespaces` of evenkeel.yaml. With --app or --controls, it runs the built-in
    faults and load tests instead.

    With --conformance, it runs only the HA core, and says whether the cluster conforms.

    The lab (--cluster lab, the default without a kubeconfig) is started if needed and stopped afterwards.

    With --cluster kind --environment NAME, it installs that environment into a new cluster, and tests it instead.

    Exit codes: 0 nothing failed, 1 something failed, 4 invalid input, 5 nothing to evaluate, not started, a fault
    without a verdict, a service that was not tested, or an incomplete core.
    """
    cluster_args = options.to_arguments(
        kubeconfig=kubeconfig,
        context=context,
        namespace=namespace,
        owner=owners,
        complete=complete,
        conformance=conformance,
    )
    if conformance and custom_suites:
        exit_with_error("--conformance runs a fixed list of tests: leave out --suites")
    if not suite_values["app"]:
        del suite_values["app"]
    if only_suites and not (reader.environment and custom_suites):
        exit_with_error("--only-suites needs --environment NAME, and the tests as --suites PATH")
    if time_limit:
        to_seconds(time_limit, "--time")
    chosen = {"time": time_limit, "scenarios": options.split_list(scenarios, "--scenario") if scenarios else []}
    overrides: dict[str, Any] = {key: value for key, value in chosen.items() if value}
    values = suite_values | {"cluster": cluster, "context": context, "namespace": namespace, "conformance": conformance}
    if reader.environment:
        from evenkeel.cli import environment_run
        from evenkeel.kube.clusters.kind.size import Size

        with exit_on_error(ValueError):
            size = Size(control_planes, workers)
        _check_for_environment(cluster, cluster_args, allowed=suite_values["allow_disruption"] or dry_run)
        with exit_on_error(ProfileError):
            of_policy = nights.of_policy(nights.trusted_policy(values.get))
        tests = [*(() if only_suites else of_policy.tests), *(custom_suites or ())]
        request = environment_run.Request(
            reader=reader,
            values=suite_values | {"policy": of_policy.policy},
            night=dataclasses.replace(of_policy, tests=tests, **overrides),
            size=size,
            dry_run=dry_run,
            only_suites=only_suites,
            allow_external=allow_external,
            keep=keep,
            show_all=show_all,
            run_dir=run_dir,
        )
        raise typer.Exit(environment_run.execute(request))
    if reader.has_options or (control_planes, workers) != (3, 3):
        exit_with_error("the options for nodes and for rendering need --environment NAME")
    night = None
    with exit_on_error(ValueError, ProfileError):
        cluster = clusters.select(cluster, kubeconfig, context, fallback="lab")
        if suite_values["allow_disruption"] or dry_run:
            night = nights.choose(values.get, names_application="app" in values)
    if night is not None:
        night = dataclasses.replace(night, tests=[*night.tests, *(custom_suites or ())], **overrides)
        suite_values["policy"], custom_suites = night.policy, list(night.tests)
        if dry_run:
            raise typer.Exit(_preview(night, values | suite_values | {"kubeconfig": kubeconfig}))
    elif overrides or dry_run:
        given = "--dry-run" if dry_run else "--time" if time_limit else "--scenario"
        exit_with_error(f"{given} is for a night; {_how_to_start_night(values, is_permitted=dry_run)}")
    provider = clusters.provider(cluster)
    suite_args = [*options.to_arguments(cluster=cluster, **suite_values), *cluster_args]
    lifecycle = provider.provision(timings, keep, print_stderr) if provider.provision is not None else nullcontext("")
    try:
        with interrupt.graceful_shutdown(), lifecycle as active_timings:
            suite_args += options.to_arguments(timings=active_timings, run_dir=run_directory(run_dir))
            code = _run_suites(suite_args, custom_suites or (), night, show_all=show_all)
    except ProviderUnavailableError as error:
        exit_with_error(error)
    except ClusterError as error:
        exit_with_error(error, EXIT_FAILED)
    raise typer.Exit(code)


def _how_to_start_night(values: Mapping[str, Any], *, is_permitted: bool) -> str:
    for name in filter(values.get, ("app", "controls", "conformance")):
        return f"leave out --{name}, which selects other tests"
    if not (is_permitted or values["allow_disruption"]):
        return "add --allow-disruption, or --dry-run to see the plan"
    return "name its namespace with -n NAME, or under `night.namespaces` in the policy"


def _check_for_environment(cluster: str, cluster_args: Sequence[str], *, allowed: bool) -> None:
    """End the command unless `--environment` comes with kind, no option for an existing cluster, and permission."""
    if cluster != "kind":
        exit_with_error("--environment installs only into a cluster that it creates; add --cluster kind")
    for argument in cluster_args:
        exit_with_error(f"--environment tests all of a new cluster; leave out {argument.partition('=')[0]}")
    if not allowed:
        exit_with_error("--environment runs the application and disrupts it; permit that with --allow-disruption")


def _preview(night: nights.Night, values: Mapping[str, Any]) -> int:
    """Print the plan of a night's faults, and return the exit code."""
    from evenkeel.chaos.context.settings import option_names
    from evenkeel.chaos.prove.plan.scope import Scope, with_widest_access
    from evenkeel.chaos.prove.run.plan_run import PlanRun
    from evenkeel.cli import prove_runner, writes_text

    given = {name: values[name] for name in values.keys() & option_names()} | {"allow_disruption": False}
    settings = build_settings(**given, dependencies_file=values["dependencies"])
    scope = Scope.of_night(night)
    with experiment_session(settings, allowed=False):
        plan_run = PlanRun(scope, with_widest_access(settings, scope), night.seconds, is_default_time=not night.time)
        typer.echo("A night also runs the controls, the load tests of the autoscalers, and your tests.")
        profile, snapshot = settings.load_profile(), plan_run.estimates.snapshot
        disposable = settings.open_cluster().disposable
        writes = writes_text.of_load_tests(settings, profile, snapshot, night.namespaces, disposable=disposable)
        return prove_runner.preview(plan_run, writes)


def _run_suites(
    suite_args: Sequence[str], custom_suites: Sequence[Path], night: nights.Night | None, *, show_all: bool
) -> int:
    """Run pytest on the suites, print the summary, and return its exit code."""
    # The core names the faults that it may not inject.
    has_faults = "--allow-disruption" in suite_args or "--conformance" in suite_args
    disruptive_suites = suites.NIGHT_SUITES if night else suites.DISRUPTIVE_SUITES if has_faults else ()
    session = run_session.run(suite_args, (*suites.READ_ONLY_SUITES, *disruptive_suites), custom_suites, night=night)
    progress, writer = session.progress, session.writer
    if writer is not None:
        summary = audit_output.summary([writer.run], show_all=show_all, all_command="The report")
        separator = "\n" if progress.has_printed else ""
        typer.echo(f"{separator}{summary} Report: {writer.report_path}")
        for error in (*writer.run.problems, *writer.errors):
            print_stderr(wrap_to_terminal(f"ERROR: {error}") if night else f"ERROR: {error}")
        if night is not None and session.exit_code == EXIT_NOTHING_EVALUATED:
            typer.echo(exit_text.next_step(writer.run))
    if progress.interruption:
        print_stderr(f"{progress.interruption}; the report has what was evaluated until then")
    return session.exit_code
