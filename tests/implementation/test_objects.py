"""`Implementation`: verdicts on Python objects, and the mistakes that must never give "holds"."""

import datetime
import json
import random
import threading
import time
import uuid
from collections import defaultdict, deque
from contextlib import suppress
from functools import partial
from time import monotonic

import pytest
from attrs import evolve, frozen

import splitbrain
from splitbrain import Outcome, Protocol, Simulation, bound, request, timeout, upon
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.explore.runs import Runs
from splitbrain.explore.server import ExplorerApp
from splitbrain.implementation.fingerprint import Fingerprint
from splitbrain.implementation.stepping import key_test
from splitbrain.loading.transfer import MARK
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.api import Limits
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from tests.implementation.voters import Forgetful, Voter
from tests.support.places import ROOT

TUTORIAL = ROOT / "examples/implementations/server.py"


@pytest.fixture(autouse=True)
def short_walks(monkeypatch):
    monkeypatch.setattr(key_test, "LEAST_STEPS", 200)


def check(adapter, nodes=3, **options):
    return splitbrain.check(adapter.model(nodes=nodes), **options)


@frozen
class Ask:
    pass


@frozen
class Yes:
    pass


@frozen
class State:
    id: splitbrain.Id
    voted: splitbrain.Id | None = splitbrain.durable(None)
    votes: frozenset = frozenset()


@frozen
class VoterModel(Protocol):
    """The same election as an ordinary model."""

    properties = Voter.properties

    def initial(self, id):
        return State(id)

    @timeout(when=lambda s: s.voted is None)
    def stand(self, s):
        return Outcome(evolve(s, voted=s.id), splitbrain.to(self.others(s), Ask()))

    @upon(Ask)
    def ask(self, s, msg, src):
        return Outcome(s) if s.voted else Outcome(evolve(s, voted=src), splitbrain.to([src], Yes()))

    @upon(Yes)
    def yes(self, s, msg, src):
        return Outcome(evolve(s, votes=s.votes | {src}))

    def view(self, s):
        return LeaderView(id=s.id, leads=bool(s.votes), term=int(bool(s.voted)))


@pytest.mark.release
@pytest.mark.parametrize(
    "faults",
    [{}, {"crashes": 1, "restarts": 1}, {"network": "fifo", "drops": 1}, {"duplicates": 1}],
    ids=str,
)
def test_has_the_states_of_the_equivalent_model(faults):
    ours = check(Voter, **faults)
    theirs = splitbrain.check(VoterModel(), **faults)
    ours.assert_holds()
    assert ours.distinct == theirs.distinct


@pytest.mark.release
def test_a_lost_disk_is_empty():
    report = check(Voter, crashes=1, restarts=1, lost_disks=1, properties=("election_safety",))
    kinds = [step.action.kind for step in report.traces["election_safety"].steps[1:]]
    assert len(kinds) == 9
    assert "disk-lost" in kinds


@pytest.mark.release
def test_messages_of_the_constructor_are_in_flight():
    class Eager(Voter):
        def __init__(self, id, peers, disk, send):
            super().__init__(id, peers, disk, send)
            if id == "n1":
                self.stand()

    assert [str(envelope.dst) for envelope in Simulation(Eager.model()).messages] == ["n2", "n3"]
    check(Eager).assert_holds()


@pytest.mark.release
def test_a_message_is_copied_when_sent_and_when_delivered():
    class Reusing(Voter):
        @timeout(when=lambda self: self.voted is None)
        def stand(self):
            self.vote(self.id)
            message = {"type": "ask"}
            for peer in self.peers:
                self.send(peer, message)
            message["type"] = "yes"

        def receive(self, src, message):
            super().receive(src, {"type": message.pop("type")})

    assert check(Reusing).distinct == check(Voter).distinct


# -- incomplete keys ---------------------------------------------------------------------------


