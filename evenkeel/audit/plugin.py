"""The pytest plugin that runs controls: it adds the options, provides the fixtures and computes the verdicts.

Options are validated when pytest is configured; an invalid one gives a one-line error and exit code 4. A control is a
test decorated with `evenkeel.audit.control.control`. When it returns, its verdict is added to the report's
`user_properties` as `("evenkeel.control", {...})` and translated into a pytest outcome.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Generator
from contextlib import AbstractContextManager, nullcontext
from itertools import filterfalse
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

import pytest

from evenkeel.audit import catalogue, fixture_names, options, pytest_options, selection, suites, verdict
from evenkeel.audit.control import LAYERS, SEVERITIES, Control, get_control
from evenkeel.audit.expect import Expect
from evenkeel.audit.fixture_names import control_fixture
from evenkeel.audit.fixtures import VIEW_FIXTURES
from evenkeel.audit.selectors import PolicyScope, check_statements
from evenkeel.audit.session import AuditSession
from evenkeel.audit.waivers import Waivers
from evenkeel.base.inputs import limits
from evenkeel.base.profile import Profile, ProfileError
from evenkeel.base.result import ha_core
from evenkeel.base.result.model import NEEDS_CLUSTER
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.wording import printable
from evenkeel.kube.clusters.cluster import Cluster
from evenkeel.kube.snapshot.snapshot import NoCluster, Snapshot, Unreadable, View

READ_ONLY_LAYER_COUNT = 4  # the first entries of LAYERS, whose controls are read-only
CONTROL_PROPERTY = "evenkeel.control"
SESSION_KEY = pytest.StashKey[AuditSession]()
CONTROL_KEY = pytest.StashKey[Control]()
EXPECT_KEY = pytest.StashKey[Expect]()
COLLECTED_IDS_KEY = pytest.StashKey[set[str]]()
INTERRUPTION_KEY = pytest.StashKey[KeyboardInterrupt]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register Evenkeel's command-line options."""
    pytest_options.add_options(parser)


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers, and open the audit session unless tests are only collected.

    Raises:
        pytest.UsageError: An option is invalid, or the cluster is unreachable.
    """
    config.addinivalue_line("markers", "control(id, title, …): a claim that must hold (evenkeel.audit.control)")
    for layer in LAYERS.values():
        config.addinivalue_line("markers", f"layer_{layer}: a control of the {layer} layer")
    for severity in SEVERITIES:
        config.addinivalue_line("markers", f"severity_{severity}: a control of {severity} severity")
    for name in options.CONTROL_SETS:
        config.addinivalue_line("markers", f"set_{name}: a control of the {name} set")
    config.addinivalue_line("markers", "evaluated_last: a control about the run itself, run after all others")
    config.stash[COLLECTED_IDS_KEY] = set()
    if config.getoption("collectonly"):
        return
    try:
        get_session(config).open()
    except KeyboardInterrupt as interruption:
        config.stash[INTERRUPTION_KEY] = interruption


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Offer the fixtures of controls to other tests, now that those of all plugins are known."""
    fixture_names.register_short_names(session)


def pytest_report_header(config: pytest.Config) -> list[str]:
    """Name the kubeconfig, context and server, and say whether the run may disrupt them."""
    session = get_session(config)
    if session.choice is None:
        return []
    permission = pytest_options.usable_flag(config, "allow_disruption")
    access = "disruption allowed" if session.option("allow_disruption") else f"read-only without {permission}"
    return [printable(f"evenkeel: {session.choice.description} ({access})")]


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Re-raise an interruption that occurred while connecting, now that the recorder can write its report."""
    if INTERRUPTION_KEY in session.config.stash:
        raise session.config.stash[INTERRUPTION_KEY]


class BuiltInSuiteModule(pytest.Module):
    """A built-in suite file, imported independently of the project's import mode and package layout."""

    def _getobj(self) -> ModuleType:
        return suites.import_suite(self.path)


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    """Return a collector for a built-in suite file, or None for any other file."""
    if not module_path.is_relative_to(suites.SUITES_DIR):
        return None
    node_id = f"suites/{module_path.relative_to(suites.SUITES_DIR).as_posix()}"  # the same wherever pytest is started
    return BuiltInSuiteModule.from_parent(parent, path=module_path, nodeid=node_id)


