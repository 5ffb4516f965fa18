"""A comparison that the annotations of a view make impossible is an error, and never a pass."""

import json
import sys
from enum import Enum
from textwrap import dedent

import pytest
from attrs import frozen

from splitbrain import Simulation, check
from splitbrain.errors import ModelError
from splitbrain.implementation.view_data.shapes import field_types
from splitbrain.implementation.view_data.view_values import Entries
from splitbrain.loading.registry import find

VIEW = """
import sys
from collections import Counter
from enum import Enum, StrEnum
from functools import cache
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

OWNER = "owner"
NAMES = {"owner": 1}

@cache
def owns(role):
    return role == "owner"

def is_named(value):
    return value == "owner" if isinstance(value, str) else value is Role.OWNER

@frozen
class View:
    id: Id
    role: Role | None
    mode: Mode = Mode.FAST
    name: str = "owner"
    either: Role | str = "owner"
    past: list[Role] = ()
    roles: dict[str, Role] = FrozenDict()
    counts: dict[Role, int] = FrozenDict()
    slots: dict[int, str] = FrozenDict()
    pairs: list[tuple[str, Role]] = ()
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
        return View(self.id, self.role)
"""
REPLY = json.dumps({"key": "k", "view": {"role": "idle"}})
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
    return f"@invariant\ndef mine(views):\n    return sum(bool({condition}) for v in views) < 2\n"


@pytest.fixture
def write(tmp_path):
    def write_adapter(*parts, adapter=WORKER):
        (tmp_path / "mine.py").write_text("\n".join([VIEW, *map(dedent, parts), adapter]))
        return f"{tmp_path / 'mine.py'}:Worker"

    yield write_adapter
    sys.modules.pop("mine", None)


@pytest.fixture
def start(write):
    return lambda *parts, **options: Simulation(find(write(*parts, **options)).build({"nodes": 1}))


@pytest.mark.ci
@pytest.mark.parametrize("search", [[], ["--search=hunt", "--ci", "--walks=5"]], ids=str)
def test_the_error_has_the_line_and_the_member(write, command, search):
    model = write(invariant('v.role == "owner"'))
    assert command("check", model, "--nodes=2", "--workers=1", *search) == 75
    message = " ".join(command.err.split())
    line = VIEW.count("\n") + 4
    assert f"mine.py:{line}: `v.role == 'owner'` tests nothing" in message
    assert f"{MEMBER}, such as Role.OWNER" in message
    assert "holds" not in command.out


@pytest.mark.ci
def test_the_advice_gives_the_violation(write):
    model = find(write(invariant("v.role == Role.OWNER"))).build({"nodes": 2})
    assert check(model).verdict == "violated"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("condition", "advice"),
    [
        ('"owner" != v.role', MEMBER),
        ('v.role == "misspelt"', MEMBER),
        ("v.role == 1", MEMBER),
        ("v.role == Role.OWNER.value", "omit that"),
        ("v.role == v.name", MEMBER),
        ("v.role == OWNER", MEMBER),
        ('v.role in (Role.IDLE, "owner")', MEMBER),
        ('v.role not in {"owner"}', MEMBER),
        ("NAMES.get(v.role)", MEMBER),
        ('v.counts["owner"]', MEMBER),
        ('v.past == ["owner"]', MEMBER),
        ('v.past.count("owner")', MEMBER),
        ('set(v.past) & {"owner"}', MEMBER),
        ('"owner" in v.roles.values()', MEMBER),
        ('any(role == "owner" for _, role in v.roles.items())', MEMBER),
        ('v.pairs[-1][1] == "owner"', MEMBER),
        ('v.log[0].former == "owner"', MEMBER),
        ('Counter(w.role for w in views)["owner"]', MEMBER),
        ('[*filter(lambda w: w.role == "owner", views)]', MEMBER),
        ("owns(v.role)", MEMBER),
        ('False and v.role == "owner"', MEMBER),
        ('v.mode == "FAST"', MEMBER),
        ('str(v.role) == "owner"', "is 'Role.OWNER'"),
        ('v.role.name == "owner"', "is 'OWNER'"),
        ('v.slots.get("1")', "declared as int"),
        ("1 in dict(v.roles)", "declared as str"),
        ("[job for job, _ in sorted(v.roles)]", "write .items()"),
        ('set(v.slots) <= {(1, "x")}', "write .items()"),
        ("v.slots == set()", "equals no set"),
        ('"a" in list(v.payload)', "are numbers"),
        ('v.term == "1"', "declared as int"),
        ("v.name in (1, 2)", "declared as str"),
        ('v.payload in {b"x"}', "with bytes()"),
        ('b"x" in {w.payload for w in views}', "with bytes()"),
        ("v.acks == []", "equals no list"),
        ("v.owners == [1]", "a set equals no list"),
        ('v.is_ready == "true"', "declared as bool"),
        ("v.leader == 1", "equals no number"),
        ("v.name == v.term", "as str and the other as int"),
        ("[1] != v.acks[:1]", "equals no list"),
    ],
)
def test_an_impossible_comparison_is_refused(start, condition, advice):
    with pytest.raises(ModelError, match="tests nothing") as error:
        start(invariant(condition))
    assert advice in str(error.value)


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        '__import__("operator").attrgetter("role")(v) == "owner"',
        '(v.role if v.id else "down") == "owner"',
        'v.role in "owner leader".split()',
        '"owner" in str(v.role)',
        'any(former == "owner" for _, former in v.log)',
    ],
)
def test_a_property_that_has_only_the_text_of_a_member_is_refused(start, condition):
    with pytest.raises(ModelError, match=r"mine reads the field .* write Role\.OWNER"):
        start(invariant(condition))


