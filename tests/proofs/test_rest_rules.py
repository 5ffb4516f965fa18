"""The conditions under which no quiescent state violates a property, on a plain election by polls."""

import pytest
import z3

from splitbrain import Environment, check
from splitbrain.proofs import RefusedError, prove
from splitbrain.proofs.at_rest import attempt, runs
from splitbrain.proofs.at_rest.validation import RestValidator
from splitbrain.proofs.trusted import obligations
from splitbrain.proofs.trusted.quiescence import encode_rest, verify_rest
from tests.proofs.support import load
from tests.support.output_schema import VALIDATOR

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Note:
    ready: bool = True

@frozen
class Node:
    id: Id
    up: bool = True
    leads: bool = False
    ready: bool = True
    note: Note | None = None

@at_rest(DECLARATION)
def one_leader(nodes):
    "At most one node leads for good."
    return sum(node.up and node.leads for node in nodes) <= 1

@frozen
class Base(Protocol):
    environment = Environment(budget=Budget(partitions=1))
    properties = (one_leader,)

    def initial(self, id):
        return Node(id)

    def status(self, s):
        return s.leads

    def is_quorum(self, count):
        return count > self.nodes / 2

    def should_lead(self, s, replies):
        return self.is_quorum(len(replies) + 1) and all(s.id < peer for peer in replies)

    @poll(reply=status)
    def elect(self, s, replies):
        if s.ready is None:
            return ()
        return Outcome(evolve(s, leads=self.should_lead(s, replies)))

@frozen
class Model(Base):
    MEMBER