class OneCandidate(Voter):
    @timeout(when=lambda self: self.voted is None and self.id == "n1")
    def stand(self):
        super().stand()


@pytest.mark.release
def test_an_ignored_attribute_that_matters_is_an_error():
    class Ignoring(OneCandidate):
        ignore = ("votes",)

    with pytest.raises(ModelError, match=r"(?s)incomplete state key.*leads.*\(votes\).*yes from"):
        check(Ignoring, nodes=4)


class Patient(Voter):
    """A node takes the lead at its third tick, which a key without `ticks` hides."""

    ticks = 0
    ignore = ("ticks",)

    @timeout(when=lambda self: self.voted)
    def tick(self):
        self.ticks += 1
        if self.ticks == 3:
            self.leads = True


@pytest.mark.release
def test_hidden_state_that_takes_several_inputs_to_matter_is_an_error(monkeypatch):
    with pytest.raises(ModelError, match="incomplete state key"):
        check(Patient, nodes=2)
    monkeypatch.setattr(key_test, "_random_walks", lambda histories: 0)
    check(Patient, nodes=2).assert_holds()


def test_state_in_a_global_variable_is_an_error(monkeypatch):
    monkeypatch.setattr(key_test, "_random_walks", lambda histories: 0)

    class Outside(OneCandidate):
        def __init__(self, id, peers, disk, send):
            super().__init__(id, peers, disk, send)
            ballots[id] = set()

        def count(self, src):
            ballots[self.id].add(src)
            self.leads = len(ballots[self.id]) > 1

    ballots = {}
    with pytest.raises(ModelError, match=r"incomplete state key.*global variable"):
        check(Outside, nodes=4)


def test_an_ignored_attribute_in_the_view_is_an_error():
    class Ignoring(Voter):
        ignore = ("votes", "leads")

    with pytest.raises(ModelError, match=r"same key, but differ in leads \(false and true\)"):
        check(Ignoring)


def test_an_interrupted_key_test_is_no_verdict(monkeypatch):
    def stop(histories):
        raise Stopped(StopReason("time", 1))

    monkeypatch.setattr("splitbrain.implementation.subject.check_keys", stop)
    assert check(Voter, nodes=2).verdict == "undetermined"


def test_a_counterexample_that_only_an_incomplete_key_allows_is_an_error():
    class Cautious(Forgetful):
        """Correct, because it never votes twice. The key does not show that it has voted."""

        ignore = ("abstains",)
        abstains = False

        def receive(self, src, message):
            if message["type"] == "yes":
                self.count(src)
            elif self.voted is None and not self.abstains:
                self.abstains = True
                self.send(src, {"type": "yes"})

        @timeout(when=lambda self: self.voted is None and self.id != "n2")
        def stand(self):
            super().stand()

    with pytest.raises(ModelError, match=r"does not occur on long-lived nodes.*messages sent"):
        check(Cautious)


@pytest.mark.release
def test_a_real_counterexample_is_confirmed_and_shows_views_and_labels():
    report = check(Forgetful, crashes=1, restarts=1)
    assert report.report.notes == ("traces were confirmed on long-lived nodes",)
    with pytest.raises(AssertionError, match=r"(?s)ask ← n1.*voted: none → n1.*n2 crash") as error:
        report.assert_holds()
    assert report.traces["election_safety"].length == 8
    assert not {"key", "disk", "digest"} & set(str(error.value).replace(":", " ").split())


class Holder:
    def __init__(self, **attributes):
        vars(self).update(attributes)


class Slotted:
    __slots__ = ("__value",)

    def __init__(self, value):
        self.__value = value


class Listed(list):
    def __init__(self, value):
        self.value = value


class Secretive(Holder):
    def __getstate__(self):
        return {}


def closure(value):
    return lambda: value


def cycle(value):
    holder = Holder(value=value)
    holder.me = holder
    return holder