@pytest.mark.ci
@pytest.mark.parametrize(
    "condition",
    [
        'v.name == "owner"',
        'v.role.value == "owner"',
        'v.role.name.lower() == "owner"',
        'Row(v).role == "owner"',
        'Role and v.role and v.name == "owner"',
    ],
)
def test_the_text_of_a_member_may_serve_another_purpose(start, condition):
    row = "class Row:\n    def __init__(self, v):\n        self.role = v.role.value\n"
    assert not start(row, invariant(condition)).violations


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


def test_possible_comparisons_are_accepted(start):
    conditions = """
        @history("none")
        def last(seen, before, after):
            return seen if seen == after.role else after.role

        @invariant(folds=[last])
        def mine(views, last):
            previous = "none"
            for v in views:
                name = v.role
                name = name.value
                tests = [
                    v.role in (Role.OWNER, None), v.role == previous, v.role == last, owns(name),
                    v.role.name == "OWNER", v.mode == "fast", v.mode == v.name, owns(v.name),
                    v.either == "owner", (v.role or "none") == "none", "owner" in v.roles,
                    is_named(v.role), v.slots.get(1) == "x", v.slots.keys() == {1},
                    any(job == "owner" for job, _ in v.pairs), 97 in list(v.payload),
                    any(entry.role == "owner" for entry in v.log), v.past == [], v.term == 1,
                    list(v.acks) == [1], v.acks in [(), (1,)], (v.term or "none") == "none",
                    (v.acks or []) == [], v.payload in (b"x",), bytes(v.payload) in {b"x"},
                ]
                previous = v.role
            return bool(tests)
    """
    assert not start(conditions).violations


@pytest.mark.parametrize(
    "source",
    [
        """
        @step
        def mine(before, after):
            match after[0].role, 1:
                case "idle" | "owner", _:
                    return False
            return True
        """,
        """
        @invariant
        def mine(views):
            roles = []
            for view in views:
                roles.append(view.role)
            return "owner" not in roles
        """,
        """
        @history(frozenset())
        def seen(seen, before, after):
            return seen | {after.role}

        @invariant(folds=[seen])
        def mine(views, seen):
            return "owner" not in seen
        """,
        """
        from splitbrain.properties.election import one_leader as mine

        @frozen
        class View(View):
            @property
            def leads(self):
                return self.role == "owner"
        """,
    ],
    ids=["match", "variable", "history", "computed field"],
)
def test_a_field_is_followed(start, source):
    with pytest.raises(ModelError, match=MEMBER):
        start(source)


@pytest.mark.ci
def test_the_goal_of_a_recovery_is_examined(start):
    recovery = '    recovery = Recovery(goal=lambda views: views[0].role != "owner")\n'
    with pytest.raises(ModelError, match=MEMBER):
        start(invariant("False"), adapter=WORKER + recovery)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("condition", "guard"), [('v.role == "owner"', "True"), ("False", 'self.view.role == "idle"')]
)
def test_a_driver_is_refused_before_its_search(write, monkeypatch, condition, guard):
    model = write(invariant(condition), adapter=DRIVEN.replace("GUARD", guard))
    monkeypatch.delattr("splitbrain.checks.check._run_searches")
    with pytest.raises(ModelError, match=MEMBER):
        check(find(model).build({}))
