"""Why a search does not end, what it has covered, and why it passed."""

import json
import re
import shlex
import signal
from itertools import count

import pytest
from attrs import evolve

import splitbrain
from splitbrain.checks import scope_trials
from splitbrain.checks.check import check
from splitbrain.checks.diagnosis import advisor
from splitbrain.checks.diagnosis.growth import growing
from splitbrain.checks.diagnosis.inactivity import inactivity
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.reducing.likeness import find_groups
from splitbrain.checks.wording.summary import coverage, remarks
from splitbrain.cli.options.model_options import choose
from splitbrain.cli.reports import progress
from splitbrain.loading.registry import Model, installed
from splitbrain.search.api import COMPILING, VERIFYING, Counts, Limits
from splitbrain.search.request import REDUCTIONS
from tests.checks import voting
from tests.checks.voting import Beating, Deaf, Echoing, Election, Favourite, Ordered, ticking
from tests.support.verdicts import next_step, table_of
from tests.tiers.markers import marked


def plan_of(model, **scope):
    return Plan(Model("test", model), model(), change_environment(None, scope), model.properties)


def path_of(model):
    return f"{voting.__file__}:{model.__name__}"


def offered(command):
    return shlex.split(next_step(command.out))[1:]


# -- progress --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("fault", "reduce", "is_announced"),
    [("crashes", (), True), ("pauses", ("dead-messages",), False)],
)
def test_a_violation_is_announced_only_if_no_pass_can_withdraw_it(fault, reduce, is_announced):
    @splitbrain.invariant()
    def nobody_stands(nodes):
        """The first step violates this."""
        return not any(node.stands for node in nodes)

    plan = plan_of(ticking(0, lambda x: 1 - x, nobody_stands), **{fault: 1})
    announced = set()
    plan = plan.searched(until="decided", engine="reference", reduce=frozenset(reduce))
    check(plan, lambda counts: announced.add(counts.violated))
    assert announced == {is_announced}


@pytest.mark.release
def test_counts_include_the_search_before_the_reductions(monkeypatch, command):
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: totals[-1] > 50)
    earlier = []
    plan = plan_of(Election).searched(reduce_when_large=frozenset(REDUCTIONS))
    report = check(plan, lambda counts: earlier.append(counts.earlier))
    assert earlier[-1] >= report.reduced_after
    assert report.tally.states == earlier[-1] + report.exploration.counts.distinct
    command("check", path_of(Election))
    assert "in all passes" not in command.out
    command("check", path_of(Election), "--verbose")
    assert f"({report.tally.states} in all passes)" in command.out


# -- a large search --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("model", "part", "remedy"),
    [
        (Beating, "Ping messages in flight", "The timer beat resends them."),
        (voting.Unlimited, "Ping messages in flight", "The bound of beat allows that"),
        (Echoing, "the content of Ping messages", "The handler of Ping enlarges it"),
        (ticking(0, lambda x: x - 1), "extra", "limit=lambda s: -s.extra < 2"),
        (ticking((0, 0), lambda x: (0, x[1] + 1)), "extra", "limit=lambda s: sum(s.extra) < 2"),
        (ticking("a", lambda x: x + x), "extra", "limit=lambda s: len(s.extra) < 3"),
        (
            ticking(0, lambda x: 1 - x, voting.counts_changes),
            "the history changes",
            "tick in a new field",
        ),
    ],
)
def test_what_grows_is_named_with_its_remedy(model, part, remedy):
    (growth,) = growing(plan_of(model).system())
    assert growth.startswith(f"{part} still grew")
    assert remedy in growth


def test_a_counter_that_may_be_reset_is_named():
    class Resetting(Election):
        @splitbrain.timeout
        def tick(self, s):
            return [splitbrain.Outcome(evolve(s, extra=value)) for value in (0, s.extra + 1)]

    (growth,) = growing(plan_of(Resetting).system())
    assert growth.startswith("extra still grew")


