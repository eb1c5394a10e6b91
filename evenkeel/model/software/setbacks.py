"""Finds reasons why a replacement pod may start but not serve: it is sealed, has no data, or waits for its peers.

The simulation and the controls share these answers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.snapshot.snapshot import Unreadable, cached_per_snapshot
from evenkeel.kube.snapshot.views.software import images
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads
from evenkeel.model.software import cold_start, state
from evenkeel.model.software.probe_checks import probe_text, server_product
from evenkeel.model.software.product import Product, SealRules
from evenkeel.model.software.replication import settings_text
from evenkeel.model.software.storage_copies import single_copy_claims
from evenkeel.model.software.traits import Trait, has_trait

KEEP_DATA = "Keep the data directory on a persistent volume. Save the data first: a new volume starts empty"
_HCL_COMMENT = re.compile(r"^\s*//.*$", re.MULTILINE)


class Setback(NamedTuple):
    """A reason why replacements don't serve. `problem` follows the workload's name, and `path` is a field of it."""

    code: CauseCode
    problem: str
    remedy: str
    path: str
    gets_requests: bool = False  # its readiness probe does not notice
    doubt: str = ""  # what could not be seen, and may remove it


@cached_per_snapshot
def setbacks(workload: Workload) -> tuple[Setback, ...]:
    """Return what keeps the replacements of the workload's pods from serving. An operator is trusted to handle it."""
    if not workload.replicated or workload.has_operator:
        return ()
    found: list[Setback] = []
    for path, container in workload.containers:
        if product := server_product(container):
            found += _of_product(workload, path, container, product)
    try:
        if deadlock := cold_start.deadlock(workload):
            found.append(Setback(CauseCode.COLD_START_DEADLOCK, *deadlock))
    except Unreadable as error:
        # A deadlock can't be ruled out, so record a setback that has only a doubt.
        found.append(Setback(CauseCode.COLD_START_DEADLOCK, "", "", "", doubt=str(error)))
    with suppress(Unreadable):  # the control for such volumes, LCM-11, reports this as unknown
        for problem, path in single_copy_claims(workload):
            remedy = "Copy the data to a volume with three copies on different nodes"
            found.append(Setback(CauseCode.SINGLE_COPY_VOLUME, problem, remedy, path))
    return tuple(found)


def _of_product(workload: Workload, path: str, container: Container, product: Product) -> Iterator[Setback]:
    """Yield a setback if a new pod of the product comes back sealed, and one if it comes back without its data.

    Some products refuse a member that has lost its data, unless the settings or scripts let it rejoin.
    """
    if product.seal is not None:
        yield from _sealed(workload, path, container, product.title, product.seal)
    in_empty_dir = state.data_in_empty_dir(workload, container, product)
    if directory := in_empty_dir or state.data_beside_volume(workload, container, product):
        place = "in an emptyDir" if in_empty_dir else "outside its persistent volumes"
        problem = f"comes back without its data: {product.title} keeps {directory} {place}"
        rejoin_pattern = product.empty_member_rejoins_if
        is_member = isinstance(workload.object, StatefulSet) and workload.effective_replicas > 1
        if is_member and rejoin_pattern and not re.search(rejoin_pattern, _scripts(workload)):
            problem += ", and refuses a member that has lost it"
            yield Setback(CauseCode.CANNOT_REJOIN, problem, KEEP_DATA, f"{path}.volumeMounts")
        else:
            yield Setback(CauseCode.COMES_BACK_EMPTY, problem, KEEP_DATA, f"{path}.volumeMounts")


def _sealed(workload: Workload, path: str, container: Container, title: str, rules: SealRules) -> Iterator[Setback]:
    """Yield a setback if a new pod of a product such as Vault stays sealed until someone enters the keys.

    Nothing is yielded if the container runs no real server, or if something unseals it: its own configuration, a known
    unsealing program anywhere in the snapshot, or a script of a workload in the same namespace. A Job does not count,
    because it runs only once. The setback has a doubt if some of the configuration is not visible.
    """
    settings = _HCL_COMMENT.sub("", _scripts(workload))
    if re.search(rules.no_server, " ".join(container.command_words)) or re.search(rules.automatic, settings):
        return
    if any(has_trait(image, Trait.UNSEALS) for image in workload.snapshot.derive(images)):
        return
    neighbors = (
        neighbor for neighbor in workload.snapshot.derive(all_workloads) if neighbor.namespace == workload.namespace
    )
    if any(neighbor.kind != "Job" and re.search(rules.unseal_command, _scripts(neighbor)) for neighbor in neighbors):
        return
    is_configured = re.search(rules.configured, settings) is not None
    if not is_configured and "server" not in container.command_words:  # the image starts a development server
        return
    may_have_unseen_config = sum(word.startswith("-config") for word in container.command_words) > 1 or any(
        source.secret_ref is not None for source in container.env_from or ()
    )
    is_fully_visible = is_configured and not may_have_unseen_config
    yield Setback(
        CauseCode.COMES_BACK_SEALED,
        f"comes back sealed: {title} has no auto-unseal, so each new pod waits for someone with the keys",
        "Configure auto-unseal with a `seal` stanza, and migrate the keys to it",
        path,
        gets_requests=not re.search(rules.noticed_by, probe_text(container.readiness_probe, container)),
        doubt="" if is_fully_visible else "its pods may come back sealed: no auto-unseal is visible",
    )


def _scripts(workload: Workload) -> str:
    """Return the workload's settings, with the commands of its lifecycle hooks."""
    lifecycles = (container.lifecycle for _, container in workload.containers if container.lifecycle is not None)
    hooks = (
        hook.exec
        for lifecycle in lifecycles
        for hook in (lifecycle.post_start, lifecycle.pre_stop)
        if hook and hook.exec
    )
    return "\n".join([settings_text(workload), *(" ".join(hook.command or ()) for hook in hooks)])