@pytest.mark.parametrize(
    "make",
    [
        lambda v: Holder(inner=[{"key": {(v,)}}]),
        lambda v: Secretive(value=v),
        lambda v: defaultdict(list, a=[v]),
        lambda v: deque(maxlen=v),
        lambda v: partial(print, v),
        lambda v: Holder(value=v).__init__,
        lambda v: [v].append,
        lambda v: datetime.date(2000, 1, v),
        lambda v: dict.fromkeys("ab" if v == 1 else "ba"),
        lambda v: [[]] * 2 if v == 1 else [[], []],
        lambda v: True if v == 1 else 1,
        lambda v: [lambda: 1, lambda: 2][v - 1],
        lambda v: lambda term=v: term,
        lambda v: lambda *, term=v: term,
        lambda v: iter(range(v)),
        random.Random,
        Slotted,
        Listed,
        closure,
        cycle,
    ],
)
def test_the_key_covers(make):
    one, again, other = (Fingerprint().digest(make(value)) for value in (1, 1, 2))
    assert one == again != other


def test_the_key_omits_set_order_and_private_names_that_are_ignored():
    assert [*{0, 8}] != [*{8, 0}]
    assert Fingerprint().digest({0, 8}) == Fingerprint().digest({8, 0})
    assert len({Fingerprint(["__value"]).digest(Slotted(value)) for value in (1, 2)}) == 1


def test_an_unreadable_attribute_is_named():
    class Generating(Voter):
        def __init__(self, *args):
            super().__init__(*args)
            self.part = Holder(lock=threading.Lock(), numbers=(n for n in range(3)))

    with pytest.raises(ModelError, match=r"attribute part\.numbers cannot be read.*generator"):
        check(Generating)


# -- clocks, random numbers and threads -----------------------------------------------------------


def stamping(stamp):
    class Stamping(Voter):
        def vote(self, candidate):
            super().vote(candidate)
            self.stamp = stamp()

    return Stamping


@pytest.mark.release
@pytest.mark.parametrize(
    "stamp", [lambda: time.time_ns(), lambda: monotonic(), lambda: random.uniform(1, 2)]
)
def test_the_clock_and_random_numbers_are_controlled(stamp):
    state = random.getstate()
    real = (time.time_ns, monotonic, random.uniform)
    report = check(stamping(stamp), nodes=2)
    report.assert_holds()
    assert report.distinct == check(Voter, nodes=2).distinct
    assert ("random numbers" in report.report.notes[-1]) == ("random" in stamp.__code__.co_names)
    assert (random.getstate(), time.time_ns, monotonic, random.uniform) == (state, *real)


@pytest.mark.parametrize(
    ("stamp", "hint"),
    [
        (lambda: datetime.datetime.now().year, r"reads a clock \(datetime.datetime.now\)"),
        (lambda real=time.time: real() > 0, r"reads a clock \(time.time\)"),
        (uuid.uuid4, "draws random numbers"),
        (lambda: random.Random().random(), r"self\.stamp varies"),
    ],
)
def test_other_sources_of_chance_are_an_error(stamp, hint):
    with pytest.raises(ModelError, match=f"Stamping is not deterministic.*{hint}"):
        check(stamping(stamp), nodes=2)


def test_a_deadline_passes_only_when_the_clock_advances():
    class Waiting(Voter):
        def __init__(self, *args):
            super().__init__(*args)
            self.deadline = time.monotonic() + 1.5

        @timeout(times=2)
        def second(self):
            self.clock.advance(1)
            self.leads = time.monotonic() > self.deadline

    run = Simulation(Waiting.model())
    run.timeout("n1", "second")
    run.timeout("n2", "second")
    assert not any(view.leads for view in run.views.values())
    run.timeout("n1", "second")
    assert run.views["n1"].leads
    assert not run.enabled(process="n1", handler="second")


