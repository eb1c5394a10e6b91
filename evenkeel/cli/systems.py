"""`evenkeel lab add`, `remove`, `systems` and `url`: the systems of the reference architecture."""

from __future__ import annotations

import time
from typing import Annotated

import typer

from evenkeel.cli.answers import FAILED, print_json, refuse, refusing, say
from evenkeel.cli.options import Json
from evenkeel.clusters.cluster import ClusterError
from evenkeel.kube.rest import RestError
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import deploy
from evenkeel.lab.systems.catalogue import find, systems, with_needs
from evenkeel.lab.systems.system import Addition, System

app = typer.Typer()
_MIB = 1 << 20

Names = Annotated[list[str], typer.Argument(metavar="NAME…", help="As `evenkeel lab systems` shows them.")]


@app.command()
@refusing(ClusterError, code=FAILED)
def add(names: Names) -> None:
    """Start systems of the reference architecture in the lab, with those that they need, and wait until they serve.

    The first time an image is assembled from Debian's packages, which takes a minute or two.
    """
    lab, _ = _open(names)
    for system in with_needs(names):
        began = time.monotonic()
        deploy.add(lab, system, say)
        say(f"{system.title} serves after {time.monotonic() - began:.1f} s")
        if isinstance(system, System):
            say(f"  `evenkeel lab url {system.name}` prints the URL that clients use")


@app.command()
@refusing(ClusterError, code=FAILED)
def remove(names: Names) -> None:
    """Remove systems from the lab, with all that they have stored."""
    lab, chosen = _open(names)
    for system in chosen:
        deploy.remove(lab, system)
        say(f"{system.title} is removed")


@app.command("systems")
def list_(as_json: Json = False) -> None:
    """List the systems that `evenkeel lab add` knows."""
    rows = []
    for system in systems().values():
        pods, memory = system.size()
        memory //= _MIB
        about = {"name": system.name, "title": system.title, "purpose": system.purpose}
        rows.append({**about, "pods": pods, "memory_mib": memory, "needs": system.needs})
        if not as_json:
            needs = f"; needs {', '.join(system.needs)}" if system.needs else ""
            typer.echo(
                f"{system.name:<14} {system.purpose:<12} {pods:>2} pods, {memory:>4} MiB   {system.title}{needs}"
            )
    if as_json:
        print_json(rows)


@app.command()
@refusing(ClusterError, code=FAILED)
def url(name: Annotated[str, typer.Argument(help="As `evenkeel lab systems` shows it.")]) -> None:
    """Print the URL that clients on this machine use, with the password in it."""
    lab, (system,) = _open([name])
    if not isinstance(system, System):
        refuse(f"{system.title} has no clients of its own")
    try:
        typer.echo(system.address_for_clients(deploy.place_in(lab)))
    except RestError as error:
        refuse(f"{system.title} has no password yet; run `evenkeel lab add {name}` first ({error})", FAILED)


def _open(names: list[str]) -> tuple[Lab, list[Addition]]:
    with refusing(ClusterError):
        chosen = [find(name) for name in names]
    return Lab.open(), chosen
