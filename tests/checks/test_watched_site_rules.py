"""An expression that tests nothing is an error, and one that makes sense for some value is not."""

import pytest

from splitbrain import check
from splitbrain.checks.watch import calls
from splitbrain.errors import ModelError
from splitbrain.loading.expressions import view_attributes
from splitbrain.loading.lint import lint

MODEL = """
import operator
from collections import Counter
from contextlib import suppress
from enum import Enum, Flag, StrEnum, auto
from typing import NamedTuple
from attrs import evolve, frozen
from splitbrain import *

class Role(Enum):
    FOLLOWER = "follower"
    LEADER = "leader"

class Phase(StrEnum):
    OPEN = auto()
    DONE = auto()

class Error(Enum):
    CORRUPT = auto()

class Entry(NamedTuple):
    role: Role
    term: int

@frozen
class Ping: ...

@frozen
class Pong: ...

LAST_TERM = 2
IS_LENIENT = True
NO_LIMIT = 0
IS_SET = 1

class Unanswerable:
    def __eq__(self, other):
        return False

    def __ne__(self, other):
        raise TypeError

def explain(n):
    return n.term < 1 or "too high"

def problem_of(n):
    return "too high" if n.term > 5 else None

def leader_of(n):
    return n.id if n.term < 5 else -1

def role_is(role):
    match role:
        case "leader":
            return True
    return False

@frozen
class Node:
    id: Id
    role: Role = Role.FOLLOWER
    phase: Phase = Phase.OPEN
    status: str = "idle"
    term: int = 0
    leads: bool = False
    vote: Id | None = None
    result: int | str | Error = 0
    last: Ping | Pong = Ping()
    log: tuple[Entry, ...] = ()
    votes: frozenset[Id] = frozenset()
    slots: FrozenDict[int, Role] = FrozenDict({{1: Role.LEADER}})

    def is_safe(self):
        return self.role is not Role.LEADER

    def checked(self, number):
        if self.id.number == number:
            raise ValueError
        return self

    def promoted(self):
        return evolve(self, term=self.term + 1)

@invariant
def mine(nodes):
    return len([n for n in nodes if {condition}]) < 9

class Base(Protocol):
    tie_break = None

@frozen
class Model(Base):
    properties = (mine,)
    mode: str = "safe"

    def tie_break(self): ...

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.term and {guard})
    def lead(self, s):
        {statement}
        status = "failed" if s.term > len(self.mode) else "busy"
        log = (Entry(Role.LEADER, 1),)
        s = evolve(s, role=Role.LEADER, status=status, vote=s.id, votes=frozenset({{s.id}}))
        return Outcome(evolve(s, term=1, leads=True, log=log))
"""
MEMBER = "such as Role.LEADER"
NAME = r"compare str\(id\)"
UNCALLED = "is never called"
WHOLE = "write a whole comparison"
EXPLANATION = "If it is an explanation"
NOWHERE = "has that text nowhere else"

