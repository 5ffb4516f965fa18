"""Each piece of advice about a model is applied to a model that prints it."""

import json
import re
import shlex
import signal
from itertools import count

import pytest

import splitbrain
from splitbrain.loading.registry import find_all
from tests.checks.voting import Election
from tests.support.verdicts import next_step

MODEL = """\
from attrs import evolve, frozen
from splitbrain import (
    FrozenDict, Id, Outcome, Protocol, Send, at_rest, bound, eventually, eventually_always,
    infinitely_often, invariant, leads_to, recoverable, timeout, upon,
)

@frozen
class Ping:
    number: int = 0

@frozen
class Sender:
    id: Id
    sent: object = 0
    is_on: bool = True

@frozen
class Receiver:
    id: Id
    heard: int = 0

@DECORATOR
def goal(nodes):
    return nodes[1].heard > 0

@frozen
class Pinging(Protocol):
    nodes: int = 2
    properties = (goal,)

    def initial(self, id):
        return Sender(id) if id.number == 1 else Receiver(id)

    @timeout(when=lambda s: s.is_on)
    def ping(self, s: Sender):
        return Outcome(evolve(s, sent=s.sent + 1), [Send(Id("n", 2), Ping())])

    @upon(Ping)
    def hear(self, s: Receiver, msg):
        return Outcome(evolve(s, heard=1))
"""
ADAPTER = """\
from splitbrain import Implementation, invariant, timeout
from splitbrain.properties.views.leaders import LeaderView

class Pinger(Implementation):
    properties = (invariant(lambda views: True),)

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.send = send

    @timeout
    def ping(self):
        self.send(self.peers[0], "ping")

    def receive(self, src, message):
        pass

    def view(self):
        return LeaderView(id=self.id, leads=False)
"""
GUARD = "when=lambda s: s.is_on"
LIMITED = f"{GUARD}, limit=lambda s: s.sent < 1"
GUARDED = f"{GUARD} and s.sent < 1"
ALWAYS_TRUE = {"heard > 0": "heard >= 0"}
RESENDING = {"s.sent + 1": "s.sent"}
LEADS_TO = "leads_to(lambda nodes: True)"
WHOLE_RUNS = ["eventually_always", "at_rest", "infinitely_often", LEADS_TO]
GOALS = [*WHOLE_RUNS, "eventually", "recoverable"]


class Draft:
    """A model in a file, which is edited as its author would."""

    def __init__(self, command, folder):
        self._command = command
        self._paths = (folder / f"draft{number}.py" for number in count())
        self._source = MODEL

    def write(self, decorator, edits=None):
        self.edit({"DECORATOR": decorator, **(edits or {})})

    def edit(self, edits):
        for old, new in edits.items():
            assert old in self._source
            self._source = self._source.replace(old, new)
        self.path = next(self._paths)
        self.path.write_text(self._source)

    def add_method(self, code):
        self.edit({"    def initial": f"    {code}\n\n    def initial"})

    def check(self, *options, states=150):
        usual = f"--max-states={states}", "--engine=reference"
        return self._command("check", self.path, *usual, *options)

    def printed_code(self):
        (code,) = re.findall(r":\n((?:    \S.*\n)+(?:        .*\n)?)", self._command.out)
        return code.strip()

    def assert_holds(self):
        (model,) = find_all(str(self.path))
        splitbrain.check(model.protocol(), crashes=0).assert_holds()


@pytest.fixture
def draft(command, tmp_path):
    return Draft(command, tmp_path)


# -- something grows -------------------------------------------------------------------------------


@pytest.mark.release
@pytest.mark.parametrize(
    ("first", "following", "condition"),
    [
        ("7", "s.sent + 1", "s.sent < 9"),
        ("0", "s.sent - 1", "-s.sent < 2"),
        ("''", "s.sent + 'x'", "len(s.sent) < 2"),
        ("Ping()", "Ping(s.sent.number + 1)", "s.sent.number < 2"),
        ("FrozenDict({1: 0})", "s.sent | {1: s.sent[1] + 1}", "sum(s.sent.values()) < 2"),
    ],
)
def test_the_printed_limit_ends_the_search(draft, first, following, condition):
    field = {"object = 0": f"object = {first}", "s.sent + 1": following}
    draft.write("invariant", ALWAYS_TRUE | field)
    assert draft.check() == 20
    assert draft.printed_code() == f"limit=lambda s: {condition}"
    draft.edit({GUARD: f"{GUARD}, {draft.printed_code()}"})
    assert draft.check() == 0


