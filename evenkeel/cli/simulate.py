"""`evenkeel audit --drain`, `--upgrade`, `--node`, `--zone` and `--spot`: estimates the effect of one disruption."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from evenkeel.base.result.verdict import EXIT_FAILED, EXIT_NOTHING_EVALUATED, exit_code_for
from evenkeel.cli import options
from evenkeel.cli.output import exit_on_error, exit_with_error, print_json, print_stderr, wrap_to_terminal
from evenkeel.kube.snapshot import gc_pause

if TYPE_CHECKING:
    from evenkeel.base.profile.node_pools import NodePool
    from evenkeel.model.impact.prediction.targets import PredictionRequest
    from evenkeel.sources.model import Environment

Drains = Annotated[
    list[str] | None,
    typer.Option(
        "--drain",
        metavar="NODES",
        help="Predict a drain of these nodes together: names separated by commas, or a label selector such as pool=a.",
    ),
]
Nodes = Annotated[
    list[str] | None, typer.Option("--node", metavar="NODES", help="Predict the loss of these nodes together.")
]
Zones = Annotated[
    list[str] | None, typer.Option("--zone", metavar="ZONES", help="Predict the loss of all nodes of these zones.")
]
Upgrades = Annotated[
    list[str] | None,
    typer.Option(
        "--upgrade",
        metavar="POOLS",
        help="Predict an upgrade of these node pools, or of 'all', as their provider does it. Exit code 0 means go.",
    ),
]
PoolFiles = Annotated[
    list[Path] | None,
    typer.Option(
        "--pool-settings",
        metavar="FILE",
        help="With --upgrade: the JSON that aws, gcloud or az prints for node pools; may be repeated.",
    ),
]
_SELECTOR_SYNTAX = re.compile(r"[=!(/]")  # none of these can be in the name of a node


def simulate(
    paths: list[str] | None = None,
    drains: Drains = None,
    upgrades: Upgrades = None,
    pool_files: PoolFiles = None,
    nodes: Nodes = None,
    zones: Zones = None,
    spot: Annotated[bool, typer.Option("--spot", help="Predict the loss of all spot nodes.")] = False,
    kubeconfig: options.Kubeconfig = None,
    context: options.Context = "",
    namespace: options.Namespace = "",
    cluster: options.Cluster = "",
    snapshot: Annotated[Path | None, options.suite_option("snapshot")] = None,
    environment: Sequence[str] = (),
    policy: options.Policy = "",
    profile: options.Profile = "",
    dependencies: Annotated[str, options.suite_option("dependencies")] = "",
    strict_verdicts: options.Strict = False,
    show_all: bool = False,
    output: options.Output = "text",
) -> None:
    """Print what moves where, what blocks and why, and which services are affected.

    Exit code 1 means that the drain is blocked, or that an outage exceeds its limit. For an upgrade, 5 means that
    nothing failed but something is unknown.
    """
    from evenkeel.audit.opening import InputError, InputOptions, open_input
    from evenkeel.audit.selectors import require_matches
    from evenkeel.audit.violations import accept_rows
    from evenkeel.base.profile import ProfileError
    from evenkeel.cli.environments import EnvironmentReader
    from evenkeel.kube.snapshot.snapshot import Unreadable
    from evenkeel.model.impact.prediction.predict import predict
    from evenkeel.model.impact.prediction.targets import RequestError
    from evenkeel.report.terminal import simulate_text

    request = _request(drains or (), upgrades or (), nodes or (), zones or (), spot=spot)
    if pool_files and not upgrades:
        exit_with_error("--pool-settings needs --upgrade")
    pool_settings = {name: pool for file in pool_files or () for name, pool in _read_pool_settings(file).items()}
    source = InputOptions(
        cluster=cluster,
        kubeconfig=kubeconfig,
        context=context,
        namespace=namespace,
        snapshot=snapshot,
        manifests=paths or (),
        environment=environment,
        render=EnvironmentReader().render_options() if paths else None,
        policy=policy,
        profile=profile,
        dependencies=dependencies,
    )
    with gc_pause.paused(), exit_on_error(InputError, RequestError):
        _show_progress(f"reading {source.file_names or 'the cluster'}")
        opened = open_input(source, _only_dump)
        state = opened.snapshot(evidence=False)
        with exit_on_error(ProfileError):
            if state.live:  # `predict` refuses manifests
                require_matches(opened.profile, state)
        _show_progress(f"simulating on {len(state):,} objects")
        try:
            prediction = predict(
                state,
                opened.profile.with_node_pools(pool_settings),
                request,
                partial(accept_rows, state, opened.waivers),
            )
        except Unreadable as error:
            exit_with_error(f"nothing can be simulated: {error}; `evenkeel cluster role` prints the permissions")
    if output == "json":
        print_json(prediction)
    else:
        typer.echo(wrap_to_terminal(simulate_text.render(prediction, show_all=show_all)))
    # An unknown verdict on an upgrade must not exit with 0, which would be taken as permission to upgrade.
    undecided = 0 if prediction.upgrade is None else EXIT_NOTHING_EVALUATED
    raise typer.Exit(exit_code_for([prediction.verdict], if_unknown=EXIT_FAILED if strict_verdicts else undecided))


def _read_pool_settings(file: Path) -> dict[str, NodePool]:
    from yaml import YAMLError

    from evenkeel.base.inputs import bounded_yaml
    from evenkeel.model.simulation.upgrades.pools import read_descriptions

    try:
        return read_descriptions(bounded_yaml.load_file(file))
    except (OSError, ValueError, YAMLError) as error:
        exit_with_error(f"--pool-settings {file}: {error}")


def _request(
    drains: Sequence[str], upgrades: Sequence[str], nodes: Sequence[str], zones: Sequence[str], *, spot: bool
) -> PredictionRequest:
    """Return the one disruption that the options describe, or end the command with an error."""
    from evenkeel.base.result.matrix import Scenario
    from evenkeel.model.impact.prediction.targets import PredictionRequest

    given = [
        *(("--drain", Scenario.DRAIN, text) for text in drains),
        *([("--upgrade", Scenario.UPGRADE, ",".join(upgrades))] if upgrades else []),
        *(("--node", Scenario.NODE, text) for text in nodes),
        *(("--zone", Scenario.ZONE, text) for text in zones),
        *([("--spot", Scenario.SPOT, "")] if spot else []),
    ]
    if len(given) > 1:
        exit_with_error(
            f"{' and '.join(option for option, _, _ in given)} can't be combined: one disruption is predicted at a "
            "time; separate the names of its nodes with commas"
        )
    [(option, scenario, text)] = given
    if spot:
        return PredictionRequest(scenario)
    # `kubectl get nodes -o name` prints one node/NAME on each line.
    words = ",".join(text.split())
    names = [name.removeprefix("node/") for name in options.split_list([words], option)]
    if (drains or nodes) and any(map(_SELECTOR_SYNTAX.search, names)):
        return PredictionRequest(scenario, selector=text)
    return PredictionRequest(scenario, names)


def _only_dump(environments: Sequence[Environment]) -> Environment:
    """Return the one cluster dump. Raises `RequestError` if there is none, and `SelectionError` for several."""
    from evenkeel.model.impact.prediction.predict import NEEDS_REAL_NODES
    from evenkeel.model.impact.prediction.targets import RequestError
    from evenkeel.sources.selection import only_environment

    dumps = [candidate for candidate in environments if candidate.snapshot.live]
    if not dumps:
        raise RequestError(NEEDS_REAL_NODES)
    return only_environment(dumps)


def _show_progress(message: str) -> None:
    if sys.stderr.isatty():
        print_stderr(f"{message} …")
