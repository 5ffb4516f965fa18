"""An `@at_rest` property fails if it stays false in a run that never becomes quiescent."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.traces.render import render
from tests.support.counting import engines
from tests.support.verdicts import conditions


@frozen
class Node:
    id: sb.Id
    leads: bool = False
    missed: int = 0


def at_most_one(nodes):
    return sum(node.leads for node in nodes) <= 1


one_leader = sb.at_rest(holds="always")(at_most_one)


@frozen
class Counting(sb.Protocol):
    """The lowest node of a majority leads. A leader without one counts its missed rounds."""

    #: What it does after the second: "resign", "stay", or "flap" between leading and not.
    then: str = "stay"
    environment = sb.Environment(budget=sb.Budget(partitions=1))
    properties = (one_leader,)

    def initial(self, id):
        return Node(id, leads=id.number == 1)

    def status(self, s):
        return s.leads

    def may_count(self, s):
        return True

    @sb.poll(reply=status, limit=lambda self, s: self.may_count(s))
    def ping(self, s, replies):
        if 2 * (len(replies) + 1) > self.nodes:
            return sb.Outcome(Node(s.id, leads=all(s.id < peer for peer in replies)))
        if not s.missed:
            return sb.Outcome(evolve(s, missed=1))
        leads = {"resign": False, "stay": s.leads, "flap": not s.leads}[self.then]
        return sb.Outcome(Node(s.id, leads=leads))


def variant(**body):
    return type("Variant", (Counting,), {"__module__": __name__, **body})


@engines
@pytest.mark.parametrize(
    "options",
    [{}, {"search": "dfs"}, {"drops": "unlimited"}, {"heal": "never"}],
    ids=["bfs", "dfs", "unlimited", "never heals"],
)
def test_a_leader_that_keeps_counting_violates_it(engine, options):
    report = sb.check(Counting(), engine=engine, **options)
    assert report.verdict == "violated"
    assert report.traces["at_most_one"].trap.loop is not None
    assert sb.check(Counting(then="resign"), engine=engine, **options).verdict == "holds"


@engines
def test_counting_during_a_partition_is_no_livelock_if_the_property_comes_true(engine):
    assert "never settle" not in conditions(sb.check(Counting(then="resign"), engine=engine))


@engines
def test_a_property_that_never_stays_true_is_named_as_not_judged(engine):
    report = sb.check(Counting(then="flap"), engine=engine)
    assert report.verdict == "holds"
    assert "at_most_one in the runs that never settle" in conditions(report)


@engines
@pytest.mark.parametrize("declaration", [{"healed": True}, {"holds": "with-all-nodes"}], ids=str)
def test_an_exempt_partition_violates_nothing(engine, declaration):
    model = variant(properties=(sb.at_rest(**declaration)(at_most_one),))
    assert sb.check(model(), engine=engine).verdict == "holds"


@engines
def test_a_limit_proves_nothing(engine):
    model = variant(may_count=lambda self, s: not s.missed)
    assert sb.check(model(), engine=engine).verdict == "holds"


@frozen
class Ranked(Node):
    term: sb.Epoch = sb.durable(sb.Epoch())


@frozen
class WithEpochs(sb.Protocol):
    """Two nodes lead unless one resigns. Each counts in a cycle, or raises its term instead."""

    nodes: int = 2
    spread: sb.Count = sb.epoch_spread(2)
    resigns: bool = False
    raises_terms: bool = False
    properties = (one_leader,)

    def initial(self, id):
        return Ranked(id, leads=True)

    @sb.poll(reply=lambda s: s.term)
    def ping(self, s, replies):
        s = evolve(s, leads=s.id.number == 1 or not self.resigns)
        if not self.raises_terms:
            return sb.Outcome(evolve(s, missed=1 - s.missed))
        is_behind = all(s.term <= term for term in replies.values())
        return sb.Outcome(evolve(s, term=s.term.next()) if is_behind else s)


@engines
@pytest.mark.parametrize(
    ("raises_terms", "verdict"),
    [(False, "violated"), (True, "undetermined")],
    ids=["cycle", "growth"],
)
def test_epochs_hide_no_property_that_stays_false(engine, raises_terms, verdict):
    model = WithEpochs(raises_terms=raises_terms)
    assert sb.check(model, engine=engine).verdict == verdict
    # No state is quiescent.
    assert sb.check(evolve(model, resigns=True), engine=engine).verdict == "vacuous"


@engines
def test_a_skipped_analysis_is_among_the_conditions(engine, monkeypatch):
    monkeypatch.setattr("splitbrain.search.livelock.MOST_STATES", 1)
    monkeypatch.setattr("splitbrain.table.search.livelock.MOST_STATES", 1)
    assert "in any runs that never settle" in conditions(sb.check(Counting(), engine=engine))


@pytest.mark.ci(readme=1)
@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_its_stored_run_replays_only_on_the_faulty_model(command, tmp_path, suffix):
    path = tmp_path / f"run{suffix}"
    render(sb.check(Counting()).traces["at_most_one"], path)
    assert command("replay", path, "--model", f"{__file__}:Counting") == 0
    assert command("replay", path, "--model", f"{__file__}:Resigning") != 0


@frozen
class Resigning(Counting):
    """It has the run of its parent, but can also leave its cycle."""

    @sb.poll(reply=Counting.status, when=lambda s: s.missed)
    def resign(self, s, replies):
        return sb.Outcome(evolve(s, leads=False))


@pytest.mark.ci
def test_a_deep_check_finds_it():
    model = variant(environment=sb.Environment())
    report = sb.deep_check(model(), crashes=0, pauses=0, drops=0, workers=1)
    assert report.grades["partitions"] == "bug"
