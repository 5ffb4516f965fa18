"""A stored check has the reductions of any other, and no resumption loses what a pass rests on."""

import subprocess
import sys

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome, Send
from splitbrain.checks.check import check
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan
from splitbrain.errors import AssumptionError, UsageError
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.search.request import REDUCTIONS, SearchRequest
from splitbrain.semantics.reductions.dead_messages import DeadMessages
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from tests.oracle.comparison import eagerly  # noqa: F401
from tests.oracle.witnesses import N1, N2, Bit, Node, Pair, is_first
from tests.support.interruptions import interrupted_checks, stage_of, verdicts
from tests.support.late_listeners import AnnouncesAtOnce, never_gets_1
from tests.support.places import ROOT
from tests.support.processes import HUNG


def plan_of(model, *properties, reduce=REDUCTIONS, **options):
    request = SearchRequest(reduce=frozenset(reduce), **options)
    return Plan(
        Model("model", type(model)), model, model.world() or sb.Environment(), properties, request
    )


@sb.invariant(over="process")
def stays_small(view):
    return view.y < 2


@frozen
class WakesLate(Pair):
    """The first pass removes the bit at once. n2 takes it only after three ticks, which follow it."""

    copies: int = 1
    ticks: int = 3
    properties = (stays_small,)

    @sb.timeout(when=is_first)
    def send(self, s):
        return Outcome(evolve(s, x=1), [Send(N2, Bit(n)) for n in range(2 - self.copies, 2)])

    @sb.meet(when=lambda self, s: s.id == N2 and s.x < self.ticks)
    def tick(self, s, t):
        return Outcome(evolve(s, x=s.x + 1), t=t) if t.x else ()

    @sb.upon(Bit)
    def receive(self, s, msg):
        return Outcome(evolve(s, y=1) if s.x == 3 and msg.value == 1 else s)


@pytest.mark.ci
def test_a_removal_before_the_checkpoint_is_refuted_after_it(tmp_path):
    plan = plan_of(WakesLate(), never_gets_1, reduce=["dead-messages"])
    whole, resumptions = interrupted_checks(plan, tmp_path)
    assert {stage["pass"]["schedule"]["number"] for stage, _ in resumptions} == {1, 2}
    for _, resumed in resumptions:
        assert verdicts(resumed) == {"never_gets_1": "violated"}
        assert resumed.tally.states == whole.tally.states


def test_a_stored_removal_of_a_message_that_has_an_effect_refutes_the_pass():
    system = plan_of(WakesLate(), never_gets_1).system()
    model = system.model_cache
    dead = DeadMessages(model, system.environment, system.observed)
    bit = model.value(sb.Envelope(N1, N2, Bit(1)))
    dead.recall(model.value(Node(N2, x=3)), bit, was_removed=True)
    assert dead.is_refuted()


@pytest.mark.ci
def test_a_removal_beyond_the_bits_of_one_word_is_stored(tmp_path):
    # The last of these messages is the one that matters.
    model = type("InOrder", (WakesLate,), {"environment": sb.Environment(network="fifo")})(
        copies=66
    )
    plan = plan_of(model, never_gets_1, reduce=["dead-messages"])
    _, resumptions = interrupted_checks(plan, tmp_path, most=3)
    assert all(verdicts(each) == {"never_gets_1": "violated"} for _, each in resumptions)


@frozen
class StartsWithABit(WakesLate):
    def clusters(self):
        return [sb.Cluster((Node(N1, x=1), Node(N2)), [sb.Envelope(N1, N2, Bit(1))])]


@pytest.mark.ci
def test_a_later_pass_resumes_with_the_initial_messages_of_the_first(tmp_path):
    plan = plan_of(StartsWithABit(), never_gets_1, reduce=["dead-messages"])
    _, resumptions = interrupted_checks(plan, tmp_path)
    assert all(verdicts(each) == {"never_gets_1": "violated"} for _, each in resumptions)


@frozen
class Counting(Pair):
    def symmetric(self):
        return (self.processes(),)

    @sb.timeout(when=lambda s: s.x < 3)
    def count(self, s):
        return Outcome(evolve(s, x=s.x + 1))


@pytest.mark.ci
@pytest.mark.parametrize("spills", [False, True])
@pytest.mark.parametrize("leader", [0, 1])
def test_a_step_before_the_checkpoint_can_refute_the_symmetry(leader, spills, tmp_path):
    @sb.step()
    def never_two_ahead(before, after):
        return (after[leader].x, after[1 - leader].x) != (2, 0)

    sharding = Sharding(tmp_path, threshold=2) if spills else None
    plan = plan_of(Counting(), never_two_ahead, reduce=["symmetry"], sharding=sharding)
    _, resumptions = interrupted_checks(plan, tmp_path)
    assert all(verdicts(each) == {"never_two_ahead": "violated"} for _, each in resumptions)


