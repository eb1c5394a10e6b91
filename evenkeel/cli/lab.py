"""`evenkeel lab`: the embedded cluster from the command line."""

from __future__ import annotations

import subprocess
import time
from typing import Annotated

import msgspec
import typer

from evenkeel.cli import systems
from evenkeel.cli.answers import FAILED, answer, print_json, refuse, refusing, say
from evenkeel.cli.options import Json, one_of
from evenkeel.clusters.cluster import ClusterError, Unsupported
from evenkeel.lab import start, state, stop
from evenkeel.lab.artifacts import ArtifactError, prepare
from evenkeel.lab.lab import Lab
from evenkeel.lab.layout import FRONT_APP_PORT, FRONT_PROMETHEUS_PORT, Topology
from evenkeel.lab.timings import TIMINGS

app = typer.Typer(
    name="lab",
    no_args_is_help=True,
    help="Run the lab: a highly available Kubernetes cluster in Linux namespaces on this machine. Needs root.",
)
app.add_typer(systems.app)


@app.command()
def setup(
    extra: Annotated[str, typer.Option(metavar="NAME", help="Also prepare images whose names contain this.")] = "",
) -> None:
    """Prepare the lab's binaries and images. The first `lab up` does it too. Takes minutes."""
    from evenkeel.lab.artifacts.__main__ import main

    raise typer.Exit(main(["--extra", extra] if extra else []))


@app.command()
def up(
    control_planes: Annotated[int, typer.Option(help="Number of control-plane nodes: 1, 3 or 5.")] = 3,
    workers: Annotated[int, typer.Option(help="Number of worker nodes: 0 to 8.", min=0, max=8)] = 3,
    timings: Annotated[
        str,
        typer.Option(help="fast: outages under 5 s; default: Kubernetes' defaults.", callback=one_of(*TIMINGS)),
    ] = "fast",
    cold: Annotated[bool, typer.Option("--cold", help="Build a new cluster, don't restore a checkpoint.")] = False,
) -> None:
    """Start the lab: Ready nodes, CoreDNS, metrics-server, Prometheus and the reference application.

    Does nothing if it is running. The first start on a machine prepares binaries and images, which takes minutes.
    """
    if control_planes not in (1, 3, 5):
        refuse(f"--control-planes {control_planes}: etcd needs an odd number of members; use 1, 3 or 5")
    began = time.monotonic()
    home = state.home()
    with refusing(ClusterError, code=FAILED), refusing(ArtifactError):
        supply = prepare(say)
        topology = Topology(control_planes=control_planes, workers=workers, timings=timings)
        start.up(home, topology, supply, say, cold=cold)
    say(f"the lab is up after {time.monotonic() - began:.1f} s: {topology.describe()}, Kubernetes {supply.kubernetes}")
    say(f"  export KUBECONFIG={home.kubeconfig}")
    say(f"  application http://127.0.0.1:{FRONT_APP_PORT}  Prometheus http://127.0.0.1:{FRONT_PROMETHEUS_PORT}")


@app.command()
def down() -> None:
    """Stop the lab and restore the machine's settings. Does nothing if no lab is running."""
    began = time.monotonic()
    with refusing(ClusterError, code=FAILED):
        found = stop.down(state.home())
    say(f"the lab is down after {time.monotonic() - began:.1f} s" if found else "no lab is up")


@app.command()
def status(as_json: Json = False) -> None:
    """List the lab's nodes and load balancers. Exit code 0: the lab is running; 1: it is not."""
    try:
        lab = Lab.open()
    except ClusterError as error:
        if as_json:
            print_json({"up": False, "nodes": [], "balancers": []})
            raise typer.Exit(FAILED) from None
        refuse(error, FAILED)
    nodes, balancers, active = lab.nodes(), lab.balancers(), lab.balanced_by()
    if as_json:
        about = {"up": True, "kubernetes": lab.kubernetes, "timings": lab.timings, "kubeconfig": str(lab.kubeconfig)}
        marked = [{**msgspec.to_builtins(each), "active": each.name in active} for each in balancers]
        print_json({**about, "nodes": nodes, "balancers": marked})
        return
    typer.echo(f"Kubernetes {lab.kubernetes}, {lab.timings} timings, kubeconfig {lab.kubeconfig}")
    for n in nodes:
        typer.echo(f"{n.name:<10} {n.role:<14} {n.address:<14} {n.zone:<8} {n.power:<4} {n.processes:>4} processes")
    for b in balancers:
        does = "active" if b.name in active else "standby" if b.serves else "not serving"
        typer.echo(f"{b.name:<10} {'balancer':<14} {b.address:<14} {'':<8} {b.power:<4} {does}")


@app.command()
def kubeconfig(as_json: Json = False) -> None:
    """Print the path of the lab's kubeconfig."""
    with refusing(ClusterError, code=FAILED):
        path = str(Lab.open().kubeconfig)
    answer({"kubeconfig": path}, path, json=as_json)


@app.command(context_settings={"allow_extra_args": True, "ignore_unknown_options": True})
def exec(  # noqa: A001  # the word the user types
    node: Annotated[str, typer.Argument(help="Name of a node, as in `evenkeel lab status`.")],
    command: Annotated[list[str], typer.Argument(help="The command and its arguments, after `--`.")],
) -> None:
    """Run a command on a node: `evenkeel lab exec master-1 -- kubectl get nodes`. Returns its exit code."""
    with refusing(ClusterError, Unsupported):
        arguments = Lab.open().exec_argv(node, command)
    raise typer.Exit(subprocess.run(arguments, check=False).returncode)
