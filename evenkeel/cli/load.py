"""The commands `evenkeel load list` and `run`."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.disruption import Settings, exit_for_verdicts, with_settings
from evenkeel.cli.output import exit_on_error, print_json

app = typer.Typer(
    name="load",
    help="Test scaling, rollouts and overload of a service with Locust.",
    no_args_is_help=True,
)


ACCEPT_OUTAGE_HELP = "Allow a test to disrupt the last Ready pod of a service."
CUSTOM_SERVICE_OPTIONS: options.OptionGroup = {
    "app": options.option(
        str, options.REFERENCE_APP, "Deployment of your own service, with --host.", metavar="NAMESPACE/DEPLOYMENT"
    ),
    "app_url": options.option(str, "", "URL of your own service, which receives the load.", "--host", metavar="URL"),
    "load_peak": options.option(float, 100.0, "Requests per second at the peak, with --host.", "--peak"),
    "load_base": options.option(float, 20.0, "Requests per second before and after the peak.", "--base"),
    "load_path": options.option(str, "/", "Path to request, with --host.", "--path"),
}


@app.command("list")
def list_(output: options.Output = "text") -> None:
    """List every load test with its controls, variants and duration."""
    from evenkeel.chaos.load import catalogue
    from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT

    rows = []
    for scenario in catalogue.all_scenarios().values():
        rows.append(
            {
                "name": scenario.name,
                "controls": scenario.controls,
                "title": scenario.title,
                "variants": dict(scenario.variants),
                "takes_s": scenario.estimated_duration_s,
                "own_service": OWN_SERVICE_VARIANT in scenario.variants,
            }
        )
        if output == "text":
            hint = "; can load your own service with --host" if OWN_SERVICE_VARIANT in scenario.variants else ""
            typer.echo(
                f"{' '.join(scenario.controls):14} {scenario.name:18} {scenario.title} "
                f"(about {scenario.estimated_duration_s} s{hint})"
            )
            for variant, description in scenario.variants.items():
                typer.echo(f"{'':15}--variant {variant:14} {description}")
    if output == "json":
        print_json(rows)


@app.command()
@with_settings(
    CUSTOM_SERVICE_OPTIONS
    | options.LOCUST
    | options.suite_options("prometheus_url", help="Prometheus for the policy's objectives; the lab has its own.")
    | options.suite_options("accept_outage", help=ACCEPT_OUTAGE_HELP)
)
def run(
    ids: Annotated[list[str], typer.Argument(metavar="ID...", help="Load tests: control ids (ELA-05) or names.")],
    variant: Annotated[str, typer.Option(help="Variant of the test, as in `evenkeel load list`.")] = "",
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run load tests in sequence.

    Each test creates its objects in its own namespace and removes them afterwards.

    If Locust itself was the bottleneck, the verdict is unknown.

    To load your own service, pass --host https://shop.example --app shop/cart --context NAME.

    Choose a --peak at which its autoscaler must add pods. Only its load is changed.

    Exit codes: 1 a test failed, 5 none was evaluated.
    """
    from evenkeel.chaos.load import catalogue, runner
    from evenkeel.chaos.load.evaluation import result_text
    from evenkeel.chaos.load.scenario import OWN_SERVICE_VARIANT
    from evenkeel.chaos.runner import clean_up
    from evenkeel.kube.clusters.cluster import ClusterError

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
