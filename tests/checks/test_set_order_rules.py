"""A result that depends on the order of a set gets no pass, by whatever route the order gets there."""

import gc
import sys
from importlib.metadata import entry_points
from itertools import permutations
from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain import Outcome, check, invariant
from splitbrain.checks.confirmation import confirm
from splitbrain.checks.pace import Pace
from splitbrain.checks.watch import calls
from splitbrain.checks.watch.orders import Order
from splitbrain.errors import ModelError
from splitbrain.models.bully.model import Bully
from splitbrain.semantics.stop_reason import StopReason
from tests.support.counting import engines, variant
from tests.tiers.markers import marked

DEPENDS = r"written.py:\d+: the result depends on the order"
PICKING = """
import collections, copy, dataclasses, functools, heapq, itertools, operator
import attrs
from splitbrain import *

def first(items):
    return next(iter(items))

@functools.cache
def cached(items=(1, 2, 3, 4)):
    return first(set(items))

{constants}

@attrs.frozen
class Node:
    id: Id
    members: frozenset = frozenset({{1, 2, 3, 4}})
    row: tuple = (1, 2)
    picked: object = None

    @functools.cached_property
    def head(self):
        return first(set(self.row))

@invariant
def harmless(views):
    return True

class Model(Protocol):
    properties = (harmless,)
    _PAIRS = (frozenset({{1, 2}}),)

    @property
    @functools.cache
    def head(self):
        return first({{1, 2}})

    @functools.cached_property
    def deputy(self):
        return first({{1, 2}})

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.picked is None)
    def pick(self, s):
        x = s.members
        return Outcome(attrs.evolve(s, picked={expression}))

if "SLOTS" in dir():
    Model = attrs.frozen(Model)
"""
TALLY = (
    "@dataclasses.dataclass\nclass Tally:\n  seen: set = dataclasses.field(default_factory=set)\n"
)
WALK = """
def walk(items):
    yield from set(items)

def head(items):
    cycle = [items]
    cycle.append(cycle)
    return next(items)
"""
GROUP = "class Group(frozenset): pass\n"

