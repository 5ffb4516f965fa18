"""Makes small searches take turns with their attempts."""

from types import SimpleNamespace

import pytest

from splitbrain.search import thresholds


@pytest.fixture
def short_turns(monkeypatch):
    """Each search gives way whenever its work has grown by a tenth."""
    for name, value in {
        "STATES_BEFORE_ATTEMPT": 0,
        "FIRST_ATTEMPT_WORK": 0,
        "GAIN_WORTH_ATTEMPT": 0,
        "TURN_GROWTH": 1.1,
    }.items():
        monkeypatch.setattr(thresholds, name, value)
    monkeypatch.setattr("splitbrain.checks.pace.is_near_end", lambda totals, growth: False)
    monkeypatch.setattr("splitbrain.checks.pace._attempt_share", lambda *growths: 1e-9)
    # With that share, the ordinary search would never give way again.
    monkeypatch.setattr("splitbrain.checks.pace._is_attempt_due", lambda *arguments: True)
    # A collection of all garbage would take most of the time.
    for module in ("run", "waiting_searches"):
        monkeypatch.setattr(f"splitbrain.checks.{module}.gc", SimpleNamespace(collect=lambda: None))
