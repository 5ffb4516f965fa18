"""Two bugs that leave a cluster stuck in the same way are both reported."""

import pytest

from splitbrain import check, timeout
from splitbrain.checks.hunt_runner import hunting
from splitbrain.loading.transfer import MARK
from splitbrain.search.hunt import findings
from splitbrain.search.hunt.causes import MAX_SUSPECTS, Causes
from tests.support.small_raft import SmallRaft


def test_further_walks_show_which_ingredient_a_finding_needs():
    causes = Causes()
    causes.add({"snapshot", "crash"})
    assert not causes.suggests_another({"snapshot", "transfer"})
    assert causes.suggests_another({"crash"})


def test_a_walk_that_two_findings_explain_says_nothing_about_either():
    causes = Causes()
    causes.add({"snapshot", "crash"})
    causes.add({"transfer"})
    assert not causes.suggests_another({"crash", "transfer"})
    assert not causes.suggests_another({"snapshot"})


def test_a_finding_without_ingredients_explains_every_walk():
    causes = Causes()
    causes.add(())
    assert not causes.suggests_another({"crash"})


def test_few_walks_are_examined():
    causes = Causes()
    causes.add({"snapshot"})
    assert [causes.suggests_another(()) for _ in range(9)].count(True) == MAX_SUSPECTS


class Jamming(SmallRaft):
    """After either admin event, a leader ignores writes."""

    is_jammed = False

    @timeout(times=1)
    def compact(self):
        self.is_jammed = True

    @timeout(times=1)
    def back_up(self):
        self.is_jammed = True

    def propose(self, value, id):
        if not (value and self.is_jammed):
            super().propose(value, id)


@pytest.mark.release
@pytest.mark.parametrize("workers", [1, 2])
def test_each_cause_of_a_symptom_gets_a_trace(monkeypatch, workers):
    monkeypatch.setattr(findings, "EXTRA_WALKS", 0)
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    options = {"walks": 70, "time_limit": 3600, "crashes": 0, "workers": workers}
    result = check(Jamming.model(), search="hunt", **options)
    causes = []
    for finding in result.report.decisive:
        assert "did not commit a new write" in finding.reason
        causes += {action.name for action, _ in finding.run[1:]} & {"compact", "back_up"}
    assert sorted(causes) == ["back_up", "compact"]


def test_a_shortened_walk_is_explained_only_if_it_has_every_ingredient():
    causes = Causes()
    causes.add({"crash", "restores"})
    assert not causes.suggests_another({"crash", "restores", "batch"}, is_shortened=True)
    assert causes.suggests_another({"crash"}, is_shortened=True)
