"""`evenkeel prove --load`: tests of scaling, rollouts and overload."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.disruption import Settings, exit_for_verdicts, with_settings
from evenkeel.cli.output import exit_on_error, exit_with_error, print_json

OWN_SERVICE_OPTIONS: options.OptionGroup = {
    **options.suite_options("app", "app_url"),
    "load_peak": options.option(
        float, 100.0, "Requests per second at the peak; the autoscaler of --app must need more pods.", metavar="N"
    ),
    "load_base": options.option(float, 20.0, "Requests per second before and after the peak.", metavar="N"),
    "load_path": options.option(str, "/", "Path to request at --app-url.", metavar="PATH"),
}


@with_settings(OWN_SERVICE_OPTIONS | options.LOCUST | options.suite_options("prometheus_url", "accept_outage"))
def run_load_tests(
    load: Annotated[
        list[str] | None,
        typer.Option(
            metavar="ID[,ID…]",
            help="Run these load tests with Locust: names or control ids from `evenkeel explain load`. Each creates "
            "and removes its own objects; with --app-url, it only sends load to your --app. May be repeated.",
        ),
    ] = None,
    variant: Annotated[
        str, typer.Option(metavar="NAME", help="Variant of the load test; `evenkeel explain NAME` shows the choices.")
    ] = "",
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run load tests in sequence. If Locust itself was the bottleneck, the verdict is unknown."""
    from evenkeel.chaos.experiment.runner import clean_up
    from evenkeel.chaos.load import catalogue, runner
    from evenkeel.chaos.load.evaluation import result_text
    from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT
    from evenkeel.kube.clusters.cluster import ClusterError

    ids = options.split_list(load or (), "--load")
    if settings.app != options.REFERENCE_APP and not settings.app_url:
        exit_with_error("--app needs --app-url, which receives the load; without both, a sample service is tested")
    results = []
    try:
        with exit_on_error(catalogue.UsageError, ClusterError, ValueError):
            for test_id in dict.fromkeys(
                catalogue.find_scenario(test_id).name for test_id in ids
            ):  # controls may share a test
                results.append(
                    runner.run(test_id, settings, variant or (OWN_SERVICE_VARIANT if settings.app_url else ""))
                )
                if output == "text":
                    typer.echo(result_text(results[-1]))
    finally:
        if results:
            clean_up(settings)
    if output == "json":
        print_json(results)
    exit_for_verdicts({r.verdict for r in results})
