"""The pytest plugin of the suites: options, what a test is given, and verdicts.

Options are checked when pytest is configured; a mistake is one clear line and exit code 4. A control is a test marked
by `evenkeel.audit.control.control`: its verdict is made here when its function ends, added to the report's
`user_properties` as `("evenkeel.control", {...})`, and turned into pytest's own outcome.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Generator
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from evenkeel.audit import catalogue, options, selection, suites, verdict
from evenkeel.audit.control import LAYERS, SEVERITIES, Control, control_of
from evenkeel.audit.expect import Expect
from evenkeel.audit.nouns import NOUNS
from evenkeel.audit.session import Session
from evenkeel.audit.waivers import Waivers
from evenkeel.clusters.cluster import Cluster
from evenkeel.inputs import limits
from evenkeel.profile import Profile
from evenkeel.result.model import NEEDS_CLUSTER
from evenkeel.snapshot.snapshot import NoCluster, Snapshot, Unreadable, View
from evenkeel.wording import printable

AUDITS = 4  # layers, the first ones, whose controls only look
PROPERTY = "evenkeel.control"
SESSION = pytest.StashKey[Session]()
CONTROL = pytest.StashKey[Control]()
INTERRUPTION = pytest.StashKey[KeyboardInterrupt]()


def pytest_addoption(parser: pytest.Parser) -> None:
    options.add(parser)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "control(id, title, …): a claim that must hold (evenkeel.audit.control)")
    for layer in LAYERS.values():
        config.addinivalue_line("markers", f"layer_{layer}: a control of the {layer} layer")
    for severity in SEVERITIES:
        config.addinivalue_line("markers", f"severity_{severity}: a control of {severity} severity")
    for name in options.SETS:
        config.addinivalue_line("markers", f"set_{name}: a control of the {name} set")
    config.addinivalue_line("markers", "judged_last: a control about the run itself, judged after all others")
    config.stash[SESSION] = Session(config)
    if config.getoption("collectonly"):
        return
    try:
        config.stash[SESSION].open()
    except KeyboardInterrupt as interruption:
        config.stash[INTERRUPTION] = interruption


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """End a run that was interrupted while it connected. Only now is the recorder there to write its report."""
    if INTERRUPTION in session.config.stash:
        raise session.config.stash[INTERRUPTION]


class Suite(pytest.Module):
    """A file of the built-in suites. It is imported in one way, whatever import mode and packages a project has."""

    def _getobj(self) -> ModuleType:
        return suites.imported(self.path)


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    if not module_path.is_relative_to(suites.FOLDER):
        return None
    named = f"suites/{module_path.relative_to(suites.FOLDER).as_posix()}"  # the same wherever pytest is started
    return Suite.from_parent(parent, path=module_path, nodeid=named)


def session_of(config: pytest.Config) -> Session:
    return config.stash[SESSION]


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Find the controls, keep those of `--controls` and `--set`, put those about the run last."""
    for item in items:
        if control := control_of(getattr(item, "function", None)):
            item.stash[CONTROL] = control
    session, found = session_of(config), {control.id for control in map(_control, items) if control is not None}
    session.check_waivers(found)
    chosen, standard = session.option("controls"), session.option("set") == "standard"
    keeps = _selected(chosen, found) if chosen else None

    def wanted(item: pytest.Item) -> bool:
        control = _control(item)
        if control is None:
            return keeps is None
        if standard and control.set != "standard" and not selection.names(chosen, control.id):
            return False
        return keeps is None or keeps(control)

    kept = [item for item in items if wanted(item)]
    if len(kept) < len(items):
        config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = sorted(kept, key=_turn)
    if any(_control(item) is not None for item in items) and not config.getoption("collectonly"):
        session.check_source()


def _control(item: pytest.Item) -> Control | None:
    return item.stash.get(CONTROL, None)


def _bounded(control: Control) -> AbstractContextManager[None]:
    """Ends an audit control that takes too long. Controls that run experiments have no such limit."""
    if control.layer in list(LAYERS.values())[:AUDITS]:
        return limits.interrupting(limits.CONTROL_S, "the control took more than")
    return nullcontext()


def _turn(item: pytest.Item) -> tuple[int, int, int]:
    """Audits in the order of the catalogue, then all other tests in their own order, then controls about the run
    itself.
    """
    control = _control(item)
    last = int(item.get_closest_marker("judged_last") is not None)
    layers = list(LAYERS.values())[:AUDITS]
    if control is None or control.layer not in layers:
        return (last, AUDITS, 0)
    return (last, layers.index(control.layer), int(control.id.partition("-")[2]))


def _selected(text: str, found: set[str]) -> Callable[[Control], bool]:
    try:
        try:
            return selection.parse(text, found)
        except selection.SelectionError:
            # perhaps a control outside the directories that were asked for: then it selects nothing, but is no mistake
            return selection.parse(text, catalogue.controls())
    except selection.SelectionError as error:
        raise pytest.UsageError(str(error)) from error


