"""A comparison that a view or the code of an adapter makes impossible is an error."""

import json
from enum import Enum
from textwrap import dedent

import pytest
from attrs import frozen

from splitbrain import check
from splitbrain.errors import ModelError
from splitbrain.implementation.view_data.shapes import field_types
from splitbrain.implementation.view_data.view_values import Entries

VIEW = """
import sys
from enum import Enum, StrEnum
from typing import NamedTuple
from attrs import frozen
from splitbrain import *

class Role(Enum):
    IDLE = "idle"
    OWNER = "owner"

class Mode(StrEnum):
    FAST = "fast"

class Entry(NamedTuple):
    role: str
    former: Role

@frozen
class View:
    id: Id
    role: Role | None
    mode: Mode = Mode.FAST
    name: str = "owner"
    either: Role | str = "owner"
    past: list[Role] = ()
    roles: dict[str, Role] = FrozenDict()
    slots: dict[int, str] = FrozenDict()
    log: list[Entry] = ()
    payload: bytes = b""
    term: int = 0
    acks: tuple[int, ...] = ()
    owners: frozenset[int] = frozenset()
    is_ready: bool = False
    leader: Id | None = None
"""
WORKER = """
class Worker(Implementation):
    properties = [mine]

    def __init__(self, id, peers, disk, send):
        self.role = "idle"

    @timeout(when=lambda self: self.role == "idle")
    def take(self):
        self.role = "owner"

    def receive(self, src, message):
        pass

    def view(self):
        role, count = self.role, int(self.role == "owner")
        return View(
            self.id, role, name=role, either=role, past=[role], roles={"db": role}, slots={count: "x"},
            log=[Entry(role, Role(role))], payload=b"x" * count, term=count, acks=[count],
            owners=[count], is_ready=bool(count), leader=self.id,
        )
"""
REPLY = json.dumps({"key": "k", "view": {"role": "idle", "payload": "x"}})
DRIVEN = f"""
class Worker(Subprocess):
    command = [sys.executable, "-Sc", '''while input(): print({REPLY!r}, flush=True)''']
    view_class = View
    properties = [mine]

    @timeout(when=lambda self: GUARD)
    def take(self): ...
"""
MEMBER = "compare it with a member"


def invariant(condition):
    return f"@invariant\ndef mine(views):\n    return sum(bool({condition}) for v in views) < 9\n"


@pytest.fixture
def checked(load):
    def check_adapter(*parts, adapter=WORKER, **options):
        module = load("\n".join([VIEW, *map(dedent, parts), adapter]))
        return check(module.Worker.model(nodes=2), engine="reference", **options)

    return check_adapter


@pytest.mark.parametrize(
    "options", [{}, pytest.param({"search": "hunt", "walks": 5}, marks=pytest.mark.ci)], ids=str
)
def test_the_error_has_the_line_and_the_member(checked, options):
    line = VIEW.count("\n") + 4
    message = f"written.py:{line}: mine: `v.role == 'owner'` tests nothing.* such as Role.OWNER"
    with pytest.raises(ModelError, match=message):
        checked(invariant('v.role == "owner"'), **options)


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        'v.role == "misspelt"',
        "v.role == v.name",
        'v.past == ["owner"]',
        '"owner" in v.roles.values()',
        'v.log[0].former == "owner"',
        'v.mode == "FAST"',
        '"owner" in str(v.role)',
        'v.name == "ownr"',
        "v.either == Role.OWNER",
        "1 in dict(v.roles)",
        "v.slots == set()",
        '"a" in list(v.payload)',
        'v.payload in {b"x"}',
        'v.id in {"n1"}',
        "v.name in (1, 2)",
        "v.acks == []",
        "v.owners == [1]",
        "v.leader == 1",
    ],
)
def test_an_impossible_comparison_is_refused(checked, condition):
    with pytest.raises(ModelError, match=r"tests nothing|another hash"):
        checked(invariant(condition))


@pytest.mark.ci
def test_possible_comparisons_are_accepted(checked):
    conditions = """[
        v.role in (Role.OWNER, None), v.role.value == "owner", v.mode == "fast", v.either == "owner",
        v.name == "disowner", v.name == "candidate", (v.role or "none") == "none", "db" in v.roles,
        v.slots.get(1) == "x", v.slots.keys() == {1}, v.past == [], v.id == "n1", v.id in ("n2",),
        v.payload in (b"x",), bytes(v.payload) in {b"x"}, v.acks in [(), (1,)], v.term,
    ][-1]"""
    checked(invariant(conditions)).assert_holds()


def test_a_key_of_the_other_type_is_an_error_in_any_code():
    slots = Entries({1: "owner"})
    assert slots.get(2) is None and "2" not in slots
    for look_up in (slots.get, slots.__contains__):
        with pytest.raises(TypeError, match="has the key 1, and not '1'"):
            look_up("1")


def test_an_annotation_finds_an_enum_of_the_same_function():
    class Role(Enum):
        OWNER = "owner"

    @frozen
    class View:
        role: Role

    assert field_types(View)["role"].shape.cls is Role


@pytest.mark.parametrize(
    "source",
    [
        """
        @history(False)
        def seen(seen, before, after):
            return seen or after.role == "owner"

        @invariant(folds=[seen])
        def mine(views, seen):
            return not seen
        """,
        """
        from splitbrain.properties.election import one_leader as mine

        @frozen
        class View(View):
            up: bool = True

            @property
            def leads(self):
                return self.role == "owner"
        """,
    ],
    ids=["history", "computed field"],
)
def test_all_code_that_gets_a_view_is_watched(checked, source):
    with pytest.raises(ModelError, match=MEMBER):
        checked(source)


@pytest.mark.parametrize(
    "options", [{}, pytest.param({"search": "hunt", "walks": 5}, marks=pytest.mark.ci)], ids=str
)
@pytest.mark.parametrize(
    "edit",
    [
        ('self.role == "idle")', 'self.role in ("idle", "lost") and Role(self.role) != "owner")'),
        ("def take(self):", 'def take(self):\n        assert Role(self.role) != "owner"'),
        ("[mine]", '[mine]\n    recovery = Recovery(goal=lambda views: views[0].role != "owner")'),
    ],
    ids=["guard", "handler", "recovery"],
)
def test_the_code_of_an_adapter_is_watched(checked, edit, options):
    with pytest.raises(ModelError, match=MEMBER):
        checked(invariant("v.term"), adapter=WORKER.replace(*edit), **options)


def test_real_code_may_compare_values_of_any_kinds(checked):
    edit = "def take(self):", 'def take(self):\n        assert self.role not in (0, (1, 2), "idel")'
    checked(invariant("v.term"), adapter=WORKER.replace(*edit)).assert_holds()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("condition", "guard"), [('v.role == "owner"', "True"), ("v.term", 'self.view.role == "idle"')]
)
def test_the_views_of_a_driver_are_watched(checked, condition, guard):
    with pytest.raises(ModelError, match=MEMBER):
        checked(invariant(condition), adapter=DRIVEN.replace("GUARD", guard))
