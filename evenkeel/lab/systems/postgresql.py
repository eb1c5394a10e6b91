"""PostgreSQL with Patroni. Patroni writes who leads into the Endpoints of the Service that clients use."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Led, Place, Right, probed
from evenkeel.prober.config import Target

_PATRONI = 30103  # node port of Patroni's own API


def _prepare(root: Path) -> None:
    """PostgreSQL's programs into the path."""
    for program in root.glob("usr/lib/postgresql/*/bin/*"):
        (root / "usr/bin" / program.name).unlink(missing_ok=True)
        (root / "usr/bin" / program.name).symlink_to(f"/{program.relative_to(root)}")
    packages.compile_python(root)


IMAGE = packages.image(
    "localhost/postgresql-patroni:15",  # neither project publishes an image of both
    ["postgresql", "patroni"],
    user=("postgres", 999),
    # LLVM is only for compiling queries, which is switched off.
    left_out=r"libllvm.*|libz3-4|postgresql-(client-)?common|locales|libc-l10n",
    prepare=_prepare,
)


def leader(place: Place) -> str:
    """Patroni's lock, which nobody has to be asked for."""
    endpoints = place.rest.get(f"{place.path('endpoints')}/postgresql", dict)
    found = endpoints["metadata"].get("annotations", {}).get("leader", "")
    if not found:
        raise RestError("PostgreSQL has no leader at the moment")
    return str(found)


def probe(place: Place) -> Target:
    """Patroni behind the Service: it answers 200 only while it has the lock and its server takes writes."""
    return probed("postgresql", f"http://{place.address(_PATRONI)}/primary")


SYSTEM = Led(
    name="postgresql",
    title="PostgreSQL ×3 with Patroni",
    purpose="SQL",
    images=(IMAGE,),
    node_port=30102,
    url="postgresql://postgres:{password}@{address}/postgres",
    keeps="",
    leader=leader,
    probe=probe,
    rights=(Right("get", "endpoints", "postgresql"),),
    secrets=("password",),
)
