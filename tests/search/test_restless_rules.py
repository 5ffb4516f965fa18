"""An `@at_rest` property holds only if it becomes true for good in the runs that never settle."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.traces.render import render
from tests.support.counting import engines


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
    report = sb.check(Counting(then="resign"), engine=engine)
    assert (report.verdict, report.report.endless) == ("holds", None)


@engines
def test_a_second_leader_that_returns_forever_is_shown_in_a_cycle(engine):
    report = sb.check(Counting(then="flap"), engine=engine)
    assert report.verdict == "undetermined"
    lasso = report.report.endless.lasso
    assert {at_most_one(state.locals) for _, state in lasso.run[lasso.loop :]} == {True, False}


@engines
@pytest.mark.parametrize("declaration", [{"healed": True}, {"holds": "with-all-nodes"}], ids=str)
def test_an_exempt_partition_violates_nothing(engine, declaration):
    model = variant(properties=(sb.at_rest(**declaration)(at_most_one),))
    assert sb.check(model(), engine=engine).verdict == "holds"


@frozen
class Endless(Counting):
    """Its count of missed rounds grows until a limit or a bound stops it."""

    #: The count from which it does what `then` says.
    patience: int = 1

    def may_count(self, s):
        return s.missed < 4

    @sb.poll(reply=Counting.status, limit=lambda self, s: self.may_count(s))
    def ping(self, s, replies):
        if 2 * (len(replies) + 1) > self.nodes:
            return sb.Outcome(Node(s.id, leads=all(s.id < peer for peer in replies)))
        if s.id.number > 1:
            return sb.Outcome(Node(s.id))
        leads = {"resign": False, "stay": s.leads, "flap": s.missed % 3 == 0}[self.then]
        leads = leads if s.missed >= self.patience else s.leads
        return sb.Outcome(Node(s.id, leads, s.missed + 1))


@frozen
class Constrained(Endless):
    def may_count(self, s):
        return True

    @sb.bound()
    def few_rounds(self, nodes):
        return nodes[0].missed < 3


@pytest.mark.ci
@engines
@pytest.mark.parametrize("model", [Endless, Constrained])
@pytest.mark.parametrize("patience", [1, 10], ids=["within", "beyond"])
@pytest.mark.parametrize(
    ("then", "verdict"), [("resign", "holds"), ("stay", "undetermined"), ("flap", "undetermined")]
)
def test_a_bound_hides_no_second_leader(engine, model, patience, then, verdict):
    report = sb.check(model(then=then, patience=patience), engine=engine)
    assert report.verdict == verdict
    assert bool(report.report.shown) == (verdict == "undetermined")


@pytest.mark.ci
@engines
@pytest.mark.parametrize(
    "options", [{"search": "dfs"}, {"drops": "unlimited"}], ids=["dfs", "unlimited"]
)
def test_every_search_looks_beyond_a_limit(engine, options):
    assert sb.check(Endless(), engine=engine, **options).verdict == "undetermined"


@pytest.mark.ci
@engines
def test_each_state_in_which_it_is_never_true_needs_a_witness(engine, monkeypatch):
    monkeypatch.setattr("splitbrain.search.progress.settling.MAX_SAMPLED_FAILURES", 0)
    assert sb.check(Endless(), engine=engine).verdict == "undetermined"


@pytest.mark.ci
@engines
def test_an_exception_beyond_a_limit_does_not_end_a_run_well(engine):
    class Raising(Endless):
        @sb.timeout(when=lambda s: s.missed == 4, limit=lambda s: False)
        def overflow(self, s):
            raise IndexError

    assert sb.check(Raising(then="flap"), engine=engine).verdict == "undetermined"
    assert sb.check(Raising(then="flap", patience=2), engine=engine).verdict == "undetermined"


@frozen
class AlsoLimited(Counting):
    @sb.timeout(when=lambda s: s.missed == 1, limit=lambda s: False)
    def forget(self, s):
        return sb.Outcome(evolve(s, missed=2))


@pytest.mark.ci
@engines
def test_an_unrelated_limit_hides_no_cycle_with_a_second_leader(engine, monkeypatch):
    monkeypatch.setattr("splitbrain.search.progress.settling.MAX_SAMPLED_FAILURES", 0)
    assert sb.check(AlsoLimited(then="flap"), engine=engine).verdict == "undetermined"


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


@pytest.mark.ci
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
@pytest.mark.parametrize("error", [MemoryError(), Stopped(StopReason("time", 1))], ids=repr)
def test_an_unfinished_analysis_is_no_pass(engine, error, monkeypatch):
    def stop(*arguments):
        raise error

    monkeypatch.setattr("splitbrain.search.progress.settling._Judgement.record", stop)
    report = sb.check(Counting(then="resign"), engine=engine)
    assert report.verdict == "undetermined"
    assert "were not judged" in report.report.results[0].reason


@pytest.mark.ci
@pytest.mark.parametrize("suffix", [".trace", ".json"])
@pytest.mark.parametrize("then", ["stay", "flap"])
def test_the_run_to_a_limit_replays(command, tmp_path, suffix, then):
    path = tmp_path / f"run{suffix}"
    model = f"{__file__}:Endless"
    assert command("check", model, "--set", f"then={then}", "--out", path) == 20
    assert command("replay", path, "--model", model) == 0


@pytest.mark.ci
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


@pytest.mark.release
def test_a_deep_check_finds_it():
    model = variant(environment=sb.Environment())
    report = sb.deep_check(model(), crashes=0, pauses=0, drops=0, workers=1)
    assert report.grades["partitions"] == "bug"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("model", "then", "verdict"),
    [
        (Counting, "flap", "undetermined"),
        (Endless, "stay", "undetermined"),
        (Endless, "flap", "undetermined"),
        (Endless, "resign", "passed"),
    ],
)
def test_a_deep_check_passes_only_if_the_runs_of_a_partition_are_judged(model, then, verdict):
    @sb.tolerates(bounds={"nodes": ()})
    class Calm(model):
        environment = sb.Environment()

        def initial(self, id):
            return Node(id)

    report = sb.deep_check(Calm(then=then), crashes=0, pauses=0, drops=0, workers=1)
    assert (report.grades["base"], report.verdict) == ("holds", verdict)
