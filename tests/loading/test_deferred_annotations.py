"""An annotation without quotes may have a name that exists only for type checkers."""

import pytest

HEAD = """
from enum import Enum
from typing import TYPE_CHECKING, NamedTuple
from attrs import evolve, frozen
from splitbrain import *

if TYPE_CHECKING:
    from elsewhere import Hidden

class Role(Enum):
    IDLE = "idle"
    OWNER = "owner"

class Entry(NamedTuple):
    note: Hidden | None = None

class Helper:
    cache: Hidden

@frozen
class View:
    id: Id
    role: Role = Role.IDLE
    log: tuple[Entry, ...] = (Entry(),)
    extra: Hidden | None = None

@invariant
def one_owner(views: Hidden) -> Hidden:
    '''At most one node is the owner.'''
    return sum(view.role == Role.OWNER for view in views) <= 1
"""
MODEL = """
@frozen
class Take:
    note: Hidden | None = None

@frozen
class Owners(Protocol):
    nodes: int = 2
    properties = (one_owner,)

    def initial(self, id: Id) -> Hidden:
        return View(id)

    @timeout(when=lambda s: s.role == Role.IDLE)
    def take(self, s: View) -> Hidden:
        return Outcome(evolve(s, role=Role.OWNER), to(self.others(s), Take()))

    @upon
    def taken(self, s: View, msg: Take, src: Hidden) -> Hidden:
        return Outcome(s)

    def view(self, s: View) -> Hidden:
        return s
"""
ADAPTER = """
class Owners(Implementation):
    properties = (one_owner,)

    def __init__(self, id: Hidden, peers: Hidden, disk: Hidden, send: Hidden) -> None:
        self.role = "idle"

    def receive(self, src: Hidden, message: Hidden) -> None:
        pass

    @timeout(when=lambda self: self.role == "idle")
    def take(self) -> Hidden:
        self.role = "owner"

    def view(self) -> Hidden:
        return View(id=self.id, role=self.role)
"""


@pytest.mark.parametrize("source", [MODEL, ADAPTER], ids=["model", "adapter"])
def test_the_error_is_found(command, tmp_path, source):
    file = tmp_path / "owners.py"
    file.write_text(HEAD + source, encoding="utf-8")
    assert command("check", file, "--nodes", 2) == 12, command.err
    assert command("check", file, "--nodes", 1) == 0, command.err
    assert command("check", file, "--invariant", "all(len(n.log) == 1 for n in nodes)") == 0, (
        command.err
    )


def test_an_alias_may_name_a_state_or_the_type_of_a_parameter(command, tmp_path):
    aliases = "from typing import Literal\ntype State = View\ntype Mode = Literal['a', 'b']\n"
    source = MODEL.replace("s: View", "s: State").replace("nodes: int = 2", "mode: Mode = 'a'")
    file = tmp_path / "owners.py"
    file.write_text(HEAD + aliases + source, encoding="utf-8")
    assert command("check", file, "--set", "mode=b") == 12, command.err
