"""Decides which words of a command line may be shown or saved. The value of an option that is not listed is private."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from evenkeel.base.confidentiality import redact

_FLAGS = """--advice --all --allow-disruption --allow-external --allow-helmfile --check-images --complete --conformance
    --dry-run --evenkeel --fetch --fleet --keep --latest --only-suites --probe-pods --rehearse --strict
    --strict-verdicts -q -s -v -x"""
_NAMES_AND_NUMBERS = """--accept-outage --app --app-ca --app-rate --approved-by --at-once --base --cluster --context
    --contexts --control-planes --controls --data-rate --dependencies --drain --edge --environment --fault --kubeconfig
    --kubeconfigs --leader --limit --locust-users --locustfile --manifests --namespace --node --output --owner --part
    --pod --policy --profile --rollout --root --run-dir --scenario --since --snapshot --stop-after-outage
    --stop-on-alert --suites --target --time --timings --values --workers --zone -f -n -o -p"""
_PUBLIC_OPTIONS = frozenset({*_FLAGS.split(), *_NAMES_AND_NUMBERS.split()})
_URL_OPTIONS = frozenset({"--app-url", "--grafana-url", "--locust-host", "--prometheus-url"})
_OPTION = re.compile(r"(--[\w-]+=?|-\w)(.*)", re.DOTALL)


def public(arguments: Sequence[str]) -> Iterator[str]:
    """Yield the arguments of Evenkeel or pytest, with `HIDDEN` in place of each private value."""
    awaiting = ""  # the option whose value the next argument may be
    for argument in arguments:
        if option := _OPTION.fullmatch(argument):
            name, value = option.groups()
            yield name + (value and _shown(name.removesuffix("="), value))
            awaiting = "" if value or name.endswith("=") else name
        else:
            yield _shown(awaiting, argument)
            awaiting = ""


def _shown(option: str, value: str) -> str:
    option = option.replace("--evenkeel-", "--")
    if option in _URL_OPTIONS:
        return redact.address(value)
    if option and option not in _PUBLIC_OPTIONS:
        return redact.HIDDEN
    return redact.text(re.sub(r"(?s)(::\w+)\[.*", rf"\1[{redact.HIDDEN}]", value))  # a test's parameters