@pytest.hookimpl(wrapper=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> Generator[None, object, object]:
    """Run the control's function, make its verdict, report it, and translate it into pytest's outcome."""
    control = _control(pyfuncitem)
    if control is None:
        return (yield)
    session = session_of(pyfuncitem.config)
    expect = pyfuncitem.funcargs.get("expect")
    if session.read is not None:
        session.read.forget_reads()
    started = time.perf_counter()
    error: BaseException | None = None
    try:
        with _bounded(control):
            yield
    except (Exception, pytest.skip.Exception) as raised:
        error = raised
    except pytest.fail.Exception as raised:
        error = AssertionError(str(raised))
    outcome = verdict.conclude(
        control,
        expect if isinstance(expect, Expect) else None,
        error,
        snapshot=session.read,
        waivers=session.waivers,
        weights=session.weights,
    )
    outcome.duration_s = time.perf_counter() - started
    _record(pyfuncitem, outcome)
    _as_pytest(outcome, strict=session.option("strict_verdicts"))
    return True


def _record(item: pytest.Item, outcome: verdict.Outcome) -> None:
    item.user_properties.append((PROPERTY, outcome.as_dict()))
    session_of(item.config).record(outcome)


def _as_pytest(outcome: verdict.Outcome, *, strict: bool) -> None:
    """fail → a failed test whose text is the findings, without a traceback through this plugin; broken → the error
    itself; what is neither pass nor fail → skip with its verdict.
    """
    __tracebackhide__ = True
    if outcome.error is not None:
        raise outcome.error
    if outcome.verdict == "fail":
        pytest.fail(verdict.summary(outcome), pytrace=False)
    if outcome.verdict == "unknown" and strict:
        pytest.fail(f"{outcome.control.id} unknown, and --strict-verdicts: {outcome.reason}", pytrace=False)
    if outcome.verdict != "pass":
        pytest.skip(f"{outcome.verdict}: {outcome.reason}")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skips a control that needs a live cluster, or all of its namespaces, before its fixtures are set up."""
    control, session = _control(item), session_of(item.config)
    if control is None:
        return
    if control.live and not session.live:
        outcome = verdict.conclude(control, None, NoCluster("needs a live cluster"))
    elif control.cluster_wide and session.namespace:
        outcome = verdict.conclude(control, None, Unreadable(NEEDS_CLUSTER))
    else:
        return
    _record(item, outcome)
    _as_pytest(outcome, strict=session.option("strict_verdicts"))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """A control whose fixtures failed did not run: its verdict is `unknown`, with their error."""
    control = _control(item)
    error = call.excinfo.value if call.excinfo is not None else None
    said = any(name == PROPERTY for name, _ in item.user_properties)
    if control is not None and error is not None and call.when == "setup" and not said:
        broken = RuntimeError(str(error)) if isinstance(error, AssertionError) else error  # it is no finding
        _record(item, verdict.conclude(control, None, broken))


def pytest_sessionfinish(session: pytest.Session) -> None:
    session.exitstatus = session_of(session.config).exit_status(int(session.exitstatus))


@pytest.hookimpl(trylast=True)  # the last line says what is wrong
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    for problem in session_of(config).problems():
        terminalreporter.write_line(printable(f"ERROR: {problem}"), red=True)


# What a test is given ------------------------------------------------------------------------------------------------


@pytest.fixture(scope="session")
def snapshot(pytestconfig: pytest.Config) -> Snapshot:
    """The snapshot that all controls of the run check."""
    return session_of(pytestconfig).snapshot


@pytest.fixture(scope="session")
def profile(pytestconfig: pytest.Config) -> Profile:
    """Thresholds and scope."""
    return session_of(pytestconfig).profile


@pytest.fixture(scope="session")
def waivers(pytestconfig: pytest.Config) -> Waivers:
    """The waivers of this run."""
    return session_of(pytestconfig).waivers


@pytest.fixture(scope="session")
def cluster(pytestconfig: pytest.Config) -> Cluster:
    """The cluster, for tests that change it. Skips where only manifests or a snapshot were given."""
    found = session_of(pytestconfig).cluster
    if found is None:
        pytest.skip("needs a cluster: --cluster=lab or --kubeconfig FILE")
    return found


@pytest.fixture
def expect() -> Expect:
    """Collects the findings of a control."""
    return Expect()


def _fixture(name: str, noun: type[View]) -> Any:
    def made(snapshot: Snapshot, profile: Profile) -> View:
        return noun(snapshot, profile)

    made.__doc__ = noun.__doc__
    return pytest.fixture(scope="session", name=name)(made)


for _name, _noun in NOUNS.items():
    globals()[f"noun_{_name}"] = _fixture(_name, _noun)
