"""Signals reach those who run several experiments."""

import os
import signal

import pytest

from evenkeel.chaos.safety import interrupt


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_signal_that_an_experiment_handled_is_still_tracked(number: signal.Signals) -> None:
    before = signal.signal(number, lambda *_: None)
    try:
        with interrupt.track_signals() as was_signalled:
            assert not was_signalled()
            os.kill(os.getpid(), number)
            assert was_signalled()
            assert was_signalled(), "reading the flag must not reset it"
    finally:
        signal.signal(number, before)


def test_only_the_first_signal_interrupts() -> None:
    with interrupt.graceful_shutdown() as received:
        with pytest.raises(interrupt.Interrupted):
            signal.raise_signal(signal.SIGTERM)
        signal.raise_signal(signal.SIGTERM)
    assert received == ["SIGTERM"]
