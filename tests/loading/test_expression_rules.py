"""An `--invariant` cannot pass by comparing an enum with text, or by not calling a method."""

from enum import Enum, Flag, IntEnum, StrEnum, auto
from typing import NamedTuple

import pytest
from attrs import evolve, frozen

from splitbrain import FrozenDict, Id, Protocol, ids
from splitbrain.loading.expressions import invariant_of, view_attributes


class Role(Enum):
    FOLLOWER = auto()
    LEADER = auto()

    def leads(self):
        return self is Role.LEADER


class Phase(StrEnum):
    OPEN = auto()
    DONE = auto()


class Level(IntEnum):
    LOW = 1


class Right(Flag):
    READ = auto()
    WRITE = auto()


class Vote(Enum):
    YES = "aye"


class Mode(Enum):
    FAST = auto()


class Entry(NamedTuple):
    role: Role
    term: int

    def has(self, name):
        return self.role.name == name


ONE_LEADER = FrozenDict({Role.LEADER: 1})


@frozen
class Node:
    id: Id
    role: Role = Role.FOLLOWER
    phase: Phase = Phase.OPEN
    level: Level = Level.LOW
    rights: Right = Right.READ
    vote: Vote | None = None
    mode: Mode | str = Mode.FAST
    label: str = "LEADER"
    follows: Id | None = None
    log: tuple[Entry, ...] = (Entry(Role.LEADER, 1),)
    seen: frozenset[Role] = frozenset({Role.LEADER})
    counts: FrozenDict[Role, int] = ONE_LEADER

    def is_safe(self):
        return self.role is not Role.LEADER


class Model(Protocol):
    pass


N1, N2, N3 = ids("n", 3)
NODES = (
    Node(N1, Role.LEADER, vote=Vote.YES, follows=N1),
    Node(N2, mode="off"),
    evolve(Node(N3), phase=Phase.DONE),
)


def value_of(expression):
    return invariant_of(expression, "invariant", Model).function(NODES)


@pytest.mark.ci
@pytest.mark.parametrize("text", ["'LEADER'", "'leader'", "'boss'", "'lead'.upper() + 'ER'"])
@pytest.mark.parametrize(
    "form",
    [
        "[n.role for n in nodes].count(TEXT)",
        "tuple(n.role for n in nodes).index(TEXT)",
        "list.count([n.role for n in nodes], TEXT)",
        "any(a.role == b.role == TEXT for a in nodes for b in nodes)",
        "any(a.role is b.role != TEXT for a in nodes for b in nodes)",
        "any(n.role is text for n in nodes for text in [TEXT])",
        "any(n.role in (Role.LEADER, TEXT) for n in nodes)",
        "(lambda text: any(text == n.role for n in nodes))(TEXT)",
        "(text := TEXT) in (n.role for n in nodes)",
        "any(n.role not in {text for text in [TEXT]} for n in nodes)",
        "any((n.role, n.level) == (TEXT, 1) for n in nodes)",
        "[n.role for n in nodes] != [TEXT] * 3",
        "(TEXT, 1) in nodes[0].log",
        "{n.role for n in nodes} & {TEXT}",
        "{TEXT} - nodes[0].seen",
        "{TEXT} <= nodes[0].seen",
        "nodes[0].seen.isdisjoint(iter([TEXT]))",
        "set.intersection({1}, {1}, {1}) and set.intersection({TEXT}, nodes[0].seen)",
        "len({nodes[0].role, TEXT})",
        "len(set([nodes[0].role, TEXT]))",
        "{TEXT: 1}.get(nodes[0].role, 0)",
        "{n.role: n for n in nodes}.get(TEXT)",
        "nodes[0].counts.get(TEXT, 0)",
        "nodes[0].counts == {TEXT: 1}",
        "{n.id: n.role for n in nodes} == {n.id: TEXT for n in nodes}",
        "any(map(nodes[0].seen.__contains__, [TEXT]))",
        "nodes[0].role.__eq__(TEXT)",
        "f'{[n.role for n in nodes].count(TEXT)}'",
    ],
)
def test_an_enum_is_compared_with_text_in_no_form(form, text):
    if form.startswith("f'"):
        text = text.replace("'", '"')
    with pytest.raises(TypeError, match=r"is an enum.*compare the \.name"):
        value_of(form.replace("TEXT", text))