@pytest.mark.parametrize("following", [lambda x: (x + 1) % 50, lambda x: min(x + 1, 100)])
def test_a_bounded_counter_is_not_named(following):
    assert growing(plan_of(ticking(0, following)).system()) == ()


@pytest.mark.parametrize(
    ("model", "names"), [(Election, ["n1 n2 n3"]), (Favourite, ["n2 n3"]), (Ordered, [])]
)
def test_symmetry_is_found_for_the_nodes_that_are_alike(model, names):
    groups = find_groups(plan_of(model).searched(symmetry=True))
    assert [" ".join(map(str, group)) for group in groups] == names


@pytest.mark.parametrize(
    "options",
    [["--engine=reference"], ["--engine=table"], ["--engine=table", "--search=dfs"]],
    ids=" ".join,
)
def test_a_long_search_is_diagnosed_while_it_runs(command, request, options):
    arguments = "check", path_of(Beating), "--max-states=500", "--json", *options
    command(*arguments)
    undisturbed = json.loads(command.out)["transitions"]
    request.getfixturevalue("quickly_large")
    command(*arguments)
    assert command.err.count("still grew") == 1
    assert json.loads(command.out)["transitions"] == undisturbed


@pytest.fixture
def quickly_large(monkeypatch):
    monkeypatch.setattr(progress, "HINT", 0)
    monkeypatch.setattr(advisor, "TIME_SHARE", 1e9)
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", 0)


def test_the_time_to_compile_does_not_make_a_search_long(monkeypatch):
    monkeypatch.setattr(progress, "HINT", 5)
    diagnosed = []
    clock = iter([0, 1, 11, 12, 16]).__next__
    ticker = progress.Ticker(clock=clock, diagnose=lambda: diagnosed.append(counts))
    for counts in (Counts(phase=COMPILING), Counts(1), Counts(2), Counts(3)):
        ticker.tick(counts)
    assert diagnosed == [Counts(3)]


def test_verifying_symmetry_shows_its_progress(command, monkeypatch):
    monkeypatch.setattr(progress, "PLAIN", 0)
    monkeypatch.setattr("splitbrain.search.reductions.symmetry.CALLS_PER_REPORT", 10)
    assert command("check", "paxos", "--set=ballots=1", "--property=agreement", "--symmetry") == 0
    lines = [line for line in command.err.splitlines() if line.startswith(VERIFYING)]
    assert ", 10 of at least " in lines[1]
    assert ", 20 of at least " in lines[2]


def test_the_diagnosis_takes_only_its_share_of_the_time():
    clock = count(4_000)
    found = advisor.Advisor(plan_of(Beating), 0, print, clock.__next__)
    for _ in range(3):
        found.tick()
    assert 50 < next(clock) - 4_000 <= 0.03 * 4_000


# -- a stopped check -------------------------------------------------------------------------------


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_no_covered_run_is_a_counterexample(engine):
    @splitbrain.invariant()
    def is_low(nodes):
        """The last node never ticks twice."""
        return nodes[-1].extra < 2

    plan = plan_of(ticking(0, lambda x: x + 1, is_low)).searched(engine=engine)
    whole = check(plan)
    covered = set()
    for states in range(10, whole.exploration.counts.distinct, 20):
        report = check(plan.searched(limits=Limits(states=states)))
        covered.add(report.tally.covered_steps.get("is_low", 0))
    assert len(whole.decisive[0].run) - 1 == 5
    assert max(covered) == 4


def test_a_false_symmetry_covers_no_counterexample(command):
    arguments = "check", path_of(voting.Lopsided), "--nodes=5", "--reduce"
    assert command(*arguments, "--max-states=40") == 20
    assert "covered: all runs of up to 2 steps; none violates a property\n" in command.out
    assert command(*arguments, "--depth=5", "--json") == 12
    assert json.loads(command.out)["covered_steps"] == {}


