"""Guesses from the names of directories, files and namespaces where their content is deployed, such as `prod`.

A guess may group or name environments, add a gap, or lead to a proposal. It never excludes anything from the audit.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from itertools import pairwise

_CERTAIN_PARENTS = ("clusters", "environments", "envs", "env", "stages")
_PARENTS_OF_ENVIRONMENTS = (*_CERTAIN_PARENTS, "overlays", "variants")
_PARENTS_OF_APPLICATIONS = ("apps", "applications", "services", "charts", "namespaces", "workloads", "base")
_ENVIRONMENT_NAME = re.compile(r"(dev(elopment)?|stag(e|ing)|(pre|non)?-?prod(uction)?|prd|stg|qa|uat)([-_][\w-]+)?")
_BASE_NAME = re.compile(r"base|common|shared|default|^_")
_SYNONYMS = {"production": "prod", "prd": "prod", "development": "dev", "stage": "staging", "stg": "staging"}

_BEFORE_PRODUCTION = re.compile(r"(pre|non)[-_]?(prod(uction)?|prd)")
_PRODUCTION = re.compile(r"prod(?!uc(?!tion))|(?<![a-z])prd(?![a-z])")  # neither `products` nor `producer`
_PRE_PRODUCTION_WORD = re.compile(
    r"(dev|devel|develop|development|stage|staging|stg|test|testing|tst|qa|uat|sit|perftest|loadtest|integration|preview"
    r"|sandbox|sbox|demo|local|localhost|kind|minikube|k3d|preprod|alpha|previews|e2e)\d*"
)
_END_TO_END = re.compile(r"(end[-_]to[-_]end|e2e)([-_]tests?)?")
_TOP_LEVEL_DOMAIN = re.compile(r"\.(dev|local|test)(:\d+)?$")

_TESTS = ("test", "tests", "testdata", "test-data", "e2e", "fixtures", "hack", "unittests")
_TEST_SUITE = re.compile(r"tests[-_].+|.+[-_](tests|fixtures)|integrationtests?|test[-_](fixtures|resources|cases)")
_EXAMPLES = ("example", "examples", "sample", "samples")
_ALSO_APPLICATIONS = ("doc", "docs", "tutorial", "tutorials", "archive", "archives", "ci")
_PRESENTATIONS = ("demos", "slides", "workshop", "workshops")
_LINTERS = ("lint", "linter", "linting", "kubeconform", "kubeval", "unittest")
_DEVELOPER_SETUPS = ("devel", "devenv", "dev-env", "localdev", "local-dev")
_RETIRED = ("archived", "deprecated", "unused", "disabled")
_TEMPLATES = ("template", "templates", "skeleton")


def environment_label(segments: Sequence[str]) -> str:
    """Return the segment of a path that names an environment, or an empty string."""
    declared = (name for parent, name in pairwise(segments) if parent in _PARENTS_OF_ENVIRONMENTS)
    return next(declared, "") or next(filter(_ENVIRONMENT_NAME.fullmatch, segments), "")


def names_environment(segments: Sequence[str]) -> bool:
    """Return whether the last segment of a path names an environment, and not a base that several of them share."""
    label = environment_label(segments[-2:])
    return bool(label) and label == segments[-1] and not _BASE_NAME.search(label)


def declares_environment(label: str, segments: Sequence[str]) -> bool:
    """Return whether `label`, the name that was guessed from a path, is certainly that of an environment.

    It is if it is directly below a directory such as `clusters`, or is named like a stage. A name such as `small` in
    `overlays/small` may be only an option.
    """
    if any(parent in _CERTAIN_PARENTS and name == label for parent, name in pairwise(segments)):
        return not _BASE_NAME.search(label)
    return (is_production(label) or is_pre_production(label)) and not label.endswith((".yaml", ".yml", ".json"))


def is_cluster_directory(segments: Sequence[str]) -> bool:
    """Return whether a path ends in `clusters/NAME`, and is not a base that clusters share."""
    return tuple(segments[-2:-1]) == ("clusters",) and names_environment(segments) and not template_directory(segments)


def application_directory(segments: Sequence[str]) -> str:
    """Return the path that an overlay belongs to: `apps/web` for `apps/web/prod` and `apps/web/overlays/prod`."""
    parents = segments[:-1]
    return "/".join(parents[:-1] if parents and parents[-1] in _PARENTS_OF_ENVIRONMENTS else parents)


def canonical_label(label: str) -> str:
    """Return one spelling for the names of an environment, such as `prod` for `production`."""
    return _SYNONYMS.get(label, label)


def is_production(name: str) -> bool:
    """Return whether a name or a path mentions production. `preprod` and `non-prod` do not."""
    return _PRODUCTION.search(_BEFORE_PRODUCTION.sub("", name.lower())) is not None


def is_pre_production(name: str) -> bool:
    """Return whether a name or a path has a word such as `dev` or `staging`, and does not mention production."""
    return not is_production(name) and any(map(_PRE_PRODUCTION_WORD.fullmatch, _words(name)))


def stage_word(name: str) -> str:
    """Return the first or last word of a name if it is a stage, such as `dev` for `shop-dev`, or an empty string."""
    words = _words(name)
    ends = [*words[-1:], *words[:1]]
    return next((word for word in ends if not without_stage(word) and is_production(word) == is_production(name)), "")


def without_stage(name: str) -> str:
    """Return what is left of a name without the words for production and pre-production: `web` for `dev-web`."""
    words = (word for word in _words(name) if canonical_label(word) != "prod")
    return "-".join(word for word in words if not _PRE_PRODUCTION_WORD.fullmatch(word))


def _words(name: str) -> list[str]:
    name = _END_TO_END.sub("e2e", _TOP_LEVEL_DOMAIN.sub("", name.lower()))
    return re.findall(r"[a-z0-9]+", _BEFORE_PRODUCTION.sub("preprod", name))


def side_directory(segments: Sequence[str], workload_names: Collection[str] = ()) -> str:
    """Return the segment of a path that suggests that content is not deployed, such as `examples`, or an empty string.

    `overlays/test` is an environment. `apps/docs` is an application, and so is a `docs` with a workload of that name.
    """
    return next((name for parent, name in pairwise(("", *segments)) if _is_aside(parent, name, workload_names)), "")


def _is_aside(parent: str, segment: str, workload_names: Collection[str]) -> bool:
    """Return whether the name of the directory `segment` suggests that its content is not deployed.

    `parent` is the name of the directory above it, and is empty at the top. Some names are ambiguous: `docs` or
    `load-tests` may be an application, and `test` or `demos` an environment. Then the parent and the names of the
    workloads decide.
    """
    name = segment.lower().strip("_.")
    if segment.startswith("_") and name in (*_ALSO_APPLICATIONS, *_TEMPLATES):
        return True
    if name in _PRESENTATIONS and parent in _PARENTS_OF_ENVIRONMENTS:
        return False
    if name in (*_ALSO_APPLICATIONS, *_PRESENTATIONS):
        return parent not in _PARENTS_OF_APPLICATIONS and not any(
            name in _words(workload_name) for workload_name in workload_names
        )
    if _TEST_SUITE.fullmatch(name) and not is_production(name) and not _END_TO_END.fullmatch(name):
        is_application = parent in _PARENTS_OF_APPLICATIONS or name in workload_names
        return not is_application and parent not in _PARENTS_OF_ENVIRONMENTS
    if name in _DEVELOPER_SETUPS:  # further down, it may be a stage of an application
        return not parent
    if name == "test":
        return parent not in _PARENTS_OF_ENVIRONMENTS
    return name in (*_TESTS, *_EXAMPLES, *_RETIRED)


def is_sample_name(name: str) -> bool:
    """Return whether the name of a values file or a manifest, such as `values-example.yaml`, marks it as a sample."""
    return not is_production(name) and not {*_EXAMPLES, *_TEMPLATES, *_LINTERS, "ci", "e2e"}.isdisjoint(_words(name))


def is_for_linting(name: str) -> bool:
    """Return whether the name of a values file, such as `values.lint.yaml`, says that it only serves a check."""
    return not is_production(name) and not set(_LINTERS).isdisjoint(_words(name))


def template_directory(segments: Sequence[str]) -> str:
    """Return the segment of a path that holds files to be copied, or to be filled in by a script, if there is one."""
    return next((segment for segment in segments if segment.lower().strip("_.") in _TEMPLATES), "")