MISTAKES = {
    'n.role == "leader"': MEMBER,
    '"LEADER" != n.role': MEMBER,
    'n.role in (Role.FOLLOWER, "leader")': MEMBER,
    '"leader" in (m.role for m in nodes)': MEMBER,
    '[m.role for m in nodes].count("leader")': MEMBER,
    'Counter(m.role for m in nodes)["leader"]': MEMBER,
    '{m.role for m in nodes} & {"leader"}': MEMBER,
    '{n.role}.isdisjoint(iter(["leader"]))': MEMBER,
    '(n.role, n.term) == ("leader", 1)': MEMBER,
    '("leader", 1) in n.log': MEMBER,
    'n.slots == {1: "leader"}': MEMBER,
    "role_is(n.role)": MEMBER,
    'n.role == "boss"': "is an enum",
    "n.role == Phase.DONE": "is an enum",
    "n.status == Role.LEADER": "compare two members",
    "n.id == 2": NAME,
    "n.id == 0": NAME,
    "n in n.votes": r"compare its \.id",
    "n.term == (2 or 1)": WHOLE,
    '"n2" in n.votes': NAME,
    'n.term == "1"': "convert one",
    "n.status == n.term": "convert one",
    'n.leads == "true"': "write True or False",
    'n.slots.get("1")': "convert one",
    "n.log == []": "is a list",
    "sorted(n.log) == n.log": "is a list",
    "n.votes == {}": r"write set\(\)",
    "n.last == Ping": "write isinstance",
    'n.role.name == "leader"': "the value is 'LEADER'",
    'f"{n.role}" == "leader"': "the value is 'Role.LEADER'",
    'n.phase == "DONE"': "the value is 'done'",
    'n.status == "Busy"': "the value is 'busy'",
    'n.status == "Failed"': NOWHERE,
    'n.status == "draining"': NOWHERE,
    '(lambda status: status == "faild")(n.status)': NOWHERE,
    'n.status in ("idle", "bussy")': NOWHERE,
    "n.is_safe": UNCALLED,
    "n.is_safe == False": UNCALLED,
    "n.leads and problem_of": UNCALLED,
    "all(map(lambda m: m.is_safe, nodes))": UNCALLED,
    "(m.leads for m in nodes)": "no truth value",
    "[m.leads for m in nodes]": "no truth value",
    "n.term < 5 or 2": WHOLE,
    "n.term == 1 or LAST_TERM": WHOLE,
    "n.role == (Role.LEADER or Role.FOLLOWER)": WHOLE,
    "{m.role is Role.LEADER or Role.FOLLOWER for m in nodes}": WHOLE,
    "n.role != Role.LEADER or n.role != Role.FOLLOWER": "not in",
    "n.leads or True": "remove that operand",
    "n.leads or n.role": "compare it with a value",
    'n.term < 5 or "too high"': EXPLANATION,
    "all(explain(m) for m in nodes)": EXPLANATION,
    "all(map(explain, nodes))": EXPLANATION,
}
CORRECT = [
    'n.role is Role.LEADER or n.role.name == "LEADER" or n.role.value == "leader"',
    'n.role == "leader" or n.role == Role.LEADER',
    'n.role in ("leader", Role.LEADER)',
    'n.phase == "done" or n.phase.name.lower() == "done"',
    'n.status == "failed" or n.status.upper() == "FAILED"',
    'str(n.id) == "n7"',
    'n.result == "failed" or n.result == Error.CORRUPT or n.result is Error.CORRUPT',
    '(n.vote or "none") == "none" or (n.vote or 0) == n.id',
    "leader_of(n) == -1",
    'n.id.kind == "client"',
    '(n.role if n.leads else n.status) == "leader"',
    "n.last == Pong() or n.vote == None",
    '("vote", n.id) in [("term", 1)]',
    "list(n.log) == [] or n.votes == set() or n.log in [(), ((Role.LEADER, 2),)]",
    "n.log == [] or n.log == () or n.vote in (None, 0)",
    '(lambda size: size == "majority")(2)',
    "(lambda explain=explain: explain and n.leads)()",
    "n.term == 1 or IS_SET",
    "Unanswerable() == n.term or (Unanswerable(), 1) == (n.term, 2)",
    "problem_of(n)",
    "n.vote or n.status and n.log",
    "n.role and n.leads",
    "n.term == 1 or IS_LENIENT",
    "NO_LIMIT and n.term > NO_LIMIT or (n.term or LAST_TERM) > 5",
    "sum(m.leads and 1 or 0 for m in nodes) > 5",
    "any(1 for m in nodes if m.leads)",
    "any(test() for test in [m.is_safe for m in nodes] if test)",
    "max(n.slots, key=n.slots.get) in (3 // (3 - i) for i in range(4))",
]


@pytest.fixture
def model(load):
    def build(condition="n.leads", guard="s.id.number", statement="pass"):
        source = MODEL.format(condition=condition, guard=guard, statement=statement)
        return load(source).Model(nodes=2)

    return build


