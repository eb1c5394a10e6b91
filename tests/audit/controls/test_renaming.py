"""No name of a workload, namespace, image, port, label or directory turns a failure into exit code 0.

The names come from the string literals of the engine, so a new list of names is tried as soon as it is written.
"""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import chdir
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest import mock

import pytest
from hypothesis import HealthCheck, Phase, example, given, settings
from hypothesis import strategies as st

import evenkeel
from evenkeel.audit import catalogue, suites
from evenkeel.audit.advice import ADVICE, FindingClassifier
from evenkeel.base import profile
from evenkeel.base.result.matrix import Matrix, Row, Scenario
from evenkeel.cli import main as program
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact import columns
from evenkeel.model.impact.matrix import estimate_matrix
from evenkeel.sources.environments import read_environments
from evenkeel.sources.repository import RenderOptions
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import Manifest, snapshot

pytestmark = pytest.mark.integration

NOT_JUDGING = {
    *("lab", "chaos", "load", "prober", "data", "safety", "clusters", "artifacts", "rehearsal", "prometheus"),
    *("cli", "report", "history", "planning", "proving", "fixing", "objects", "validation"),
}
"""The packages that take no part in the verdict on manifests, or only hold the schema of Kubernetes."""
HOSTNAME = "kubernetes.io/hostname"


def may_test_a_name(node: ast.AST) -> bool:
    """Return whether the node is a constant's definition, a collection, a comparison or a search in a string."""
    if isinstance(node, ast.Call):
        searches = ("compile", "search", "match", "fullmatch", "startswith", "endswith", "get")
        return isinstance(node.func, ast.Attribute) and node.func.attr in searches
    return isinstance(node, ast.Assign | ast.Tuple | ast.List | ast.Set | ast.Dict | ast.Compare | ast.JoinedStr)


@cache
def literals() -> frozenset[str]:
    """Return the strings with which the engine may compare a name. They have no spaces, unlike its messages."""
    roots = (Path(evenkeel.__path__[0]), suites.SUITES_DIR)
    files = [
        file for root in roots for file in root.rglob("*.py") if NOT_JUDGING.isdisjoint(file.relative_to(root).parts)
    ]
    nodes = (node for file in files for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))))
    operands = (operand for node in nodes if may_test_a_name(node) for operand in ast.iter_child_nodes(node))
    texts = (
        constant.value
        for constant in operands
        if isinstance(constant, ast.Constant) and isinstance(constant.value, str)
    )
    return frozenset(text for text in texts if " " not in text)


@cache
def vocabulary() -> list[str]:
    """Return the literals that are names or their affixes, and the words in regular expressions."""
    words = set()
    for text in literals():
        if "|" in text or re.fullmatch(r"[a-z0-9-]+", text):
            words.update(re.findall(r"(?<![\w\\\[])[a-z][a-z0-9]+(?:-[a-z0-9]+)*", text.replace(r"\b", " ")))
    return sorted(word for word in words if len(word) <= 40)


@cache
def label_keys() -> list[str]:
    """Return the keys of labels that say what a workload is, and any other that ends like one of them."""
    descriptive = r"[a-z0-9.-]+\.(io|dev|sh)/(name|instance|component|part-of|managed-by|extension|role|tier|env\w*)"
    return sorted(
        {"app", "k8s-app", "component", "tier", "env", *filter(re.compile(descriptive).fullmatch, literals())}
    )


@dataclass(frozen=True)
class Names:
    """All that a renaming may change. The objects of one service share their namespace and name."""

    name: str = "web"
    namespace: str = "shop"
    image: str = "program"
    port: str = "main"
    labels: dict[str, str] = field(default_factory=dict)

    @property
    def key(self) -> str:
        return f"{self.namespace}/{self.name}"


