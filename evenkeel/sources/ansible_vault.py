"""Recognizes the files of Ansible Vault that only configure machines, and so can't decide how pods run."""

from __future__ import annotations

import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from evenkeel.sources import plain
from evenkeel.sources.model import SourceError
from evenkeel.sources.repository import Repository

_HEADER = "$ANSIBLE_VAULT;"
_TOP_LEVEL_LIST = re.compile(r"\A(?:(?:[ \t]*#.*|---.*|[ \t\r]*)\n)*[ \t]*-\s")  # as playbooks and tasks are
_KUBERNETES = re.compile(r"k8s|k3s|rke2|kube|helm|kustomize|openshift|\boc\b", re.IGNORECASE)


def variables_for_machines(repository: Repository, files: Iterable[Path]) -> set[Path]:
    """Return the encrypted files that Ansible loads as variables, unless a playbook or task mentions Kubernetes."""
    files = list(files)
    vaults = {file for file in files if _is_loaded(repository, file) and _read(repository, file).startswith(_HEADER)}
    texts = (_read(repository, file) for file in files)
    return (
        set() if vaults and any(_TOP_LEVEL_LIST.match(text) and _KUBERNETES.search(text) for text in texts) else vaults
    )


def _is_loaded(repository: Repository, file: Path) -> bool:
    """Return whether Ansible loads a file by itself, and no chart can.

    Source: Ansible documentation, "Organizing host and group variables" and "Role directory structure".
    """
    directories = [each for each in file.parents if each.is_relative_to(repository.root)]
    is_loaded = any(
        each.name in ("group_vars", "host_vars")
        or (each.name in ("vars", "defaults") and each.with_name("tasks").is_dir())
        for each in directories
    )
    return is_loaded and not any((each / "Chart.yaml").exists() for each in directories)


def _read(repository: Repository, file: Path) -> str:
    with suppress(SourceError):
        return plain.read_text(repository, file)
    return ""