def test_no_limit_is_printed_for_a_field_that_may_be_none(draft, command):
    field = {"object = 0": "object = None", "s.sent + 1": "(s.sent or 0) + 1"}
    draft.write("invariant", ALWAYS_TRUE | field)
    assert draft.check() == 20
    assert "Count the firings of the timer ping in a new field" in command.out


@pytest.mark.release
@pytest.mark.parametrize("decorator", [*WHOLE_RUNS, "eventually"])
def test_a_goal_of_whole_runs_gets_a_limit_and_no_guard(draft, command, decorator):
    draft.write(decorator)
    assert draft.check() == 20
    assert "can leave goal without a verdict" in command.out
    assert ("--search hunt" in command.out) == (decorator == "at_rest")
    draft.edit({GUARD: f"{GUARD}, {draft.printed_code()}"})
    draft.check()
    assert re.search(r"searched \d+ distinct states, complete", command.out)
    assert "longer runs: the model limits ping" in command.out
    assert command("lint", draft.path) == 0


def test_a_field_that_a_handler_raises_shares_the_bound_of_the_timer(draft, command):
    draft.write("eventually_always", {"heard=1": "heard=s.heard + 1"})
    assert draft.check("--timing=synchronous") == 20
    assert "heard and sent still grew" in command.out
    draft.edit({GUARD: f"{GUARD}, {draft.printed_code()}"})
    draft.check()
    assert re.search(r"searched \d+ distinct states, complete", command.out)


def test_recoverability_gets_a_limit(draft):
    draft.write("recoverable")
    assert draft.check() == 20
    draft.edit({GUARD: f"{GUARD}, {draft.printed_code()}"})
    assert draft.check() == 0


def test_the_limit_that_lint_prints_keeps_the_scope(draft, command):
    draft.write("recoverable", {GUARD: GUARDED})
    assert command("lint", draft.path) == 1
    (limit,) = re.findall("limit=.*", command.out)
    draft.edit({GUARDED: f"{GUARD}, {limit}"})
    assert command("lint", draft.path) == 0
    assert draft.check() == 0
    assert "searched 3 distinct states" in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("network", "edits"), [("bag", {}), ("fifo", {}), ("bag", {"heard=1": "heard=1 - s.heard"})]
)
def test_resent_messages_get_a_state_constraint(draft, command, network, edits):
    draft.write("invariant", ALWAYS_TRUE | RESENDING | edits)
    assert draft.check("--network", network) == 20
    draft.add_method(draft.printed_code())
    assert draft.check("--network", network) == 0
    assert "within the bound few_copies" in command.out


@pytest.mark.parametrize("decorator", ["eventually", "recoverable", "at_rest"])
def test_a_goal_gets_no_state_constraint(draft, command, decorator):
    draft.write(decorator, RESENDING)
    assert draft.check() == 20
    assert "@bound" not in command.out
    assert "Count the firings of the timer ping in a new field" in command.out


def test_real_code_gets_a_number_of_firings(draft):
    draft.edit({MODEL: ADAPTER})
    assert draft.check("--nodes=2", states=20) == 20
    draft.edit({"@timeout": f"@timeout({draft.printed_code()})"})
    assert draft.check("--nodes=2") == 0


def run_offered(command):
    return command(*shlex.split(next_step(command.out))[1:])


def test_no_scope_is_offered_in_which_the_model_raises(draft, command):
    draft.write("invariant", {GUARD: GUARDED, "[1].heard > 0": "[2].heard == 0"})
    assert draft.check("--nodes=3", "--depth=1") == 20
    assert run_offered(command) == 0


def test_no_depth_is_offered_for_recoverability(draft, command):
    safety = {"(goal,)": "(goal, invariant(lambda nodes: True))"}
    draft.write("recoverable", {GUARD: LIMITED, **safety})
    assert draft.check("--depth=1") == 20
    assert run_offered(command) == 0


# -- a bound leaves a goal open ----------------------------------------------------------------------


@pytest.mark.parametrize("decorator", [*WHOLE_RUNS, "eventually"])
def test_a_limit_that_prevents_a_verdict_is_shown_in_a_run(draft, command, decorator):
    draft.write(decorator, {GUARD: LIMITED})
    with pytest.raises(AssertionError, match="a run to the bound of ping: 2 steps"):
        draft.assert_holds()
    assert draft.check() == (21 if decorator == "at_rest" else 20)
    assert re.search(
        r"a run to the bound of ping: 2 steps(.|\n)*n1 ping(.|\n)*n2 Ping", command.out
    )
    assert "when=" not in command.out


