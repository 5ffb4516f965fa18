"""A result that depends on the order of a set is an error, by whatever route the order gets there."""

import logging
import subprocess
import sys
from importlib.metadata import entry_points
from types import ModuleType

import pytest
from attrs import evolve

from splitbrain import Id, Outcome, check, invariant
from splitbrain.checks.confirmation import confirm
from splitbrain.checks.confirmation.set_order import hash_seeds
from splitbrain.checks.confirmation.set_order.loop_free import loop_free
from splitbrain.errors import ModelError
from splitbrain.loading.transfer import pickled, unpickled
from tests.support.counting import engines, variant

DEPENDS = r"choosing.py:\d+: the result depends on the order"
CHOOSING = """
import collections, functools, heapq, itertools
from functools import reduce as fold
from splitbrain import *

def first(items):
    for item in items:
        return item

@functools.cache
def cached(items):
    return max(items, key=len)

import attrs

@attrs.frozen
class Node:
    id: Id
    term: int = 0

@invariant()
def low(views):
    "Terms stay below 3."
    return all(view.term < 3 for view in views)

ALL = set(ids("n", 3))
{1}

class Model(Protocol):
    _order = tuple(ALL)
    properties = (low,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.term)
    def tick(self, s):
        peers = set(self.processes())
        return Outcome(Node(s.id, 1 + (({0}) == Id("n", 2))))
"""


@pytest.fixture(autouse=True)
def other_hash_seeds(one_hash_seed, monkeypatch):
    monkeypatch.delenv(confirm.MARK)


@pytest.fixture
def choosing(tmp_path, monkeypatch):
    def load(expression, constants="", source=True, default=None):
        file, text = tmp_path / "choosing.py", CHOOSING.format(expression, constants)
        if default:
            text += f"Base = Model\n@attrs.frozen\nclass Model(Base):\n    head: Id = {default}"
        module = ModuleType("choosing")
        if source:
            file.write_text(text)
            module.__file__ = str(file)
            monkeypatch.setitem(sys.modules, "choosing", module)
        exec(compile(text, file, "exec"), vars(module))
        return module.Model()

    return load


def first_is_fast(*values):
    return [
        values[0],
        *(
            pytest.param(*(v if type(v) is tuple else (v,)), marks=pytest.mark.release)
            for v in values[1:]
        ),
    ]


@pytest.mark.release
@pytest.mark.parametrize("source", [True, pytest.param(False, marks=pytest.mark.soak)])
@pytest.mark.parametrize(
    "expression",
    [
        "cached(frozenset(peers))",
        "max(peers, key=lambda p: 0)", "sorted(peers, key=len)[0]", "next(iter(peers))", "peers.pop()",
        "first(peers)", "[*peers][-1]", "list({p: 0 for p in peers})[0]", "next(p for p in peers)",
        "functools.reduce(lambda a, b: a, peers)", "next(itertools.chain(peers))",
        "Id('n', int(''.join({'2', '3'})[0]))", "fold(lambda a, b: a, peers)",
        "next(map(tuple, [peers]))[0]", "min(max({frozenset({p}) for p in peers}))",
        "functools.partial(max, key=len)(peers)",
        "collections.ChainMap(dict({(1, p) for p in peers}))[1]",
        "Id('n', int(str(peers)[2]))", "__import__('operator').call(list, peers)[0]",
        "Id('n', hash('text') % 2 + 1)",
    ],
)  # fmt: skip
def test_a_dependence_on_set_order_is_an_error(choosing, expression, source):
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing(expression, source=source), engine="table" if source else "reference")


@pytest.mark.release
@pytest.mark.parametrize(
    "expression",
    ["max(peers, key=lambda p: (0, p))", "sorted([p for p in peers])[1]", "[s.id].pop()"],
)
@pytest.mark.parametrize("source", [True, False])
def test_iterating_over_a_set_is_fine_otherwise(choosing, expression, source, capsys):
    check(choosing(expression, source=source)).assert_holds()
    assert capsys.readouterr().err == ""