def test_a_thread_is_an_error_even_if_the_code_catches_it():
    def spawn():
        with suppress(RuntimeError):
            threading.Thread(target=pytest.fail).start()

    report = check(stamping(spawn), nodes=2)
    assert report.report.exit_code == 75
    assert "starts a thread" in report.report.exploration.failure.message


# -- crashes ------------------------------------------------------------------------------------


def test_a_crashed_node_is_seen_as_its_disk_has_it():
    class Forgets(Forgetful):
        properties = (terms_never_fall,)

    run = Simulation(Voter.model(), crashes=1)
    run.timeout("n1")
    run.deliver(to="n2")
    run.deliver(to="n1")
    assert run.views["n1"].leads
    run.crash("n1")
    n1 = run.processes[0]
    assert run.views["n1"] == LeaderView(id=n1, up=False, leads=False, term=1, voted=n1)
    assert check(Forgets, crashes=1, restarts=1).traces["terms_never_fall"].length == 2


def test_an_exception_is_a_trace_with_its_line_and_inputs():
    class Failing(Voter):
        def count(self, src):
            raise KeyError(src)

    failure = check(Failing).report.exploration.failure
    assert failure.place == f"{__file__}:{Failing.count.__code__.co_firstlineno + 1}"
    assert failure.message.endswith("inputs of n1:\n    1. start\n    2. stand\n    3. yes from n2")
    assert len(failure.run) == 4


# -- refusals and declarations ----------------------------------------------------------------


@pytest.mark.parametrize(
    "option", ["checkpoint", "resume", "spill", "cluster", "symmetry", "reduce"]
)
def test_searches_that_would_lose_the_histories_are_refused(option, tmp_path):
    value = {"cluster": "local", "symmetry": True, "reduce": True}.get(option, tmp_path / "search")
    with pytest.raises(UnsoundError):
        check(Voter, **{option: value})
    assert not [*tmp_path.iterdir()]


@pytest.mark.parametrize("faults", [{"storage": "write-back"}, {"failed_disks": 1}], ids=str)
def test_faults_between_memory_and_disk_are_refused(faults):
    with pytest.raises(UsageError, match="durable at once"):
        check(Voter, crashes=1, **faults)


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ({"ignore": "votes"}, 'write ignore = \\("name",\\)'),
        ({"enviroment": None}, 'did you mean "environment"'),
        ({"beat": timeout(times="beats")(lambda self: None)}, "name of a parameter"),
        ({"beat": timeout(when=lambda self, s: True)(lambda self: None)}, r"called with \(self\)"),
        ({"restart": request()(lambda self: None)}, "a name that splitbrain uses"),
        ({"ask": upon(Ask)(lambda self: None)}, "only @timeout and @request"),
        ({"receive": lambda self, src, message: (yield)}, "would never run"),
        ({"view": lambda self: {}}, "return a view"),
        ({"__init__": lambda self, id, peers, disk, send: send("n9", 1)}, "not one of n1, n2"),
    ],
)
def test_a_wrong_declaration_is_explained(body, message):
    with pytest.raises(ModelError, match=message):
        check(type("Wrong", (Voter,), body))


def test_the_class_itself_is_not_a_model():
    with pytest.raises(UsageError, match=r"write check\(Voter.model\(\)\)"):
        splitbrain.check(Voter)


def test_times_is_refused_in_a_model():
    @frozen
    class Counted(VoterModel):
        @timeout(times=1)
        def beat(self, s):
            return Outcome(s)

    with pytest.raises(ModelError, match="times= is for implementations"):
        splitbrain.check(Counted())


def test_parameters_reach_the_node_and_can_be_overridden():
    class Beating(Voter):
        beats: int = bound(1)
        seen: int

        @timeout(times="beats")
        def beat(self):
            self.seen = self.beats

    class Longer(Beating):
        beats = 3

    run = Simulation(Longer.model())
    assert [str(run.timeout("n1", "beat").process) for _ in range(3)] == ["n1"] * 3
    assert not run.enabled(process="n1", handler="beat")
    assert run.plan.parameters() == {"beats": 3}
    assert run.plan.model.parameter("beats").role == "bound"


