"""A search that has given way goes on from its states, and is confirmed on all its turns."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks import pace, run
from splitbrain.checks.waiting_searches import WaitingSearches
from splitbrain.errors import UnsoundError
from splitbrain.search import thresholds
from splitbrain.semantics.system import System
from tests.support.turns import short_turns  # noqa: F401

pytestmark = pytest.mark.usefixtures("short_turns")


@frozen
class Tick:
    number: int


@frozen
class Node:
    id: sb.Id
    sent: int = 0
    highest: int = 0


@sb.history(0)
def peak(highest, before, after):
    return max(highest, after.highest)


@sb.invariant(folds=[peak])
def stays_low(nodes, peak):
    return peak <= 3


@sb.invariant()
def someone_lags(nodes):
    """Only the deepest states violate this."""
    return any(node.highest < 3 for node in nodes)


@sb.reachable()
def someone_hears(nodes):
    return any(node.highest for node in nodes)


@sb.invariant(about=someone_hears)
def hears_only_numbers(nodes):
    return all(node.highest >= 0 for node in nodes)


@frozen
class Ticks(sb.Protocol):
    nodes: int = 2
    properties = (stays_low, someone_lags, hears_only_numbers)

    def initial(self, id):
        return Node(id)

    def symmetric(self):
        return (self.processes(),)

    @sb.timeout(when=lambda s: s.sent < 3)
    def tick(self, s):
        return sb.Outcome(evolve(s, sent=s.sent + 1), sb.to(self.others(s), Tick(s.sent + 1)))

    @sb.upon(Tick)
    def hear(self, s, msg):
        return sb.Outcome(evolve(s, highest=max(s.highest, msg.number)))


COMPILED = ["symmetry", "dead-messages", "set-network"]


def checked(name, model=None, **options):
    return sb.check(model or Ticks(), properties=[name], reduce=COMPILED, engine="table", **options)


@pytest.fixture
def continued(monkeypatch):
    """The purpose of each job whose search has gone on from its states."""
    purposes = []
    begin_turn = run._Search.begin_turn

    def recorded(search, agenda):
        purposes.append(agenda.waiting[0].purpose)
        begin_turn(search, agenda)

    monkeypatch.setattr(run._Search, "begin_turn", recorded)
    return purposes


@pytest.mark.parametrize("name", ["stays_low", "hears_only_numbers"])
@pytest.mark.parametrize("workers", [1, 2])
def test_kept_states_change_only_the_total(monkeypatch, continued, name, workers):
    kept = checked(name, workers=workers)
    assert {*continued} == {"asked", "attempt"}
    monkeypatch.setattr(WaitingSearches, "keep", lambda *arguments: None)
    repeated = checked(name)
    assert kept.verdict == repeated.verdict == "holds"
    counts = (report.report.exploration.counts for report in (kept, repeated))
    assert len({(each.distinct, each.transitions, each.depth) for each in counts}) == 1
    assert kept.distinct < kept.report.tally.states <= 2 * kept.distinct
    assert repeated.report.tally.states > 2 * kept.distinct


@pytest.mark.parametrize(
    ("name", "verdict"), [("stays_low", "holds"), ("someone_lags", "violated")]
)
def test_an_attempt_with_deferred_replies_goes_on_too(monkeypatch, continued, name, verdict):
    # Each turn of the ordinary search ends at once, so the attempt decides.
    monkeypatch.setattr(pace.Pace, "ends_ordinary", lambda *arguments: True)
    report = sb.check(Ticks(), properties=[name], reduce=True)
    assert "attempt" in continued
    assert {"deferred-replies", "set-network"} <= {*report.reductions}
    assert report.verdict == verdict
    if verdict == "holds":
        alone = sb.check(Ticks(), properties=[name], reduce=True, network="set")
        assert report.distinct == alone.distinct


def test_a_later_turn_finds_a_violation(continued):
    report = checked("someone_lags")
    assert continued
    assert report.verdict == "violated"
    assert len(report.traces["someone_lags"].steps[1:]) == 8


def test_a_call_of_the_first_turn_is_verified_after_the_last(continued):
    @sb.history(0)
    def first_senders(seen, before, after):
        return seen | (after.sent == 1 and before.sent == 0 and after.id.number == 1)

    @sb.invariant(folds=[first_senders])
    def is_small(nodes, seen):
        return seen < 2

    class Partial(Ticks):
        properties = (is_small,)

    with pytest.raises(UnsoundError, match="first_senders"):
        checked("is_small", Partial(), symmetry=True)
    assert continued


def test_a_turn_forgets_no_call_that_its_tables_have(monkeypatch, continued):
    forgetting_turns = []
    assume_fields = System.assume_fields

    def recorded(system, guesses, review=None, *, is_continued=False):
        if guesses and not is_continued and system.model_cache.deliver.results:
            forgetting_turns.append(guesses)
        assume_fields(system, guesses, review, is_continued=is_continued)

    monkeypatch.setattr(System, "assume_fields", recorded)
    checked("stays_low").assert_holds()
    assert continued
    assert not forgetting_turns


def test_a_search_begins_again_if_the_model_was_called_while_it_waited(monkeypatch, continued):
    calls = iter(range(1_000))
    monkeypatch.setattr(System, "count_calls", lambda system: next(calls))
    checked("stays_low").assert_holds()
    assert not continued


def test_a_waiting_search_gives_up_its_memory(monkeypatch, continued):
    monkeypatch.setattr(thresholds, "KEPT_MEMORY_SHARE", 0)
    checked("stays_low", max_memory=1 << 40).assert_holds()
    assert not continued


def test_a_search_with_a_checkpoint_keeps_no_states(continued, tmp_path):
    checked("stays_low", checkpoint=tmp_path).assert_holds()
    assert not continued


SHARE = pace._attempt_share


@pytest.mark.parametrize(
    ("ordinary_growth", "attempt_growth", "share"), [(20, 100, 1 / 8), (320, 20, 1), (1e6, 5, 8)]
)
def test_the_search_that_grows_less_gets_more_work(ordinary_growth, attempt_growth, share):
    assert SHARE(ordinary_growth, attempt_growth) == share
