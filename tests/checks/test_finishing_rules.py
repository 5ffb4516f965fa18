"""The reductions that a large check chooses by itself keep its verdicts, and report real runs."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome, Send
from splitbrain.checks.agenda import first_agenda
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan
from splitbrain.checks.reducing import likeness
from splitbrain.search import thresholds
from splitbrain.search.api import Counts
from tests.oracle.comparison import eagerly, finishing_disagreement, searched  # noqa: F401
from tests.oracle.finishing_witnesses import Beats, Climbs
from tests.oracle.finishing_witnesses import Counts as Copies
from tests.oracle.side_conditions import FINISHING_CONDITIONS
from tests.oracle.witnesses import N1, N2, Bit, Pair, is_first


def with_properties(model, *properties, **fields):
    return type(model.__name__, (model,), {"properties": properties})(**fields)


def steps_of(report):
    (result,) = report.report.decisive
    return [action.name for action, _ in result.run[1:]]


def all_states(report):
    return report.report.tally.states


@sb.invariant()
def nothing_fails(views):
    """It reads a field, and holds."""
    return all(view.y < 99 for view in views)


@sb.invariant()
def nothing_arrives(views):
    """No node has had a bit."""
    return not any(view.y for view in views)


@pytest.mark.ci
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("name", FINISHING_CONDITIONS)
def test_a_model_that_needs_a_condition_keeps_its_verdicts(name):
    case = FINISHING_CONDITIONS[name].case()
    assert not finishing_disagreement(case, searched(case), set())


# -- echoes -------------------------------------------------------------------------------------------


@frozen
class TwoBeats(Pair):
    """Both echoes send on one channel, and a third answers the first."""

    @sb.timeout(when=is_first)
    def low(self, s):
        return Outcome(s, [Send(N2, Bit(1))])

    @sb.timeout(when=is_first)
    def high(self, s):
        return Outcome(s, [Send(N2, Bit(2))])

    @sb.upon(Bit)
    def receive(self, s, msg):
        if s.id == N2 and msg.value == 1:
            return Outcome(s, [Send(N1, Bit(4))])
        return Outcome(evolve(s, y=s.y | msg.value))


ECHOES = {"network": "set", "reduce": ["dead-messages", "echoes"]}


@pytest.mark.ci
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_all_echoes_of_a_state_are_one_step(engine):
    report = sb.check(with_properties(TwoBeats, nothing_fails), engine=engine, **ECHOES)
    report.assert_holds()
    # Two steps of echoes lead to the third state, in which each node may take its bit.
    assert report.distinct == 6
    assert all(report.report.exploration.counts.coverage[name] for name in ("low", "high"))


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_run_through_echoes_is_rebuilt(engine):
    @sb.invariant()
    def one_is_spared(views):
        """Some node has had no bit."""
        return not all(view.y for view in views)

    report = sb.check(with_properties(TwoBeats, one_is_spared), engine=engine, **ECHOES)
    assert sorted(steps_of(report)) == ["Bit", "Bit", "Bit", "high", "low"]


@pytest.mark.ci
def test_endless_echoes_are_given_up(monkeypatch):
    class Answers(Pair):
        @sb.timeout(when=lambda s: s.x < 3)
        def tick(self, s):
            return Outcome(evolve(s, x=s.x + 1, y=s.x // 2), [Send(s.id, Bit(0))])

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(s, [Send(s.id, Bit(msg.value + 1))])

    monkeypatch.setattr(thresholds, "MAX_ECHOED_MESSAGES", 10)
    report = sb.check(with_properties(Answers, nothing_arrives), max_states=100, **ECHOES)
    assert report.verdict == "violated"


def test_a_goal_in_the_same_search_prevents_echoes():
    @sb.at_rest()
    def has_stopped(views):
        """n1 has stopped."""
        return views[0].x == 1

    assert "echoes" in sb.check(with_properties(Beats, nothing_fails), **ECHOES).reductions
    report = sb.check(with_properties(Beats, nothing_fails, has_stopped), **ECHOES)
    assert report.reductions == ["dead-messages"]


# -- an attempt on a set network ----------------------------------------------------------------------


@pytest.fixture
def attempts(monkeypatch):
    """Each search gives way to an attempt after its first level."""
    monkeypatch.setattr(Pace, "ends_ordinary", lambda self, symmetry, totals: True)


@pytest.mark.ci
@pytest.mark.usefixtures("attempts")
@pytest.mark.parametrize("network", ["bag", "fifo"])
def test_a_pass_on_a_set_network_names_the_own_network(network):
    report = sb.check(with_properties(Copies, nothing_fails), network=network, reduce=True)
    report.assert_holds()
    assert "set-network" in report.reductions
    assert report.report.plan.scope()["network"] == network


@pytest.mark.usefixtures("attempts")
@pytest.mark.parametrize("network", ["bag", "fifo"])
def test_a_violation_is_a_run_of_the_own_network(network):
    report = sb.check(with_properties(Copies, nothing_arrives), network=network, reduce=True)
    assert "set-network" in report.reductions
    trace = report.traces["nothing_arrives"]
    assert trace.scope["network"] == network
    assert steps_of(report) == ["send", "Bit"]


def failing(at):
    class Fails(Copies):
        @sb.upon(Bit)
        def receive(self, s, msg):
            assert s.y + 1 < at
            return Outcome(evolve(s, y=s.y + 1))

    return with_properties(Fails, nothing_fails)


@pytest.mark.usefixtures("attempts")
def test_an_exception_on_a_duplicate_is_no_error():
    report = sb.check(failing(at=2), reduce=True)
    report.assert_holds()
    assert "set-network" not in report.reductions


@pytest.mark.usefixtures("attempts")
def test_an_exception_that_needs_no_duplicate_is_reported():
    report = sb.check(failing(at=1), reduce=True)
    assert "set-network" in report.reductions
    assert steps_of(report) == ["send", "Bit"]


@pytest.mark.ci
def test_an_exception_in_a_reduced_pass_keeps_the_reductions_and_claims_no_shortest_run():
    report = sb.check(failing(at=1), reduce=["dead-messages"])
    assert report.reductions == ["dead-messages"]
    assert steps_of(report) == ["send", "Bit"]
    assert report.report.decisive[0].found


@pytest.mark.ci
@pytest.mark.parametrize(
    ("limit", "value"), [("FIRST_ATTEMPT_WORK", 1_000), ("MAX_ATTEMPT_LEVELS", 20)]
)
def test_an_attempt_that_outgrows_its_turn_gives_way(monkeypatch, limit, value):
    class Endless(Copies):
        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=s.y - 1))

    first_only = iter([True])
    monkeypatch.setattr(Pace, "ends_ordinary", lambda *arguments: next(first_only, False))
    monkeypatch.setattr(thresholds, limit, value)
    report = sb.check(with_properties(Endless, nothing_fails), reduce=True)
    report.assert_holds()
    assert report.distinct == 3 < all_states(report) < 100


@pytest.mark.parametrize(("gain", "gives_way"), [(2, False), (1_000, True)])
def test_an_attempt_needs_states_that_differ_only_in_their_messages(monkeypatch, gain, gives_way):
    monkeypatch.setattr("splitbrain.checks.pace.message_gain", lambda *arguments: gain)
    job = first_agenda(Plan(None, Copies(), sb.Environment(), ())).next_job()
    pace = Pace(job, job.next_search(), Meter(counts=Counts(state_at=float)))
    doubling = [thresholds.STATES_BEFORE_ATTEMPT >> level for level in (3, 2, 1, 0)]
    assert pace.ends_ordinary(None, doubling) == gives_way


# -- a found symmetry ---------------------------------------------------------------------------------


@sb.invariant()
def nobody_jumps(views):
    """No node jumps."""
    return not any(view.y for view in views)


@pytest.mark.ci
@pytest.mark.parametrize("option", [{"reduce": True}, {"symmetry": True}], ids=str)
def test_a_symmetry_needs_no_declaration(option):
    model = with_properties(Climbs, nobody_jumps)
    report = sb.check(model, requests=4, **option)
    report.assert_holds()
    assert (report.distinct, sb.check(model, requests=4).distinct) == (9, 15)


@pytest.mark.ci
@pytest.mark.parametrize("option", [{"reduce": True}, {"symmetry": True}], ids=str)
def test_a_wrong_guess_is_no_error(monkeypatch, option):
    monkeypatch.setattr(likeness, "_WALK_COUNT", 0)
    report = sb.check(with_properties(Climbs, nobody_jumps), requests=10, **option)
    assert report.verdict == "violated"
    assert not report.reductions
    assert not report.report.dropped


@pytest.mark.ci
def test_a_wrong_guess_ends_its_search_early(monkeypatch):
    class Diverges(Climbs):
        @sb.request()
        def climb(self, s):
            return Outcome(evolve(s, x=s.x + 1 + (s.x > 9 and s.id == N2)))

        @sb.timeout()
        def jump(self, s):
            return ()

    monkeypatch.setattr(likeness, "_WALK_COUNT", 0)
    monkeypatch.setattr(thresholds, "STATES_BEFORE_GROUP_TEST", 64)
    report = sb.check(with_properties(Diverges, nobody_jumps), requests=100, reduce=True)
    report.assert_holds()
    assert 0 < all_states(report) - report.distinct < report.distinct / 10


def test_a_limit_on_the_depth_rests_on_no_guess(monkeypatch):
    monkeypatch.setattr(likeness, "_WALK_COUNT", 0)
    monkeypatch.setattr("splitbrain.search.reductions.symmetry.SAMPLED_CALLS", 1)

    class Tries(Climbs):
        @sb.timeout()
        def jump(self, s):
            return Outcome(evolve(s, y=1)) if s.x == 10 and s.id == N2 else ()

    model = with_properties(Tries, nobody_jumps)
    assert sb.check(model, requests=30, depth=11, symmetry=True).verdict == "violated"


@pytest.mark.ci
def test_a_value_that_cannot_be_renamed_only_prevents_the_guess():
    @frozen
    class Link:
        low: sb.Id
        high: sb.Id

        def __attrs_post_init__(self):
            assert self.low < self.high

    class Links(Pair):
        @sb.timeout()
        def connect(self, s):
            return Outcome(evolve(s, x=Link(N1, N2)))

    sb.check(with_properties(Links, nothing_fails), reduce=True).assert_holds()


@pytest.mark.ci
def test_a_found_group_has_few_renamings():
    report = sb.check(with_properties(Climbs, nobody_jumps, nodes=9), requests=1, reduce=True)
    assert [len(group) for group in report.report.plan.found_groups] == [6]


@pytest.mark.ci
@pytest.mark.parametrize("is_declared", [False, True])
@pytest.mark.parametrize("lucky", [N1, N2], ids=str)
def test_a_goal_at_rest_needs_the_symmetry_beyond_the_limits(lucky, is_declared):
    class Retries(Pair):
        symmetric = (lambda self: (self.processes(),)) if is_declared else Pair.symmetric

        @sb.request()
        def ask(self, s):
            return Outcome(evolve(s, y=1))

        @sb.timeout(when=lambda s: s.y, limit=lambda s: s.x < 1)
        def retry(self, s):
            return Outcome(evolve(s, x=s.x + 1, y=int(not (s.x and s.id == lucky))))

    @sb.at_rest(holds="always")
    def is_served(views):
        """No request is open."""
        return not any(view.y for view in views)

    report = sb.check(with_properties(Retries, is_served), requests=1, reduce=True)
    assert report.verdict == "undetermined"


@pytest.mark.ci
@pytest.mark.parametrize("voter", ["n1", "n2"])
def test_a_voter_is_not_interchangeable_with_another_process(voter):
    @sb.recoverable(holds="with-majority")
    def all_run(views):
        """It is required unless the voter is down."""
        return all(view.up for view in views)

    @frozen
    class Running:
        id: sb.Id
        has_started: bool = False
        up: bool = True

    @sb.tolerates(voters=[voter])
    @frozen
    class Starts(sb.Protocol):
        nodes: int = 2
        properties = (all_run,)

        def initial(self, id):
            return Running(id)

        def symmetric(self):
            return (self.processes(),)

        @sb.timeout()
        def start(self, s):
            return Outcome(evolve(s, has_started=True))

    report = sb.check(Starts(), crashes=1, reduce=True)
    assert report.verdict == "violated"
    assert report.distinct == sb.check(Starts(), crashes=1, reduce=False).distinct


# -- a single pass ------------------------------------------------------------------------------------


@frozen
class Entry:
    number: int


@frozen
class Streams(Pair):
    """n2 refuses an entry until it has the one before."""

    @sb.timeout(when=lambda s: s.id == N1 and s.x < 20)
    def send(self, s):
        return Outcome(evolve(s, x=s.x + 1), [Send(N2, Entry(s.x + 1))])

    @sb.upon(Entry)
    def append(self, s, msg):
        return Outcome(evolve(s, y=msg.number)) if msg.number == s.y + 1 else ()


@pytest.mark.ci
@pytest.mark.parametrize(("engine", "workers"), [("reference", 1), ("table", 2)])
def test_a_pass_that_removes_an_early_message_ends_at_once(monkeypatch, engine, workers):
    monkeypatch.setattr(thresholds, "MIN_PASS_STATES", 4)
    model = with_properties(Streams, nothing_fails)
    report = sb.check(model, reduce=["dead-messages"], engine=engine, workers=workers)
    assert report.distinct == sb.check(model).distinct
    assert all_states(report) < 1.3 * report.distinct
