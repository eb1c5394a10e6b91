"""Which controls a run includes: the standard set, the complete set, and those selected by id."""

from __future__ import annotations

import pytest

pytest_plugins = ["pytester"]

SUITE = '''
from evenkeel.audit.control import control

HOW = dict(severity="low", reason="because", remedy="mend it")


@control("APP-97", "Quick", **HOW)
def test_quick(expect):
    """Judged at once."""
    expect("object", True)


@control("APP-98", "Takes long", set="complete", **HOW)
def test_long(expect):
    """Judged after a while."""
    expect("object", True)
'''


def selected_controls(pytester: pytest.Pytester, *options: str) -> set[str]:
    pytester.makepyfile(test_suite=SUITE)
    manifest = pytester.path / "nothing.yaml"
    manifest.write_text("")
    result = pytester.runpytest_inprocess(
        "--disable-plugin-autoload", "-pevenkeel.audit.plugin", f"--manifests={manifest}", "-v", *options
    )
    return {name for name in ("test_quick", "test_long") if f"{name} " in result.stdout.str()}


def test_standard_set_excludes_controls_of_the_complete_set(pytester: pytest.Pytester) -> None:
    assert selected_controls(pytester) == {"test_quick"}


def test_the_complete_set_has_everything(pytester: pytest.Pytester) -> None:
    assert selected_controls(pytester, "--complete") == {"test_quick", "test_long"}


def test_control_selected_by_id_runs_whatever_its_set(pytester: pytest.Pytester) -> None:
    assert selected_controls(pytester, "--controls=APP-98") == {"test_long"}


def test_selecting_a_layer_does_not_add_the_complete_set(pytester: pytest.Pytester) -> None:
    assert selected_controls(pytester, "--controls=APP") == {"test_quick"}


def test_sets_select_by_marker_too(pytester: pytest.Pytester) -> None:
    assert selected_controls(pytester, "--complete", "-m", "set_complete") == {"test_long"}


def test_a_set_that_does_not_exist_is_refused() -> None:
    from evenkeel.audit.control import control

    with pytest.raises(ValueError, match="set 'huge'"):
        control("APP-99", "t", severity="low", reason="r", remedy="m", source="s", set="huge")
