"""A cluster's diagnosis, and the table of faults and clusters, as text."""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.chaos.doctor import Ability, Diagnosis
from evenkeel.chaos.faults import catalogue
from evenkeel.clusters.cluster import Capability
from evenkeel.clusters.nodes.engine import Engine
from evenkeel.clusters.nodes.shells.container import ContainerShell
from evenkeel.clusters.nodes.shells.pod import PodShell
from evenkeel.clusters.nodes.shells.ssh import Ssh
from evenkeel.clusters.nodes.switches.command import CommandSwitch
from evenkeel.clusters.nodes.switches.container import ContainerSwitch
from evenkeel.clusters.nodes.verbs import lacks
from evenkeel.clusters.nodes.ways import NO_SWITCH, Ways
from evenkeel.profile import Power
from evenkeel.report import table
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.wording import printable


def diagnosis_text(found: Diagnosis) -> str:
    """What is possible in short, and of everything else what would help."""
    possible = [fault for fault in found.faults if fault.possible]
    header = f"{found.cluster}: {found.distribution or 'a distribution that is not known'}, profile {found.profile}"
    if found.namespace:
        within = [fault for fault in found.faults if fault.why_not != NEEDS_CLUSTER]
        count = f"{len(possible)} faults can be tried in namespace {found.namespace}:"
        more = (
            f"Cluster-wide rights would add up to {len(found.faults) - len(within)} faults: nodes, DNS, control plane."
        )
        return printable("\n".join([header, "", count, *map(_line, within), "", more]))
    lines = [
        header,
        f"nodes are reached by {found.nodes_by or 'nothing'}, and switched by {found.power_by or 'nothing'}",
        "",
        *(_line(capability) for capability in found.capabilities),
        "",
        f"{len(possible)} of {len(found.faults)} faults can be tried:",
        *(_line(fault) for fault in found.faults),
    ]
    return printable("\n".join(lines))


def _line(of: Ability) -> str:
    return f"  {'yes' if of.possible else 'no ':3}  {of.name:28}  {of.why_not or of.title}".rstrip()


def matrix() -> str:
    """docs/where-faults-work.md."""
    columns = _columns()
    reasons: dict[str, int] = {}
    lines = [
        "# Where faults work",
        "",
        "Which fault can be tried on which cluster; a number says why not, and what would help. `evenkeel doctor` says",
        "it of your own cluster. Generated from the code: `evenkeel doctor --markdown > docs/where-faults-work.md`.",
        "",
    ]
    rows = []
    for fault in catalogue.every().values():
        cells = []
        for lacking in columns.values():
            numbers = [reasons.setdefault(why, len(reasons) + 1) for n in sorted(fault.needs) if (why := lacking[n])]
            cells.append(", ".join(map(str, numbers)) or "yes")
        rows.append([f"{fault.id} {fault.title}", *cells])
    lines += table.markdown(["fault", *columns], rows, 1 + len(columns))
    lines += ["", *(f"{number}. {why[0].upper()}{why[1:]}." for why, number in reasons.items())]
    return "\n".join([*lines, ""])


def _columns() -> Mapping[str, Mapping[Capability, str]]:
    """Why a cluster of each kind lacks a capability."""
    engine = Engine("docker")
    commands = CommandSwitch(Power(switch_off="-", switch_on="-", state="-"), lambda node: "")
    pod = PodShell(None)  # type: ignore[arg-type]  # it is never asked for anything
    kinds = {
        "kind, k3d, minikube": Ways(ContainerShell(engine), "", ContainerSwitch(engine, [])),
        "SSH and power commands": Ways(Ssh("ssh"), "", commands),
        "privileged pod and power commands": Ways(pod, "", commands),
        "privileged pod alone": Ways(pod, "", None, NO_SWITCH),
    }
    lab = {"lab": dict.fromkeys(Capability, "")}
    return lab | {name: {one: lacks(one, ways) for one in Capability} for name, ways in kinds.items()}
