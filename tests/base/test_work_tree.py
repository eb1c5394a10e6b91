from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.inputs import work_tree


@pytest.mark.parametrize("path", ["repo", "repo/a.yaml", "repo/.github/a.yaml", "other/../repo/a.yaml"])
def test_a_work_tree_contains_itself_and_what_is_below_it(tmp_path: Path, path: str) -> None:
    assert work_tree.contains(tmp_path / "repo", tmp_path / path)


@pytest.mark.parametrize("path", [".", "repo-secrets/a.yaml", "repo/../a.yaml", "repo/.git", "repo/a/.GIT/config"])
def test_a_work_tree_contains_neither_its_neighbours_nor_gits_directory(tmp_path: Path, path: str) -> None:
    assert not work_tree.contains(tmp_path / "repo", tmp_path / path)


def test_a_work_tree_may_be_the_root_directory_or_lie_below_a_directory_of_git(tmp_path: Path) -> None:
    assert work_tree.contains(Path("/"), tmp_path)
    assert work_tree.contains(tmp_path / ".git" / "repo", tmp_path / ".git" / "repo" / "a.yaml")
