"""Finds and merges kubeconfig files as kubectl does.

A *location* is the path of one file, or several paths joined as in `$KUBECONFIG`. Of several files, the first that sets
the current context or defines a name wins, and missing ones are skipped.

Source: Kubernetes documentation, "Organizing Cluster Access Using kubeconfig Files".
"""

from __future__ import annotations

import os
from base64 import b64encode
from pathlib import Path
from typing import Any

import msgspec
import yaml

from evenkeel.base.inputs import bounded_yaml
from evenkeel.kube.access import ClusterError

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
"""The location that stands for a pod's own service account."""

Entry = dict[str, Any]
_PEM_FILES = ("certificate-authority", "client-certificate", "client-key")
_FILE_FIELDS = frozenset(
    {"apiVersion", "kind", "preferences", "clusters", "users", "contexts", "current-context", "extensions"}
)
_CONTEXT_FIELDS = frozenset({"cluster", "user", "namespace", "extensions"})


class _Merged(msgspec.Struct):
    current: str = ""
    contexts: dict[str, Entry] = {}
    clusters: dict[str, Entry] = {}
    users: dict[str, Entry] = {}


def default_file() -> Path:
    """Return the location to use when none is named: `$KUBECONFIG`, ~/.kube/config, or the pod's service account."""
    if from_environment := os.environ.get("KUBECONFIG"):
        return Path(from_environment)
    home = Path("~/.kube/config").expanduser()
    in_pod = "KUBERNETES_SERVICE_HOST" in os.environ and _exists(SERVICE_ACCOUNT / "token")
    return SERVICE_ACCOUNT if in_pod and not _exists(home) else home


def files(location: Path) -> list[Path]:
    """Return the absolute paths of the files of a location that exist, in order."""
    if _exists(location):  # a file that is named after an ARN has colons too
        return [location.absolute()]
    paths = (Path(part).expanduser().absolute() for part in str(location).split(os.pathsep) if part)
    return [file for file in dict.fromkeys(paths) if _exists(file)]


def absolute(location: Path) -> Path:
    """Return a location that names the same files from any working directory."""
    return Path(os.pathsep.join(map(str, files(location) or [location.absolute()])))


def contexts(location: Path) -> tuple[str, list[str]]:
    """Return the name of the current context and the names of all contexts.

    Raises:
        ClusterError: There is no file, or one is not a kubeconfig.
    """
    config = _merge(location)
    return config.current, list(config.contexts)


def default_namespace(location: Path, context: str | None) -> str:
    """Return the namespace that a context (by default the current one) names, or an empty string."""
    config = _merge(location)
    return str(config.contexts.get(context or config.current, {}).get("namespace") or "")


def entries(location: Path, context: str | None) -> tuple[str, Entry, Entry]:
    """Return the name of a context (by default the current one), its cluster and its user, with absolute paths.

    Raises:
        ClusterError: The kubeconfig can't be read, or lacks the context or something that it refers to.
    """
    config = _merge(location)
    name = context or config.current
    if name not in config.contexts:
        missing = f"context {name!r}" if name else "current context"
        raise ClusterError(
            f"kubeconfig {location} has no {missing}; choose from {', '.join(config.contexts) or 'none'}"
        )
    selected = config.contexts[name]
    if unknown := sorted(selected.keys() - _CONTEXT_FIELDS):
        raise ClusterError(f"kubeconfig {location}: context {name!r} has the unknown field `{unknown[0]}`; remove it")
    cluster = config.clusters.get(str(selected.get("cluster")), {})
    if not cluster.get("server"):
        raise ClusterError(f"kubeconfig {location}: context {name!r} names no cluster with a server; set its `server`")
    user = str(selected.get("user", ""))
    if user and user not in config.users:
        raise ClusterError(
            f"kubeconfig {location} has no user {user!r}, which context {name!r} refers to; add the user"
        )
    return name, cluster, config.users.get(user, {})


def servers(location: Path, context: str) -> set[str]:
    """Return the URLs of all API servers that the context may refer to.

    There is more than one if several kubeconfig files use the same name for different clusters.

    Raises:
        ClusterError: As for `entries`.
    """
    clusters = [entries(location, context)[1]]
    configs = [_merge(file) for file in files(location)]
    for config in configs:
        if context in config.contexts:
            name = str(config.contexts[context].get("cluster"))
            # Use the file's own cluster of that name. If it has none, the cluster of any other file may be meant.
            defining = [config] if name in config.clusters else configs
            clusters += [source.clusters[name] for source in defining if name in source.clusters]
    return {str(cluster["server"]).rstrip("/") for cluster in clusters if "server" in cluster}


