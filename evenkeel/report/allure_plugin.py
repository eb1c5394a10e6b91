"""Completes the results that allure-pytest writes for `pytest --alluredir` with what Evenkeel knows about each test.

allure-pytest alone names a result after its test function and takes its status from pytest. Here a control gets its id,
title, labels and verdict, and every experiment that a test ran becomes a step with its timeline attached. The content
comes from `evenkeel.report.allure`, so that both kinds of Allure results say the same.
"""

from __future__ import annotations

import re
import uuid
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path
from typing import Any

import allure_commons
import msgspec
import pytest
from allure_commons.model2 import Attachment, Label, Link, Status, StatusDetails
from allure_commons.utils import md5

from evenkeel.base.confidentiality import free_text, private_files, redact
from evenkeel.base.result.model import Control, Experiment, Load, State, Summary
from evenkeel.report import allure, failed_tests, overwriting, timeline, wording
from evenkeel.report.recorder import MEASUREMENT_PROPERTIES, Recorder

_URL = re.compile(r"https?://[^\s;,()<>]*[^\s;,()<>.]")
_REPLACED_LABELS = ("parentSuite", "subSuite")  # allure-pytest derives them from the test's module


class AllureResults:
    """A plugin of both pytest and allure-python-commons that edits each result just before it is written."""

    def __init__(self, config: pytest.Config, recorder: Recorder) -> None:
        self._config = config
        self._recorder = recorder
        self._directory = Path(config.getoption("allure_report_dir")).absolute()
        self._item: pytest.Item | None = None
        self._cause = ""  # what may be shown of that test's first exception
        self._uncollected = list(recorder.failures.values())  # no test has run yet

    def register(self) -> None:
        """Register the hooks for the rest of the pytest session."""
        # Captured logs and output are not redacted, so allure-pytest must not attach them.
        self._config.option.attach_capture = False
        if self._config.getoption("evenkeel_new_alluredir", default=False):
            with suppress(OSError):  # a mounted directory may belong to another user
                self._directory.chmod(private_files.DIRECTORY_MODE)
        self._config.pluginmanager.register(self)
        allure_commons.plugin_manager.register(self)
        self._config.add_cleanup(lambda: allure_commons.plugin_manager.unregister(self))

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        """Remember the test that runs. It is kept afterwards: an interrupted test's result is written later."""
        self._item, self._cause = item, ""
        return (yield)

    def pytest_runtest_makereport(self, item: pytest.Item, call: pytest.CallInfo[None]) -> None:
        """Describe the test's first exception."""
        if call.excinfo is not None and not self._cause:
            self._cause = failed_tests.describe_error(call.excinfo.value, item.path)[0]

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        """Write the environment, the categories, and the collection errors, which allure-pytest leaves out."""
        self._recorder.assemble()
        state = State.INTERRUPTED if exitstatus == pytest.ExitCode.INTERRUPTED else State.FINISHED
        uncollected = msgspec.structs.replace(
            self._recorder.run,
            controls=self._uncollected,
            experiments=[],
            loads=[],
            plan=None,
            passed_tests=[],
            skipped_tests={},
            state=state,
            summary=Summary(),
        )
        for name, content in allure.render(uncollected).items():
            file = self._directory / name
            signature = next(output.signature for output in overwriting.ALLURE if file.match(Path(output.name).name))
            with suppress(FileExistsError):  # a team may bring its own categories and environment
                signature.write(file, content)

    @allure_commons.hookimpl(tryfirst=True)  # type: ignore[untyped-decorator]
    def report_result(self, result: Any) -> None:
        """Add the control and the experiments of the current test to its result."""
        if self._item is None:
            return
        self._recorder.assemble()
        _redact_failure(result, self._cause)
        if hasattr(self._item, "callspec"):  # its parameters are free text, and allure-pytest hashes them into the id
            result.parameters = [each for each in result.parameters if each.name not in self._item.callspec.params]
            result.historyId = md5(failed_tests.name_of(self._item))
        if control := self._recorder.controls.get(failed_tests.name_of(self._item)):
            self._describe_control(result, control, self._item)
        for name, value in self._item.user_properties:
            if name in MEASUREMENT_PROPERTIES:
                with suppress(msgspec.ValidationError):  # the recorder reports it
                    result.steps.append(self._step(msgspec.convert(value, MEASUREMENT_PROPERTIES[name])))
        # Names from a cluster may hold characters that can't be encoded.
        _make_printable(result)

    @allure_commons.hookimpl(tryfirst=True)  # type: ignore[untyped-decorator]
    def report_container(self, container: Any) -> None:
        """Redact the errors of fixtures."""
        for fixture in (*container.befores, *container.afters):
            _redact_failure(fixture)

    def _describe_control(self, result: Any, control: Control, item: pytest.Item) -> None:
        """Give allure-pytest's `result` the name, description, labels, links and status of the control."""
        described = allure.control_result(self._recorder.run, control)
        result.name = described.name
        result.description = described.description
        result.descriptionHtml = None
        replaced = {*_REPLACED_LABELS, *(label.name for label in described.labels)} - {"tag"}
        result.labels = [*described.labels, *(label for label in result.labels if label.name not in replaced)]
        result.labels.append(Label("subSuite", control.layer))
        result.links += self._source_links(control, item)
        # If the test or a fixture raised an error, keep pytest's status unless the control's verdict is a failure.
        if failed_tests.name_of(item) not in self._recorder.failures or described.status == Status.FAILED:
            result.status = described.status
            result.statusDetails = described.statusDetails

    def _source_links(self, control: Control, item: pytest.Item) -> list[Any]:
        """Return links to the URLs in the control's `source`, and to its code if a link pattern `source` is given."""
        links = [Link("link", url, url) for url in _URL.findall(control.source)]
        if pattern := dict(self._config.getoption("allure_link_pattern")).get("source"):
            path = item.nodeid.partition("::")[0]
            links.append(Link("source", pattern.format(path), path))
        return links

    def _step(self, measurement: Experiment | Load) -> Any:
        step = allure.measurement_step(measurement)
        if isinstance(measurement, Experiment):
            run = msgspec.structs.replace(self._recorder.run, experiments=[measurement])
            for picture in timeline.render(run).values():
                step.attachments.append(_attach("Timeline", picture, "svg", "image/svg+xml"))
            for title, text in measurement.attachments.items():
                step.attachments.append(_attach(title, text.encode(errors="replace"), "txt", "text/plain"))
        return step


def _attach(name: str, body: bytes, extension: str, media_type: str) -> Any:
    file_name = f"{uuid.uuid4()}-attachment.{extension}"
    allure_commons.plugin_manager.hook.report_attached_data(body=body, file_name=file_name)
    return Attachment(name=name, source=file_name, type=media_type)


def _redact_failure(result: Any, cause: str = "") -> None:
    """Drop the tracebacks of a result and its steps, and leave of their messages what may be shown, or `cause`."""
    if result.statusDetails is not None:
        message = result.statusDetails.message or ""
        shown = message if free_text.is_quoted() else cause or free_text.quote(message, str(result.name))
        result.statusDetails = StatusDetails(message=redact.message(shown))
    for step in result.steps:
        _redact_failure(step)


def _make_printable(result: Any) -> None:
    result.name = wording.printable(result.name)
    if details := result.statusDetails:
        details.message = wording.printable(details.message or "")
        details.trace = wording.printable(details.trace or "")
    for label in getattr(result, "labels", ()):
        label.value = wording.printable(str(label.value))
    for step in result.steps:
        _make_printable(step)
