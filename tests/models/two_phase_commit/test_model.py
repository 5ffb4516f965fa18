"""The rules of two-phase commit, each by one handler, after Mohan, Lindsay and Obermarck 1986."""

from typing import Any

import pytest

from splitbrain.catalogue.catalogue import plan_of_scope, read
from splitbrain.checks.check import check
from splitbrain.loading.registry import find
from splitbrain.models.two_phase_commit.bugs import (
    ForgetsWithoutAcks,
    MajorityCommits,
    NoCollectingRecord,
    TellsBeforeRecord,
    VotesBeforeRecord,
)
from splitbrain.models.two_phase_commit.model import (
    ABORTED,
    COLLECTING,
    COMMITTED,
    FORGOTTEN,
    PREPARED,
    TM,
    WORKING,
    Abort,
    Ack,
    Commit,
    Coordinator,
    Inquire,
    No,
    Participant,
    Phase,
    Prepare,
    TwoPhaseCommit,
    Yes,
)
from splitbrain.properties import atomic_commit as promised
from splitbrain.search.monitor import Verdict
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id
from tests.support.toys import wiped

R1, R2 = Id("rm", 1), Id("rm", 2)
BASIC = TwoPhaseCommit(nodes=2)
ABORT = TwoPhaseCommit(nodes=2, presumption="abort")
COMMIT = TwoPhaseCommit(nodes=2, presumption="commit")


def tm(phase: Phase = WORKING, log: Phase | None = None, **fields: Any) -> Coordinator:
    return Coordinator(TM, log=log, phase=phase, **fields)


def rm(phase: Phase = WORKING, log: Phase | None = None) -> Participant:
    return Participant(R1, log=log, phase=phase)


def same(outcome: Any, state: Any, *sends: Send) -> None:
    assert outcome == Outcome(state, sends)


def both(message: Any) -> tuple[Send, Send]:
    return Send(R1, message), Send(R2, message)


# -- phase one: Gray 1978; Mohan et al. 1986, the basic protocol -----------------------------


def test_the_coordinator_asks_all_to_prepare() -> None:
    same(BASIC.begin_commit(tm()), tm(COLLECTING), *both(Prepare()))


def test_presumed_commit_forces_a_collecting_record_first() -> None:
    same(COMMIT.begin_commit(tm()), tm(COLLECTING, COLLECTING), *both(Prepare()))
    without = NoCollectingRecord(nodes=2, presumption="commit")
    same(without.begin_commit(tm()), tm(COLLECTING), *both(Prepare()))
    assert ABORT.begin_commit(tm()).state.log is None


def test_a_participant_forces_its_record_and_votes_yes_or_aborts_and_votes_no() -> None:
    yes = Outcome(rm(PREPARED, PREPARED), [Send(TM, Yes())])
    no = Outcome(rm(ABORTED), [Send(TM, No())])
    assert BASIC.prepare(rm(), Prepare(), TM) == (yes, no)
    unforced, _ = VotesBeforeRecord().prepare(rm(), Prepare(), TM)
    assert unforced == Outcome(rm(PREPARED), [Send(TM, Yes())])


def test_a_participant_votes_once_and_votes_no_after_an_abort() -> None:
    same(BASIC.prepare(rm(ABORTED), Prepare(), TM), rm(ABORTED), Send(TM, No()))
    for phase in (PREPARED, COMMITTED):
        same(BASIC.prepare(rm(phase, phase), Prepare(), TM), rm(phase, phase))


def test_a_participant_may_abort_by_itself_before_it_votes() -> None:
    same(BASIC.abort_before_vote(rm()), rm(ABORTED))


def test_only_all_votes_commit() -> None:
    one = BASIC.yes(tm(COLLECTING), Yes(), R1)
    same(one, tm(COLLECTING, yes=frozenset({R1})))
    same(BASIC.yes(one.state, Yes(), R2), tm(COMMITTED, COMMITTED), *both(Commit()))
    same(BASIC.yes(one.state, Yes(), R1), one.state)
    same(BASIC.yes(tm(ABORTED, ABORTED), Yes(), R1), tm(ABORTED, ABORTED))


def test_the_mistake_is_to_commit_with_a_majority() -> None:
    model = MajorityCommits(nodes=3)
    one = model.yes(tm(COLLECTING), Yes(), R1)
    assert one.state.phase is COLLECTING
    assert model.yes(one.state, Yes(), R2).state.phase is COMMITTED


