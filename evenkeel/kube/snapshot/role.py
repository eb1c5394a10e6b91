"""Generates the RBAC manifests with the permissions that a snapshot needs, shipped as deploy/rbac/auditor.yaml."""

from __future__ import annotations

from collections import defaultdict
from pathlib import Path

from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.objects.base import Kind
from evenkeel.kube.objects.cluster import Secret

NAME = "evenkeel-auditor"
EVIDENCE_ROLE_HINT = f"the role {NAME}-evidence allows it"  # appended to permission errors
TEMPLATE = Path(__file__).with_suffix(".yaml.j2")


def readable_kinds() -> list[Kind]:
    """Return the kinds that the role may read. Secrets have a separate role."""
    return [kind for kind in ALL_KINDS if kind.model is not Secret and not (kind.manifests_only and kind.creates_pods)]


def render() -> str:
    """Return the manifests as YAML, with one rule per API group that lists each resource by name."""
    import jinja2  # slow to import, and audits need only `EVIDENCE_ROLE_HINT`

    groups: dict[str, set[str]] = defaultdict(set)
    for kind in readable_kinds():
        groups[kind.group].add(kind.plural)
    template = jinja2.Template(TEMPLATE.read_text(), trim_blocks=True, keep_trailing_newline=True)
    return str(template.render(name=NAME, groups=[(group, sorted(groups[group])) for group in sorted(groups)]))