#: By name: an expression, and the constants that it needs.
DEPENDENT = {
    "argument": ("first(x)", ""),
    "rare member": ("s.id.number == 2 and first(x) == 3", ""),
    "rare pair": ("set([*x][:2]) == {1, 3}", ""),
    "two sets": ("(first({1, 2, 3}), first({4, 5, 6})) == (2, 6)", ""),
    "seven members": ("first(set(range(7))) == 5", ""),
    "tie": ("max(x, key=bool)", ""),
    "pop": ("set(x).pop()", ""),
    "text": ("f'{x}'", ""),
    "text of a state": ("str(s)", ""),
    "keys": ("first(dict.fromkeys([1, 2, 3]).keys() - {3})", ""),
    "list grown": ("grown(x)", "def grown(x):\n  row = []\n  row += x\n  return row[0]"),
    "one of two lambdas": ("ENDS[0](x)", "ENDS = (lambda x: [*x][0], lambda x: min(x))"),
    "default": ("head()", "def head(pairs=({1, 2},)):\n  return next(map(tuple, pairs))"),
    # The first call fills the cache, so the second reads no order.
    "cache": ("cached() == 3 and s.id.number == 2", ""),
    "cache of a cache": ("cached() and outer()", "outer = functools.cache(lambda: cached())"),
    "cache without a name": ("HEAD()", "HEAD = functools.partial(cached)"),
    "suspended generator": ("suspended(x)", f"{WALK}def suspended(x):\n  return head(walk(x))"),
    "cache of a property": ("self.head", ""),
    "cached property of the model": ("self.deputy", ""),
    "cached property in a slot": ("self.deputy", "SLOTS = True"),
    "cached property of a state": ("s.head", ""),
    "operator in built-in code": ("next(map(tuple, map(operator.or_, [x], [x])))", ""),
    "method in built-in code": ("next(map(tuple, map(JOIN, [()])))", "JOIN = frozenset({1, 2}).union"),
    "class in built-in code": ("next(map(tuple, map(make, [(1, 2)])))", "make = frozenset[int]"),
    "class of a value": ("next(map(tuple, map(x.__class__, [(1, 2)])))", ""),
    "inside a constant": ("[a for a, b in self._PAIRS][0]", ""),
    "inside a mapping": ("next(itertools.chain(*BY.values()))", "BY = {'a': {1, 2}}"),
    "inside a partial": ("BEST(key=bool)", "BEST = functools.partial(max, {1, 2})"),
    "stored by an operator": (
        "stored(x)",
        "def stored(x):\n  by = [frozenset()]\n  by[0] |= x\n  return next(itertools.chain(*by))",
    ),
    "class of a result": ("1 if first({1, 2}) == 1 else True", ""),
    "subclass": ("first(Group(x))", GROUP),
    "field of an object": ("first(Tally({1, 2}).seen)", TALLY),
    "behind a test of the class": ("type(x) in SETS and first(x)", "SETS = (set, frozenset)"),
    "given to a library": ("click.Choice(x).choices[0]", "import click"),
    "made in a library": ("min(nx.dominating_set(nx.complete_graph([1, 2])))", "import networkx as nx"),
}  # fmt: skip
INDEPENDENT = {
    "sorted": ("sorted(x)[1]", ""),
    "twice": ("all(a == b for a, b in zip(x, x))", ""),
    "constant": ("HEAD", "HEAD = first({1, 2, 3})"),
    "table": ("TABLE.setdefault(0, first(x))", "TABLE = {}"),
    "hash": ("hash('text') % 2", ""),
    "class": ("type(x) is frozenset and type(set(x)) is set and type(x).__name__", ""),
    "instance of a subclass": ("isinstance(Group(x), frozenset | set)", GROUP),
    "identity": ("x is s.members and ALL is ALL", "ALL = {1, 2}"),
    "copy": ("min(copy.deepcopy(set(x)))", ""),
    "mutation": (
        "tally()",
        f"{TALLY}def tally():\n  t = Tally()\n  t.seen.add(1)\n  t.seen |= {{2}}\n  t.seen.add(3)\n"
        "  return t == Tally({1, 2, 3})",
    ),
    "copy of a constant": ("copy.copy(ALL).pop() and len(ALL)", "ALL = {1}"),
    "inner cache": ("functools.cache(lambda: min(x))()", ""),
    "pattern": ("kind(1)", "def kind(n):\n  match n:\n    case 1 | 2: return min({1, 2})"),
    "changed copy of a constant": (
        "counted(copy.deepcopy(EMPTY))",
        "EMPTY = {'yes': set(), 'count': 0}\ndef add(t, n=1): t['count'] += n\n"
        "def counted(t):\n  add(t)\n  return t['count']",
    ),
    "cached object": (
        "settings()['quorum']",
        "settings = functools.lru_cache(lambda: {'quorum': 2})\nsettings()['quorum'] = 3",
    ),
    "namespace": ("first.__globals__['__builtins__']['set'] is set and min(x)", ""),
    "lock": ("LOCK.locked()", "import threading\nLOCK = threading.Lock()"),
    "library": ("nx.is_connected(nx.complete_graph(x))", "import networkx as nx"),
}


@pytest.fixture
def picking(load):
    def check_picking(expression, constants="", **options):
        module = load(PICKING.format(expression=expression, constants=constants), **options)
        return check(module.Model(nodes=2), engine="reference")

    return check_picking


@pytest.mark.parametrize("name", marked(DEPENDENT, ci=["made in a library"]))
def test_a_dependence_is_an_error(picking, name):
    with pytest.raises(ModelError, match=DEPENDS):
        picking(*DEPENDENT[name])


