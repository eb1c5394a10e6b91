"""A password or token in a user-supplied URL must not appear in any file that a run writes."""

from __future__ import annotations

import gzip
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.confidentiality import redact
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import runner
from evenkeel.cli.suite_runner import audit
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.load.conftest import service, settings, simulated  # noqa: F401 - fixtures
from tests.chaos.load.simulated import SimulatedCluster
from tests.chaos.load.test_existing_service import HPA_PATH, existing_service_settings, hpa  # noqa: F401 - a fixture
from tests.prometheus.server import serving
from tests.run_files import content_of

pytestmark = pytest.mark.integration


PASSWORD, TOKEN = "Zq4tR9wLm2", "Hb7yN3kXs8"
MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings, namespace: shop}\n"


def files_with_credentials(folder: Path) -> list[str]:
    """Return the files in `folder` that contain the password or the token, including gzip files."""
    files = []
    for path in folder.rglob("*"):
        if path.is_file():
            content = content_of(path)
            content += gzip.decompress(content) if content[:2] == b"\x1f\x8b" else b""
            if PASSWORD.encode() in content or TOKEN.encode() in content:
                files.append(str(path.relative_to(folder)))
    return files


def test_credentials_in_the_load_test_url_are_in_no_file(
    simulated: SimulatedCluster,  # noqa: F811
    existing_service_settings: Settings,  # noqa: F811
    service: LocalServer,  # noqa: F811
    tmp_path: Path,
) -> None:
    simulated.objects[HPA_PATH] = {"items": [hpa("web")]}
    simulated.objects[f"{HPA_PATH}/growing"] = hpa("web")
    service.mode = "bad"  # error messages contain the requested URL
    host = existing_service_settings.app_url.replace("://", f"://someone:{PASSWORD}@")
    with_credentials = msgspec.structs.replace(existing_service_settings, app_url=f"{host}/?token={TOKEN}")
    result = runner.run("ELA-01", with_credentials, "own")
    (tmp_path / "run.json").write_bytes(msgspec.json.encode(result))
    assert result.series[0].errors, "traffic was made and recorded"
    assert files_with_credentials(tmp_path) == []


def test_credentials_in_the_prometheus_url_are_in_no_file(tmp_path: Path) -> None:
    """The URL is a profile value, and the report shows the profile."""
    (tmp_path / "settings.yaml").write_text(MANIFEST)
    options = [f"--manifests={tmp_path / 'settings.yaml'}", "--controls=APP-35"]
    with serving() as prometheus:
        prometheus.results["time()"] = [0, "1"]
        address = prometheus.url.replace("://", f"://someone:{PASSWORD}@") + f"/?token={TOKEN}"
        result = audit([*options, f"--prometheus-url={address}"], tmp_path / "run")
    assert result.exit_code == 5, "there is no workload"
    assert (tmp_path / "run" / "report.html").is_file()
    assert files_with_credentials(tmp_path) == []


def test_password_with_an_unescaped_slash_is_not_parsed_as_port_and_path() -> None:
    assert redact.address("http://bob:12/secret@127.0.0.1:1") == redact.HIDDEN
