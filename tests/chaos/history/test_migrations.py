"""The files that earlier releases have written open, and keep their verdicts.

The commit in a name in `old_files/` has written that file. `VERDICTS` has what f1a6feac said of its write logs. The
recordings of `tests/chaos/replay` are in the old formats too.
"""

from __future__ import annotations

import gzip
import json
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.chaos.history import history_file, migrations, sample
from evenkeel.chaos.replay import SECTIONS, replay
from evenkeel.cli import report
from evenkeel.report import runs
from tests.chaos.replay.record import unpack
from tests.chaos.replay.test_replay import outcome

FOLDER = Path(__file__).with_name("old_files")
RECORDINGS = {"history": "faults", "planned-fault": "dependency-fixed", "load-history": "autoscaling"}
VERDICTS = {
    "in-doubt": (0, "2 writes acknowledged, 2 in doubt"),
    "lost": (1, "84 acknowledged but lost"),
    "read-twice": (1, "2 acknowledged but lost"),
    "duplicated": (1, "1 there more than once"),
    "out-of-order": (1, "1 out of order"),
    "stale-read": (1, "1 of 1 registers went back in time"),
    "killed-writer": (5, "the writer died"),
    "not-read-back": (5, "could not be read back"),
    "removed-write": (4, "write 5 of client 1 follows write 3"),
}


def judge(file: Path) -> tuple[int, str]:
    done = CliRunner().invoke(report.app, ["judge", str(file), "-ojson"])
    return done.exit_code, " ".join(done.output.split())


def old_run(name: str, directory: Path) -> Path:
    if name in RECORDINGS:
        unpack(RECORDINGS[name], directory)
    else:
        for file in (FOLDER / "4649aaca-during").iterdir():
            (directory / file.name).write_bytes(file.read_bytes())
    return directory


@pytest.mark.parametrize("name", [*RECORDINGS, "observation"])
def test_an_old_run_keeps_its_results_also_when_it_is_saved_again(name: str, tmp_path: Path) -> None:
    live = runs.read_run(old_run(name, tmp_path) / runs.RUN_FILE)
    files = list(tmp_path.glob(f"*{history_file.SUFFIX}"))
    for expected in (f"evenkeel.{name}/v1", migrations.V2):
        assert {json.loads(gzip.decompress(file.read_bytes()))["format"] for file in files} == {expected}
        assert outcome(replay(live, tmp_path)) == outcome(live)
        for file in files:
            history_file.save(history_file.load(file, SECTIONS), file)


@pytest.mark.parametrize(
    ("name", "code"), [("history", 0), ("planned-fault", 0), ("load-history", 0), ("observation", 1)]
)
def test_a_history_is_judged_without_its_run(name: str, code: int, tmp_path: Path) -> None:
    assert judge(max(old_run(name, tmp_path).glob(f"*{history_file.SUFFIX}")))[0] == code


@pytest.mark.parametrize("name", VERDICTS)
def test_a_write_log_keeps_its_verdict(name: str) -> None:
    code, output = judge(FOLDER / f"f1a6feac-{name}.data.gz")
    assert code == VERDICTS[name][0]
    assert VERDICTS[name][1] in output


def test_a_write_log_that_was_cut_off_opens_and_does_not_pass(tmp_path: Path) -> None:
    (file := tmp_path / "cut.data.gz").write_bytes((FOLDER / "f1a6feac-in-doubt.data.gz").read_bytes()[:-30])
    assert judge(file)[0] == 5


@pytest.mark.parametrize("line", [b"7", b"[]", b'["x"]', b'["w",1]', b'["f",1,0,9000000000]', b'["r",0,1,2,3,4,5,6,7]'])
def test_a_write_log_with_an_impossible_record_is_invalid_input(line: bytes, tmp_path: Path) -> None:
    content = (FOLDER / "f1a6feac-in-doubt.data.gz").read_bytes() + gzip.compress(line + b"\n")
    (file := tmp_path / "edited.data.gz").write_bytes(content)
    assert judge(file)[0] == 4


def test_the_samples_of_an_earlier_release_are_all_read() -> None:
    samples = sample.read(FOLDER / "f1a6feac.samples").samples["app"]
    assert [probe.error for probe in samples] == ["", "status 503", "timed out", "no probe was sent"]
    assert [probe.outcome.name for probe in samples] == ["OK", "STATUS", "TIMEOUT", "SKIPPED"]