"""
HALF = "def is_quorum(self, count): return 2 * count >= self.nodes"


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setattr(attempt, "FIRST_STATES", 5)
    monkeypatch.setattr(attempt, "_LEAST_RUNS", 1)
    monkeypatch.setattr(attempt, "_MOST_RUNS", 2)
    monkeypatch.setattr(attempt, "_TESTED_STATES", 1)
    monkeypatch.setattr(runs, "_SETTLING_STEPS", 20)


@pytest.fixture
def build(tmp_path):
    def built(member="pass", declaration="", nodes=2, edits=None):
        text = MODEL.replace("MEMBER", member).replace("DECLARATION", declaration)
        for old, new in (edits or {}).items():
            text = text.replace(old, new)
        return load(tmp_path, text).Model(nodes=nodes)

    return built


def is_proved(model, **rules):
    """The answer of the trusted core, which no search or sample precedes."""
    environment = Environment(**rules)
    encoding = encode_rest(model, model.properties[-1], environment)
    return verify_rest(encoding, environment, lambda: None).answer == "unsat"


@pytest.mark.ci
def test_the_plain_election_is_undetermined_although_no_quiescent_state_violates_it(build):
    report = prove(build(nodes=4))
    assert (report.verdict, report.nodes, report.obligations) == ("not proved", 4, 1)
    assert report.reason.startswith("no quiescent state violates it")
    assert report.scope.covers[0].startswith("4 nodes")
    assert "only clusters that come to rest" in report.scope.covers[1]


@pytest.mark.ci
def test_the_faulty_twin_is_proved_only_where_it_is_correct(build):
    assert is_proved(build(HALF, nodes=3))
    assert not is_proved(build(HALF, nodes=4))


@pytest.mark.release
@pytest.mark.parametrize("nodes", [2, 3, 4, 5])
@pytest.mark.parametrize("member", ["pass", HALF], ids=["majority", "half"])
@pytest.mark.parametrize("cut", ["symmetric", "intersecting", "one-way", "star"])
def test_a_proof_agrees_with_a_search(build, member, nodes, cut):
    model = build(member, nodes=nodes)
    is_violated = check(model, cuts=[cut], partitions=2).verdict == "violated"
    assert not (is_violated and is_proved(model, cuts=(cut,)))
    if cut == "symmetric":
        assert is_proved(model) != is_violated


@pytest.mark.ci
def test_the_state_of_the_solver_is_no_counterexample(build, monkeypatch):
    monkeypatch.setattr(runs.RestingRuns, "_disturb", lambda *arguments: None)
    report = prove(build(HALF, nodes=4))
    assert (report.verdict, report.counterexample, report.trace) == ("not proved", None, None)
    assert "may be unreachable" in report.reason


def test_a_real_run_that_violates_it_is_reported(build):
    report = prove(build("def should_lead(self, s, replies): return True", nodes=4))
    assert (report.verdict, report.trace.length) == ("violated", 4)


@pytest.mark.ci
def test_the_partitions_are_those_of_the_fault_model(build):
    """Two nodes that cannot reach each other both count the third."""
    model = build(nodes=3)
    assert is_proved(model)
    assert not is_proved(model, cuts=("symmetric", "intersecting"))
    assert prove(model, cuts=["intersecting"]).proof is None
    assert "no partial or one-way" in "".join(prove(model).scope.covers)


@pytest.mark.ci
def test_a_budget_for_each_link_does_not_split_the_cluster_into_sides(build):
    assert prove(build(nodes=3), partitions={("n", "n"): 1}).proof is None


@pytest.mark.ci
def test_a_poll_that_needs_only_incoming_messages_is_safe_only_without_one_way_cuts(build):
    member = """@poll(reply=Base.status, link="incoming")
    def elect(self, s, replies): return Outcome(evolve(s, leads=s.id.number == 1 and not replies
        or s.id.number == 2 and bool(replies)))"""
    assert is_proved(build(member), cuts=("intersecting",))
    assert not is_proved(build(member), cuts=("one-way",))


@pytest.mark.ci
def test_no_budget_of_partitions_narrows_a_proof(build):
    assert prove(build(HALF), partitions=0).proof is None


#: Each puts None into `ready`, against its annotation. A node then keeps its office.
ILL_TYPED = {
    "initial": "def initial(self, id): return Node(id, ready=None)\n"
    "    def boot(self, id): return Node(id)",
    "boot": "def boot(self, id): return Node(id, ready=None)",
    "timeout": "@timeout()\n    def f(self, s): return Outcome(evolve(s, ready=None))",
    "request": "@request()\n    def f(self, s): return Outcome(evolve(s, ready=None))",
    "restart": "@upon(Restart)\n    def f(self, s): return Outcome(evolve(s, ready=None))",
    "last outcome": "@request()\n"
    "    def f(self, s): return [Outcome(s), Outcome(evolve(s, ready=None))]",
    "partner": "@meet()\n    def f(self, s, peer): return Outcome(s, peer=evolve(peer, ready=None))",
    "message": "@request()\n    def f(self, s): return Outcome(s, Send(s.id, Note(None)))\n"
    "    @upon(Note)\n    def g(self, s, msg): return Outcome(evolve(s, ready=msg.ready))",
    "nested": "@request()\n    def f(self, s): return Outcome(evolve(s, note=Note(None)))\n"
    "    @request()\n    def g(self, s): return Outcome(evolve(s, ready=s.note.ready))",
    "initial message": "def clusters(self):\n"
    "        a, b = self.processes()\n"
    "        return [Cluster([Node(a), Node(b)], [Envelope(a, b, Note(None))])]\n"
    "    @upon(Note)\n    def g(self, s, msg): return Outcome(evolve(s, ready=msg.ready))",
}


@pytest.mark.ci
@pytest.mark.parametrize("place", ILL_TYPED)
def test_each_write_is_checked_against_its_annotation(build, place):
    assert not is_proved(build(ILL_TYPED[place]))


@pytest.mark.release
@pytest.mark.parametrize("place", ILL_TYPED)
def test_a_write_that_fits_keeps_the_proof(build, place):
    assert is_proved(build(ILL_TYPED[place].replace("None", "False")))


def test_a_handler_outside_the_subset_is_refused_because_its_writes_are_unknown(build):
    member = "@request()\n    def f(self, s):\n        while True: pass"
    with pytest.raises(RefusedError, match="while"):
        is_proved(build(member))


#: Any node takes office at a request, and the poll never corrects that.
NEVER = """def elect(self, s, replies): return ()
    @request()
    def claim(self, s): return Outcome(evolve(s, leads=True, ready=False))
    """
HEARTBEAT = """@timeout(when=lambda s: s.leads)
    def beat(self, s): return Outcome(STATE, to(self.others(s), Note()))
    @upon(Note)
    def hear(self, s, msg): return Outcome(s)"""


def test_leaders_that_only_send_heartbeats_are_at_rest(build):
    assert not is_proved(build(NEVER + HEARTBEAT.replace("STATE", "s")))


REPORTED = f"""{NEVER}@upon(Suspect)
    def f(self, s, peer): return Outcome(evolve(s, leads=False))
    @upon(Trust)
    def g(self, s, peer): return Outcome(evolve(s, leads=False))"""


@pytest.mark.ci
def test_a_report_counts_only_if_there_is_a_detector(build):
    model = build(REPORTED)
    assert is_proved(model, detector="perfect")
    assert not is_proved(model)


@pytest.mark.ci
def test_a_detector_with_an_open_link_need_not_report_a_one_way_cut(build):
    model = build(REPORTED, edits={"<= 1": "== 0"})
    assert is_proved(model, detector="perfect")
    assert not is_proved(model, detector="perfect", cuts=("one-way",))


@pytest.mark.parametrize("event", ["Suspect", "Trust"])
def test_a_report_counts_only_where_it_is_true(build, event):
    member = (
        f"{NEVER}@upon({event})\n    def f(self, s, peer): return Outcome(evolve(s, leads=False))"
    )
    assert not is_proved(build(member), detector="perfect")


@pytest.mark.ci
@pytest.mark.parametrize(
    "member",
    [
        "@request()\n    def f(self, s): return Outcome(evolve(s, leads=False))",
        "@timeout(when=lambda s: s.ready)\n    def f(self, s): return Outcome(evolve(s, leads=False))",
        "@timeout()\n    def f(self, s): return [Outcome(evolve(s, leads=False)) for _ in str(s)[:0]]",
        "@timeout()\n    def f(self, s): return Outcome(evolve(s, leads=bool(repr(s))))",
    ],
    ids=["request", "guard", "unknown list", "unknown value"],
)
def test_only_a_certain_step_of_the_cluster_itself_ends_quiescence(build, member):
    assert not is_proved(build(NEVER + member))


@pytest.mark.ci
def test_a_set_that_is_not_known_exactly_may_be_unchanged(build):
    keeps = "evolve(s, peers=frozenset(sorted(s.peers)[:9]))"
    member = f"{NEVER}@timeout(when=lambda s: s.leads)\n    def f(self, s): return Outcome({keeps})"
    edits = {"note: Note | None = None": "peers: frozenset[Id] = frozenset({Id('n', 1)})"}
    edits["leads=True, ready=False"] = "leads=True, peers=frozenset({s.id})"
    edits["node.up and"] = "node.up and bool(node.peers) and"
    assert not is_proved(build(member, edits=edits))


def test_each_node_breaks_a_tie_in_its_own_way(build):
    first = "max(replies, key=lambda peer: 0)"
    assert not is_proved(build(f"def should_lead(self, s, replies): return {first} != s.id"))


@pytest.mark.ci
def test_a_crashed_node_takes_no_step_and_keeps_only_its_durable_fields(build):
    resigns = NEVER + "@timeout()\n    def f(self, s): return Outcome(evolve(s, leads=False))"
    edits = {"node.up and ": ""}
    assert is_proved(build(resigns, edits=edits))
    edits["leads: bool = False"] = "leads: bool = durable(False)"
    assert not is_proved(build(resigns, edits=edits))


@pytest.mark.parametrize(
    ("member", "verdict"),
    [
        ("pass", True),
        ("def initial(self, id): return Node(id), Node(id, leads=True)", False),
        ("def boot(self, id): return Node(id, leads=True)", False),
        (
            "@meet()\n    def f(self, s, peer): return Outcome(s, peer=evolve(peer, leads=True))",
            False,
        ),
    ],
    ids=["constant", "initial", "boot", "partner"],
)
def test_a_field_that_no_handler_writes_keeps_one_of_its_first_values(build, member, verdict):
    assert is_proved(build(f"def elect(self, s, replies): return ()\n    {member}")) == verdict


LOOP = """def elect(self, s, replies):
        for peer in replies:
            BEFORE
            if peer < s.id:
                return Outcome(evolve(s, leads=False))
        return Outcome(evolve(s, leads=self.is_quorum(len(replies) + 1)))"""


@pytest.mark.ci
def test_a_loop_may_end_although_its_body_might_return(build):
    member = LOOP.replace("BEFORE", "pass").replace("peer < s.id", "peer < s.id and not repr(s)")
    assert not is_proved(build(member, nodes=3))


@pytest.mark.ci
def test_a_loop_that_may_break_has_not_seen_every_reply(build):
    assert is_proved(build(LOOP.replace("BEFORE", "pass"), nodes=3))
    assert not is_proved(build(LOOP.replace("BEFORE", "if peer > s.id: break"), nodes=3))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("declaration", "nodes", "verdict"),
    [
        ("", 2, False),
        ("healed=True", 2, True),
        ("holds='with-all-nodes'", 4, True),
        # Each side has a leader, which no lack of a majority excuses.
        ("holds='with-majority'", 2, False),
        ("holds='with-majority'", 3, False),
    ],
)
def test_a_property_is_required_where_it_says(build, declaration, nodes, verdict):
    assert (
        is_proved(build("def is_quorum(self, count): return True", declaration, nodes)) == verdict
    )


@pytest.mark.ci
@pytest.mark.parametrize(("member", "verdict"), [("pass", True), (HALF, False)])
def test_an_even_split_excuses_no_leader_but_not_two(build, monkeypatch, member, verdict):
    # Only the solver may decide.
    monkeypatch.setattr(runs.RestingRuns, "_disturb", lambda *arguments: None)
    edits = {"<= 1": "== 1", "Budget(partitions=1)": "Budget()"}
    assert is_proved(build(member, "holds='with-majority'", nodes=4, edits=edits)) == verdict


@pytest.mark.release
@pytest.mark.parametrize(
    "rule",
    [
        pytest.param(
            "self.is_quorum(len([s.id, *replies])) and min([s.id, *replies]) == s.id",
            marks=pytest.mark.ci,
        ),
        "self.is_quorum(len(replies | {s.id: 0})) and min({s.id: 0, **replies}) == s.id",
        "self.is_quorum(len(replies) + 1) and not {p: r for p, r in replies.items() if p < s.id}",
        "self.is_quorum(len(replies) + 1) and max([s.id, *replies], key=lambda p: -p.number) == s.id",
    ],
    ids=["list", "dict", "comprehension", "key"],
)
def test_other_ways_to_write_the_election_are_proved(build, rule):
    count = "sum(node.up and node.leads for node in nodes)"
    edits = {count: "len({node.id.number for node in nodes if node.leads})"}
    member = f"def should_lead(self, s, replies): return {rule}"
    assert is_proved(build(member, nodes=4, edits=edits))
    assert not is_proved(build(f"{member}\n    {HALF}", nodes=4, edits=edits))


@pytest.mark.parametrize(
    ("test", "verdict"),
    [
        ("BY_ID[node.id].id == node.id", True),
        ("BY_ID[None].id != 0", False),
        ("{BY_ID} != 0", False),
    ],
)
def test_a_property_whose_dict_may_raise_is_not_proved(build, test, verdict):
    test = test.replace("BY_ID", "({each.id: each for each in nodes})")
    edits = {"sum(node.up and node.leads for node in nodes) <= 1": f"all({test} for node in nodes)"}
    assert is_proved(build(edits=edits)) == verdict


@pytest.mark.ci
def test_a_cluster_that_never_comes_to_rest_is_not_proved(build):
    model = build("@timeout()\n    def f(self, s): return Outcome(evolve(s, ready=not s.ready))")
    report = prove(model)
    assert is_proved(model)
    assert report.verdict == "not proved"


def test_a_solver_that_gives_up_proves_nothing(build, monkeypatch):
    monkeypatch.setattr(obligations, "_solve", lambda *arguments: str(z3.unknown))
    report = prove(build())
    assert (report.verdict, report.reason) == ("not proved", "the solver gave up")


@pytest.mark.ci
def test_a_translation_that_differs_from_a_real_state_is_refused(build, monkeypatch):
    monkeypatch.setattr(RestValidator, "allows_idle", lambda *arguments: False)
    with pytest.raises(RefusedError, match="differs from its translation"):
        prove(build())


@pytest.mark.ci
def test_disk_faults_are_refused(build):
    with pytest.raises(RefusedError, match="no disk is lost"):
        prove(build(), lost_disks=1)


@pytest.mark.ci
def test_the_command_names_the_size_and_writes_the_obligation(build, command, tmp_path):
    build()
    (file,) = tmp_path.glob("*.py")
    out = tmp_path / "rest.proof"
    assert command("prove", f"{file}:Model", "--nodes", 5, "--out", out) == 20
    assert command.out.splitlines()[0].endswith("with 5 nodes")
    solver = z3.Solver()
    solver.from_string(out.with_suffix(".smt2").read_text().partition("(check-sat)")[0])
    assert solver.check() == z3.unsat
    result = command.json("prove", f"{file}:Model", "--set", "nodes=2", "--proof", out)
    VALIDATOR.validate(result)
    assert (result["verdict"], result["nodes"], result["obligations"]) == ("not proved", 2, 1)
