"""The hooks and the fixture of a night."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial

import pytest
from msgspec.structs import replace

from evenkeel.audit import catalogue, selection, suites
from evenkeel.audit.control import LAYERS, Control
from evenkeel.audit.part import InNamespaces
from evenkeel.audit.plugin import CONTROL_KEY, get_session
from evenkeel.audit.pytest_options import is_given
from evenkeel.base import progress
from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.model import Run, Verdict
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.verdict import EXIT_NOTHING_EVALUATED, merge
from evenkeel.base.wording import one_line
from evenkeel.chaos.context.night import Night
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import UsageError
from evenkeel.chaos.plugin import RESERVATION_KEY, settings_from_options
from evenkeel.chaos.prove.plan.next_step import STOPPED
from evenkeel.chaos.prove.plan.scope import Scope, within_rights
from evenkeel.chaos.safety import interrupt
from evenkeel.cli import exit_text
from evenkeel.cli.custom_suites import CustomSuitesCheck
from evenkeel.cli.output import print_stderr, wrap_to_terminal
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.night import gaps
from evenkeel.night.planned_faults import Case, PlannedFaults
from evenkeel.report import failed_tests, recorder, results, runs
from evenkeel.report.stash import PLAN_KEY

AUTOSCALER_CONTROL = "ELA-13"
FIXTURE = "evenkeel_planned_test"
_WITHOUT_TESTS = ("collectonly", "setuponly")
_READ_ONLY, _LOAD, _PLANNED, _OWN_TESTS, _LAST = range(5)
_NO_FAULT = "no service has a test of the chosen scenarios; choose others"


class NightRun:
    """Raises `pytest.UsageError` if the night's namespaces can't be tested, or the reports can't be written."""

    def __init__(self, config: pytest.Config, night: Night) -> None:
        self._config = config
        self._night = night
        self._audit = audit = get_session(config)
        self._drives_autoscalers = False
        self._has_skipped_tests = False
        self._tests: defaultdict[Case, list[results.TestResult]] | None = None  # once the planned faults have ended
        self._deselected: dict[str, pytest.Item] = {}
        self._has_paths = bool(config.getoption("evenkeel", False) and config.getoption("file_or_dir"))
        audit.named_controls = [AUTOSCALER_CONTROL]
        if not (is_given(config, "--lfnf") or is_given(config, "--last-failed-no-failures")):
            config.option.last_failed_no_failures = "none"  # and not every fault
        if config.getoption("evenkeel", False) and not self._has_paths:
            config.pluginmanager.register(CustomSuitesCheck(night.tests))
        try:
            if not (audit.option("run_dir") or any(config.getoption(name, False) for name in _WITHOUT_TESTS)):
                config.option.evenkeel_run_dir = str(runs.new_run_directory())
            self._faults = PlannedFaults(night, self._connect())
        except (ClusterError, UsageError, ValueError, OSError) as error:
            raise pytest.UsageError(one_line(str(error))) from error
        audit.input.profile = audit.input.profile.for_namespace(*night.namespaces)
        audit.covers_platform = audit.input.profile.night.cluster_controls
        apps = [each.app.argument for each in self._faults.application.services.values() if not each.unsupported_reason]
        if len(apps) == 1 and not audit.names_application:
            config.option.evenkeel_app = apps[0]
        config.stash[RESERVATION_KEY] = self._faults.widest_settings(has_own_tests=self._has_paths or bool(night.tests))
        config.add_cleanup(self._faults.clean_up)
        config.stash[PLAN_KEY] = self._add_plan

    def _connect(self) -> Settings:
        """Read as much of the cluster as the account may, so that the parts of a night add up to the whole."""
        audit, (first, *others) = self._audit, self._night.namespaces
        if audit.input.cluster is None:  # the tests are only collected
            audit.open()
        assert audit.input.cluster is not None
        settings = replace(settings_from_options(audit.input.cluster, self._config), namespace="")
        reads_all = not within_rights(settings, Scope(service=f"{first}/")).namespace
        if not reads_all and others:
            raise UsageError("this account can't read the whole cluster; run one part for each namespace, with -n NAME")
        if not reads_all:
            self._config.option.evenkeel_namespace = first
        if audit.input.namespace != ("" if reads_all else first):
            audit.open(reads_all=reads_all)
        return settings_from_options(audit.input.cluster, self._config)

    def pytest_generate_tests(self, metafunc: pytest.Metafunc) -> None:
        if FIXTURE in metafunc.fixturenames:
            metafunc.parametrize(FIXTURE, self._faults.cases, indirect=True, ids=list(map(str, self._faults.cases)))

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> Generator[None]:
        """Keep the controls of a night. The load tests precede the planned faults, and the user's tests follow them."""
        self._deselected = {failed_tests.name_of(item): item for item in filter(self._is_required, items)}
        yield
        self._config.hook.pytest_deselected(items=[item for item in items if not self._belongs(item)])
        items[:] = sorted(filter(self._belongs, items), key=_stage)

    def _is_required(self, item: pytest.Item) -> bool:
        control = item.stash.get(CONTROL_KEY, None)
        return self._belongs(item) and (not control or control.set == "standard" or control.id == AUTOSCALER_CONTROL)

    def _belongs(self, item: pytest.Item) -> bool:
        control = item.stash.get(CONTROL_KEY, None)
        if control is None or not catalogue.is_built_in(control.id):
            return True
        if control.layer in suites.DISRUPTIVE_SUITES:
            return control.id == AUTOSCALER_CONTROL
        is_out_of_reach = control.layer == LAYERS["SYS"] or (control.cluster_wide and self._audit.input.namespace)
        return not is_out_of_reach or self._asks_for_platform(control)

    def _asks_for_platform(self, control: Control) -> bool:
        return self._audit.covers_platform or selection.names_control(self._config.getoption("keyword"), control.id)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        for item in session.items:
            self._deselected.pop(failed_tests.name_of(item), None)
        self._faults.choose([case for item in session.items if (case := _case(item))])
        controls = (item.stash[CONTROL_KEY].id for item in session.items if CONTROL_KEY in item.stash)
        self._drives_autoscalers = AUTOSCALER_CONTROL in controls
        if writes := self._faults.writes(drives_autoscalers=self._drives_autoscalers):
            with self._on_terminal():
                print_stderr(wrap_to_terminal(writes, hanging=3))

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        """A control about the whole cluster counts only the night's objects. No fault follows a stop condition."""
        control = item.stash.get(CONTROL_KEY, None)
        is_wide = control and control.cluster_wide and catalogue.is_built_in(control.id)
        is_narrowed = control and is_wide and not self._asks_for_platform(control)
        self._audit.narrowing = InNamespaces(self._night.namespaces) if is_narrowed else None
        if _stage(item) == _OWN_TESTS and self._is_stopped():
            self._has_skipped_tests = True
            pytest.skip(STOPPED)

    def _is_stopped(self) -> bool:
        run = self._recorder.run
        loads = (load.reason_code is ReasonCode.STOPPED for load in run.loads)
        return any(loads) or any(fault.stop_reason for fault in run.experiments)

    @property
    def _recorder(self) -> recorder.Recorder:
        recorded = recorder.get_recorder(self._config)
        assert recorded is not None
        return recorded

    @pytest.fixture(name=FIXTURE)
    def planned_test(self, request: pytest.FixtureRequest, evenkeel_disruption: Settings) -> Callable[[], None]:
        """A function that passes, fails or skips with the result of one planned test."""
        return partial(self._report, request.node, request.param)

    def _report(self, item: pytest.Item, case: Case) -> None:
        __tracebackhide__ = True
        if self._tests is None:
            self._tests = defaultdict(list)
            self._run_faults()
            for test in results.beside_controls(self._recorder.run):
                if test.kind in (results.TestKind.PLANNED, results.TestKind.WEAKNESS):
                    self._tests[self._faults.case_of(test.planned)].append(test)
        own = self._tests[case]
        verdict = merge(test.verdict for test in own)
        message = "\n".join(f"{test.name}: {test.message}" for test in own if test.verdict is verdict)
        if verdict is Verdict.FAIL:
            item.user_properties.append(recorder.PLANNED_FAILURE)
            pytest.fail(message, pytrace=False)
        if verdict is not Verdict.PASS:
            pytest.skip(f"{verdict}: {message or 'the run found nothing of this kind to test'}")

    def _run_faults(self) -> None:
        def save() -> None:
            self._recorder.save()
            self._recorder.writer.render()

        if self._is_stopped():
            self._faults.leave_out(STOPPED)
            save()
            return
        with self._on_terminal():
            if self._faults.run(save).is_interrupted:
                raise KeyboardInterrupt(interrupt.MESSAGE)

    @contextmanager
    def _on_terminal(self) -> Iterator[None]:
        capture = self._config.pluginmanager.get_plugin("capturemanager")
        with (
            capture.global_and_fixture_disabled() if capture else nullcontext(),
            nullcontext() if progress.is_shown() else progress.reporting_to(_show_progress),
        ):
            print_stderr("")
            yield

    def _add_plan(self, run: Run) -> None:
        night, profile, snapshot = self._night, self._audit.input.profile, self._audit.input.loaded_snapshot
        is_part = not night.is_installed and not set(profile.night.namespaces) <= set(night.namespaces)
        namespace = night.namespaces[0] if is_part else run.cluster.namespace
        covered = () if self._has_paths else tuple(night.namespaces)
        run.cluster = replace(run.cluster, night=covered, namespace=namespace)
        run.deselected_tests = list(self._deselected)
        shown = self._faults.results
        planned = shown.plan if shown else PlanResult()
        found = [f"some of your tests did not run: {STOPPED}"] if self._has_skipped_tests else []
        if shown:
            audited = None if night.is_installed else run.matrix
            shown.add_to(run, run.experiments)
            run.matrix = _with_observed_calls(audited, shown.matrix) if audited else run.matrix
            found += gaps.unjudged_objectives(profile.objectives, run.experiments)
            found += [] if planned.tested or planned.untested else [_NO_FAULT]
        notes = [*gaps.shortened_windows(run.loads), *gaps.excused_objectives(run.experiments)]
        if self._drives_autoscalers and snapshot is not None:
            scaled = (
                each for each in all_workloads(snapshot) if each.autoscaler and each.namespace in night.namespaces
            )
            names = [*night.autoscaled, *(f"{each.namespace}/{each.name}" for each in scaled)]
            found += gaps.undriven_autoscalers(names, run.loads, profile)
        run.loads = [load for load in run.loads if load.verdict is not Verdict.NOT_APPLICABLE]
        run.plan = replace(planned, gaps=found, notes=[*planned.notes, *notes]) if shown or found or notes else None

    @pytest.hookimpl(trylast=True)
    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        recorded = recorder.get_recorder(self._config)
        if recorded is not None and recorded.run.summary.exit_code == EXIT_NOTHING_EVALUATED:
            terminalreporter.write_line(exit_text.next_step(recorded.run))


def _with_observed_calls(audited: Matrix, planned: Matrix | None) -> Matrix:
    calls = {row.name: row.depends_on for row in planned.rows} if planned else {}
    return replace(audited, rows=[replace(row, depends_on=calls.get(row.name, row.depends_on)) for row in audited.rows])


def _stage(item: pytest.Item) -> int:
    control = item.stash.get(CONTROL_KEY, None)
    if control is None:
        return _PLANNED if _case(item) else _OWN_TESTS
    if control.last:
        return _LAST
    if control.layer in suites.DISRUPTIVE_SUITES:
        return _LOAD if failed_tests.is_built_in(item) else _OWN_TESTS
    return _READ_ONLY


def _case(item: pytest.Item) -> Case | None:
    case: Case | None = item.callspec.params.get(FIXTURE) if hasattr(item, "callspec") else None
    return case


def _show_progress(line: str) -> None:
    print_stderr(wrap_to_terminal(line, hanging=6))
