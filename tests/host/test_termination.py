"""A request to terminate during `check()` or `prove()` reaches the calling program."""

import signal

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