def test_a_counterexample_has_no_remark_on_the_sampled_symmetry():
    @splitbrain.invariant
    def is_idle(nodes):
        return not any(node.extra for node in nodes)

    plan = plan_of(ticking(0, lambda x: x + 1, is_idle)).searched(engine="reference")
    report = evolve(check(plan), symmetry_checked=0.001)
    assert report.verdict == "violated"
    assert not any("symmetry" in remark for remark in remarks(report))


def test_an_interrupted_search_has_not_verified_its_symmetry():
    @splitbrain.invariant
    def interrupts(nodes):
        if all(node.extra == 1 for node in nodes):
            signal.raise_signal(signal.SIGINT)
        return True

    plan = evolve(plan_of(voting.Lopsided), properties=(interrupts,))
    report = check(plan.searched(symmetry=True, engine="reference"))
    assert report.symmetry_checked == 0
    assert not report.tally.covered_steps
    assert next(coverage(report)).endswith("if the declared symmetry is true")


@pytest.mark.parametrize(
    ("options", "text"),
    [
        (["--depth=3"], "covered: all runs of up to 3 steps; none violates a property"),
        (["--search=dfs", "--max-states=30"], "covered: no length of runs, because only --search"),
        (["--reduce", "--no-symmetry", "--max-states=20"], "covered: all runs of up to 2 steps"),
        (
            ["--reduce", "--no-symmetry", "--network=set", "--max-states=5"],
            "covered: no length of runs, because only a complete",
        ),
    ],
)
def test_a_stopped_check_says_what_it_covered(command, options, text):
    assert command("check", path_of(Election), *options) == 20
    assert text in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ([path_of(Election), "--crashes", "1", "--restarts=1"], "--crashes 0 --restarts 0"),
        ([path_of(Election), "--heal", "never"], "--partitions 0"),
        ([path_of(Election), "--set", "nodes=5"], "--nodes 4"),
        (["paxos", "--set=ballots=2"], "--set ballots=1"),
    ],
)
def test_a_stopped_check_offers_a_command_that_runs(command, arguments, expected):
    assert command("check", *arguments, "--depth=1") == 20
    words = offered(command)
    assert words == ["check", arguments[0], "--depth=1", *expected.split()]
    assert command(*words) == 20


@pytest.mark.parametrize("costly", ["wide", "deep"])
def test_the_bound_that_shrinks_the_search_most_is_lowered(command, costly):
    assert command("check", path_of(voting.Counting), f"--set=costly={costly}", "--depth=1") == 20
    assert offered(command)[-1] == f"{costly}=2"
    assert (
        f"to lower {costly}, which shrank the search most in short trials. A smaller scope can lose"
        f" a bug, such as one that needs {costly} above 2:"
    ) in table_of(command.out)


def test_of_two_unfinished_trials_the_deeper_one_has_the_smaller_scope():
    plans = [evolve(plan_of(Election), protocol=Election(nodes=nodes)) for nodes in (6, 4, 2, 5)]
    unfinished = check(plans[0].searched(limits=Limits(depth=1), engine="reference"))
    assert scope_trials.rank_scopes(plans, unfinished) == ([2, 1, 3, 0], True)


def test_two_nodes_are_the_last_resort(command):
    words = ["check", path_of(Election), "--crashes=1", "--depth=1"]
    lowered = []
    while command(*words) == 20 and "A smaller scope can lose a bug" in table_of(command.out):
        lowered += re.findall(r"to lower (\w+)\. ", command.out)
        words = offered(command)
    assert lowered == ["crashes", "nodes"]


def test_no_scope_is_offered_whose_trial_is_vacuous(command):
    assert command("check", path_of(voting.Asleep), "--crashes=2", "--max-states=2") == 20
    assert "to search further" in command.out


def test_trials_that_run_out_of_time_claim_nothing(command, monkeypatch):
    monkeypatch.setattr(scope_trials, "MAX_SECONDS", 1e-9)
    assert command("check", path_of(Election), "--nodes=4", "--crashes=2", "--depth=1") == 20
    assert "to lower crashes. A smaller scope" in table_of(command.out)


