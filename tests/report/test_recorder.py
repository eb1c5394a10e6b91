"""The recorder keeps run.json accurate when a run crashes, is killed, or reports invalid results."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import jinja2  # noqa: F401 - stays loaded between the runs that pytester makes in this process
import pytest

from evenkeel.base.result.model import Run, State, Verdict
from evenkeel.report import runs

pytest_plugins = ["pytester"]

PLUGINS = ("--disable-plugin-autoload", "-pevenkeel.report.recorder")
CONFTEST = """
    import pytest

    from evenkeel.report.stash import HEADER_KEY
    from evenkeel.report.writer import RunHeader

    def pytest_addoption(parser):
        parser.addoption("--run-dir", dest="evenkeel_run_dir")
        parser.addoption("--timings", dest="evenkeel_timings")
        parser.addoption("--strict-verdicts", dest="evenkeel_strict_verdicts", action="store_true")

    def pytest_configure(config):
        config.stash[HEADER_KEY] = RunHeader(
            cluster={"name": "toy", "provider": "lab", "nodes": [{"name": "master-1", "role": "control-plane"}]},
            profile={"name": "lab", "values": {"min_replicas": 2}},
        )
"""

SUITE_PRELUDE = """
    import os, types, pytest

    def control(id):
        def mark(test):
            declared = {"id": id, "title": "A claim", "layer": "application", "severity": "high"}
            test.evenkeel_control = types.SimpleNamespace(as_dict=lambda: declared)
            return test
        return mark

    def report(record_property, verdict, id, **more):
        record_property("evenkeel.control", {"id": id, "title": "A claim", "layer": "application",
                                             "severity": "high", "verdict": verdict, **more})
"""


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    return tmp_path / "runs" / "20260131T093000Z-4f1c"


@pytest.fixture
def suite(pytester: pytest.Pytester, directory: Path):
    """Return a function that runs a small suite with the recorder, and returns pytest's result and the recorded run."""

    def run(tests: str, *options: str, own_process: bool = False) -> tuple[pytest.RunResult, Run]:
        pytester.makeconftest(CONFTEST)
        pytester.makepyfile(test_suite=SUITE_PRELUDE + tests)
        runner = pytester.runpytest_subprocess if own_process else pytester.runpytest_inprocess
        result = runner(*PLUGINS, "--run-dir", str(directory), *options)
        return result, runs.read_run(directory / "run.json")

    return run


def verdicts(run: Run) -> dict[str, str]:
    return {c.id: c.verdict.value for c in run.controls}


def reason(run: Run, id_: str) -> str:
    return next(c.reason for c in run.controls if c.id == id_)


def test_control_results_are_recorded(suite) -> None:
    result, run = suite("""
    @control("APP-01")
    def test_replicas(record_property):
        report(record_property, "fail", "APP-01", findings=[
            {"object": "Deployment shop/cart", "path": "spec.replicas", "value": 1, "message": "1 replica"}])
        assert False

    @control("APP-02")
    def test_probes(record_property):
        report(record_property, "pass", "APP-02")
    """)
    assert verdicts(run) == {"APP-01": "fail", "APP-02": "pass"}
    assert run.controls[0].findings[0].object == "Deployment shop/cart"
    assert run.state is State.FINISHED
    assert run.finished is not None
    assert (run.summary.verdict, run.summary.exit_code, result.ret) == (Verdict.FAIL, 1, 1)
    assert (run.cluster.name, run.profile.values) == ("toy", {"min_replicas": 2})


def test_timings_and_strictness_are_recorded(suite) -> None:
    _, run = suite("def test_nothing(): ...", "--timings=fast", "--strict-verdicts")
    assert (run.timings, run.strict) == ("fast", True)


def test_every_format_is_written_and_the_report_path_is_printed(suite, directory: Path) -> None:
    result, _ = suite("""
    @control("APP-01")
    def test_replicas(record_property):
        report(record_property, "pass", "APP-01")
    """)
    for name in ("report.html", "junit.xml", "summary.md"):
        assert (directory / name).stat().st_size > 0
    assert list((directory / "allure-results").glob("*-result.json"))
    result.stdout.fnmatch_lines([f"PASS * Report: {directory / 'report.html'}"])
    assert (directory.parent / "latest").resolve() == directory