def flatten(location: Path, context: str | None) -> bytes:
    """Return a kubeconfig that has only this context, with its certificates, key and token embedded. It is secret.

    Raises:
        ClusterError: As for `entries`.
        OSError: A file that the context refers to can't be read.
    """
    name, cluster, user = entries(location, context)
    for entry in (cluster, user):
        for field in entry.keys() & _PEM_FILES:
            entry[f"{field}-data"] = b64encode(Path(entry.pop(field)).read_bytes()).decode()
    if "tokenFile" in user:  # the file still wins for as long as it exists
        user["token"] = Path(user["tokenFile"]).read_text().strip()
    return msgspec.json.encode(document(name, cluster, user, default_namespace(location, name)))


def document(name: str, cluster: Entry, user: Entry, namespace: str = "") -> Entry:
    """Return the content of a kubeconfig with one context."""
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name, "namespace": namespace}}],
        "clusters": [{"name": name, "cluster": cluster}],
        "users": [{"name": name, "user": user}],
    }


def _exists(path: Path) -> bool:
    return os.access(path, os.F_OK)  # Path.exists raises for a long list of paths


def _merge(location: Path) -> _Merged:
    merged = _Merged()
    for file in files(location) or [location]:
        config = _read(file)
        merged.current = merged.current or str(config.get("current-context") or "")
        for kind, merged_entries in (
            ("context", merged.contexts),
            ("cluster", merged.clusters),
            ("user", merged.users),
        ):
            for name, entry in _entries_by_name(config, kind, file).items():
                merged_entries.setdefault(name, entry)
    return merged


def _read(file: Path) -> Entry:
    try:
        config = _in_cluster() if file == SERVICE_ACCOUNT else bounded_yaml.load_file(file)
    except OSError as e:
        raise ClusterError(f"kubeconfig {file}: {e.strerror}; name one with --kubeconfig") from e
    except bounded_yaml.YamlLimitError as e:
        raise ClusterError(
            f"kubeconfig {file} can't be read: {e}; correct it, or name another with --kubeconfig"
        ) from None
    except yaml.YAMLError as e:
        raise ClusterError(f"kubeconfig {file} is not YAML: {bounded_yaml.describe_error(e)}") from None
    if not isinstance(config, dict | None):
        raise ClusterError(f"{file} is not a kubeconfig; name one with --kubeconfig")
    if unknown := sorted(map(str, (config or {}).keys() - _FILE_FIELDS)):
        raise ClusterError(f"kubeconfig {file} has the unknown field `{unknown[0]}`; indent it correctly, or remove it")
    return config or {}


def _in_cluster() -> Entry:
    host = os.environ.get("KUBERNETES_SERVICE_HOST", "")
    port = os.environ.get("KUBERNETES_SERVICE_PORT", "443")
    server = f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"
    cluster = {"server": server, "certificate-authority": str(SERVICE_ACCOUNT / "ca.crt")}
    namespace = (SERVICE_ACCOUNT / "namespace").read_text().strip()
    return document("in-cluster", cluster, {"tokenFile": str(SERVICE_ACCOUNT / "token")}, namespace)


def _entries_by_name(config: Entry, kind: str, file: Path) -> dict[str, Entry]:
    """Return the contexts, clusters or users of one file by name."""
    items = config.get(f"{kind}s")
    by_name: dict[str, Entry] = {}
    for item in items if isinstance(items, list) else ():
        if not isinstance(item, dict):
            continue
        name = str(item.get("name"))
        if name in by_name:
            raise ClusterError(f"kubeconfig {file} defines {kind} {name!r} twice; remove one")
        by_name[name] = _resolve(_non_empty_fields(item.get(kind)), file, name)
        # Keep a field that is indented too little, such as `as` beside `user`, under the invalid name `../as`. It is
        # then reported as unknown, but only if this entry is used.
        by_name[name] |= {f"../{key}": True for key in item.keys() - {"name", kind}}
    return by_name


def _non_empty_fields(entry: object) -> Entry:
    """Drop null and empty fields, which kubectl writes and treats as absent."""
    fields = entry if isinstance(entry, dict) else {}
    return {str(key): value for key, value in fields.items() if value not in (None, "")}


def _resolve(entry: Entry, file: Path, name: str) -> Entry:
    """Make paths absolute: they are relative to the file that defines the entry."""
    for field in entry.keys() & {*_PEM_FILES, "tokenFile"}:
        entry[field] = str(file.parent / str(entry[field]))
    if "exec" in entry:
        plugin = entry["exec"] = _non_empty_fields(entry["exec"])
        if os.sep in str(plugin.get("command")):
            plugin["command"] = str(file.parent / str(plugin["command"]))
    # `origin` names the file and the user to which refreshed OIDC tokens are written back.
    if "auth-provider" in entry:
        entry["auth-provider"] = {"origin": [str(file), name], **_non_empty_fields(entry["auth-provider"])}
    return entry
