"""A run records its command line and the git commit of its manifests."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from evenkeel.report import origin


@pytest.mark.parametrize(
    ("argv", "expected"),
    [
        (["/venv/bin/evenkeel", "audit", "--context", "my shop"], "evenkeel audit --context 'my shop'"),
        (["/lib/evenkeel/__main__.py", "run"], "evenkeel run"),
        (["pytest", "--token", "s3cr3t", "-x"], "pytest --token '(hidden)' -x"),
        (["pytest", "--api-key=s3cr3t"], "pytest '--api-key=(hidden)'"),
        (
            ["evenkeel", "--app-url", "https://ann:s3cr3t@shop.example/x?t=s3cr3t"],
            "evenkeel --app-url https://shop.example/x",
        ),
    ],
)
def test_the_command_line_is_recorded_without_secrets(argv: list[str], expected: str) -> None:
    assert origin.redacted_command(argv) == expected


def test_git_state_reports_the_commit_and_uncommitted_manifests(tmp_path: Path) -> None:
    def git(*arguments: str) -> str:
        identity = ["-c", "user.name=ann", "-c", "user.email=ann@shop.example", "-c", "commit.gpgsign=false"]
        process = subprocess.run(
            ["git", "-C", tmp_path, *identity, *arguments], capture_output=True, text=True, check=True
        )
        return process.stdout.strip()

    deploy = tmp_path / "deploy"
    deploy.mkdir()
    (deploy / "web.yaml").write_text("kind: Service\n")
    assert origin.git_state(deploy) == ("", False)
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "The shop")
    assert origin.git_state(deploy) == (git("rev-parse", "HEAD"), False)
    (deploy / "notes.txt").write_text("no manifest")
    assert not origin.git_state(deploy)[1]
    (deploy / "web.yaml").write_text("kind: ConfigMap\n")
    assert origin.git_state(deploy)[1]
    git("commit", "-qam", "Another")
    (deploy / "new.yaml").write_text("kind: Service\n")
    assert origin.git_state(deploy)[1], "an untracked manifest is audited, so the tree is dirty"
