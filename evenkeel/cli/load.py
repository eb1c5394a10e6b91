"""`evenkeel load list | run`."""

from __future__ import annotations

from typing import Annotated

import typer

from evenkeel.cli import options
from evenkeel.cli.answers import print_json, refusing
from evenkeel.cli.breaking import Settings, exit_by, with_settings

app = typer.Typer(
    name="load",
    help="Load a service with locust and judge how it scales, rolls out and handles overload.",
    no_args_is_help=True,
)


OWN_SERVICE: options.Group = {
    "app": options.option(str, options.REFERENCE, "Your own service, with --host.", metavar="NAMESPACE/DEPLOYMENT"),
    "app_url": options.option(str, "", "Your own service, to send the load to.", "--host", metavar="URL"),
    "load_peak": options.option(float, 100.0, "Requests a second at the peak, with --host.", "--peak"),
    "load_base": options.option(float, 20.0, "Requests a second before and after the peak.", "--base"),
    "load_path": options.option(str, "/", "Path to request, with --host.", "--path"),
}


@app.command("list")
def list_(output: options.Output = "text") -> None:
    """List every load test with its controls, variants and duration."""
    from evenkeel.load import catalogue
    from evenkeel.load.play import OWN

    rows = []
    for play in catalogue.every().values():
        rows.append(
            {
                "name": play.name,
                "controls": play.controls,
                "title": play.title,
                "variants": dict(play.variants),
                "takes_s": play.takes_s,
                "own_service": OWN in play.variants,
            }
        )
        if output == "text":
            own = "; can load your own service with --host" if OWN in play.variants else ""
            typer.echo(f"{' '.join(play.controls):14} {play.name:18} {play.title} (about {play.takes_s} s{own})")
            for variant, what in play.variants.items():
                typer.echo(f"{'':15}--variant {variant:14} {what}")
    if output == "json":
        print_json(rows)


@app.command()
@with_settings(OWN_SERVICE | options.group("accept_outage"))
def run(
    ids: Annotated[list[str], typer.Argument(metavar="ID...", help="Load tests: control ids (ELA-05) or names.")],
    variant: Annotated[str, typer.Option(help="Variant of the test, as in `evenkeel load list`.")] = "",
    output: options.Output = "text",
    *,
    settings: Settings,
) -> None:
    """Run load tests one after the other. Exit code 1: one failed; 5: none could be judged.

    Each test creates what it needs in its own namespace and removes it afterwards. locust sends the requests; if locust
    itself was the bottleneck, the verdict is unknown.

    To load your own service: --host https://shop.example --app shop/cart --context NAME, with a --peak high enough that
    its autoscaler must add pods. Nothing but its load is changed.
    """
    from evenkeel.chaos.runner import leave
    from evenkeel.clusters.cluster import ClusterError
    from evenkeel.load import catalogue, runner
    from evenkeel.load.judging import result_text
    from evenkeel.load.play import OWN

    results = []
    try:
        with refusing(catalogue.UsageError, ClusterError, ValueError):
            for one in dict.fromkeys(catalogue.play(one).name for one in ids):  # two controls may be of one play
                results.append(runner.run(one, settings, variant or (OWN if settings.app_url else "")))
                if output == "text":
                    typer.echo(result_text(results[-1]))
    finally:
        if results:
            leave(settings)
    if output == "json":
        print_json(results)
    exit_by({r.verdict for r in results})
