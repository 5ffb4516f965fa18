import pytest


@pytest.fixture(autouse=True)
def no_time_limits(monkeypatch):
    """Let no result depend on the speed of the machine."""
    for name in (
        "runtime.guards.STEP_SECONDS",
        "runtime.guards.BLOCKED_SECONDS",
    ):
        monkeypatch.setattr(f"splitbrain.locks.{name}", 1_800.0)


@pytest.fixture
def short_trials(monkeypatch):
    """For endless programs that show all their steps within a minute, and then only repeat them."""
    monkeypatch.setattr("splitbrain.locks.calibration.QUIET_MS", 60_000)
