"""PostgreSQL with Patroni, which records the leader in the Endpoints of the clients' Service."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.clusters.systems import ApiPermission, LeaderProbe, SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import LeaderElectedSystem

_PATRONI_PORT = 30103  # node port of Patroni's own API


def _prepare(root: Path) -> None:
    """Link PostgreSQL's programs into PATH, and precompile Patroni's Python modules."""
    for program in root.glob("usr/lib/postgresql/*/bin/*"):
        (root / "usr/bin" / program.name).unlink(missing_ok=True)
        (root / "usr/bin" / program.name).symlink_to(f"/{program.relative_to(root)}")
    packages.compile_python(root)


IMAGE = packages.image(
    "localhost/postgresql-patroni:15",  # neither project publishes an image of both
    ["postgresql", "patroni"],
    user=("postgres", 999),
    # LLVM is only for compiling queries, which is switched off.
    excluded=r"libllvm.*|libz3-4|postgresql-(client-)?common|locales|libc-l10n",
    prepare=_prepare,
)


def leader(access: SystemAccess) -> str:
    """Return the pod that holds Patroni's leader lock.

    Raises:
        RestError: No pod holds it.
    """
    endpoints = access.rest.get(f"{access.path('endpoints')}/postgresql", dict)
    holder = endpoints["metadata"].get("annotations", {}).get("leader", "")
    if not holder:
        raise RestError("PostgreSQL has no leader at the moment; retry after the failover")
    return str(holder)


def probe(access: SystemAccess) -> LeaderProbe:
    """Return a probe of Patroni's /primary, which responds with 200 only while it has the lock and accepts writes."""
    return LeaderProbe(f"http://{access.address(_PATRONI_PORT)}/primary")


SYSTEM = LeaderElectedSystem(
    name="postgresql",
    title="PostgreSQL ×3 with Patroni",
    purpose="SQL",
    images=(IMAGE,),
    node_port=30102,
    url="postgresql://postgres:{password}@{address}/postgres",
    write_check_suffix="",
    leader=leader,
    probe=probe,
    permissions=(ApiPermission("get", "endpoints", "postgresql"),),
    secrets=("password",),
)