def test_a_suspected_trap_gets_a_higher_limit_and_no_guard(draft, command):
    draft.write("recoverable", {GUARD: LIMITED, "heard > 0": "heard == 0"})
    assert draft.check() == 20
    assert "raise the limit= of ping" in command.out
    assert "when=" not in command.out


FEW = "@bound\n    def few(self, views): return views[0].sent < 2"


def test_a_state_constraint_that_hides_recoverability_becomes_a_limit(draft, command):
    draft.write("recoverable")
    draft.add_method(FEW)
    assert draft.check() == 20
    assert "Remove the @bound few, and stop the timers with limit=" in command.out
    draft.edit({"@bound": "", GUARD: "limit=lambda s: s.sent < 2"})
    assert draft.check() == 0


def test_a_state_constraint_that_prevents_a_verdict_is_shown_in_a_run(draft, command):
    draft.write("eventually")
    draft.add_method(FEW)
    assert draft.check() == 20
    assert "a run to the bound of few" in command.out
    assert "when=" not in command.out


# -- outages ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("decorator", "fault"),
    [
        *((decorator, "--crashes=1 --restarts=1") for decorator in GOALS),
        ("eventually_always", "--partitions=1"),
        ("eventually_always", "--pauses=1"),
    ],
)
def test_each_kind_of_goal_gets_its_outage_and_no_exemption(draft, command, decorator, fault):
    draft.write(decorator, {GUARD: GUARDED})
    assert draft.check(*fault.split()) in (12, 13)
    assert "goal fails while" in command.out
    assert not re.search(r"holds=|world\.down|return True", command.out)


def test_a_goal_that_fails_anyway_names_no_outage(draft, command):
    draft.write("at_rest", {GUARD: GUARDED, "heard > 0": "heard > 1"})
    assert draft.check("--crashes=1") == 12
    assert "n1 crash" in command.out
    assert "world.down" not in command.out
    assert "need never end" not in command.out


def test_a_run_without_an_outage_names_none(draft, command):
    draft.write("eventually", {GUARD: f"{GUARDED}, fairness='none'"})
    assert draft.check() == 13
    assert "world.down" not in command.out
    assert "need never end" not in command.out


# -- a goal that is met at the start -----------------------------------------------------------------


def test_a_goal_that_is_met_at_the_start_is_named_before_the_search(draft, command):
    printing = {"s: Sender):": "s: Sender):\n        print('searching')"}
    draft.write("eventually", {GUARD: GUARDED, "heard > 0": "heard == 0", **printing})
    assert draft.check("--json") == 21
    assert command.err.startswith("warning: goal checks nothing")
    (result,) = json.loads(command.out)["properties"]
    assert "use @eventually_always" in result["reason"]
    draft.edit({"@eventually": "@eventually_always"})
    assert draft.check() == 13
    assert "checks nothing" not in command.err


@pytest.mark.parametrize(("starts", "is_named"), [((1, 2), True), ((1, 0), False)])
def test_the_goal_must_be_met_in_every_initial_state(draft, command, starts, is_named):
    choice = f"else [Receiver(id, heard) for heard in {starts}]"
    draft.write("eventually", {GUARD: GUARDED, "else Receiver(id)": choice})
    assert draft.check() == (21 if is_named else 0)
    assert ("goal checks nothing" in command.err) == is_named


@pytest.mark.parametrize(
    ("edits", "advice"),
    [
        ({GUARD: GUARDED}, "Goals during an outage"),
        ({GUARD: LIMITED}, "a run to the bound of ping"),
        ({GUARD: GUARDED, **ALWAYS_TRUE}, "use @eventually_always"),
    ],
)
def test_a_deep_check_gives_the_same_advice(draft, command, edits, advice):
    draft.write("eventually", edits)
    fixed = "--nodes=2", "--drops=0", "--duplicates=0", "--pauses=0", "--partitions=0"
    command("check", draft.path, "--deep", "--workers=1", "--engine=reference", *fixed)
    assert command.out.count(advice) == 1


def test_an_interrupt_before_the_search_is_not_lost():
    calls = count()

    @splitbrain.eventually
    def interrupts(nodes):
        if next(calls) == 0:
            signal.raise_signal(signal.SIGINT)
        return False

    class Interrupted(Election):
        properties = (interrupts,)

    with pytest.raises(KeyboardInterrupt):
        splitbrain.check(Interrupted(), max_states=1)