def test_an_unbounded_model_gets_its_bound_and_no_other_scope(command):
    assert command("check", path_of(Beating), "--depth=1") == 20
    assert "still grew" in command.out
    assert "splitbrain check" not in command.out


def test_a_smaller_bound_comes_before_a_dropped_fault(command):
    assert command("check", "paxos", "--set=ballots=2", "--crashes=1", "--depth=1") == 20
    assert "--crashes=1" in offered(command)
    assert "such as one that needs ballots above 1:" in table_of(command.out)


def test_an_unfinished_search_offers_a_hunt_and_a_smaller_scope_with_its_fault(command):
    options = "--nodes=5", "--set=minimum_master_nodes=3", "--depth=1"
    assert command("check", "elasticsearch", *options) == 20
    assert "--search hunt" in command.out and "splitbrain prove" not in command.out
    assert "A smaller scope can lose a bug" in table_of(command.out)
    assert "--partitions 0" not in command.out


@pytest.mark.parametrize("model", ["elasticsearch", "elasticsearch-zen2"])
def test_a_cold_start_of_elasticsearch_offers_a_formed_cluster(command, model):
    assert command("check", model, "--nodes=2", "--depth=1") == 20
    assert "add --set established=1" in command.out


def test_without_a_smaller_scope_the_limit_is_raised(command):
    assert command("check", path_of(Election), "--nodes=2", "--max-states=3") == 20
    assert offered(command)[2:] == ["--nodes=2", "--max-states", "30"]


# -- a pass ----------------------------------------------------------------------------------------


@pytest.mark.release
@pytest.mark.parametrize(
    "options",
    [[], ["--engine=table"], ["--reduce"], ["--network=set"], ["--network=set", "--reduce"]],
    ids=" ".join,
)
def test_holds_names_what_never_acted(command, options):
    assert command("check", path_of(Deaf), *options) == 0
    assert "never changed a state or sent a message: tally (Vote)\n" in command.out
    assert "read by a property, but never changed: leads\n" in command.out
    assert command("check", path_of(Election), *options) == 0
    assert "never changed" not in command.out


def test_a_handler_that_acts_only_after_a_fault_is_named():
    assert inactivity(check(plan_of(Deaf, crashes=1, restarts=1))) == ([], ["tally (Vote)"], [])


def test_the_verdict_says_that_no_handler_took_a_step(command):
    assert command("check", path_of(voting.Asleep), "--crashes=1") == 21
    assert "No handler of the model ever took a step" in command.out.splitlines()[-1]


def test_holds_names_an_ignored_message_of_a_shared_handler_and_an_unlisted_property():
    class Shared(Election):
        @splitbrain.upon(voting.Vote, voting.Ping)
        def tally(self, s, msg):
            if isinstance(msg, voting.Ping):
                return splitbrain.Outcome(s)
            return splitbrain.Outcome(evolve(s, leads=True), splitbrain.Send(s.id, voting.Ping()))

        @splitbrain.invariant
        def forgotten(nodes):
            return False

    assert [*remarks(check(plan_of(Shared)))] == [
        "not checked, because `properties` omits them: Shared.forgotten, counts_changes",
        "called, but never changed a state or sent a message: tally (Ping)",
    ]


def test_json_names_an_unlisted_property_of_a_base_class(command):
    assert command("check", path_of(voting.Forgetful), "--json") == 0
    assert json.loads(command.out)["unlisted_properties"] == ["Rules.forgotten", "counts_changes"]


def test_an_incomplete_search_names_nothing():
    report = check(plan_of(Election).searched(limits=Limits(depth=2)))
    assert inactivity(report) == ([], [], [])


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        [model.name for model in installed()],
        release=["bully", "elasticsearch", "etcd", "mongodb", "paxos", "raft"],
    ),
)
def test_shipped_models_get_no_remark(name):
    plan = choose(name, (), None, (), (), all_properties=False).plan
    assert growing(plan.system()) == ()
    assert inactivity(check(plan)) == ([], [], [])
