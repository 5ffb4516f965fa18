"""The test of the order of sets omits a repetition only on evidence, and blames nothing else."""

import sys
from types import ModuleType, SimpleNamespace

import pytest

from splitbrain import check, ids
from splitbrain.checks.confirmation import confirm
from splitbrain.checks.confirmation.set_order import calls, hash_seeds
from splitbrain.checks.confirmation.set_order.orders import ORDER_COUNT, Order
from splitbrain.checks.reducing.auto_reduction import SizeTest
from splitbrain.errors import ModelError
from splitbrain.semantics.stop_reason import StopReason

#: Python iterates over these members in ascending order, so 3 is first only in a shuffled order.
PICKING = """
import functools, itertools
from attrs import evolve, frozen
from splitbrain import *

def first(items):
    return next(iter(items))

@functools.cache
def cached():
    return first({{1, 2, 3, 4}})

{constants}

@frozen
class Node:
    id: Id
    members: frozenset = frozenset({{1, 2, 3, 4}})
    picked: object = None

@invariant()
def harmless(views):
    return True

class Model(Protocol):
    properties = (harmless,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: {guard} and s.picked is None)
    def pick(self, s):
        x = s.members
        return Outcome(evolve(s, picked={expression}))
"""


@pytest.fixture
def check_picking(one_hash_seed, tmp_path, monkeypatch):
    """Check a model with the test of the order, which must need no further process."""

    def run(expression, constants="", guard="True"):
        source = PICKING.format(expression=expression, constants=constants, guard=guard)
        module = ModuleType("picking")
        module.__file__ = str(tmp_path / "picking.py")
        (tmp_path / "picking.py").write_text(source)
        monkeypatch.setitem(sys.modules, "picking", module)
        exec(compile(source, module.__file__, "exec"), vars(module))
        return check(module.Model(), engine="reference")

    monkeypatch.delenv(confirm.MARK)
    monkeypatch.setattr(hash_seeds, "verify_with_seeds", lambda *_: pytest.fail("not copied"))
    return run


@pytest.mark.ci
@pytest.mark.parametrize(
    ("expression", "constants"),
    [
        ("s.id.number == 3 and first(x) == 3", ""),
        # The calls for n1 and n2 fill the cache, so the call for n3 iterates over nothing.
        ("cached() == 3 and s.id.number == 3", ""),
        ("HEAD == 3", "HEAD = first({1, 2, 3, 4})"),
    ],
)
def test_a_call_that_may_see_an_order_is_repeated_in_all(check_picking, expression, constants):
    with pytest.raises(ModelError, match="depends on the order"):
        check_picking(expression, constants)


@pytest.mark.ci
def test_a_call_that_sees_no_order_is_not(check_picking, monkeypatch):
    repeated = []
    monkeypatch.setattr(calls, "holds", lambda *call: repeated.append(call) or True)
    check_picking("max(x)").assert_holds()
    states = 2**3
    assert len(repeated) == 2 * states


def test_calls_beyond_the_sample_are_repeated(check_picking, monkeypatch):
    monkeypatch.setattr(calls, "CALLS_IN_ALL_ORDERS", 1)
    with pytest.raises(ModelError, match="depends on the order"):
        # In ascending order, 1 precedes 8. Python has them the other way round.
        check_picking("s.id.number > 1 and first({1, 8})")


@pytest.mark.ci
def test_an_outgrown_search_repeats_its_sample(check_picking, monkeypatch):
    monkeypatch.setattr(SizeTest, "is_large", lambda self, totals: totals[-1] > 1)
    monkeypatch.setattr("splitbrain.checks.sequence.SearchSequence._begin_reducing", None)
    with pytest.raises(ModelError, match="depends on the order"):
        check_picking("first({1, 2})")


@pytest.mark.parametrize(
    "change",
    [
        {"stopped": None},
        {"stopped": StopReason("work")},
        {"violated": True},
        {"failure": object()},
        {"is_deep": True},
    ],
)
def test_a_search_with_a_result_is_not_outgrown(change):
    def is_outgrown(**facts):
        search = SimpleNamespace(**facts)
        return confirm._is_outgrown(SimpleNamespace(request=search), search, search)

    large = {"stopped": StopReason("large"), "violated": False, "failure": None, "is_deep": False}
    assert is_outgrown(**large)
    assert not is_outgrown(**large | change)


CLASS_TESTS = [
    "type(x) is frozenset",
    "type(x) == frozenset",
    "type(x) in (set, frozenset)",
    "{frozenset: True, tuple: False}[type(x)]",
    "type(set(x)) is set",
    "type(x) is frozenset and isinstance(Node, type)",
]


@pytest.mark.ci
@pytest.mark.parametrize("test", CLASS_TESTS)
def test_the_class_of_a_set_is_not_its_order(check_picking, test):
    check_picking(f"min(x) if {test} else first(x)", guard="type(s.members) != set").assert_holds()
    assert "type" not in vars(sys.modules["picking"])


@pytest.mark.ci
def test_a_class_that_hides_the_order_from_every_test_is_no_pass(check_picking, monkeypatch):
    monkeypatch.setattr(hash_seeds, "verify_with_seeds", lambda *_: "no seed changes the order")
    report = check_picking("next(iter(type(x)([1, 2]))) == 1", "SETS = (set, frozenset)")
    assert report.verdict == "undetermined"


def test_a_guard_may_test_the_class_too(check_picking):
    check_picking("1", guard="type(s.members) is frozenset").assert_holds()


@pytest.mark.ci
@pytest.mark.parametrize("test", CLASS_TESTS)
def test_a_copy_finds_a_dependence_behind_a_test_of_the_class(check_picking, test):
    with pytest.raises(ModelError, match="the result depends on the order"):
        check_picking(f"{test} and first(x) == 3")


@pytest.mark.parametrize("test", CLASS_TESTS[:5])
def test_so_does_the_repetition_on_reversed_sets(check_picking, monkeypatch, test):
    monkeypatch.setattr(confirm, "_verify_set_order", lambda *_: None)
    with pytest.raises(ModelError, match="pick depends on the order"):
        check_picking(f"{test} and first(x)")


def test_a_class_that_makes_sets_follows_the_order(check_picking):
    with pytest.raises(ModelError, match="depends on the order in which"):
        check_picking("next(map(tuple, map(x.__class__, [(1, 2)])))")


@pytest.mark.ci
def test_a_result_that_differs_once_gets_no_second_chance(check_picking):
    # Each of the first calls is made twice, so the seventh and eighth are the first repetition.
    with pytest.raises(ModelError, match="pick depends on"):
        check_picking("type(s) is Node and next(CALLS) in (7, 8)", "CALLS = itertools.count(1)")


@pytest.mark.parametrize("size", range(2, 7))
@pytest.mark.parametrize(
    "values",
    [ids("n", 6), range(6), range(10, 70, 10), "abcdef", [frozenset({n}) for n in ids("n", 6)]],
    ids=["ids", "integers", "tens", "letters", "sets"],
)
def test_each_member_comes_first_in_some_order(values, size):
    members = [*values[:size]]
    orders = [Order(number)(members) for number in range(ORDER_COUNT)]
    assert {order[0] for order in orders} == {*members}
    assert all(len(order) == size and {*order} == {*members} for order in orders)


def test_the_orders_are_not_only_rotations():
    """A rotation never puts the first and the third of four members side by side."""
    assert {"a", "c"} in [{*Order(number)([*"abcd"])[:2]} for number in range(ORDER_COUNT)]
