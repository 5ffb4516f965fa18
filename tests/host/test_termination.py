"""A request to terminate during `check()` or `prove()` reaches the calling program."""

import signal
import subprocess
import sys

import pytest

from splitbrain import check
from splitbrain.host.signals import handling
from splitbrain.models.raft.model import Raft
from splitbrain.proofs import prove


def signal_during_checks(monkeypatch, number):
    monkeypatch.setattr(
        "splitbrain.checks.confirmation.confirm.ask_again", lambda *_: signal.raise_signal(number)
    )


@pytest.mark.parametrize(
    ("number", "expected"), [(signal.SIGTERM, [signal.SIGTERM]), (signal.SIGINT, [])]
)
def test_check_passes_on_sigterm_but_not_ctrl_c(number, expected, monkeypatch):
    signal_during_checks(monkeypatch, number)
    received = []
    with handling(number, lambda number, _: received.append(number)):
        assert check(Raft(nodes=1)).report.exploration.interrupted
    assert received == expected


def test_prove_stops_and_passes_on_sigterm(monkeypatch):
    pytest.importorskip("z3")
    signal_during_checks(monkeypatch, signal.SIGTERM)
    received = []
    with (
        handling(signal.SIGTERM, lambda number, _: received.append(number)),
        pytest.raises(KeyboardInterrupt),
    ):
        prove(Raft(nodes=2, terms=1), "election_safety")
    assert received == [signal.SIGTERM]


@pytest.mark.release
@pytest.mark.parametrize(
    ("preparation", "descriptor", "is_interrupted"),
    [
        ("signals.signal.signal(2, signals.signal.SIG_IGN)", 0, True),
        ("", 99, True),
        ("def refuse(self): raise RuntimeError\nsignals.Thread.start = refuse", 0, False),
    ],
    ids=["empty input", "absent input", "refused thread"],
)
def test_the_end_of_input_interrupts_a_worker(preparation, descriptor, is_interrupted):
    lines = [
        "import threading; from splitbrain.host import signals",
        preparation,
        f"signals.interrupt_at_end_of({descriptor})",
        "while threading.active_count() > 1: pass",
        "print('continued')",
    ]
    ran = subprocess.run([sys.executable, "-c", "\n".join(lines)], input=b"", capture_output=True)
    assert (b"KeyboardInterrupt" in ran.stderr) == is_interrupted
    assert (b"continued" in ran.stdout) != is_interrupted