@pytest.mark.parametrize("name", marked(INDEPENDENT, ci=["library"]))
def test_any_other_use_of_a_set_holds(picking, name):
    picking(*INDEPENDENT[name]).assert_holds()


def test_a_complete_search_refuses_a_dependence_even_if_it_has_found_a_violation(load):
    source = PICKING.format(expression="first(x)", constants="")
    source = source.replace("    return True", "    return views[0].picked is None")
    with pytest.raises(ModelError, match=DEPENDS):
        check(load(source).Model(nodes=1), engine="reference")


def test_the_order_of_alternatives_is_no_dependence(load):
    source = PICKING.format(expression="1", constants="")
    source = source.replace("return Node(id)", "return [Node(id, row=(n,)) for n in {1, 2}]")
    check(load(source).Model(nodes=1), engine="reference").assert_holds()


@pytest.mark.parametrize(
    ("expression", "constants"),
    [("min({1, 2})", ""), ("first(ALL)", "ALL = {1, 2}"), ("first(self._PAIRS[0])", "")],
)
def test_code_without_a_source_gets_no_pass_if_it_can_reach_a_set(load, expression, constants):
    source = PICKING.format(expression=expression, constants=constants)
    source = source.replace("frozenset({1, 2, 3, 4})", "()")
    (result,) = check(load(source, has_file=False).Model(nodes=1)).report.results
    assert result.verdict == "undetermined"
    assert result.reason.endswith("define it in a file")


def test_code_without_a_source_and_without_a_set_holds(load):
    source = PICKING.format(expression="max(x)", constants="")
    source = source.replace("frozenset({1, 2, 3, 4})", "(1, 2)")
    check(load(source, has_file=False).Model(nodes=1)).assert_holds()


def test_an_edited_file_gets_no_pass(load, tmp_path):
    source = PICKING.format(expression="first(x)", constants="")
    model = load(source).Model(nodes=1)
    (tmp_path / "written.py").write_text(source.replace("picked=first(x)", "picked=max(x)"))
    assert "had been edited" in check(model).report.results[0].reason


def test_no_pass_is_given_while_other_tools_monitor_the_process(picking):
    for tool in (3, 4):
        sys.monitoring.use_tool_id(tool, "a debugger")
    try:
        assert "a debugger is monitoring" in picking("1").report.results[0].reason
    finally:
        for tool in (3, 4):
            sys.monitoring.free_tool_id(tool)


def test_the_model_is_left_as_it_was(load):
    constants = f"{GROUP}ROW = [{{1, 2}}]"
    module = load(
        PICKING.format(expression="ROW and cached() and first(Group(x))", constants=constants)
    )
    code, frozen_objects = module.first.__code__, gc.get_freeze_count()
    with pytest.raises(ModelError, match=DEPENDS):
        check(module.Model(nodes=1), engine="reference")
    assert module.first.__code__ is code
    assert type(module.ROW[0]) is set and module.cached.cache_info().currsize == 1
    assert "__iter__" not in vars(module.Group)
    assert not sys.monitoring.get_tool(4)
    assert bool(gc.get_freeze_count()) == bool(frozen_objects)


def test_a_set_in_the_object_of_a_library_is_varied(picking, tmp_path, monkeypatch):
    """`format` stands for its compiled code."""
    (tmp_path / "site-packages").mkdir()
    source = "class Box:\n  def __init__(self): self.items = {1, 2}\nBOX = Box()"
    (tmp_path / "site-packages" / "boxes.py").write_text(source)
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    with pytest.raises(ModelError, match=DEPENDS):
        picking("'{0.items}'.format(BOX)", "from boxes import BOX")
    assert type(sys.modules.pop("boxes").BOX.items) is set


def test_a_cache_that_the_model_does_not_use_is_kept(load):
    module = load(PICKING.format(expression="min(x)", constants="cached()"))
    check(module.Model(nodes=1), engine="reference").assert_holds()
    assert module.cached.cache_info().currsize == 1