@pytest.mark.ci
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("spills", [False, True])
def test_an_attempt_on_a_set_network_resumes(spills, tmp_path):
    sharding = Sharding(tmp_path, threshold=2) if spills else None
    plan = plan_of(WakesLate(), stays_small, sharding=sharding)
    whole, resumptions = interrupted_checks(plan, tmp_path, most=6)
    assert whole.reductions == ["dead-messages", "echoes", "set-network"]
    assert any(
        stage["agenda"]["jobs"][0]["question"]["purpose"] == "attempt" for stage, _ in resumptions
    )
    for _, resumed in resumptions:
        assert (resumed.verdict, resumed.tally.states) == ("holds", whole.tally.states)


@sb.invariant(over="process")
def never_counts(view):
    return not view.x


@pytest.mark.ci
def test_a_resumed_check_keeps_the_results_of_its_earlier_searches(tmp_path, monkeypatch):
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: len(totals) > 1)
    plan = plan_of(Counting(), never_counts, stays_small, reduce=(), until="decided")
    plan = plan.searched(reduce_when_large=frozenset(REDUCTIONS))
    whole, resumptions = interrupted_checks(plan, tmp_path)
    assert stage_of(tmp_path / "saved" / "next")["search"]["properties"] == ["stays_small"]
    for _, resumed in resumptions:
        assert verdicts(resumed) == {"never_counts": "violated", "stays_small": "holds"}
        assert resumed.tally.states == whole.tally.states


@pytest.mark.ci
def test_a_search_that_had_given_way_ends_there_again(tmp_path, monkeypatch):
    plan = plan_of(Counting(), never_counts, stays_small, reduce=(), until="decided")
    plan = plan.searched(reduce_when_large=frozenset(REDUCTIONS))
    # As at a limit on memory, which the resumed checks do not have.
    gives_way = iter([False, True])
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: next(gives_way, False))
    whole, resumptions = interrupted_checks(plan, tmp_path)
    assert resumptions[-1][1].reductions == whole.reductions != []


@pytest.mark.ci
def test_a_wrong_guess_of_fields_stays_corrected_after_a_checkpoint(tmp_path):
    @sb.invariant()
    def is_uneven(views):
        # No guess has a field whose name is computed.
        return {getattr(view, "X".lower()) for view in views} != {3}

    @frozen
    class Noisy(Counting):
        @sb.timeout(when=lambda s: not s.y)
        def hum(self, s):
            return Outcome(evolve(s, y=1))

    plan = plan_of(Noisy(), is_uneven, reduce=["symmetry"])
    whole, resumptions = interrupted_checks(plan, tmp_path, most=4)
    assert resumptions[-1][0]["agenda"]["jobs"][0]["method"]["field_corrections"]
    for _, resumed in resumptions:
        assert (resumed.verdict, resumed.tally.states) == ("violated", whole.tally.states)


class Anything:
    def initial(self):
        yield False

    def allows(self, old, new):
        return True


@pytest.mark.ci
@pytest.mark.parametrize(("least", "verdict"), [(1, "holds"), (9, "vacuous")])
def test_a_refinement_has_moved_if_it_did_before_the_checkpoint(least, verdict, tmp_path):
    refinement = sb.refines(Anything, lambda views: sum(view.x for view in views) >= least)
    _, resumptions = interrupted_checks(plan_of(Counting(), refinement, reduce=()), tmp_path)
    assert {resumed.verdict for _, resumed in resumptions} == {verdict}


def stored(directory, **options):
    return sb.check(WakesLate(), **options, resume=directory)


@pytest.mark.ci
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("reduce", [False, ["symmetry"]])
def test_a_reduced_pass_is_not_resumed_as_another_search(reduce, tmp_path):
    options = {"checkpoint": tmp_path, "max_states": 4}
    sb.check(WakesLate(), reduce=True, **options)
    before = {file: file.read_bytes() for file in tmp_path.iterdir()}
    with pytest.raises(UsageError, match="belongs to another search: its list of"):
        stored(tmp_path, reduce=reduce)
    assert {file: file.read_bytes() for file in tmp_path.iterdir()} == before
    assert stored(tmp_path).verdict == "holds"


@pytest.mark.ci
def test_a_damaged_checkpoint_is_not_blamed_on_the_reductions(tmp_path, monkeypatch):
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: True)
    sb.check(WakesLate(), checkpoint=tmp_path, max_states=4)
    assert stage_of(tmp_path)["agenda"]["jobs"][0]["method"]["automatic"]
    monkeypatch.setattr("splitbrain.table.search.checkpoint.Checkpoint._replay", lambda *_: [][0])
    with pytest.raises(AssumptionError, match="this checkpoint is damaged"):
        stored(tmp_path)


@pytest.mark.ci
def test_a_short_check_in_passes_leaves_no_checkpoint(tmp_path):
    report = sb.check(WakesLate(), reduce=True, checkpoint=tmp_path)
    assert report.report.searches[0].passes == 2
    assert not list(tmp_path.iterdir())


@pytest.mark.ci
def test_a_new_pass_removes_the_pages_of_the_last(tmp_path):
    sharding = Sharding(tmp_path, threshold=2)
    interrupted_checks(plan_of(WakesLate(), stays_small, sharding=sharding), tmp_path, most=1)
    first_pages = set().union(
        *({f.name for f in (tmp_path / f"saved-{n}").glob("states.*")} for n in range(4))
    )
    assert first_pages
    assert not first_pages & {file.name for file in (tmp_path / "saved").iterdir()}


