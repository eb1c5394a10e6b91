"""A sample is a call, and stays the same in its file."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample, SamplesError, Writer, read, stream

TARGET = Probe(name="GET /orders/{id}", url="http://127.0.0.1")
SAMPLES = [Sample.of(TARGET.name, seq, seq, seq, seq + 0.5, outcome) for seq, outcome in enumerate(ProbeOutcome)]


def saved(folder: Path, *probes: Probe) -> Path:
    with closing(Writer(folder / "samples", probes)) as writer:
        for sample in SAMPLES:
            writer.add(sample)
        writer.end()
    return folder / "samples"


def test_no_inconclusive_or_failed_probe_is_a_successful_call() -> None:
    assert [sample.outcome for sample in SAMPLES if sample.ok] == [ProbeOutcome.OK]


def test_a_brace_in_a_name_does_not_end_the_file(tmp_path: Path) -> None:
    path = saved(tmp_path, TARGET)
    assert read(path).samples[TARGET.name] == list(stream(path)) == SAMPLES


def test_samples_of_two_targets_with_one_name_are_not_mixed(tmp_path: Path) -> None:
    with pytest.raises(SamplesError):
        read(saved(tmp_path, TARGET, TARGET))


def test_samples_of_an_unknown_target_are_rejected(tmp_path: Path) -> None:
    with pytest.raises(SamplesError):
        read(saved(tmp_path))
    with pytest.raises(SamplesError):
        next(stream(saved(tmp_path)))