def test_a_no_or_a_missing_vote_aborts() -> None:
    collecting = tm(COLLECTING, yes=frozenset({R1}))
    same(BASIC.no(collecting, No(), R2), tm(ABORTED, ABORTED), *both(Abort()))
    same(BASIC.votes_do_not_come(collecting), tm(ABORTED, ABORTED), *both(Abort()))
    same(BASIC.no(tm(COMMITTED, COMMITTED), No(), R2), tm(COMMITTED, COMMITTED))


# -- phase two -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("model", "outcome", "phase", "log"),
    [
        (BASIC, COMMITTED, COMMITTED, COMMITTED),
        (BASIC, ABORTED, ABORTED, ABORTED),
        (ABORT, COMMITTED, COMMITTED, COMMITTED),
        (ABORT, ABORTED, FORGOTTEN, None),
        (COMMIT, COMMITTED, FORGOTTEN, None),
        (COMMIT, ABORTED, ABORTED, ABORTED),
    ],
)
def test_the_decision_is_forced_unless_it_is_presumed(
    model: TwoPhaseCommit, outcome: Phase, phase: Phase, log: Phase | None
) -> None:
    decided = model.decide(tm(COLLECTING, COLLECTING), outcome)
    assert (decided.state.phase, decided.state.log) == (phase, log)


def test_a_decision_that_is_not_forced_or_not_kept_until_all_have_acknowledged() -> None:
    unforced = TellsBeforeRecord(nodes=2)
    assert unforced.decide(tm(COLLECTING), COMMITTED).state == tm(COMMITTED)
    assert unforced.commit(rm(PREPARED, PREPARED), Commit(), TM).state == rm(COMMITTED, COMMITTED)
    hasty = ForgetsWithoutAcks(nodes=2, presumption="abort")
    assert hasty.decide(tm(COLLECTING), COMMITTED).state == tm(FORGOTTEN)


@pytest.mark.parametrize(
    ("model", "commit_acked", "abort_acked"),
    [(BASIC, True, True), (ABORT, True, False), (COMMIT, False, True)],
)
def test_a_participant_forces_and_acknowledges_a_decision_that_is_not_presumed(
    model: TwoPhaseCommit, commit_acked: bool, abort_acked: bool
) -> None:
    prepared = rm(PREPARED, PREPARED)
    acked = [Send(TM, Ack())]
    committed = model.commit(prepared, Commit(), TM)
    log = COMMITTED if commit_acked else PREPARED
    same(committed, rm(COMMITTED, log), *(acked if commit_acked else []))
    aborted = model.abort(prepared, Abort(), R2)
    log = ABORTED if abort_acked else PREPARED
    same(aborted, rm(ABORTED, log), *(acked if abort_acked else []))


def test_a_decision_is_not_reversed() -> None:
    same(BASIC.commit(rm(ABORTED), Commit(), TM), rm(ABORTED))
    same(BASIC.commit(rm(WORKING), Commit(), TM), rm(WORKING))
    same(BASIC.abort(rm(COMMITTED, COMMITTED), Abort(), TM), rm(COMMITTED, COMMITTED))
    again = BASIC.commit(rm(COMMITTED, COMMITTED), Commit(), TM)
    same(again, rm(COMMITTED, COMMITTED), Send(TM, Ack()))
    assert BASIC.abort(rm(), Abort(), TM).state.phase is ABORTED


def test_the_coordinator_forgets_when_all_have_acknowledged() -> None:
    one = BASIC.ack(tm(COMMITTED, COMMITTED), Ack(), R1)
    same(one, tm(COMMITTED, COMMITTED, acks=frozenset({R1})))
    same(BASIC.ack(one.state, Ack(), R1), one.state)
    same(BASIC.ack(one.state, Ack(), R2), tm(FORGOTTEN))
    same(BASIC.ack(tm(FORGOTTEN), Ack(), R2), tm(FORGOTTEN))


# -- crashes -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("log", "phase"),
    [(None, ABORTED), (PREPARED, PREPARED), (COMMITTED, COMMITTED), (ABORTED, ABORTED)],
)
def test_a_participant_goes_on_from_its_last_record(log: Phase | None, phase: Phase) -> None:
    assert wiped(rm(COMMITTED, log)) == rm(WORKING, log)
    same(BASIC.recall_vote(rm(WORKING, log)), rm(phase, log))


