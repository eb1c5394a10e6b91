"""Addresses that a user gives may hold a user's password and a token. No file that a run leaves may repeat them."""

from __future__ import annotations

import gzip
from pathlib import Path

import msgspec

from evenkeel.chaos.settings import Settings
from evenkeel.cli.auditing import audit
from evenkeel.confidentiality import redact
from evenkeel.load import runner
from tests.load.conftest import service, settings, simulated  # noqa: F401 - fixtures
from tests.load.simulated import SimulatedCluster
from tests.load.test_a_service_of_the_users import SCALERS, own, scaler  # noqa: F401 - a fixture
from tests.prober.local_server import LocalServer
from tests.prometheus.server import serving

PASSWORD, TOKEN = "Zq4tR9wLm2", "Hb7yN3kXs8"
MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings, namespace: shop}\n"


def found_in(folder: Path) -> list[str]:
    """The files that hold either, also compressed ones."""
    found = []
    for path in folder.rglob("*"):
        if path.is_file():
            content = path.read_bytes()
            content += gzip.decompress(content) if content[:2] == b"\x1f\x8b" else b""
            if PASSWORD.encode() in content or TOKEN.encode() in content:
                found.append(str(path.relative_to(folder)))
    return found


def test_of_a_loaded_service_that_fails(
    simulated: SimulatedCluster,  # noqa: F811
    own: Settings,  # noqa: F811
    service: LocalServer,  # noqa: F811
    tmp_path: Path,
) -> None:
    simulated.objects[SCALERS] = {"items": [scaler("web")]}
    simulated.objects[f"{SCALERS}/growing"] = scaler("web")
    service.mood = "bad"  # errors name the address that was asked
    host = own.app_url.replace("://", f"://someone:{PASSWORD}@")
    given = msgspec.structs.replace(own, app_url=host, load_path=f"/?token={TOKEN}")
    result = runner.run("ELA-01", given, "own")
    (tmp_path / "run.json").write_bytes(msgspec.json.encode(result))
    assert any(tmp_path.rglob("*.jsonl")), "traffic was made and recorded"
    assert found_in(tmp_path) == []


def test_of_a_prometheus_that_an_audit_asks(tmp_path: Path) -> None:
    """The address is one of the values of the profile, which the report shows."""
    (tmp_path / "settings.yaml").write_text(MANIFEST)
    options = [f"--manifests={tmp_path / 'settings.yaml'}", "--controls=APP-35"]
    with serving() as prometheus:
        prometheus.answers["time()"] = [0, "1"]
        address = prometheus.url.replace("://", f"://someone:{PASSWORD}@") + f"/?token={TOKEN}"
        done = audit([*options, f"--prometheus-url={address}"], tmp_path / "run")
    assert done.exit_code == 0
    assert (tmp_path / "run" / "report.html").is_file()
    assert found_in(tmp_path) == []


def test_a_password_with_an_unescaped_slash_is_not_taken_for_a_port_and_a_path() -> None:
    assert redact.address("http://bob:12/secret@127.0.0.1:1") == redact.HIDDEN
