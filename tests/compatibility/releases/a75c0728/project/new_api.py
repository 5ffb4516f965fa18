"""Abrupt crashes, claims of crashes, `holds`, proofs, and the new declarations of a plug-in."""

import pytest
from broadcast import Abrupt, BestEffort, Clean, Eager, InheritsAbrupt
from majority_vote import MajorityVote
from quorums import AllButOne, Always, Minority, OneCrash, WithAllNodes, WithMajority

from splitbrain import Simulation, check, deep_check
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import Fix, ModelSpec
from splitbrain.proofs import prove


def test_crash_mode():
    crash = {"crashes": 1, "workers": 1}
    assert check(BestEffort(), **crash).verdict == "holds"
    assert check(BestEffort(), crash_mode="abrupt", **crash).verdict == "violated"
    assert check(Abrupt(), **crash).verdict == "violated"
    assert check(Abrupt(), crash_mode="clean", **crash).verdict == "holds"
    assert check(InheritsAbrupt(), **crash).verdict == "violated"


def test_holds():
    def verdict(model, prop, crashes):
        return check(model, properties=[prop.name], crashes=crashes, workers=1).verdict

    for prop in Always.properties:
        assert verdict(Always(), prop, crashes=2) == "violated"
        assert verdict(WithMajority(), prop, crashes=2) == "holds"
        assert verdict(WithMajority(quorum=3), prop, crashes=1) == "violated"
        assert verdict(WithAllNodes(quorum=3), prop, crashes=1) == "holds"
    assert verdict(WithAllNodes(quorum=4), Always.properties[0], crashes=0) == "violated"


def test_crash_stop():
    report = deep_check(Eager(), workers=1)
    assert report.verdict == "passed"
    assert report.grades["crashes"] == "holds"
    assert report.grades["restarts"] == report.grades["partitions"] == "limit"


def test_deep_checks_have_abrupt_crashes():
    report = deep_check(BestEffort(), workers=1)
    assert report.verdict == "violated"
    with pytest.raises(AssertionError, match="agreement"):
        report.assert_passes()
    assert deep_check(Clean(), workers=1).verdict == "passed"


def test_max_crashes():
    assert deep_check(OneCrash(), workers=1).verdict == "passed"
    assert deep_check(Minority(), workers=1).verdict == "passed"
    assert deep_check(AllButOne(), workers=1).verdict == "violated"


def test_from_trace():
    assert "agreement" in Simulation.from_trace("deep/run.trace", BestEffort).violations


def test_written_proof():
    report = prove(MajorityVote(), proof="majority_vote.proof")
    report.assert_proved()
    assert report.written
    assert len(report.definitions) == 1


def test_proof_at_rest():
    report = prove(WithAllNodes(), "ends_ready")
    report.assert_proved()
    assert report.nodes == 3


def test_plug_in():
    model = ModelSpec("own", lambda values: (), {}, emptied={"ephemeral": True})
    assert model.emptied == {"ephemeral": True}
    assert Fix({"quorum": 2}, "set quorum=2", None, requires=("nodes",)).requires == ("nodes",)
    finding = Diagnostic("own/bootstrap", "error", None, "it bootstraps again", remedy="list")
    (procedure,) = read_runbook("own_runbook").for_rule("own", f"{finding.rule}#{finding.remedy}")
    assert procedure.acts_at_start
    assert procedure.sets == {"formed": True}