def test_the_coordinator_goes_on_from_its_last_record() -> None:
    heard = frozenset({R1})
    assert wiped(tm(COMMITTED, COMMITTED, acks=heard, yes=heard)) == tm(WORKING, COMMITTED)
    same(BASIC.recall_decision(tm()), tm(FORGOTTEN))
    for outcome, message in ((COMMITTED, Commit()), (ABORTED, Abort())):
        same(BASIC.recall_decision(tm(log=outcome)), tm(outcome, outcome), *both(message))
    cut_short = COMMIT.recall_decision(tm(log=COLLECTING))
    same(cut_short, tm(ABORTED, ABORTED), *both(Abort()))


def test_a_prepared_participant_asks_the_coordinator_and_optionally_its_peers() -> None:
    prepared = rm(PREPARED, PREPARED)
    same(BASIC.inquire(prepared), prepared, Send(TM, Inquire()))
    asking = TwoPhaseCommit(nodes=2, ask_peers=True)
    same(asking.inquire(prepared), prepared, Send(TM, Inquire()), Send(R2, Inquire()))


@pytest.mark.parametrize(
    ("model", "s", "answer"),
    [
        (BASIC, tm(COMMITTED, COMMITTED), Commit()),
        (BASIC, tm(ABORTED, ABORTED), Abort()),
        (BASIC, tm(COLLECTING), None),
        (BASIC, tm(FORGOTTEN), Abort()),
        (ABORT, tm(FORGOTTEN), Abort()),
        (COMMIT, tm(FORGOTTEN), Commit()),
        (BASIC, rm(COMMITTED, COMMITTED), Commit()),
        (BASIC, rm(ABORTED), Abort()),
        (BASIC, rm(PREPARED, PREPARED), None),
    ],
)
def test_an_inquiry_is_answered_with_the_known_or_presumed_decision(
    model: TwoPhaseCommit, s: Any, answer: Any
) -> None:
    told = model.answer_peer if isinstance(s, Participant) else model.answer
    same(told(s, Inquire(), R2), s, *([Send(R2, answer)] if answer else []))


def test_a_participant_that_has_not_voted_makes_sure_of_an_abort() -> None:
    """Bernstein, Hadzilacos and Goodman 1987, section 7.4, the cooperative termination protocol."""
    same(BASIC.answer_peer(rm(), Inquire(), R2), rm(ABORTED), Send(R2, Abort()))


def test_only_a_heuristic_decision_ends_the_waiting() -> None:
    prepared = rm(PREPARED, PREPARED)
    assert BASIC.heuristic_decision(prepared) == ()
    same(TwoPhaseCommit(heuristic_abort=True).heuristic_decision(prepared), rm(ABORTED, ABORTED))


# -- views ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("s", "decision", "prepared"),
    [
        (rm(), None, False),
        (rm(PREPARED, PREPARED), None, True),
        (rm(WORKING, PREPARED), None, True),
        (rm(COMMITTED, PREPARED), "committed", True),
        (rm(WORKING, COMMITTED), "committed", True),
        (rm(ABORTED, PREPARED), "aborted", False),
    ],
)
def test_views(s: Participant, decision: str | None, prepared: bool) -> None:
    view = BASIC.view(s)
    assert (view.decision, view.prepared) == (decision, prepared)
    assert BASIC.view(tm(COMMITTED, COMMITTED)).decision is None
    assert BASIC.view(tm()).prepared is None


def test_blocking_is_not_promised() -> None:
    unpromised = {promised.never_blocked, promised.nobody_stays_blocked}
    assert set(BASIC.properties) - set(BASIC.promises()) == unpromised


# -- the catalogue -------------------------------------------------------------------------

CATALOGUE = read(find("two-phase-commit"))


@pytest.mark.ci
def test_participants_are_interchangeable() -> None:
    """Every orbit is met: with symmetry 2 participants give fewer states and the same verdict."""
    (row,) = (row for row in CATALOGUE.scopes if row.name == "no-crash")
    plan = plan_of_scope(CATALOGUE.model, row)
    report = check(plan.searched(symmetry=True))
    assert report.verdict is Verdict.HOLDS
    assert row.distinct / 2 <= report.exploration.counts.distinct < row.distinct
