"""One run reports every error of a draft. A comment in a draft is part of its line's message."""

import re

import pytest

UNLOADABLE = """\
from dataclasses import dataclass, field, replace
from splitbrain import *

@dataclass(frozen=True)
class Node:
    id: Id
    term: int = durable(0)  # DURABLE
    votes: set = field(default_factory=set)  # Node.votes holds a set
    seen: dict[Id, int] = {}  # FrozenDict

@dataclass  # frozen=True
class Ask:
    term: int

@dataclass(frozen=True)
class Vote:
    log: list[int]  # use a tuple

class Done:  # @attrs.frozen
    pass

@history  # @history(initial)
def leaders(seen, before, after):
    return seen

@invariant
def safe(nodes):
    for n in nodes:  # without a return
        if n.term > 3:
            return False

@invariant(folds=[leaders])
def only_a_consequence(nodes, leaders):
    return True

def other(nodes):
    return True

class Election(Protocol):  # not decorated
    properties = [safe, other]  # other is listed
    environment = Environment(network="tcp")  # not one of

    def initial(self, id):
        return Node(id)

    @timeout(limit=lambda s: s.term < 1)
    def campaign(self, s):
        s.term += 1  # cannot change s.term
        return Outcome(s, [to(self.others(s), Ask(s.term)), Send(s.id, Done())])  # @upon(Done)

    @upon(Ask)
    def ask(self, s, msg, src):
        if msg.term > s.term:  # without a return
            return Outcome(replace(s, term=msg.term), Send(src, Vote((1,))))

    @upon(Vote)  # (s, msg, src)
    def vote(self, s):
        s.votes.add(1)  # s.votes | {item}
        return s  # no Outcome

    @request  # called with (s)
    def write(self):
        return ()
"""
LOADABLE = """\
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    n: int = 0
    votes: frozenset = frozenset()

@frozen
class Ping: pass

@invariant
def fine(nodes):
    return True

@frozen
class M(Protocol):
    properties = [fine]
    def initial(self, id):
        return [Node(id), Node(id, 1)]
    @timeout
    def go(self, s):
        s = evolve(s, votes={s.id})  # votes gets a set
        return Outcome(s, to(self.others(s), Ping()) + [Send(s.id, Ping())])  # adds a list
    @upon
    def ping(self, s, msg: Ping):
        if s.n:
            return  # returns None
        return evolve(s, n=1), []  # no Outcome
    @poll(reply=lambda s: s.n)
    def look(self, s, replies):
        return Outcome(s)
"""


@pytest.mark.parametrize(
    ("name", "draft", "code"),
    [
        ("check", UNLOADABLE, 75),
        ("lint", UNLOADABLE, 75),
        ("check", LOADABLE, 75),
        ("lint", LOADABLE, 1),
    ],
    ids=["check unloadable", "lint unloadable", "check loadable", "lint loadable"],
)
def test_each_error_is_reported_once(command, tmp_path, name, draft, code):
    (tmp_path / "draft.py").write_text(draft)
    assert command(name, tmp_path / "draft.py") == code
    found = re.findall(r"draft\.py:(\d+): (.*)", command.err or command.out)
    lines = enumerate(draft.splitlines(), 1)
    expected = {at: line.partition("# ")[2] for at, line in lines if "# " in line}
    assert sorted(int(at) for at, _ in found) == [*expected]
    for at, message in found:
        assert expected[int(at)] in message


def test_no_statement_runs_twice_or_after_a_failed_action(command, tmp_path):
    (tmp_path / "draft.py").write_text("print('FIRST')\nclass A(B): ...\n1 / 0\nprint('LAST')")
    assert command("check", tmp_path / "draft.py") == 75
    assert re.findall(r"FIRST|LAST|\w+Error", command.err) == [
        "FIRST",
        "NameError",
        "ZeroDivisionError",
    ]


def test_a_converted_field_may_get_a_mutable_value(command, tmp_path):
    draft = LOADABLE.replace(
        "frozenset = frozenset()", "set = field(factory=set, converter=frozenset)"
    )
    (tmp_path / "draft.py").write_text(f"from attrs import field\n{draft}")
    assert command("lint", tmp_path / "draft.py") == 1
    assert "votes" not in command.out


@pytest.mark.parametrize(
    ("old", "new", "advice"),
    [
        ("@timeout", "@timeout(limit=2)", "as in limit=lambda s:"),
        ("Node(id, 1)", "Node(Id(1))", "self.processes() lists the ids"),
        ("Node(id, 1)", "Node(self.ids[0])", "self.processes() and self.others(s)"),
    ],
)
def test_a_wrong_guess_gets_the_right_form(command, tmp_path, old, new, advice):
    (tmp_path / "draft.py").write_text(LOADABLE.replace(old, new))
    assert command("check", tmp_path / "draft.py") == 75
    assert advice in command.err