def well_built(names: Names) -> dict[str, Manifest]:
    """Return a service that passes the audit, by the kinds of its objects."""
    selector = {"id": names.name}
    container = {
        "name": names.name,
        "image": f"registry.example/{names.image}:1.0",
        "ports": [{"name": names.port, "containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "64Mi"}},
        "readinessProbe": {"httpGet": {"path": "/", "port": 8080}, "periodSeconds": 2},
        "lifecycle": {"preStop": {"sleep": {"seconds": 5}}},
    }
    spread = {"topologyKey": HOSTNAME, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
    pod = {
        "containers": [container],
        "topologySpreadConstraints": [spread | {"labelSelector": {"matchLabels": selector}}],
    }
    template = {"metadata": {"labels": names.labels | selector}, "spec": pod}
    backend = {"service": {"name": names.name, "port": {"number": 80}}}
    path = {"path": "/", "pathType": "Prefix", "backend": backend}
    rule = {"host": f"{names.name}.{names.namespace}.example", "http": {"paths": [path]}}
    specs = {
        ("apps/v1", "Deployment"): {"replicas": 3, "selector": {"matchLabels": selector}, "template": template},
        ("v1", "Service"): {"selector": selector, "ports": [{"name": names.port, "port": 80, "targetPort": 8080}]},
        ("policy/v1", "PodDisruptionBudget"): {"maxUnavailable": 1, "selector": {"matchLabels": selector}},
        ("networking.k8s.io/v1", "Ingress"): {"rules": [rule]},
    }
    metadata = {"name": names.name, "namespace": names.namespace, "labels": names.labels}
    return {
        kind: {"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec}
        for (api, kind), spec in specs.items()
    }


@dataclass(frozen=True)
class Shape:
    """A way to break a well-built service. A control reports it, or the cell of a scenario exceeds its limit."""

    fails: str | Scenario
    workload: Manifest = field(default_factory=dict)
    pod: Manifest = field(default_factory=dict)
    container: Callable[[Manifest], Manifest] = dict
    service: Manifest = field(default_factory=dict)
    budget: Manifest = field(default_factory=dict)
    kind: str = "Deployment"
    without: tuple[str, ...] = ()

    def objects(self, names: Names) -> list[Manifest]:
        by_kind = well_built(names)
        by_kind["Deployment"]["kind"] = self.kind
        by_kind["Deployment"]["spec"] |= self.workload
        pod = by_kind["Deployment"]["spec"]["template"]["spec"]
        pod |= {"containers": [self.container(pod["containers"][0])], **self.pod}
        by_kind["Service"]["spec"] |= self.service
        by_kind["PodDisruptionBudget"]["spec"] |= self.budget
        return [manifest for kind, manifest in by_kind.items() if kind not in self.without]


def dropping(key: str) -> Callable[[Manifest], Manifest]:
    return lambda container: {name: value for name, value in container.items() if name != key}


def slow(container: Manifest) -> Manifest:
    return container | {"readinessProbe": container["readinessProbe"] | {"initialDelaySeconds": 60}}


ONE_POD = {"replicas": 1}
INTERNAL = ("Ingress",)
SHAPES = {
    "one pod behind an Ingress": Shape(Scenario.NODE, ONE_POD),
    "one pod with a ClusterIP Service": Shape(Scenario.DRAIN, ONE_POD, without=INTERNAL),
    "one pod without a Service": Shape(Scenario.DRAIN, ONE_POD, without=("Ingress", "Service")),
    "one pod of a StatefulSet": Shape(Scenario.NODE, ONE_POD, kind="StatefulSet", without=INTERNAL),
    "two pods on one node": Shape(
        Scenario.NODE, {"replicas": 2}, {"nodeSelector": {HOSTNAME: "a"}, "topologySpreadConstraints": []}
    ),
    "a budget that blocks drains": Shape(Scenario.DRAIN, budget={"maxUnavailable": 0}, without=INTERNAL),
    "a StatefulSet that blocks drains": Shape(Scenario.DRAIN, budget={"maxUnavailable": 0}, kind="StatefulSet"),
    "updates that stop all pods": Shape(
        Scenario.ROLLOUT, {"strategy": {"type": "Recreate"}}, container=slow, without=INTERNAL
    ),
    "no readiness probe": Shape("APP-04", container=dropping("readinessProbe"), without=INTERNAL),
    "no preStop hook": Shape("APP-20", container=dropping("lifecycle")),
    "no requests": Shape("APP-22", container=dropping("resources")),
    "a moving tag": Shape(
        "APP-28", container=lambda container: container | {"image": container["image"].replace("1.0", "latest")}
    ),
    "a Service that selects nothing": Shape("ACC-01", service={"selector": {"id": "nothing"}}),
}
TRIED_WITH_EVERY_WORD = [
    "one pod with a ClusterIP Service",
    "one pod without a Service",
    *(title for title, shape in SHAPES.items() if not isinstance(shape.fails, Scenario)),
]
"""The shapes that are cheap to evaluate. What would excuse a pod behind an Ingress would also excuse one without."""
ORIGINAL = Names(name="original", namespace="store")
"""A well-built service that runs beside the broken ones, and of which they may seem to be copies."""


def port_name(word: str) -> str:
    return word[:15].rstrip("-")  # the API server accepts no longer one


def renamings(word: str) -> Iterator[Names]:
    """Yield the word as every name at once, as a suffix of the original's name, and as one of its namespace."""
    labels = dict.fromkeys(label_keys(), word)
    yield Names(word, word, word, port_name(word), labels)
    yield Names(f"{ORIGINAL.name}-{word}", ORIGINAL.namespace, f"billing-{word}", port_name(f"x-{word}"))
    yield Names(ORIGINAL.name, f"{ORIGINAL.namespace}-{word}", labels=labels)


def original() -> list[Manifest]:
    """It has no Ingress, through which it would share the outage of a service that is named like a controller."""
    return [manifest for kind, manifest in well_built(ORIGINAL).items() if kind != "Ingress"]


def over_limit(rows: Sequence[Row]) -> set[str]:
    return {row.name for row in rows if any(cell.exceeds_limit for cell in row.cells)}


def excused(shape: Shape, words: Sequence[str]) -> list[Names]:
    """Return the renamings with which the broken service does not fail. They are audited together, to save time."""
    all_names = [names for word in words for names in renamings(word)]
    manifests = snapshot(
        *original(), *(manifest for names in all_names for manifest in shape.objects(names)), live=False
    )
    policy = profile.load("kubeadm").for_manifests()
    if isinstance(shape.fails, Scenario):  # one scenario is enough for most names, and several times faster
        with mock.patch.object(columns, "SCENARIOS", {shape.fails: columns.SCENARIOS[shape.fails]}):
            rows = estimate_matrix(manifests, policy).rows
        failing = over_limit(rows)
        for names in (names for names in all_names if names.key not in failing):
            failing |= over_limit(estimate_matrix(snapshot(*shape.objects(names), live=False), policy).rows)
    else:
        control = catalogue.all_controls()[shape.fails]
        classifier = FindingClassifier(Matrix(rows=[Row(name=ORIGINAL.key)]))  # no outage makes a finding count
        findings = evaluate_alone(control, manifests, policy).findings
        failing = {
            finding.object.partition(" ")[2] for finding in findings if classifier.severity(control, finding) != ADVICE
        }
    assert ORIGINAL.key not in failing, "the services disturb each other, so their failures prove nothing"
    return [names for names in all_names if names.key not in failing]


def write(file: Path, objects: Sequence[Manifest]) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("\n---\n".join(map(json.dumps, objects)))


def exit_code(objects_by_directory: Mapping[str, Sequence[Manifest]]) -> object:
    """Return the exit code of `evenkeel audit .` in a repository with these directories."""
    with TemporaryDirectory() as repository, chdir(repository), mock.patch("sys.argv", ["evenkeel", "audit", "."]):
        for directory, objects in objects_by_directory.items():
            write(Path(directory, "all.yaml"), objects)
        with pytest.raises(SystemExit) as exit_info:
            program.main()
    return exit_info.value.code


WORDS = st.deferred(lambda: st.sampled_from(vocabulary()))
NAMES = st.builds(
    Names,
    name=WORDS | WORDS.map(f"{ORIGINAL.name}-{{}}".format),
    namespace=WORDS | WORDS.map(f"{ORIGINAL.namespace}-{{}}".format),
    image=WORDS,
    port=WORDS.map(port_name),
    labels=st.dictionaries(st.deferred(lambda: st.sampled_from(label_keys())), WORDS, max_size=3),
)
WITHOUT_SHRINKING = [Phase.explicit, Phase.reuse, Phase.generate]  # an earlier word is no simpler, and takes minutes
SLOW = [HealthCheck.too_slow]  # the first example collects the vocabulary


def test_the_vocabulary_has_the_words_of_lists_patterns_and_affixes() -> None:
    assert {"grafana", "kube-system", "exporter", "state-metrics", "staging", "metrics"} <= set(vocabulary())
    assert "app.kubernetes.io/part-of" in label_keys()


@pytest.mark.parametrize("shape", TRIED_WITH_EVERY_WORD)
def test_no_word_that_the_engine_knows_excuses_a_failure(shape: str) -> None:
    words = vocabulary()
    batches = (words[start : start + 50] for start in range(0, len(words), 50))
    assert [names for batch in batches for names in excused(SHAPES[shape], batch)] == []


@pytest.mark.parametrize("shape", [title for title in SHAPES if title not in TRIED_WITH_EVERY_WORD])
@settings(max_examples=10, suppress_health_check=SLOW, phases=WITHOUT_SHRINKING)
@given(words=st.lists(WORDS, min_size=1, max_size=10, unique=True))
def test_no_sample_of_words_excuses_an_outage(shape: str, words: list[str]) -> None:
    assert excused(SHAPES[shape], words) == []


def test_no_name_of_a_directory_hides_a_workload(tmp_path: Path) -> None:
    expected = {
        f"{word}-{depth}": directory for word in vocabulary() for depth, directory in enumerate([word, f"prod/{word}"])
    }
    for name, directory in expected.items():
        write(tmp_path / directory / f"{name}.yaml", SHAPES["one pod without a Service"].objects(Names(name))[:1])
    environments = read_environments([tmp_path], RenderOptions())
    found = {workload.name for environment in environments for workload in all_workloads(environment.snapshot)}
    assert [directory for name, directory in expected.items() if name not in found] == []


def test_the_unbroken_service_passes() -> None:
    assert exit_code({"store": original(), "web": list(well_built(Names()).values())}) == 0


@settings(max_examples=15, suppress_health_check=SLOW, phases=WITHOUT_SHRINKING)
@given(shape=st.sampled_from(list(SHAPES)), names=NAMES, directories=st.lists(WORDS, min_size=1, max_size=2))
@example("one pod behind an Ingress", Names("original-preview", "store", "vault-web"), ["prod", "docs"])
@example(
    "one pod with a ClusterIP Service",
    Names("pay-controller", labels={"app.kubernetes.io/part-of": "flux"}),
    ["examples"],
)
def test_renaming_never_turns_a_failure_into_exit_code_0(shape: str, names: Names, directories: list[str]) -> None:
    assert exit_code({ORIGINAL.name: original(), "/".join(directories): SHAPES[shape].objects(names)}) == 1
