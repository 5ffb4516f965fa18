"""The short models of Bully and ZAB behave as their lessons say."""

import pytest

from splitbrain import Simulation, check
from splitbrain.loading.registry import find
from tests.support.places import ROOT


def example(name):
    return find(str(ROOT / f"examples/{name}.py")).protocol()


def elect(sim, leader, voter):
    """Establish a new epoch of ZAB with two servers."""
    sim.step(process=leader, handler="look")
    sim.step(process=voter, handler="look")
    sim.step(process=voter, handler="compare_votes")
    sim.step(process=leader, handler="lead")
    sim.step(process=voter, handler="synchronize")


@pytest.fixture
def proposed():
    """ZAB's leader n2 has logged a proposal, and sent it to its only follower n1."""
    sim = Simulation(example("zab"), crashes=1, restarts=1)
    elect(sim, leader="n2", voter="n1")
    sim.request("n2")
    return sim


def test_zab_completes_the_commit_of_a_crashed_leader(proposed):
    proposed.deliver("Proposal")
    proposed.deliver("Ack")
    proposed.crash("n2")
    elect(proposed, leader="n1", voter="n3")
    proposed.deliver("Commit", to="n3")
    assert proposed.views["n3"].committed == {(1, 1)}
    proposed.assert_holds()


def test_zab_deletes_a_skipped_proposal_when_the_old_leader_returns(proposed):
    proposed.crash("n2")
    elect(proposed, leader="n1", voter="n3")
    proposed.restart("n2")
    assert proposed.views["n2"].history == ((1, 1),)
    proposed.step(process="n2", handler="synchronize")
    assert proposed.views["n2"].history == ()
    proposed.assert_holds()


@pytest.mark.release
def test_both_guarantees_of_zab_hold_and_are_not_vacuous():
    assert check(example("zab"), workers=1).verdict == "holds"


@pytest.mark.release
def test_a_vote_by_id_loses_a_committed_proposal():
    report = check(example("zab_by_id"), properties=["committed_is_never_lost"], workers=1)
    assert report.verdict == "violated"


@pytest.mark.release
def test_a_vote_by_zxid_revives_a_skipped_proposal_as_drawn(command, tmp_path, monkeypatch):
    monkeypatch.chdir(ROOT)
    picture = tmp_path / "zab-by-zxid.svg"
    options = ("--property", "skipped_is_discarded", "--workers", 1, "--out", picture)
    assert command("check", "examples/zab_by_zxid.py", *options) == 12
    assert picture.read_bytes() == (ROOT / "docs/images" / picture.name).read_bytes()


@pytest.mark.release
@pytest.mark.parametrize(("name", "verdict"), [("bully", "holds"), ("bully_meek", "violated")])
def test_bully_must_reject_a_late_victory(name, verdict):
    # With two restarts, a node can receive two victories in the wrong order.
    assert check(example(name), crashes=2, restarts=2, workers=1).verdict == verdict


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "code"),
    [
        ("bully", 0),
        ("bully_meek", 12),
        pytest.param("zab", 0, marks=pytest.mark.soak),
        ("zab_by_id", 12),
        ("zab_by_zxid", 12),
    ],
)
def test_a_full_deep_check_passes_only_with_all_rules(name, code, command, full_work):
    assert command("check", ROOT / f"examples/{name}.py", "--deep", "--workers", 1) == code


def test_a_partition_gives_bully_two_leaders():
    sim = Simulation(example("bully"), partitions=1)
    sim.partition("n1")
    sim.run_until_quiescent()
    assert sim.violations["no_lasting_split_brain"] == "n1 and n3 both lead"
