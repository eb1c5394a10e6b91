"""Anyone can verify an evidence bundle, and every modification of it is detected."""

from __future__ import annotations

import io
import subprocess
import zipfile
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import RequestResult, Verdict
from evenkeel.cli.report import app
from evenkeel.report.evidence import bundle, rows
from tests.report.history.synthetic_runs import nightly_run, replica_control, write_runs

CART = "Deployment shop/cart"
FAILING = replica_control(Verdict.FAIL, CART)
PASSING = replica_control(Verdict.PASS)
RUNS = [
    nightly_run(0, controls=[FAILING]),
    nightly_run(1, controls=[FAILING]),
    nightly_run(2, controls=[PASSING], takeovers=[3.0]),
]


@pytest.fixture(scope="module")
def key(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("key") / "id"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "ann", "-f", file], check=True)
    kind, public, _ = file.with_suffix(".pub").read_text().split()
    file.with_name("signers").write_text(f"ann@example.org {kind} {public}\n")
    return file


@pytest.fixture
def bundle_file(tmp_path: Path, key: Path) -> Path:
    write_runs(tmp_path, RUNS)
    samples = tmp_path / RUNS[2].id / "api.samples"
    samples.write_bytes(b"raw")
    folders = [str(tmp_path / run.id) for run in RUNS]
    result = CliRunner().invoke(app, ["evidence", *folders, "--key", str(key), "--out", str(tmp_path / "evidence.zip")])
    assert result.exit_code == 0, result.output
    return tmp_path / "evidence.zip"


def test_an_existing_file_is_not_replaced(tmp_path: Path, bundle_file: Path, key: Path) -> None:
    secret = key.read_bytes()
    result = CliRunner().invoke(app, ["evidence", str(tmp_path / RUNS[0].id), f"--key={key}", f"--out={key}"])
    assert (result.exit_code, key.read_bytes()) == (4, secret)


def verify(file: Path, *options: str) -> tuple[int, str]:
    result = CliRunner().invoke(app, ["verify", str(file), *options])
    return result.exit_code, result.output


def test_verify_names_the_signer(bundle_file: Path, key: Path) -> None:
    assert verify(bundle_file, "--signers", str(key.with_name("signers")))[1].endswith("Signed by ann@example.org.\n")
    code, output = verify(bundle_file)
    assert code == 0
    assert "Signed by key SHA256:" in output


def test_the_bundled_instructions_verify_it_with_standard_tools(bundle_file: Path, tmp_path: Path) -> None:
    with zipfile.ZipFile(bundle_file) as archive:
        archive.extractall(tmp_path / "evidence")
    commands = [line.strip() for line in bundle.INSTRUCTIONS.splitlines() if line.startswith("    ")]
    assert len(commands) == 4
    for command in commands[1:3]:  # the first unpacks it, the last needs the signers
        subprocess.run(command, shell=True, cwd=tmp_path / "evidence", check=True, capture_output=True)  # noqa: S602


def tampered_copy(file: Path, *, name: str, content: bytes | None, into: Path) -> Path:
    """Copy the bundle to `into`, with the file `name` replaced by `content`, or removed if `content` is None."""
    with zipfile.ZipFile(file) as old, zipfile.ZipFile(into, "w") as new:
        for entry in old.namelist():
            if entry != name:
                new.writestr(entry, old.read(entry))
        if content is not None:
            new.writestr(name, content)
    return into


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("index.html", b"all is well", "index.html was changed after the bundle was signed"),
        ("runs/NIGHT/run.json", None, "was added or removed"),
        ("more.txt", b"", "more.txt was added"),
        ("SHA256SUMS", b"", "ssh-keygen failed:"),
        ("SHA256SUMS.sig", None, "was not signed"),
    ],
)
def test_a_modified_bundle_fails_verification(
    bundle_file: Path, tmp_path: Path, name: str, content: bytes | None, message: str
) -> None:
    name = name.replace("NIGHT", RUNS[0].id)
    code, output = verify(tampered_copy(bundle_file, name=name, content=content, into=tmp_path / "changed.zip"))
    assert code == 1
    assert "NOT VERIFIED" in output
    assert message in output


def test_a_signature_by_an_unlisted_signer_is_rejected(bundle_file: Path, tmp_path: Path) -> None:
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "other"], check=True)
    (tmp_path / "signers").write_text("bob " + (tmp_path / "other.pub").read_text())
    assert verify(bundle_file, "--signers", str(tmp_path / "signers"))[0] == 1


def test_a_file_that_is_not_a_bundle_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "x.zip").write_text("no")
    assert verify(tmp_path / "x.zip")[0] == 1
    assert verify(tmp_path / "none.zip")[0] == 4


def test_a_failure_is_linked_to_the_later_run_that_passed() -> None:
    assert [row.failures for row in rows.of_runs(RUNS, RUNS[2].started) if row.failures] == [[(RUNS[0], RUNS[2])]]


def test_a_failure_without_a_passing_retest_stays_open() -> None:
    runs = [RUNS[0], nightly_run(1, controls=[replica_control(Verdict.UNKNOWN)])]
    assert [row.is_open for row in rows.of_runs(runs, runs[1].started) if row.failures] == [True]


def test_files_outside_the_run_directory_are_not_bundled(tmp_path: Path, key: Path) -> None:
    run = nightly_run(0, takeovers=[3.0])
    run.experiments[0].targets = [RequestResult(name="api", verdict=Verdict.PASS, samples="../secret")]
    write_runs(tmp_path, [run])
    (tmp_path / "secret").write_text("secret")
    content = bundle.create([tmp_path / run.id / "run.json"], key, now=run.started)
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        assert not any("secret" in name for name in archive.namelist())


def test_the_index_page_summarizes_the_runs(bundle_file: Path) -> None:
    with zipfile.ZipFile(bundle_file) as archive:
        assert archive.read(f"runs/{RUNS[2].id}/api.samples") == b"raw"
        page = archive.read("index.html").decode()
    assert "Parts of shop were broken on purpose 1 time." in page
    assert "1 test failed in this period; a fix was verified for 1." in page
    assert "<dt>Tested by</dt><dd>ann@laptop</dd>" in page
    assert "<script" not in page


def test_runs_of_different_clusters_cannot_be_bundled_together(tmp_path: Path, key: Path) -> None:
    write_runs(tmp_path, cluster_runs := [nightly_run(0), nightly_run(1, cluster="staging")])
    folders = [str(tmp_path / run.id) for run in cluster_runs]
    result = CliRunner().invoke(app, ["evidence", *folders, "--key", str(key)])
    assert result.exit_code == 4
    assert "several clusters (shop, staging)" in result.stderr
