import pytest


@pytest.fixture
def endless_reports_are_allowed(monkeypatch):
    """The oracle specifies the search. That such reports withdraw "holds" is decided afterwards."""
    monkeypatch.setattr("splitbrain.checks.verdicts.reacts_forever", lambda model: False)


@pytest.fixture(autouse=True)
def crashed_nodes_count(monkeypatch):
    """The oracle specifies one search, and not its repetition without the crashed nodes."""
    monkeypatch.setattr(
        "splitbrain.checks.provisional.crashed_nodes.crash_tests", lambda plan, report: (report, [])
    )


@pytest.fixture(autouse=True)
def one_crash_mode(monkeypatch):
    """The oracle specifies one search, and not the choice to repeat it with fading crashes."""
    monkeypatch.setattr("splitbrain.checks.provisional.last_copies._fading", lambda plan: None)
