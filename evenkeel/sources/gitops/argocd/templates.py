"""Fills the parameters of an ApplicationSet into every string of a value.

Go templates are run by Helm, which has the same engine and the same Sprig functions as Argo CD.

Source: Argo CD documentation, "ApplicationSet", "Templates" and "Go Template".
"""

from __future__ import annotations

import base64
import re
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from evenkeel.base.inputs.limits import MAX_RENDER_MIB, MIB
from evenkeel.sources import sandbox
from evenkeel.sources.model import Manifest, SourceError

MISSING_VALUE = "<no value>"
"""What a Go template prints for a parameter that is not set."""

_ACTION = re.compile(r"\{\{((?:(?!\{\{).)*?)\}\}", re.DOTALL)
_STRING_OR_NORMALIZE = re.compile(r'"(?:[^"\\]|\\.)*"|`[^`]*`|(?<![\w.$])(normalize)\b')
_UNDEFINED_FUNCTION = re.compile(r'function "(\w{1,40})" not defined')
_CHART = {
    "Chart.yaml": "{apiVersion: v2, name: set, version: 1.0.0}",
    "templates/_normalize": '{{ regexReplaceAll "^[-.]+|[-.]+$" (regexReplaceAll "[^-a-z0-9.]" (lower .) "-") "" }}',
    "templates/results.yaml": """
        {{- $input := .Files.Get "input.json" | fromJson }}
        {{- range $parameters := $input.parameters }}
        {{- range $template := $input.templates }}
        {{- printf "\\n# result %s" (include $template $parameters | b64enc) }}
        {{- end }}
        {{- end }}
        {{- "\\nkind: Results" }}""",
}
_RESULT = re.compile(r"^# result ?(.*)$", re.MULTILINE)


def fill(value: Any, parameter_sets: Sequence[Manifest], *, go_template: bool) -> list[Any]:
    """Return a copy of `value` for each set of parameters, with one run of Helm at most.

    Without `go_template`, the parameters are flat, and a `{{name}}` that is not among them stays as it is.

    Raises:
        SourceError: A template fails, or the result is too large.
    """
    strings: list[str] = []
    _map_strings(value, strings.append)
    if sum(map(len, strings)) * len(parameter_sets) > MAX_RENDER_MIB.value * MIB:
        raise SourceError(str(MAX_RENDER_MIB.exceeded("its Applications are larger than")))
    templates = list(dict.fromkeys(string for string in strings if "{{" in string))
    if not templates or not parameter_sets:
        return [value] * len(parameter_sets)
    results = iter((_run_go_templates if go_template else _substitute)(templates, parameter_sets))
    filled = [{template: next(results) for template in templates} for _ in parameter_sets]
    return [_map_strings(value, partial(_look_up, replacements)) for replacements in filled]


def normalize(name: str) -> str:
    """Return `name` as a DNS subdomain, as in the parameter `path.basenameNormalized`."""
    return re.sub(r"[^-a-z0-9.]", "-", name.lower())[:253].strip("-.")


def _look_up(replacements: dict[str, str], string: str) -> str:
    return replacements.get(string, string)


def _map_strings(value: Any, function: Callable[[str], Any]) -> Any:
    if isinstance(value, dict):
        return {_map_strings(key, function): _map_strings(item, function) for key, item in value.items()}
    if isinstance(value, list):
        return [_map_strings(item, function) for item in value]
    return function(value) if isinstance(value, str) else value


def _substitute(templates: Sequence[str], parameter_sets: Sequence[Manifest]) -> list[str]:
    size_bytes = 0

    def replacement(parameters: Manifest, action: re.Match[str]) -> str:
        nonlocal size_bytes
        value = parameters.get(action[1].strip())
        result = value if isinstance(value, str) else action[0]
        size_bytes += len(result)
        if size_bytes > MAX_RENDER_MIB.value * MIB:
            raise SourceError(str(MAX_RENDER_MIB.exceeded("its Applications are larger than")))
        return result

    return [
        _ACTION.sub(partial(replacement, parameter_set), template)
        for parameter_set in parameter_sets
        for template in templates
    ]


def _run_go_templates(templates: Sequence[str], parameter_sets: Sequence[Manifest]) -> list[str]:
    sources = {f"templates/_{index}": _ACTION.sub(_call_normalize, text) for index, text in enumerate(templates)}
    files = {f"set/{name}": text.encode(errors="replace") for name, text in (_CHART | sources).items()}
    # Parameters are not passed as values, from which Helm would remove nulls.
    names = [f"set/{name}" for name in sources]
    files["set/input.json"] = sandbox.encode({"templates": names, "parameters": parameter_sets})
    try:
        results = _RESULT.findall(sandbox.render("helm", ["template", "./set"], files))
    except sandbox.ProgramError as error:
        if function := _UNDEFINED_FUNCTION.search(error.stderr):
            raise SourceError(f"the template function {function[1]} is not evaluated; audit the cluster") from None
        raise SourceError("its Go template failed; see why with `argocd appset generate`") from None
    if len(results) != len(templates) * len(parameter_sets):
        raise SourceError("its Go template failed; see why with `argocd appset generate`")
    return [base64.b64decode(result).decode(errors="replace") for result in results]


def _call_normalize(action: re.Match[str]) -> str:
    """Replace Argo CD's function `normalize`, which Helm lacks, with the named template."""
    call = 'include "set/templates/_normalize"'
    return _STRING_OR_NORMALIZE.sub(lambda token: call if token[1] else token[0], action[0])