@pytest.mark.ci
def test_a_reduction_that_cannot_be_stored_is_named_at_the_start(tmp_path, capsys):
    sb.check(AnnouncesAtOnce(), properties=["never_gets_1"], spill=tmp_path)
    assert "with --spill, the reduction deferred-replies cannot apply" in capsys.readouterr().err


# -- what an unfinished pass has covered --------------------------------------------------------------


def covered(model, prop, states, reduce=("dead-messages",)):
    report = check(plan_of(model, prop, reduce=reduce, limits=Limits(states=states)))
    assert report.verdict == "undetermined"
    return report.tally.covered_steps.get(prop.name, 0)


@frozen
class NeverListens(WakesLate):
    properties = (stays_small, never_counts)

    @sb.upon(Bit)
    def receive(self, s, msg):
        return Outcome(s)


@pytest.mark.ci
def test_a_pass_covers_the_levels_before_its_refutation():
    # The counterexample has five steps, and the fourth shows that the bit was not dead.
    assert covered(WakesLate(ticks=30), never_gets_1, 20) == 3
    assert covered(NeverListens(ticks=30), never_gets_1, 20) == 18


@pytest.mark.ci
def test_a_checkpoint_that_is_not_loaded_covers_nothing(tmp_path, monkeypatch):
    options = {"reduce": ["dead-messages"], "go_on": True}
    sb.check(NeverListens(ticks=30), **options, max_states=20, checkpoint=tmp_path)

    def stop(*_):
        raise Stopped(StopReason("time", 1))

    monkeypatch.setattr("splitbrain.table.search.checkpoint.Checkpoint._replay", stop)
    resumed = sb.check(NeverListens(ticks=30), **options, resume=tmp_path)
    assert resumed.verdicts["never_counts"] == "undetermined"
    assert not resumed.report.tally.covered_steps


@pytest.mark.ci
@pytest.mark.parametrize(("crashes", "steps"), [(0, True), (1, False)])
def test_the_levels_do_not_cover_quiescent_states_after_a_crash(crashes, steps):
    prop = sb.at_rest()(lambda views: views[0].y == 0)
    plan = plan_of(Counting(), prop, reduce=(), limits=Limits(states=9))
    report = check(evolve(plan, environment=sb.Environment(budget=sb.Budget(crashes=crashes))))
    assert bool(report.tally.covered_steps) is steps


@frozen
class Relay(Pair):
    """Each bit is an echo of the last, and a single step after them violates the property."""

    environment = sb.Environment(network="set")

    @sb.timeout(when=is_first)
    def begin(self, s):
        return Outcome(s, [Send(N1, Bit(0)), Send(N2, Bit(-1))])

    @sb.upon(Bit)
    def receive(self, s, msg):
        if s.id == N2:
            return Outcome(evolve(s, y=1))
        return Outcome(s, [Send(N1, Bit(msg.value + 1))] if msg.value < 30 else [])


@pytest.mark.ci
def test_the_levels_of_a_pass_with_echoes_are_not_steps():
    assert covered(Relay(), never_gets_1, 10, reduce=("dead-messages", "echoes")) == 0


# -- kill -9 ------------------------------------------------------------------------------------------

KILLED = """
import os, signal, sys
from splitbrain.checks.pace import Pace
from splitbrain.cli.main import run
from splitbrain.table.search.checkpoint_files import Chain

Pace.is_large = lambda self, totals: len(totals) > 1
Pace.ends_ordinary = lambda self, symmetry, totals: len(totals) > 1
seen = int(sys.argv[1])

def append(chain, meta, arrays, append=Chain.append):
    append(chain, meta, arrays)
    if meta["stage"]["agenda"]["tally"]["pass_number"] > seen and meta["totals"]:
        os.kill(os.getpid(), signal.SIGKILL)

Chain.append = append
sys.exit(run(sys.argv[2:]))
"""


@pytest.mark.release
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no SIGKILL")
def test_a_check_that_is_killed_in_every_pass_gets_its_verdict(tmp_path):
    stages = []
    check = ("check", f"{__file__}:WakesLate", "--checkpoint-every", "0.000001", "--workers", "1")
    for seen in range(10):
        words = (*check, "--resume" if seen else "--checkpoint", tmp_path)
        ended = subprocess.run(
            [sys.executable, "-c", KILLED, str(seen), *words],
            cwd=ROOT, capture_output=True, text=True, timeout=HUNG, check=False,
        )  # fmt: skip
        if ended.returncode >= 0:
            break
        stage = stage_of(tmp_path)
        stages.append(
            (
                stage["search"]["scope"]["network"],
                stage.get("pass", {}).get("schedule", {}).get("number"),
            )
        )
    assert (ended.returncode, "verdict: holds" in ended.stdout) == (0, True), ended.stderr
    assert stages == [("bag", None), ("bag", 1), ("set", 1), ("set", 2)]
