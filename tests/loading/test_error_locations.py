"""Every error with exit code 75 gives a file and line."""

import json

import pytest

PRELUDE = """
from attrs import evolve, frozen
from splitbrain import *
from splitbrain.properties.election import election_safety
from splitbrain.properties.objects import Register
from splitbrain.properties.views.leaders import LeaderView

@frozen
class Node:
    id: Id
    term: int = 0

@frozen
class Ping:
    pass

@invariant()
def anything(views):
    "Always true."
    return True

@frozen
class Model(Protocol):
    properties = (anything,)
    def initial(self, id): return Node(id)
    @timeout()
    def tick(self, s): return Outcome(evolve(s, term=1))

class Adapter(Implementation):
    properties = (anything,)
    clients = Register()
    environment = Environment(budget=Budget(requests=1))
    def __init__(self, id, peers, disk, send): pass
    def receive(self, src, message): pass
    def view(self): return LeaderView(id=self.id)
    @request()
    def read(self, operation): self.answer(operation["id"], 0)
"""
MODEL = "@frozen\nclass Faulty(Model):"
ADAPTER = "class Faulty(Adapter):"
LOCK = "@shared()\ndef lock(self, id): return Node(id)\n"
#: A class, its body, and part of the message. "# here" marks the line, unless it is that of the class.
MISTAKES = [
    (MODEL, "properties = {anything} # here", "as a set"),
    (MODEL, "properties = (anything, anything) # here", "twice"),
    (MODEL, "properties = (len,) # here", "as a property"),
    (MODEL, "properties = () # here", "declares no properties"),
    (MODEL, "properties = (election_safety,)", "needs a LeaderView"),
    (MODEL, "environment = 3 # here", "environment is 3"),
    (MODEL, "def world(self): return Environment(network='x') # here", "is not one of"),
    (MODEL, "nodes = 5 # here", "does not override"),
    (MODEL, "size: 'Missing' = 5", "cannot resolve"),
    (MODEL, "def tick(self, s): return Outcome(s, to(self.others(s), Ping()))", "no handler"),
    (MODEL, "@timeout(when=3)\ndef tock(self, s): ... # here", "write a function"),
    (
        MODEL,
        LOCK + "@upon(Ping) # here\ndef on(self, s, msg, lax=False, lock=None): ...",
        "the sender as `lax`",
    ),
    (
        MODEL,
        "@upon(Ping) # here\ndef on(self, s, msg, lax=False, sender=None): ...",
        "the sender as `lax`",
    ),
    (
        MODEL,
        LOCK + "@timeout() # here\ndef on(self, s, lax=False, lock=None): ...",
        "value of `lock`",
    ),
    (
        MODEL,
        "@invariant() # here\ndef p(views, lax=False, messages=()): ...",
        "value of `messages`",
    ),
    (
        MODEL,
        "@invariant() # here\ndef p(views, messages=(), lax=False): ...",
        "never get `messages`",
    ),
    (
        MODEL,
        "@invariant(folds=[history(0)(max)]) # here\ndef p(views, messages): ...",
        "history as `views`",
    ),
    (ADAPTER, "clients = Register", "is a class"),
    (ADAPTER, "properties = {anything}", "must be tuples"),
    (
        ADAPTER,
        "class R(Register):\n def read(self, s): 1 / 0 # here\nclients = R()",
        "ZeroDivision",
    ),
    (
        ADAPTER,
        "class R(Register):\n def read(self, s): return s # here\nclients = R()",
        "the next state",
    ),
]


@pytest.mark.parametrize(("header", "body", "message"), MISTAKES, ids=[row[2] for row in MISTAKES])
def test_a_mistake_is_reported_with_its_line(header, body, message, command, tmp_path):
    text = PRELUDE + "\n    ".join([header, *body.splitlines()])
    file = tmp_path / "faulty.py"
    file.write_text(text)
    assert command("check", f"{file}:Faulty", "--json") == 75
    error = json.loads(command.out)["error"]
    assert message in error["message"]
    position = text.index("# here" if "# here" in body else header)
    assert (error["file"], error["line"]) == (str(file), text.count("\n", 0, position) + 1)