def get_session(config: pytest.Config) -> AuditSession:
    """Return the audit session of the pytest run."""
    if SESSION_KEY not in config.stash:
        config.stash[SESSION_KEY] = AuditSession(config)
    return config.stash[SESSION_KEY]


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makeitem(collector: pytest.Module | pytest.Class, name: str, obj: object) -> object:
    """Collect a control so that it gets Evenkeel's fixtures, even if the project has others of the same names."""
    if not (isinstance(obj, FunctionType) and get_control(obj)):
        return None
    wrapper = fixture_names.with_full_names(obj)
    if wrapper is obj:
        return None
    setattr(collector.obj, name, wrapper)  # pytest looks the function up again when it runs
    return collector.ihook.pytest_pycollect_makeitem(collector=collector, name=name, obj=wrapper)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Attach its control to a test, and let `-k` match the control's id."""
    if control := get_control(getattr(item, "function", None)):
        item.stash[CONTROL_KEY] = control
        item.extra_keyword_matches.add(control.id)
        item.config.stash[COLLECTED_IDS_KEY].add(control.id)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(session: pytest.Session, config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the controls that the options select, and sort the tests into execution order.

    With `--controls`, only the matching controls run, and no other tests. A control outside the standard set runs only
    with `--complete`, or if `--controls` or `-k` names its id.

    Raises:
        pytest.UsageError: The selection or a waiver names an unknown control, there is nothing to audit, or the
            target is ambiguous.
    """
    audit = get_session(config)
    audit.check_target()  # all conftest files are loaded now
    collected_ids = config.stash[COLLECTED_IDS_KEY]  # `items` lacks those that -k or -m deselected
    if not session.testsfailed:  # a waived control may be in a file that could not be collected, which fails the run
        audit.check_waivers(collected_ids)
        _check_statements(audit.input.profile, collected_ids)
    expression = audit.option("controls")
    standard_only = not audit.option("complete")
    named = " ".join([expression, config.getoption("keyword"), *audit.named_controls])
    matches = _parse_selection(expression, collected_ids) if expression else None

    def is_selected(item: pytest.Item) -> bool:
        control = _item_control(item)
        if control is None:
            return matches is None and not audit.option("conformance")
        if audit.option("conformance"):
            return control.id in ha_core.BY_ID and (matches is None or matches(control))
        if control.set == "conformance":
            if selection.names_control(named, control.id):
                raise pytest.UsageError(f"{control.id} is a test of the HA core: add --conformance")
            return False
        if standard_only and control.set != "standard" and not selection.names_control(named, control.id):
            return False
        return matches is None or matches(control)

    selected = [item for item in items if is_selected(item)]
    if len(selected) < len(items):
        config.hook.pytest_deselected(items=[item for item in items if item not in selected])
    items[:] = sorted(selected, key=_execution_order)
    if any(_item_control(item) is not None for item in items) and not config.getoption("collectonly"):
        audit.check_source()


def _check_statements(profile: Profile, collected_ids: set[str]) -> None:
    try:
        check_statements(profile, list(filterfalse(catalogue.is_built_in, collected_ids)) if profile.statements else ())
    except ProfileError as error:
        raise pytest.UsageError(str(error)) from error


def _item_control(item: pytest.Item) -> Control | None:
    return item.stash.get(CONTROL_KEY, None)


def _time_limit(control: Control) -> AbstractContextManager[None]:
    """Return a context that interrupts a slow read-only control. Controls that run experiments have no limit."""
    if control.layer in list(LAYERS.values())[:READ_ONLY_LAYER_COUNT]:
        return limits.cpu_time_limit(limits.MAX_CONTROL_CPU_S, "evaluating the control took more than")
    return nullcontext()


def _execution_order(item: pytest.Item) -> tuple[int, int, int]:
    """Return a sort key: controls in catalogue order, and last those about the run itself.

    Other tests follow the read-only controls. The standard faults run from the smallest to the largest: a pod, a node,
    a control-plane node.
    """
    control = _item_control(item)
    last = int(item.get_closest_marker("evaluated_last") is not None)
    layers = list(LAYERS.values())
    if control is None or control.layer not in layers:
        return (last, READ_ONLY_LAYER_COUNT, 0)
    return (last, layers.index(control.layer), int(control.id.partition("-")[2]))


def _parse_selection(expression: str, collected_ids: set[str]) -> Callable[[Control], bool]:
    try:
        try:
            return selection.parse_selection(expression, collected_ids)
        except selection.SelectionError:
            # A control outside the collected directories selects nothing, but is not an error.
            return selection.parse_selection(expression, catalogue.all_controls())
    except selection.SelectionError as error:
        raise pytest.UsageError(str(error)) from error


@pytest.hookimpl(wrapper=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> Generator[None, object, object]:
    """Run a control, record its verdict, and translate the verdict into a pytest outcome."""
    control = _item_control(pyfuncitem)
    if control is None:
        return (yield)
    session = get_session(pyfuncitem.config)
    if session.input.loaded_snapshot is not None:
        session.input.loaded_snapshot.reset_kinds_read()
    started = time.perf_counter()
    error: BaseException | None = None
    try:
        with _time_limit(control):
            yield
    except (Exception, pytest.skip.Exception) as raised:
        error = raised
    except pytest.fail.Exception as raised:
        error = AssertionError(str(raised))
    outcome = verdict.compute_outcome(
        control,
        pyfuncitem.stash.get(EXPECT_KEY, None),
        error,
        snapshot=session.input.loaded_snapshot,
        waivers=session.input.waivers,
        classifier=session.classifier,
        narrowing=session.narrowing,
    )
    outcome.duration_s = time.perf_counter() - started
    _record(pyfuncitem, outcome)
    _raise_pytest_outcome(outcome, strict=session.option("strict_verdicts"))
    return True


def _record(item: pytest.Item, outcome: verdict.ControlOutcome) -> None:
    session = get_session(item.config)
    item.user_properties.append((CONTROL_PROPERTY, outcome.as_dict(session.ownership().of)))
    session.record(outcome)


def _raise_pytest_outcome(outcome: verdict.ControlOutcome, *, strict: bool) -> None:
    """Fail or skip the test according to the verdict, or re-raise the control's own error.

    `fail` fails the test with the findings and no traceback. Verdicts other than `pass` and `fail` skip it, except that
    `unknown` fails it if `strict` is set.
    """
    __tracebackhide__ = True
    if outcome.error is not None:
        raise outcome.error
    if outcome.verdict == "fail":
        pytest.fail(verdict.format_findings(outcome), pytrace=False)
    if outcome.verdict == "unknown" and strict:
        pytest.fail(
            f"the verdict of {outcome.control.id} is unknown, "
            f"which --strict-verdicts counts as a failure: {outcome.reason}",
            pytrace=False,
        )
    if outcome.verdict != "pass":
        pytest.skip(f"{outcome.verdict}: {outcome.reason}")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip a control, before its fixtures run, if it needs a live cluster or all namespaces and the run lacks them."""
    control = _item_control(item)
    session = get_session(item.config)
    if control is None:
        return
    if control.live and not session.input.live:
        outcome = verdict.compute_outcome(control, None, NoCluster("needs a live cluster"))
    elif control.cluster_wide and session.input.namespace:
        outcome = verdict.compute_outcome(control, None, Unreadable(NEEDS_CLUSTER, ReasonCode.NEEDS_CLUSTER))
    else:
        return
    _record(item, outcome)
    _raise_pytest_outcome(outcome, strict=session.option("strict_verdicts"))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """Record the verdict `unknown`, with the error, for a control whose fixtures failed."""
    control = _item_control(item)
    error = call.excinfo.value if call.excinfo is not None else None
    recorded = any(name == CONTROL_PROPERTY for name, _ in item.user_properties)
    if control is not None and error is not None and call.when == "setup" and not recorded:
        # An AssertionError would count as a finding of the control, so one from a fixture is converted.
        setup_error = RuntimeError(str(error)) if isinstance(error, AssertionError) else error
        _record(item, verdict.compute_outcome(control, None, setup_error))


@pytest.hookimpl(trylast=True)  # errors belong at the end of the output
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Print an error line for each input that could not be read."""
    for problem in get_session(config).input.new_problems():
        terminalreporter.write_line(printable(f"ERROR: {problem}"), red=True)


# Fixtures ------------------------------------------------------------------------------------------------------------


@control_fixture("session")
def snapshot(pytestconfig: pytest.Config) -> Snapshot:
    """The snapshot that all controls of the run check."""
    return get_session(pytestconfig).snapshot()


@control_fixture("session")
def profile(pytestconfig: pytest.Config) -> Profile:
    """The profile of the run, with its thresholds and scope."""
    return get_session(pytestconfig).input.profile


@control_fixture("session")
def waivers(pytestconfig: pytest.Config) -> Waivers:
    """The waivers of this run."""
    return get_session(pytestconfig).input.waivers


@control_fixture("session")
def policy_scope(pytestconfig: pytest.Config) -> PolicyScope:
    """What the selectors of the policy are compared with."""
    return get_session(pytestconfig).input.policy_scope()


@control_fixture("session")
def cluster(pytestconfig: pytest.Config) -> Cluster:
    """The cluster, for tests that change it. Skips where only manifests or a snapshot were given."""
    connected = get_session(pytestconfig).input.cluster
    if connected is None:
        pytest.skip("needs a cluster: --cluster=lab or --kubeconfig FILE")
    return connected


@control_fixture("function")
def expect(request: pytest.FixtureRequest) -> Expect:
    """The collector for the findings of one control."""
    collector = Expect()
    if control := _item_control(request.node):
        session = get_session(request.config)
        collector = Expect(lambda finding: session.input.waivers.accept(control.id, finding, counts=True))
    request.node.stash[EXPECT_KEY] = collector  # it may be requested while the control runs
    return collector


def _view_fixture(name: str, view_class: type[View]) -> Any:
    def create_view(snapshot: Snapshot, profile: Profile) -> View:
        return view_class(snapshot, profile)

    create_view.__doc__ = view_class.__doc__
    return control_fixture("session", name)(create_view)


for _name, _view_class in VIEW_FIXTURES.items():
    globals()[f"fixture_{_name}"] = _view_fixture(_name, _view_class)
