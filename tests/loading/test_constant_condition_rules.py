"""An `--invariant` cannot pass because a constant decides one of its conditions."""

from enum import Enum, auto

import pytest
from attrs import frozen

from splitbrain import Id, Protocol, ids
from splitbrain.errors import UsageError
from splitbrain.loading.expressions import check_names, invariant_of


class Role(Enum):
    A = auto()
    B = auto()


@frozen
class Node:
    id: Id
    role: Role = Role.A
    term: int = 0
    leads: bool = False
    voted: Id | None = None
    log: tuple[int, ...] = ()


@frozen
class Model(Protocol):
    def initial(self, id):
        return Node(id)


NODES = tuple(map(Node, ids("n", 2)))
FIXED = [
    "Role.B",
    "Role.B.name",
    "2",
    "-1",
    "0",
    "None",
    "1 < 2",
    "len",
    "'text'",
    "f'{n.id} is wrong'",
    "'wrong: ' + str(n.id)",
    "'%s' % n.term",
    "'{}'.format(n.term)",
    "(Role.A, Role.B)",
    "(n.leads, n.term)",
    "[n.leads]",
    "{n.id: n.term}",
    "(lambda: n.leads)",
    "(m.leads for m in nodes)",
    "[m.leads for m in nodes]",
    "filter(lambda m: m.leads, nodes)",
    "nodes",
    "n",
]
PLACES = [
    "all(n.role == Role.A or FIXED for n in nodes)",
    "all(FIXED or n.leads for n in nodes)",
    "all(n.leads or FIXED for n in nodes)",
    "all(n.term != 1 and FIXED for n in nodes)",
    "all(not (n.leads and FIXED) for n in nodes)",
    "all(FIXED for n in nodes)",
    "all(n.leads if FIXED else n.term for n in nodes)",
    "all(n.term == 1 if n.leads else FIXED for n in nodes)",
    "all(n.leads for n in nodes if FIXED)",
    "all(any([n.leads, FIXED]) for n in nodes)",
    "all((n.term == 1) | (FIXED) for n in nodes)",
    "all((found := FIXED) for n in nodes)",
    "all(n.role == (FIXED or Role.A) for n in nodes)",
    "sum(n.role == Role.A or FIXED for n in nodes) > 0",
    "sum(n.role != Role.A and FIXED for n in nodes) > 0",
    "sum(bool(FIXED) for n in nodes) > 0",
    "len([n for n in nodes if n.leads or FIXED]) > 0",
]


def examine(expression):
    prop = invariant_of(expression, "invariant", Model)
    check_names(prop, Model(), NODES)
    return prop


@pytest.mark.ci
@pytest.mark.parametrize("place", PLACES)
def test_a_condition_with_a_fixed_truth_is_refused(place):
    for fixed in FIXED:
        with pytest.raises(UsageError, match=r"tests nothing|no truth value"):
            examine(place.replace("FIXED", fixed))


@pytest.mark.parametrize(
    "expression",
    [
        "nodes[0].role == Role.A or Role.B",
        "nodes[0].leads or True",
        "True or nodes[0].leads",
        "not (nodes[0].leads and False)",
        "not (False and nodes[0].leads)",
        "not any(n.leads and False for n in nodes)",
        "sum(n.leads and False for n in nodes) == 0",
        "sum(n.leads or True for n in nodes) > 0",
        "True if nodes[0].leads else True",
        "nodes[0].term == 1 if nodes[0].leads else 2",
        "all(True if n.leads else True for n in nodes)",
        "all(n.leads for n in nodes if False)",
        "all(True for n in nodes if n.leads)",
        "any(True for n in nodes)",
        "not any(False for n in nodes if n.leads)",
        "nodes[0].leads, 'no leader'",
        "(nodes[0].leads or 'no leader') and nodes[0].term == 0",
        "nodes[0].term != 1 and 'a'",
        "all(map(lambda n: n.leads or 2, nodes))",
        "len(list(filter(lambda n: n.leads or 2, nodes))) > 0",
        "all([m for m in nodes if m.leads] for n in nodes)",
        "all(nodes)",
    ],
)
def test_an_invariant_that_a_constant_decides_is_refused(expression):
    with pytest.raises(UsageError, match=r"tests nothing|no truth value|counts as true"):
        examine(expression)


@pytest.mark.parametrize(
    ("expression", "value"),
    [
        ("all((n.voted or n.id) == n.id for n in nodes)", True),
        ("all((n.voted or 'none') != n.id for n in nodes)", True),
        ("all((n.term or 1) > 0 for n in nodes)", True),
        ("all(len(n.log or ()) == 0 for n in nodes)", True),
        ("all((n.voted or False) is False for n in nodes)", True),
        ("all(not n.term & 2 for n in nodes)", True),
        ("any(n.leads for n in nodes) or 'no leader'", "no leader"),
        ("nodes[0].term == 0 and (nodes[0].leads or f'{nodes[0].id} follows')", "n1 follows"),
        ("'a leader' if nodes[0].leads else True", True),
        ("all(n.term > 0 if n.leads else True for n in nodes)", True),
        ("all(False if n.leads else True for n in nodes)", True),
        ("not any(True for n in nodes if n.leads)", True),
        ("all(False for n in nodes if n.leads)", True),
        ("not any(1 for n in nodes for entry in n.log)", True),
        ("sum(1 for n in nodes if n.leads) <= 1", True),
        ("sum(n.role == Role.A and 1 or 0 for n in nodes) == 2", True),
        ("not [n for n in nodes if n.leads]", True),
        ("True and nodes[0].leads or False", False),
        ("(terms := [n.term for n in nodes]) and max(terms) == min(terms)", True),
        ("next((False for n in nodes if n.leads), True)", True),
        ("all(n.role in (Role.A, Role.B) for n in nodes)", True),
        ("all(any(n.role is role for role in Role) for n in nodes)", True),
        ("len(nodes) == 3 or not nodes[0].leads", True),
    ],
)
def test_a_constant_may_be_a_value(expression, value):
    assert examine(expression).function(NODES) == value


def test_the_command_names_the_constant_and_the_fix(command):
    assert command("check", "raft", "--invariant", "all(n.term == 1 or 2 for n in nodes)") == 2
    assert "`2` is used as a condition" in command.err
    assert "x in (a, b)" in " ".join(command.err.split())


@pytest.mark.parametrize(
    "condition",
    [
        "n.role",
        "n.role.A",
        "n.leads or n.id",
        "n.leads or n.role.name",
        "nodes[0].role",
        "n.role != Role.A or n.role != Role.B",
    ],
)
def test_an_id_a_member_or_two_inequalities_are_always_true(condition):
    with pytest.raises(UsageError, match="is always true"):
        check_names(
            invariant_of(f"all({condition} for n in nodes)", "invariant", Model), Model(), NODES
        )


@pytest.mark.parametrize(
    "condition", ["n.voted", "(n.voted or n.id) == n.id", "n.term != 1 or n.term != len(nodes)"]
)
def test_an_optional_id_or_a_changing_bound_is_a_condition(condition):
    prop = invariant_of(f"all({condition} for n in nodes)", "invariant", Model)
    assert check_names(prop, Model(), NODES) is None