def test_a_patch_of_a_shipped_model_is_watched(monkeypatch):
    initial = Bully.initial
    monkeypatch.setattr(Bully, "initial", lambda self, id: next(iter({0, 1})) or initial(self, id))
    with pytest.raises(ModelError, match="depends on the order"):
        check(Bully(nodes=2), engine="reference")


def test_every_call_is_repeated_in_an_order_and_its_reverse(picking, monkeypatch):
    monkeypatch.setattr(calls, "FURTHER_ORDERS", 0)
    with pytest.raises(ModelError, match=DEPENDS):
        picking("max(x, key=lambda n: n < 3) if s.id.number == 1 else min(x)")


@pytest.mark.ci
def test_an_outgrown_search_repeats_its_sample(picking, monkeypatch):
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: totals[-1] > 1)
    monkeypatch.setattr("splitbrain.checks.revision._reduced", None)
    with pytest.raises(ModelError, match=DEPENDS):
        picking("first({1, 2})")


@pytest.mark.parametrize(
    "change",
    [
        {"stopped": None},
        {"stopped": StopReason("work")},
        {"violated": True},
        {"failure": object()},
        {"confirms_depth": True},
    ],
)
def test_a_search_with_a_result_is_not_outgrown(change):
    def is_outgrown(**facts):
        search = SimpleNamespace(**facts)
        return confirm._is_outgrown(SimpleNamespace(request=search), search, search)

    large = {
        "stopped": StopReason("large"),
        "violated": False,
        "failure": None,
        "confirms_depth": False,
    }
    assert is_outgrown(**large)
    assert not is_outgrown(**large | change)


def arrangements(*sets):
    first = Order(0)
    found = [[first.arranged([*each]) for each in sets]]
    for order in map(Order, first.other_numbers()):
        found.append([order.arranged([*each]) for each in sets])
    return found


@pytest.mark.parametrize("members", ["ab", "abc", "abcd"])
def test_a_small_set_gets_each_order_once(members):
    assert sorted(tuple(each) for (each,) in arrangements(members)) == [*permutations(members)]


def test_two_sets_of_three_get_all_pairs_of_orders():
    assert len({str(each) for each in arrangements("abc", "def")}) == 36


@pytest.mark.parametrize("size", [5, 9, 18])
def test_each_member_of_a_larger_set_comes_first(size):
    assert {each[0] for (each,) in arrangements(range(size))} == {*range(size)}


def test_a_function_that_pytest_has_rewritten_is_watched():
    def tick(self, s):
        assert s.term < 2
        return Outcome(evolve(s, term=next(iter({1, 2}))))

    with pytest.raises(ModelError, match="depends on the order"):
        check(variant(tick=tick, ready=lambda self, s: not s.term)(), engine="reference")


@pytest.mark.ci
@engines
def test_a_property_may_not_depend_on_it(engine):
    @invariant()
    def arbitrary(views):
        """Python iterates over small numbers in ascending order."""
        return next(iter({view.id.number for view in views})) == 1

    with pytest.raises(ModelError, match=r"depends on the order.*arbitrary"):
        check(variant(properties=(arbitrary,))(), engine=engine)


@pytest.mark.release
@pytest.mark.parametrize("model", entry_points(group="splitbrain.models"), ids=lambda m: m.name)
def test_no_shipped_model_depends_on_set_order(model, monkeypatch, capsys):
    for module in (confirm, calls):
        monkeypatch.setattr(module, "has_users_code", lambda *_: True)
    # Their comparisons are watched too.
    monkeypatch.setattr("splitbrain.spec.ownership.Ownership.is_users", lambda *_: True)
    report = check(model.load()(), all_properties=True, go_on=True, search="random", walks=200)
    assert report.report.exploration.failure is None and "warning" not in capsys.readouterr().err