def checked(model, **options):
    return check(model, engine="reference", **options)


@pytest.mark.parametrize("condition", MISTAKES)
def test_an_expression_that_tests_nothing_is_an_error(model, condition):
    with pytest.raises(
        ModelError, match=rf"^written.py:\d+: .* tests nothing.*{MISTAKES[condition]}"
    ):
        checked(model(condition))


@pytest.mark.parametrize("condition", CORRECT)
def test_a_correct_expression_holds(model, condition):
    checked(model(condition)).assert_holds()


@pytest.mark.parametrize(
    "code", [{"guard": 's.role != "leader"'}, {"statement": "if s.id == 2: return ()"}], ids=str
)
def test_guards_and_handlers_are_watched_too(model, code):
    with pytest.raises(ModelError, match="tests nothing"):
        checked(model(**code))


@pytest.mark.parametrize(
    "statement",
    [
        'if self.mode == "fast": return ()',
        "if False and s.leads: return ()",
        "[s, s.promoted()].pop()",
        "{}.setdefault(s, s.promoted())",
        "explain(s)",
        'if s.status == "draining": return ()',
        "with suppress(ValueError): s.checked(1)",
        "(lambda s: evolve(s, term=s.term))(s)",
        "try: evolve(s, term=1)\n        except ValueError: pass",
        "if self.tie_break: self.tie_break()",
        'if getattr(self, "tie_break", None): pass',
    ],
)
def test_a_parameter_a_switch_and_a_call_with_an_effect_are_no_mistakes(model, statement):
    checked(model(statement=statement)).assert_holds()


@pytest.mark.parametrize(
    "statement", ["evolve(s, term=1)", "s.promoted()", "s.votes.union({s.id})"]
)
def test_a_discarded_copy_is_an_error(model, statement):
    with pytest.raises(ModelError, match="returns a changed copy, which is discarded"):
        checked(model(statement=statement))


def test_lint_finds_a_discarded_result_of_evolve(model):
    (finding,) = lint(type(model(statement="evolve(s, term=1)")))
    assert "discarded" in finding.text


@pytest.mark.parametrize("search", ["hunt", "random"])
def test_walks_are_watched(model, search):
    with pytest.raises(ModelError, match=MEMBER):
        checked(model('n.role == "leader"'), search=search, walks=3)


@pytest.mark.ci
def test_a_hunt_is_watched_before_it_discards_its_calls(model, monkeypatch):
    monkeypatch.setattr("splitbrain.search.hunt.hunter.RENEWAL_STEPS", 0)
    with pytest.raises(ModelError, match=MEMBER):
        checked(model('n.role == "leader"'), search="hunt", time_limit=600)


def test_a_violation_that_rests_on_such_an_expression_is_an_error(load):
    source = MODEL.format(condition='n.role != "follower"', guard="s.id.number", statement="pass")
    with pytest.raises(ModelError, match=r"such as Role\.FOLLOWER"):
        checked(load(source.replace("< 9", "< 1")).Model(nodes=2))


def test_a_violation_is_shown_whatever_a_handler_compares(load):
    source = MODEL.format(condition="n.leads", guard="s.id != 2", statement="pass")
    assert checked(load(source.replace("< 9", "< 2")).Model(nodes=2)).verdict == "violated"


def test_a_sample_of_a_property_has_every_view(model, monkeypatch):
    monkeypatch.setattr(calls, "ALL_CALLS", 0)
    with pytest.raises(ModelError, match=MEMBER):
        checked(model('n.leads and n.role == "leader"'))


def test_the_attributes_of_a_field_are_not_those_of_a_view():
    expression = (
        "all(n.id.number and n.log[-1].term and [e.index for e in n.log] for n in nodes)"
        " and max(nodes, key=lambda m: getattr(m, 'rank')).leads"
    )
    assert view_attributes(expression) == {"id", "log", "rank", "leads"}