class SeedsStartedError(Exception):
    pass


@pytest.fixture
def no_processes(monkeypatch):
    def refuse(*arguments, hash_seed):
        raise SeedsStartedError

    monkeypatch.setattr(hash_seeds, "JobProcess", refuse)
    # Otherwise the repetition on reversed arguments would find some of these first.
    monkeypatch.setattr(confirm, "ask_again", lambda *_: None)


@pytest.mark.release
@pytest.mark.parametrize(
    ("constants", "expression"),
    [
        ("", "Id('n', first({1, 2}))"),
        ("", "cached(frozenset(peers))"),
        ("", "peers.pop()"),
        ("", "Id('n', int(f'{frozenset(peers)}'[12]))"),
        ("", "first(dict.fromkeys(sorted(peers)).keys() - {s.id})"),
        ("", "next(itertools.chain.from_iterable([peers]))"),
        ("", "self._order[0]"),
        ("def grown():\n  x = frozenset()\n  x |= ALL\n  return first(x)", "grown()"),
        ("MEMO = {}", "MEMO.setdefault(0, first(peers))"),
        ("", "next(map(tuple, map(frozenset, [self.processes()])))[0]"),
        ("make = frozenset[Id]", "next(map(tuple, map(make, [self.processes()])))[0]"),
    ],
)
def test_a_dependence_is_found_without_a_process(choosing, no_processes, constants, expression):
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing(expression, constants))


def test_a_harmless_iteration_needs_no_process(choosing, no_processes, capsys):
    model = choosing("max(peers)", "print('loaded'); Voters = frozenset[Id]")
    modules = dict(sys.modules)
    check(model).assert_holds()
    assert sys.modules["choosing"] is modules["choosing"]
    assert capsys.readouterr() == ("loaded\n", "")


@pytest.mark.parametrize(
    ("constants", "expression"),
    [
        ("import click", "s.id"),
        ("from os import getcwd", "getcwd()"),
        ("import operator", "next(map(tuple, map(operator.or_, [peers], [peers])))[0]"),
        ("def late():\n  import click", "late()"),
        ("", "first(next(itertools.starmap(frozenset, [[self.processes()]])))"),
        ("make = frozenset[Id]", "first(next(itertools.starmap(make, [[self.processes()]])))"),
        ("", "next(map(tuple, map(peers.union, [()])))[0]"),
        ("", "min(peers, key=hash)"),
        ("", "'text'.__hash__()"),
    ],
)
def test_sets_made_elsewhere_need_the_seeds(choosing, no_processes, constants, expression):
    with pytest.raises(SeedsStartedError):
        check(choosing(expression, constants))


@pytest.mark.parametrize(
    ("body", "other"),
    [
        ("a, b = s.votes", ""),
        ("return max(s.votes)", ""),
        ("return Outcome(s, [to(s.votes, 1)[0]])", ""),
        ("return max(*s.votes, s.id)", ""),
        ("return f'{s.votes}'", ""),
        ("return '%s' % s.votes", ""),
        ("x = []; x += s.votes", ""),
        ("x = []; x[:] = s.votes", ""),
        ("return Outcome(s, s.waiting)", ""),
        ("return self.pick(s)", "def pick(self, s): return [*s.votes]"),
        ("return self.others(s)", "def processes(self): return tuple(ALL)"),
        ("return len(s.votes)", "len = list"),
        ("return Row(s.votes)", "class Row(tuple): pass"),
        ("return s.head", "@property\ndef head(self): return [*self.votes]"),
        ("return evolve(s, row=s.votes)", "row = field(converter=tuple)"),
        ("return s + 1", "def __add__(self, n): return [*self.votes]"),
        ("return s", "@timeout(when=ready)\ndef tick(): pass\ndef ready(s): return [*s.votes]"),
        ("return s", "@wrapper\ndef tick(): pass"),
    ],
)
def test_a_function_that_can_iterate_is_not_loop_free(body, other):
    assert "tick" in loop_free([b"def tick(self, s): return Outcome(evolve(s, n=len(s.votes)))"])
    assert "tick" not in (loop_free([f"def tick(self, s): {body}\n{other}".encode()]) or ())