def test_a_killed_run_still_has_a_report(suite, directory: Path) -> None:
    result, run = suite(
        """
    @control("APP-01")
    def test_replicas(record_property):
        report(record_property, "pass", "APP-01")

    @control("APP-02")
    def test_is_killed():
        os.kill(os.getpid(), 9)

    @control("APP-03")
    def test_never_runs(): ...
    """,
        own_process=True,
    )
    assert result.ret == -signal.SIGKILL
    assert run.state is State.RUNNING
    assert run.summary.verdict is Verdict.UNKNOWN
    assert verdicts(run) == {"APP-01": "pass", "APP-02": "unknown", "APP-03": "unknown"}
    assert "not evaluated" in reason(run, "APP-03")
    assert [p.name for p in directory.iterdir()] == ["run.json"]


def test_an_interrupted_run_is_marked_and_rendered(suite, directory: Path) -> None:
    result, run = suite(
        """
    @control("APP-01")
    def test_interrupts():
        raise KeyboardInterrupt

    @control("APP-02")
    def test_never_runs(): ...
    """,
        own_process=True,
    )
    assert result.ret == pytest.ExitCode.INTERRUPTED
    assert run.state is State.INTERRUPTED
    assert verdicts(run) == {"APP-01": "unknown", "APP-02": "unknown"}
    assert (directory / "report.html").is_file()


def test_a_run_stopped_at_the_first_failure_is_marked_interrupted(suite) -> None:
    _, run = suite(
        """
    @control("APP-01")
    def test_fails(record_property):
        report(record_property, "fail", "APP-01")
        assert False

    @control("APP-02")
    def test_never_runs(): ...
    """,
        "-x",
    )
    assert run.state is State.INTERRUPTED
    assert run.summary.verdict is Verdict.FAIL


def test_an_invalid_result_is_recorded_as_unknown_with_an_error(suite) -> None:
    result, run = suite("""
    @control("APP-01")
    def test_nonsense(record_property):
        report(record_property, "certainly", "APP-01")

    def test_experiment(record_property):
        record_property("evenkeel.experiment", {"name": "pod-kill", "verdict": "pass", "targets": "many"})
    """)
    assert verdicts(run) == {"APP-01": "unknown"}
    assert run.experiments[0].verdict is Verdict.UNKNOWN
    result.stdout.fnmatch_lines(
        ["ERROR: APP-01: the result does not match*", "ERROR: pod-kill: the result does not match*"]
    )


def test_an_experiment_reported_by_two_tests_is_recorded_once(suite) -> None:
    _, run = suite("""
    measured = {"name": "pod-kill", "fault": "F-01", "verdict": "pass", "started": "2026-01-31T09:30:00.000Z"}

    @pytest.mark.parametrize("n", [1, 2])
    def test_experiment(record_property, n):
        record_property("evenkeel.experiment", measured)
    """)
    assert [e.name for e in run.experiments] == ["pod-kill"]


def test_nothing_is_written_without_a_run_directory(pytester: pytest.Pytester) -> None:
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile("def test_nothing(): ...")
    result = pytester.runpytest_inprocess(*PLUGINS)
    assert result.ret == 0
    assert not list(pytester.path.rglob("run.json"))
    result.stdout.no_fnmatch_line("*Report:*")


def test_collecting_only_writes_nothing(pytester: pytest.Pytester, directory: Path) -> None:
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile("def test_nothing(): ...")
    pytester.runpytest_inprocess(*PLUGINS, "--run-dir", str(directory), "--collect-only")
    assert not directory.exists()


@pytest.mark.skipif(os.geteuid() == 0 and not Path("/proc/version").exists(), reason="needs /proc")
def test_a_run_directory_that_cannot_be_created_is_a_usage_error(pytester: pytest.Pytester) -> None:
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile("def test_nothing(): ...")
    result = pytester.runpytest_inprocess(*PLUGINS, "--run-dir", "/proc/version/run")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["*--run-dir /proc/version/run: Not a directory*"])


def test_a_failed_experiment_is_waived_with_its_control(suite) -> None:
    result, run = suite("""
    def test_experiment(record_property):
        record_property("evenkeel.experiment", {"name": "pod-kill", "fault": "F-01", "verdict": "fail"})
        report(record_property, "waived", "REC-01")
    """)
    assert (result.ret, run.experiments[0].verdict, run.summary.verdict) == (0, "waived", "waived")


def test_the_last_line_of_a_strict_run_says_that_unknown_fails(suite) -> None:
    result, _ = suite(
        """
    def test_control(record_property):
        report(record_property, "unknown", "APP-01")
    """,
        "--strict-verdicts",
    )
    assert "1 control could not be evaluated, which fails a strict run." in result.stdout.str()
