import pytest


@pytest.fixture
def endless_reports_are_allowed(monkeypatch):
    """The oracle specifies the search. That such reports withdraw "holds" is decided afterwards."""
    monkeypatch.setattr("splitbrain.checks.verdicts.reacts_forever", lambda model: False)