@pytest.mark.release
def test_set_order_is_checked_in_a_function_that_pytest_has_rewritten():
    def tick(self, s):
        assert s.term < 2
        return Outcome(evolve(s, term=min(set(self.others(s)), key=len).number))

    with pytest.raises(ModelError, match="depends on the order"):
        check(variant(tick=tick, ready=lambda self, s: not s.term)())


@pytest.mark.release
@engines
def test_a_property_may_not_depend_on_it(engine):
    @invariant()
    def arbitrary(views):
        """The first node of the set is not ahead of the others."""
        first = min({view.id for view in views}, key=len)
        return all(views[first.number - 1].term <= view.term for view in views)

    with pytest.raises(ModelError, match=r"depends on the order.*arbitrary"):
        check(variant(properties=(arbitrary,))(), engine=engine)


@pytest.mark.parametrize(
    ("constants", "expression"),
    first_is_fast(
        ("PEERS = list(ALL)", "PEERS[0]"),
        ("PEERS = [*ALL]\nLAST = PEERS[-1]", "LAST"),
        ("FIRST = first(ALL)", "FIRST"),
        ("def all_ids(): return [p for p in ALL]\nPEERS = all_ids()", "PEERS[0]"),
        ("PEERS = []\nfor p in ALL: PEERS.append(p)", "PEERS[0]"),
        ("RANK = {p: at for at, p in enumerate(ALL)}", "min(peers, key=RANK.get)"),
        ("LAG = dict.fromkeys(ALL, 0)", "min(LAG, key=LAG.get)"),
        ("@attrs.frozen\nclass Ring:\n  ring: tuple = tuple(ALL)", "Ring().ring[0]"),
        ("from choosing_ring import RING as R\nHEAD = R[0]", "HEAD"),
        ("def head(ring=list(ALL)): return ring[0]", "head()"),
        ("", "self._order[0]"),
    ),
)
def test_a_constant_built_from_a_set_may_not_decide(
    tmp_path, monkeypatch, choosing, constants, expression
):
    ring = "from splitbrain import ids\nRING = list({*ids('n', 3)})"
    (tmp_path / "choosing_ring.py").write_text(ring)
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing(expression, constants))


@pytest.mark.release
def test_a_constant_built_from_a_set_is_fine_otherwise(choosing):
    check(choosing("max(PEERS)", "PEERS = []\nfor p in ALL: PEERS.append(p)")).assert_holds()


@pytest.mark.release
def test_a_module_that_was_changed_after_its_import_is_undetermined(choosing):
    model = choosing("CHOICE", "CHOICE = Id('n', 1)")
    sys.modules["choosing"].CHOICE = Id("n", 2)
    with pytest.raises(AssertionError, match=r"undetermined: .* order of a set.* after the import"):
        check(model).assert_holds()


def test_a_model_that_cannot_be_copied_is_undetermined(choosing):
    model = choosing("LOCK and s.id", "import threading\nLOCK = threading.Lock()", source=False)
    with pytest.raises(AssertionError, match=r"undetermined: .*cannot be sent to a new process"):
        check(model).assert_holds()


@pytest.mark.release
def test_the_main_script_is_copied_and_not_run_again(tmp_path):
    script = CHOOSING.format("cached(frozenset(peers))", "open('runs', 'a').write('x')")
    (tmp_path / "choosing.py").write_text(f"{script}\ncheck(Model())")
    done = subprocess.run([sys.executable, "choosing.py"], cwd=tmp_path, capture_output=True)
    assert b"depends on the order" in done.stderr and (tmp_path / "runs").read_text() == "x"