# -- the command line ---------------------------------------------------------------------------


@pytest.mark.release
def test_the_tutorial_finds_replays_and_draws_its_bug(command, tmp_path):
    files = [tmp_path / f"run.{kind}" for kind in ("trace", "json", "svg")]
    faults = "--set", "terms=1", "--crashes", 1, "--restarts", 1, "--property", "election_safety"
    assert command("check", TUTORIAL, *faults, *(f"--out={file}" for file in files)) == 12
    assert "n2 Message ← n1 request_vote(term 1)" in files[0].read_text()
    assert len(json.loads(files[1].read_text())["states"]) == 9
    assert "request_vote" in files[2].read_text()
    for file in files[:2]:
        assert command("replay", file, "--model", TUTORIAL) == 0, command.out + command.err
    assert command("show", TUTORIAL) == 0
    assert "election_timeout" in command.out
    assert command("lint", TUTORIAL) == 0


@pytest.mark.release
def test_a_search_from_a_stored_run_confirms_the_whole_run(command, tmp_path):
    faults = "--set", "terms=1", "--crashes", 1, "--restarts", 1, "--property", "election_safety"
    file = tmp_path / "run.trace"
    assert command("simulate", TUTORIAL, *faults[:6], "--steps", 1, "--out", file) == 0
    file.write_text(file.read_text().partition("\n\n")[0] + "\n\n 1  n1 election_timeout\n")
    assert command("check", TUTORIAL, "--from", file, *faults[6:]) == 12
    assert "confirmed on long-lived nodes" in command.out


@pytest.mark.release
def test_the_explorer_steps_and_searches():
    simulation = Simulation(Forgetful.model(), crashes=1, restarts=1)
    explorer = ExplorerApp(Runs(simulation, {}), (0,), "", Limits())

    def ask(route, run, method="GET"):
        query = {"run": run, "token": explorer.token}
        return explorer.app.test_client().open(route, method=method, query_string=query)

    assert "stand" in ask("/view", "0").json["choices"]
    ask("/search", "0.0", "POST")
    explorer.searches.latest.perform()
    found = ask("/search", "").json
    assert "election_safety is violated after 7 more steps" in found["message"]
    assert "← n1 ask" in ask("/run.trace", found["run"]).text


@pytest.mark.release
def test_no_other_process_is_asked_to_repeat_calls(monkeypatch, capsys):
    monkeypatch.delenv(MARK)
    report = check(Voter, nodes=2)
    report.assert_holds()
    assert "orders of sets" in report.report.notes[-1]
    assert not capsys.readouterr().err


def test_the_tutorial_is_small():
    library = TUTORIAL.with_name("election.py").read_text()
    assert len(library.splitlines()) == 60
    assert "splitbrain" not in library
    assert len(TUTORIAL.read_text().splitlines()) < 40


async def campaign(self):
    self.send(self.peers[0], "vote")


def campaigns(self):
    yield self.send(self.peers[0], "vote")


@pytest.mark.parametrize(
    ("event", "message"),
    [
        (lambda self: [campaign(self)].clear(), "coroutine 'campaign' was never awaited"),
        (lambda self: campaign(self), "start returned a coroutine"),
        (lambda self: campaigns(self), "start returned a generator"),
    ],
    ids=["dropped", "returned", "generator"],
)
def test_code_that_never_runs_is_an_error(event, message):
    adapter = type("Lazy", (Voter,), {"start": timeout(times=1)(lambda self: event(self))})
    with pytest.raises(ModelError, match=message):
        check(adapter, nodes=2)


def test_an_adapter_may_set_the_default_number_of_nodes():
    class Two(Voter):
        nodes: int = 2

    assert len(Simulation(Two.model()).processes) == 2
    assert len(Simulation(Two.model(nodes=4)).processes) == 4