@pytest.mark.parametrize(
    "expression",
    [
        "any(n.role == n.label for n in nodes)",
        "any(a.role == b.role.name for a in nodes for b in nodes)",
        "any(a.role == str(b.role) for a in nodes for b in nodes)",
        "any(n.phase == 'DONE' for n in nodes)",
        "[n.level for n in nodes].count('LOW')",
        "[n.vote or 'aye' for n in nodes].count(Vote.YES)",
        "[n.mode for n in nodes].count('FAST')",
        "any(name in n.rights for n in nodes for name in ['READ'])",
    ],
)
def test_text_that_spells_a_member_is_refused_wherever_it_comes_from(expression):
    with pytest.raises(TypeError, match="is an enum"):
        value_of(expression)


@pytest.mark.parametrize(
    "expression",
    ["[n.id for n in nodes].count('n2')", "any(n.id == n.follows == 'n1' for n in nodes)"],
)
def test_an_id_is_not_compared_with_its_printed_name(expression):
    with pytest.raises(TypeError, match=r"is an id.*compare str\(id\)"):
        value_of(expression)


@pytest.mark.parametrize(
    "expression",
    [
        "all(n.is_safe for n in nodes)",
        "not any(not n.is_safe for n in nodes)",
        "any(n.is_safe == False for n in nodes)",
        "any(n.is_safe is False for n in nodes)",
        "len([n for n in nodes if n.is_safe]) == 3",
        "[n.is_safe for n in nodes].count(False)",
        "len({n.is_safe for n in nodes})",
        "sum(n.is_safe for n in nodes)",
        "str(nodes[0].is_safe) != 'False'",
        "all(map(lambda n: n.is_safe, nodes))",
        "all(getattr(n, 'is_safe') for n in nodes)",
        "all(n.role.leads for n in nodes)",
        "all(n.label.islower for n in nodes)",
        "all(lambda: n.is_safe() for n in nodes)",
    ],
)
def test_a_method_must_be_called(expression):
    with pytest.raises(TypeError, match="is never called"):
        value_of(expression)


@pytest.mark.parametrize(
    "expression",
    [
        "[n.role.name for n in nodes].count('LEADER')",
        "[n.role for n in nodes].count(Role['LEADER'])",
        "[n.role for n in nodes].count(Role.LEADER) == 1 != 2 in [2] is not None",
        "[n.phase for n in nodes].count('done')",
        "{'open': 1}.get(nodes[0].phase), nodes[0].phase in {'open', 'other'}",
        "[n.phase == n.label for n in nodes]",
        "[n.mode for n in nodes].count('off')",
        "[a.mode == b.mode for a in nodes for b in nodes]",
        "len({n.vote or 'none' for n in nodes})",
        "len({n.vote if n.vote else 'none' for n in nodes})",
        "len({n.follows or 'nobody' for n in nodes})",
        "len({getattr(n, 'role' * n.id.number, 'client') for n in nodes})",
        "nodes[0].counts.get(Role.FOLLOWER, 'FOLLOWER')",
        "len({max([n.vote] * bool(n.vote), default='none') for n in nodes})",
        "nodes[0].log[0].has('LEADER')",
        "'{} LEADER'.format(nodes[0].role), '%s' % nodes[0].role, f'{nodes[0].role.name:>9}'",
        "Right.READ in nodes[0].rights | Right.WRITE",
        "[f() for f in [n.is_safe for n in nodes]]",
        "[*map(type(nodes[0]).is_safe, nodes)], [*map(str.lower, [n.label for n in nodes])]",
        "max(nodes[0].counts, key=nodes[0].counts.get)",
        "sorted(nodes, key=lambda n: -n.id.number)[0].id",
        "dict.fromkeys(n.role for n in nodes), sum(n.level - 1 for n in nodes)",
        "len(nodes) < 2 < 1 / 0",
        "(size := len(nodes)) in (3 // (3 - i) + 2 for i in range(4)), size",
    ],
)
def test_a_correct_expression_has_its_value_in_python(expression):
    assert value_of(expression) == eval(expression, {**globals(), "nodes": NODES})


def test_the_attributes_of_a_field_are_not_those_of_a_view():
    expression = (
        "all(n.id.number and n.log[-1].term and [e.index for e in n.log] for n in nodes)"
        " and max(nodes, key=lambda m: getattr(m, 'rank')).leads"
    )
    assert view_attributes(expression) == {"id", "log", "rank", "leads"}
