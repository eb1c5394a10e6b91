"""A saved snapshot keeps the words that recognizers need, wherever their patterns are, and hides other words."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

import evenkeel
from evenkeel.audit.keywords import _cached_words_of_code, control_keywords
from evenkeel.kube.snapshot.redaction import Redaction, is_redacted

pytestmark = pytest.mark.integration


@pytest.fixture(scope="module")
def redaction() -> Redaction:
    return Redaction(control_keywords())


@pytest.mark.parametrize(
    "text",
    [
        "replicaof 6379",
        "primary_conninfo pg_basebackup",
        "wsrep_cluster_address group_replication_group_name",
        "discovery.seed_hosts initial_master_nodes retry_join",
        "discovery.type: single-node",
        "stolon-keeper pg_autoctl repmgrd",
        "min-replicas-to-write 1 min-replicas-max-lag 0",
        "synchronous_mode_strict: true",
        "offsets.topic.replication.factor=3 min.insync.replicas=2 process.roles=broker,controller",
        "node.roles: [ingest, master]",
        "zookeeper-server-start.sh",
        "celery worker --beat",
        "supercronic",
        "alembic upgrade; sleep infinity",
        "jdbc:hsqldb:",
        "--leader-elect=false",
        "evenkeel.dev/state: replicated",
    ],
)
def test_the_settings_that_recognizers_read_are_kept(text: str, redaction: Redaction) -> None:
    assert redaction.text(text) == text


def test_the_alternatives_of_a_pattern_are_kept_in_every_package(redaction: Redaction) -> None:
    lost = []
    for file in Path(evenkeel.__path__[0]).rglob("*.py"):
        source = file.read_text()
        calls = (node for node in ast.walk(ast.parse(source if "re.compile" in source else "")))
        patterns = (node.args[0] for node in calls if isinstance(node, ast.Call) and _is_re_compile(node))
        for pattern in (node.value for node in patterns if isinstance(node, ast.Constant)):
            words = re.findall(r"(?<=[(|])[a-z]+(?=[|)])", str(pattern))
            lost += [f"{file}: {word}" for word in words if is_redacted(redaction.text(word))]
    assert not lost


def _is_re_compile(call: ast.Call) -> bool:
    return isinstance(call.func, ast.Attribute) and ast.unparse(call.func) == "re.compile"


def test_a_custom_control_adds_the_words_of_its_patterns_but_not_of_its_docstrings(tmp_path: Path) -> None:
    (tmp_path / "test_own.py").write_text('"""xylophone"""\nPATTERN = r"\\bmarimba\\b"\n"""glockenspiel"""\n')
    assert control_keywords([tmp_path]) & {"xylophone", "marimba", "glockenspiel"} == {"marimba"}


@pytest.mark.parametrize("word", ["hunter2", "changeme", "letmein", "qwerty", "admin123", "correct-horse-battery"])
def test_a_weak_password_is_no_keyword(word: str, redaction: Redaction) -> None:
    assert is_redacted(redaction.text(word))


def test_the_password_in_a_url_is_hidden_even_if_it_is_a_keyword(redaction: Redaction) -> None:
    assert re.fullmatch(r"amqp://bus:hidden\w*@rabbitmq:5672", redaction.text("amqp://bus:rabbitmq@rabbitmq:5672"))


def test_cached_keywords_follow_a_change_of_the_code(tmp_path: Path) -> None:
    (tmp_path / "__pycache__").mkdir()
    for word in ("one", "two", "two"):
        (tmp_path / "control.py").write_text(f"WORD = {word!r}")
        assert _cached_words_of_code(tmp_path) == {word}
