"""What a kubeconfig says of its contexts, and of the cluster and the user that one of them names."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import yaml

from evenkeel import bounded_yaml
from evenkeel.kube.access import ClusterError

_FILES = ("certificate-authority", "client-certificate", "client-key", "tokenFile")


def default_file() -> Path:
    """Where kubectl looks for a kubeconfig when none is named."""
    return Path(os.environ.get("KUBECONFIG", "").split(":")[0] or "~/.kube/config").expanduser()


def contexts(file: Path) -> tuple[str, list[str]]:
    """The current context, and all that there are. Raises ClusterError."""
    config = _read(file)
    return str(config.get("current-context") or ""), list(_named(config, "context"))


def default_namespace(file: Path, context: str | None) -> str:
    """Return the namespace that a context (by default the current one) names, or an empty string."""
    config = _read(file)
    return str(_named(config, "context").get(context or str(config.get("current-context")), {}).get("namespace") or "")


def entries(file: Path, context: str | None) -> tuple[str, dict[str, Any], dict[str, Any]]:
    """The name of a context, the current one unless it is named, and what is said of its cluster and its user. Raises
    ClusterError naming the file and what is wrong with it.
    """
    config = _read(file)
    known = _named(config, "context")
    name = str(context or config.get("current-context"))
    if name not in known:
        choice = ", ".join(known) or "none"
        raise ClusterError(f"kubeconfig {file} has no context {name!r}; choose from {choice}")
    cluster = _named(config, "cluster").get(str(known[name].get("cluster")), {})
    if not cluster.get("server"):
        raise ClusterError(f"kubeconfig {file}: context {name!r} names no cluster with a server")
    user, users = known[name].get("user"), _named(config, "user")
    if user and str(user) not in users:
        raise ClusterError(f"kubeconfig {file} has no user {user!r}, whom context {name!r} names")
    return name, _resolved(cluster, file), _resolved(users.get(str(user), {}), file)


def _read(file: Path) -> dict[str, Any]:
    try:
        config = bounded_yaml.load_file(file)
    except OSError as e:
        raise ClusterError(f"kubeconfig {file}: {e.strerror}; name one with --kubeconfig") from e
    except bounded_yaml.TooMuchError as e:
        raise ClusterError(f"kubeconfig {file} is not read: {e}") from None
    except yaml.YAMLError as e:
        # the error's own text may show the line, and a token in it
        raise ClusterError(f"kubeconfig {file} is not YAML: {getattr(e, 'problem', None) or e}") from None
    if not isinstance(config, dict):
        raise ClusterError(f"{file} is not a kubeconfig")
    return config


def _named(config: dict[str, Any], what: str) -> dict[str, dict[str, Any]]:
    """The contexts, clusters or users by their names, as far as they are some."""
    listed = config.get(f"{what}s")
    found = [each for each in listed if isinstance(each, dict)] if isinstance(listed, list) else []
    return {str(each.get("name")): each[what] for each in found if isinstance(each.get(what), dict)}


def _resolved(entry: dict[str, Any], file: Path) -> dict[str, Any]:
    """With the paths of files, which are relative to the kubeconfig, as this process sees them."""
    folder = file.absolute().parent
    return {key: str(folder / value) if key in _FILES and value else value for key, value in entry.items()}
