"""A pytest plugin that treats the parameters of the user's tests as free text, in their names and their failures."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Generator, Mapping
from enum import Enum
from functools import partial
from numbers import Number
from traceback import format_exception_only
from warnings import WarningMessage

import pytest

from evenkeel.base.confidentiality import free_text
from evenkeel.base.confidentiality.redact import HIDDEN
from evenkeel.report import failed_tests

_OUTPUT = ("Captured std", "Captured log")


def register(config: pytest.Config) -> None:
    """Register the plugin, once."""
    if not config.pluginmanager.has_plugin(__name__):
        config.pluginmanager.register(_PrivateParameters(), __name__)


class _PrivateParameters:
    def __init__(self) -> None:
        self._positions: Counter[str] = Counter()  # by argument, in the test that is being collected
        self._private: set[str] = set()  # the ids of the tests that have run with such parameters

    @pytest.hookimpl(wrapper=True)
    def pytest_generate_tests(self, metafunc: pytest.Metafunc) -> Generator[None, object, object]:
        self._positions.clear()
        vars(metafunc)["parametrize"] = partial(_parametrize, metafunc.parametrize)
        return (yield)

    @pytest.hookimpl(trylast=True)
    def pytest_make_parametrize_id(self, val: object, argname: str) -> str | None:
        """Name a text by its argument and position, as pytest names an object, unless the user gave it an id.

        Unlike a digest, that name reveals nothing, and stays the same when a password or an address changes.
        """
        position = self._positions[argname]
        self._positions[argname] += 1
        return f"{argname}{position}" if isinstance(val, str | bytes | re.Pattern) and _may_be_secret(val) else None

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Move the traceback and the output of a test to the private file, because they can repeat its parameters."""
        report = yield
        parameters = item.callspec.params if hasattr(item, "callspec") else {}
        if free_text.is_quoted() or failed_tests.is_built_in(item) or not _may_be_secret(parameters):
            return report
        self._private.add(item.nodeid)
        report.sections = [
            (title, free_text.keep(text, f"{title} of {item.name}") if title.startswith(_OUTPUT) else text)
            for title, text in report.sections
        ]
        if call.excinfo is None:
            return report
        if isinstance(call.excinfo.value, pytest.xfail.Exception):
            report.wasxfail = free_text.keep(str(call.excinfo.value), f"Why {item.name} was expected to fail")
        if report.skipped and isinstance(report.longrepr, tuple):
            file, line, reason = report.longrepr
            report.longrepr = (file, line, free_text.keep(reason, f"Why {item.name} was skipped"))
        elif not failed_tests.is_from_evenkeel(call.excinfo.value):
            cause, _ = failed_tests.describe_error(call.excinfo.value, item.path)
            where = free_text.keep(report.longreprtext, f"Traceback of {item.name}")
            report.longrepr = f"{cause}\nThe traceback shows the test's parameters: {where}"
        else:
            report.longrepr = "".join(format_exception_only(call.excinfo.value)).rstrip()
        return report

    @pytest.hookimpl(tryfirst=True)
    def pytest_warning_recorded(self, warning_message: WarningMessage, nodeid: str) -> None:
        if nodeid in self._private:
            warning_message.message = free_text.keep(str(warning_message.message), f"A warning of {nodeid}")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """The values that name a subtest are parameters too. pytest has already turned them into text."""
        if isinstance(report, pytest.SubtestReport) and not free_text.is_quoted():
            values = {name: value if value.isdigit() else HIDDEN for name, value in report.context.kwargs.items()}
            message = report.context.msg and (HIDDEN if report.nodeid in self._private else report.context.msg)
            object.__setattr__(report.context, "kwargs", values)  # it is frozen
            object.__setattr__(report.context, "msg", message)


def _parametrize(parametrize: Callable[..., None], *arguments: object, **options: object) -> None:
    """Drop each id that a function such as `str` makes by repeating a text of the parameter."""
    if callable(make_id := options.get("ids")):

        def private_id(value: object) -> object:
            made = make_id(value)
            repeats = str(made) in (str(value), repr(value)) or (isinstance(value, str) and value in str(made))
            return None if repeats and _may_be_secret(value) else made

        options["ids"] = private_id
    parametrize(*arguments, **options)


def _may_be_secret(value: object) -> bool:
    if isinstance(value, Mapping):
        return any(map(_may_be_secret, value.values()))
    if isinstance(value, list | tuple):
        return any(map(_may_be_secret, value))
    return not (value is None or isinstance(value, Number | Enum))