def test_code_that_travels_by_value_keeps_its_file():
    assert unpickled(pickled(lambda: 0)).__code__.co_filename == __file__


def test_the_seeds_put_any_two_nodes_in_both_orders():
    nodes = "[('n', number, True) for number in range(1, 8)]"
    code = f"N = {nodes}; print(*(min({{a, b}}, key=len) == a for a in N for b in N if a != b))"
    orders = [
        subprocess.check_output([sys.executable, "-Sc", code], env={"PYTHONHASHSEED": str(seed)})
        for seed in hash_seeds.SEEDS
    ]
    assert hash(Id("n", 1)) == hash(("n", 1, True))
    assert {len(set(pair)) for pair in zip(*map(bytes.split, orders), strict=True)} == {2}


@pytest.mark.release
@pytest.mark.parametrize("model", entry_points(group="splitbrain.models"), ids=lambda m: m.name)
def test_no_shipped_model_depends_on_set_order(model, monkeypatch, capsys):
    monkeypatch.setattr(confirm, "is_shipped_check", lambda *_: False)
    report = check(model.load()(), all_properties=True, go_on=True, search="random", walks=200)
    assert report.report.exploration.failure is None and "warning" not in capsys.readouterr().err


@pytest.mark.parametrize(
    "default",
    [
        "first(ALL)",
        "attrs.Factory(lambda: first(ALL))",
        "attrs.field(default=ALL, converter=first)",
    ],
)
def test_a_default_built_from_a_set_may_not_decide(choosing, no_processes, default):
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing("self.head", default=default))


def test_a_given_value_replaces_such_a_default(choosing, no_processes):
    model = choosing("self.head", default="first(ALL)")
    check(evolve(model, head=Id("n", model.head.number))).assert_holds()


@pytest.mark.release
def test_the_seeds_compute_a_default_again(choosing):
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing("self.head", "hash(0)", default="first(ALL)"))


@pytest.mark.release
@pytest.mark.parametrize(
    "imports",
    [
        "import logging\nlog = logging.getLogger(__name__)",
        "import dataclasses as d\n@d.dataclass\nclass Tally:\n  x: set = d.field(default_factory=set)",
        "import os.path, sys, time\nfrom pathlib import Path\nMOST = sys.maxsize",
        "import operator, random\nKEY = operator.itemgetter(random.Random(1).randrange(2))",
    ],
)
def test_a_harmless_import_needs_no_process(choosing, no_processes, imports):
    assert check(choosing("max(peers)", imports)).report.notes == ()
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing("Id('n', first({1, 2}))", imports))


def test_a_copy_does_not_configure_logging_again(choosing, no_processes):
    setup = "import logging\nlog = logging.getLogger('once')\nlog.addHandler(logging.NullHandler())"
    check(choosing("[log.debug('tick'), max(peers)][1]", setup)).assert_holds()
    assert len(logging.getLogger("once").handlers) == 1


@pytest.mark.parametrize("source", [True, False])
def test_a_note_remains_only_if_the_constants_cannot_be_built_again(choosing, monkeypatch, source):
    monkeypatch.setattr(hash_seeds, "verify_with_seeds", lambda *_: None)
    notes = check(choosing("s.id", "hash(0)", source)).report.notes
    assert [note.startswith("a constant") for note in notes] == ([] if source else [True])


@pytest.mark.release
@pytest.mark.parametrize(
    ("constants", "expression"),
    [
        ("import click", "Id('n', first({1, 2}))"),
        ("import xml.dom\nhash(0)", "Id('n', {p.number for p in peers}.pop())"),
        ("import click\nNUMBERS = frozenset({1, 2})", "Id('n', [*NUMBERS | {3}][0])"),
    ],
)
def test_a_set_of_integers_may_not_decide_beside_a_library(choosing, constants, expression):
    with pytest.raises(ModelError, match=DEPENDS):
        check(choosing(expression, constants))
