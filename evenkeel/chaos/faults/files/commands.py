"""Finds the namespaces and the cluster that a command line passes to kubectl, oc or Helm.

This is best effort: the module does not implement a full shell, and does not open script files. Its findings are only
used to refuse an experiment, never to allow one.
"""

from __future__ import annotations

import argparse
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import PurePath
from string import Template

CLUSTER_OPTIONS = {
    "KUBERNETES_CONTEXT": ("--context", "--kube-context"),
    "KUBERNETES_HOST": ("-s", "--server", "--kube-apiserver"),
    "KUBECONFIG": ("--kubeconfig",),
}
"""The settings that select a cluster, and the options that do the same."""
NAMESPACE = "namespace"
ALL_NAMESPACES = "*"
FORCE_DELETION = "force-deletion"
EVICTION = "eviction"

_CLIENTS = ("kubectl", "oc", "helm")
_READS = ("get", "describe", "logs", "top", "wait", "events", "rollout status", "list", "ls", "status", "history")
_NAMESPACE_KINDS = ("ns", "namespace", "namespaces")
_OTHER_OPTIONS = ("-o", "--output", "-p", "--type", "-v", "--as", "--timeout", "--request-timeout")
_OPERATORS = "();|&`\n"


def settings(script: str, environment: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield `(key, value)` pairs that describe what a shell script does to a cluster.

    The key `NAMESPACE` comes with each namespace that the script changes. The key `FORCE_DELETION` comes with each
    namespace in which it may remove a pod whose processes still run. The key `EVICTION` says that it may evict the pods
    of a node. A key of `CLUSTER_OPTIONS` comes with the value that the script gives to that setting. `environment`
    supplies the values of variables.
    """
    variables = dict(environment)
    for command in _commands(script):
        words = [Template(word).safe_substitute(variables) for word in command]
        for index, word in enumerate(words):
            if PurePath(word).name in _CLIENTS:
                yield from _client_settings(words[index + 1 :])
                break
            if assignment := re.fullmatch(r"(\w+)=(\S+)", word):
                variables[assignment[1]] = assignment[2]
                if assignment[1] in CLUSTER_OPTIONS:
                    yield assignment[1], assignment[2]
        for word in command:
            if " " in word and word != script:  # it may be a script too, as in `sh -c "..."` and "$(...)"
                yield from settings(word, variables)


def _commands(script: str) -> Iterator[list[str]]:
    """Yield the words of each simple command in a script.

    A command substitution is yielded as a command of its own, and leaves the word `$` in the enclosing command.
    """
    nested: list[list[str]] = [[]]  # a stack of unfinished commands, the innermost last
    in_backticks = False
    for token in _tokens(script):
        if not token or token.strip(_OPERATORS):  # an ordinary word, as opposed to a run of operators
            nested[-1].append(token)
            continue
        for operator in token:
            if operator == "`":
                in_backticks = not in_backticks
            if operator == "(":
                nested.append([])
            elif operator == "`" and in_backticks:
                nested[-1].append("$")
                nested.append([])
            else:
                yield nested.pop()
                # After ")" or a closing backtick, the enclosing command continues. Otherwise a new one begins.
                if operator not in ")`" or not nested:
                    nested.append([])
    yield from nested


def _tokens(script: str) -> list[str]:
    script = re.sub(r"(?m)^\s*#.*|\\\n|(?<=>)&|&(?=>)", "", script)  # comments, continuations and the & of 2>&1
    lexer = shlex.shlex(script, posix=True, punctuation_chars=_OPERATORS)
    lexer.whitespace, lexer.whitespace_split, lexer.commenters = " \t\r", True, ""
    try:
        return list(lexer)
    except ValueError:  # a quote without an end, as in a here-document
        return _tokens(re.sub(r"[\"'\\]", "", script))


def _client_settings(arguments: Sequence[str]) -> Iterator[tuple[str, str]]:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    # The other options are declared only so that their values are not taken for operands.
    known = {**CLUSTER_OPTIONS, NAMESPACE: ("-n", "--namespace"), "selector": ("-l", "--selector"), "_": _OTHER_OPTIONS}
    for name, flags in known.items():
        parser.add_argument(*flags, dest=name, nargs="?")
    parser.add_argument("--grace-period", nargs="?")
    end = next((index for index, word in enumerate(arguments) if word in ("--", "#")), None)
    options, rest = parser.parse_known_args(arguments[:end])
    yield from ((name, value) for name in CLUSTER_OPTIONS if (value := getattr(options, name)))
    operands = [word for word in rest if not word.startswith("-")]
    if any(" ".join(operands[:length]) in _READS for length in (1, 2)):
        return
    namespaces = [options.namespace] if options.namespace else []
    if {"-A", "--all-namespaces", "--all-namespaces=true"} & set(rest):
        namespaces.append(ALL_NAMESPACES)
    if {"drain", "taint"} & set(operands[:2]):
        yield EVICTION, ALL_NAMESPACES
    if _abandons_nodes(operands, options.grace_period):
        yield FORCE_DELETION, ALL_NAMESPACES
    elif operands[:1] in (["delete"], ["replace"]) and _is_forced(rest, options.grace_period):
        yield from ((FORCE_DELETION, name) for name in namespaces or [ALL_NAMESPACES])
    match operands:
        case ["config", "use-context", context, *_]:
            yield "KUBERNETES_CONTEXT", context
        case [_, kind, *names] if kind.lower() in _NAMESPACE_KINDS:  # as in `delete namespace shop`
            namespaces += [ALL_NAMESPACES] if options.selector or "--all" in rest else names
    for operand in operands:  # as in `delete namespace/shop`
        kind, _, name = operand.partition("/")
        if name and kind.lower() in _NAMESPACE_KINDS:
            namespaces.append(name)
    yield from ((NAMESPACE, name) for name in [*namespaces, *namespaces_in_paths(" ".join(rest))])


def may_be_zero(grace_period: object) -> bool:
    """Return whether a grace period is set, and is not known to differ from zero."""
    return grace_period is not None and not re.fullmatch(r"-?[1-9]\d*", str(grace_period))


def _is_forced(words: Sequence[str], grace_period: str | None) -> bool:
    """Return whether kubectl would delete immediately: it has --force, and no positive --grace-period."""
    has_force = not {"--force", "--force=true"}.isdisjoint(words)
    return has_force and not re.fullmatch(r"[1-9]\d*", grace_period or "")


def _abandons_nodes(operands: Sequence[str], grace_period: str | None) -> bool:
    """Return whether a command may force-delete all pods of a node.

    A drain with a grace period of zero does so. Kubernetes also does so when a node is deleted, or is tainted as out of
    service.
    """
    match operands:
        case ["drain", *_] | ["adm", "drain", *_]:
            return may_be_zero(grace_period)
        case ["delete", kind, *_]:
            return kind.partition("/")[0].lower() in ("no", "node", "nodes")
    return any(word.startswith("node.kubernetes.io/out-of-service") and not word.endswith("-") for word in operands)


def namespaces_in_paths(text: str) -> list[str]:
    return re.findall(r"/apis?/\S+?/namespaces/([^/?\s]+)", text)
