"""The sample store has its three weaknesses in release 1, none in release 2, and its manifests show none of them."""

from __future__ import annotations

import importlib.util
import socket
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from types import ModuleType

import pytest

from evenkeel.base import profile
from evenkeel.lab.systems import store
from evenkeel.lab.systems.catalogue import find
from tests.model.dependencies.objects import edges


@pytest.fixture
def program(monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    for file in store.PROGRAMS:
        monkeypatch.syspath_prepend(file.parent)
    spec = importlib.util.spec_from_file_location("store_program", store.PROGRAMS[0])
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    monkeypatch.setattr(module, "OPTIONAL_TIMEOUT_S", 0.05)
    return module


@pytest.fixture
def dependency(program: ModuleType, monkeypatch: pytest.MonkeyPatch) -> Iterator[socket.socket]:
    """A listening socket at the address of every dependency. It responds only if the test does."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        for name in ("CATALOG", "RECOMMENDATIONS", "PAYMENTS", "SESSIONS"):
            monkeypatch.setenv(f"{name}_URL", f"http://{address}")
        monkeypatch.setattr(program, "TAX_ADDRESS", address)
        yield listener


def respond_once_per_connection(listener: socket.socket) -> None:
    with suppress(OSError):
        for _ in range(2):
            with listener.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")


def test_checkout_fails_without_tax_until_it_is_fixed(program: ModuleType, dependency: socket.socket) -> None:
    dependency.close()
    with pytest.raises(program.web.UnavailableError):
        program.calls("checkout", fixed=False)["tax"]()
    assert program.calls("checkout", fixed=True)["tax"]() == {"degraded": True}


def test_frontend_hangs_with_recommendations_until_it_is_fixed(program: ModuleType, dependency: socket.socket) -> None:
    with ThreadPoolExecutor() as pool:
        weak, fixed = (
            pool.submit(program.calls("frontend", fixed=is_fixed)["recommendations"]) for is_fixed in (False, True)
        )
        try:
            assert fixed.result(timeout=5) == {"degraded": True}
            assert wait([weak], timeout=0.3).not_done
        finally:
            dependency.close()


@pytest.mark.parametrize("fixed", [False, True])
def test_cart_reconnects_only_when_it_is_fixed(program: ModuleType, dependency: socket.socket, fixed: bool) -> None:
    threading.Thread(target=respond_once_per_connection, args=(dependency,), daemon=True).start()
    call = program.calls("cart", fixed=fixed)["sessions"]
    outcomes = []
    for _ in range(3):
        try:
            outcomes.append(call() == {})
        except program.web.UnavailableError:
            outcomes.append(False)
    assert outcomes == [True, False, fixed]


@pytest.mark.parametrize("name", ["store", "store-fixed"])
def test_manifests_show_no_dependency_on_tax(name: str) -> None:
    assert edges(*find(name).objects()) == {
        "frontend -> catalog inferred",
        "frontend -> recommendations inferred",
        "checkout -> catalog inferred",
        "checkout -> payments inferred",
        "cart -> sessions inferred",
        "cart -> recommendations inferred",
    }


def test_profile_has_a_probe_for_each_service() -> None:
    services = {f"store/{item['metadata']['name']}" for item in find("store").objects() if item["kind"] == "Service"}
    assert len(services) == 8
    assert profile.load(policy=store.POLICY).probes.keys() == services
