"""A model file in which each node claims the lead, for tests of how a property is written."""

from textwrap import dedent, indent

MODEL = """\
from enum import Enum, StrEnum
from attrs import evolve, frozen
from splitbrain import *

Role = Enum("Role", "FOLLOWER CANDIDATE LEADER")
Phase = StrEnum("Phase", "IDLE BUSY DONE")
Problem = StrEnum("Problem", "TOO_HIGH")
LAST_TERM = 2
IS_LENIENT = True

@frozen
class Node:
    id: Id
    role: Role = Role.FOLLOWER
    phase: Phase = Phase.IDLE
    term: int = 1
    vote: Id | None = None
    label: str = "n1"

    def is_modest(self):
        return self.role == Role.FOLLOWER or Role.CANDIDATE

@{decorator}
def mine(nodes):
    return {condition}

@frozen
class Claims(Protocol):
    nodes: int = 2
    properties = (mine,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.term == 1)
    def claim(self, s):
        return Outcome(evolve(s, role=Role.LEADER, phase=Phase.DONE, term=3, vote=s.id))

"""


def write_model(folder, condition, *, decorator="invariant", members=""):
    """Returns the path of the file. members: further members of the model's class."""
    path = folder / "claims.py"
    text = MODEL.format(decorator=decorator, condition=condition)
    path.write_text(text + indent(dedent(members), "    "))
    return path


def line_with(path, text):
    """The "file:line" of the first line that has this text."""
    number = next(at for at, line in enumerate(path.read_text().split("\n"), 1) if text in line)
    return f"{path.name}:{number}"
