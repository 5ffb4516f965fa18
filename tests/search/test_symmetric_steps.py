"""Symmetry reduction with step properties and with unflushed writes."""

import pytest
from attrs import evolve

from splitbrain import Outcome, check, meet, step
from splitbrain.errors import UnsoundError
from splitbrain.models.raft.bugs import VotesBeforeDisk
from tests.support.counting import Counting, engines, variant


@engines
def test_an_asymmetric_step_property_is_named(engine):
    @step()
    def second_stays(before, after):
        """The term of n2 does not change."""
        return before[1].term == after[1].term

    with pytest.raises(UnsoundError, match=r"property second_stays.*does not commute"):
        check(variant(properties=(second_stays,))(), engine=engine, symmetry=True)


@engines
def test_a_trace_ends_with_the_violating_one_of_two_symmetric_successors(engine):
    @step()
    def gradual(before, after):
        """No term rises by two."""
        return all(new.term < old.term + 2 for old, new in zip(before, after, strict=True))

    class Overtaking(Counting):
        properties = (gradual,)

        @meet(when=lambda s: s.term == 0)
        def advance(self, s, t):
            terms = [(1, 2), (2, 1)] if t.term == 1 else []
            return tuple(Outcome(evolve(s, term=a), t=evolve(t, term=b)) for a, b in terms)

    assert check(Overtaking(), engine=engine, symmetry=True).verdict.name == "VIOLATED"


@pytest.mark.release
@engines
def test_a_step_that_only_flushes_is_symmetric(engine):
    faults = {"requests": 0, "crashes": 1, "restarts": 1, "storage": "write-back"}
    report = check(VotesBeforeDisk(terms=1), engine=engine, symmetry=True, go_on=True, **faults)
    assert report.verdicts["election_safety"].name == "VIOLATED"
