"""A wrong quorum that hides behind a feature of Python must not be proved.

In each model, a node also leads with three votes. That is wrong from six nodes.
"""

import textwrap

import pytest

from splitbrain import Id, ids
from tests.proofs.support import EXAMPLE, EXAMPLE_PROOF, core_verdict, edited, load

LEADS = "leads=2 * len(votes) > self.nodes"
NOTE = '        note = f"votes {len(votes)} of {self.nodes}"\n'
PARAMETER = "    durable_vote: bool = True\n"
FIELD = "    leads: bool = durable(False)\n"
IMPORTS = """
import functools
from enum import Enum, IntEnum
import attrs
from attrs import Factory, field
"""


def hidden(test="a", code="", top="", member="", state="", more=()):
    """Return the edits. code precedes the test; top, member and state go in module, model and Node."""
    return {
        NOTE: NOTE + textwrap.indent(code + "\n", " " * 8),
        LEADS: f"{LEADS} or bool({test}) and len(votes) >= 3",
        "@frozen\nclass AskVote": f"{IMPORTS}\n{top}\n\n@frozen\nclass AskVote",
        PARAMETER: PARAMETER + textwrap.indent(member + "\n", " " * 4),
        FIELD: FIELD + textwrap.indent(state + "\n", " " * 4),
        **dict(more),
    }


def after_init(statement):
    return f"def __attrs_post_init__(self):\n    {statement}"


def record(body, options=""):
    return f"@frozen({options})\nclass Box:\n" + textwrap.indent(body, " " * 4)


FEATURES = {
    # Mutation and aliases
    "alias": hidden(code="a = []\nb = a\nb += [src]"),
    "alias-in-tuple": hidden("t[0]", "a = []\nt = (a,)\na += [src]"),
    "alias-in-loop": hidden(
        "b",
        "a = []\nb = []\nfor i in (1, 2):\n    a += [src] * (i - 1)\n    if i == 1:\n        b = a",
    ),
    "alias-of-set": hidden(code="a = set()\nb = a\nb |= {src}"),
    "alias-through-unknown": hidden(code="a = []\nb = (a, a)[len(str(src)) % 2]\nb += [src]"),
    "helper-appends": hidden(code="a = []\n_ = add(a)", top="def add(a):\n    a.append(1)"),
    "helper-returns-append": hidden(
        code="a = []\n_ = add(a)", top="def add(a):\n    return a.append(1)"
    ),
    "helper-in-text": hidden(code="a = []\n_ = f'{add(a)}'", top="def add(a):\n    a += [1]"),
    "helper-in-assert": hidden(code="a = []\nassert not add(a)", top="def add(a):\n    a += [1]"),
    "helper-in-key": hidden(
        code="a = []\n_ = sorted(votes, key=lambda v: add(a) or v)", top="def add(a):\n    a += [1]"
    ),
    "method-of-unknown": hidden(
        code="a = []\n_ = {str(src): Box()}[str(src)].get(a)",
        top=record("def get(self, a):\n    a += [1]"),
    ),
    "mutable-default": hidden(
        "seen()", "_ = seen()", "def seen(a=[]):\n    a += [1]\n    return len(a) > 1"
    ),
    # Collections
    "list-plus": hidden(code="a = sorted('ab') + ['c']"),
    "list-equality": hidden(code="a = sorted('a') == ['a']"),
    "list-is-no-tuple": hidden("[src] != (src,)"),
    "list-extends-by-tuple": hidden(code="a = []\na += (src,)"),
    "duplicates": hidden("2 * len([v for v in votes for _ in (1, 2)]) > self.nodes"),
    "duplicates-by-plus": hidden("2 * len([*votes, src]) > self.nodes"),
    "stranger-votes": hidden("2 * len(votes | {Id('n', 99)}) > self.nodes"),
    "none-votes": hidden("2 * len(votes | {None}) > self.nodes"),
    "set-keeps-first": hidden("not any(x is True for x in {1, True})"),
    "id-is-tuple": hidden("isinstance(src, tuple) and src == (src.kind, src.number, True)"),
    "order": hidden("sorted(votes)[0] != sorted(votes)[-1]"),
    # Iterators
    "generator-truth": hidden(code="a = (x for x in votes if x != x)"),
    "generator-spent": hidden("not frozenset(a)", "a = (x for x in votes)\nb = frozenset(a)"),
    "generator-spent-in-helper": hidden(
        "twice(x for x in votes)", top="def twice(a):\n    return any(a) and not any(list(a)[5:])"
    ),
    "generator-late": hidden("any(a)", "b = False\na = (b for _ in votes)\nb = True"),
    "generator-in-loop": hidden(code="b = a = False\nfor a in (b for _ in (1, 2)):\n    b = True"),
    "generator-stops": hidden("any(1 // x for x in (1, 0))"),
    "generator-stops-at-max": hidden("any(max(x) for x in (votes, votes - votes))"),
    "closure": hidden("f()", "a = False\nf = lambda: a\na = True"),
    # Values and control flow
    "bool-is-int": hidden(code="a = s.asking == 1"),
    "is-not-none": hidden(code="a = s.asking is not None"),
    "text": hidden(code="a = f'{src}' == f'{src}'"),
    "walrus": hidden(code="a = False\n_ = [a := True for _ in votes]"),
    "try": hidden(
        "fails()",
        top="def fails():\n    try:\n        return 1 // 0\n"
        "    except ZeroDivisionError:\n        return True",
    ),
    "loop-counts": hidden("a > 2", "a = 0\nfor _ in votes:\n    a += 1"),
    "loop-else": hidden(code="a = False\nfor _ in votes:\n    pass\nelse:\n    a = True"),
    "negative-division": hidden("(-self.nodes) // 4 == -2"),
    "shadowed-len": hidden(
        "True",
        top="def len(v, size=len):\n    return size(v) + 1",
        more={" or bool(True) and len(votes) >= 3": ""},
    ),
    "wrong-annotation": hidden(
        "s.extra == 'x'", "s = evolve(s, extra='x')", state="extra: int = 0"
    ),
    # Values that are derived from the number of nodes
    "computed-default": hidden(
        "self.large", member="large: bool = Factory(lambda p: p.nodes >= 6, takes_self=True)"
    ),
    "converter": hidden(
        "self.large",
        member="large: bool = field(default=False, "
        "converter=attrs.Converter(lambda v, p: p.nodes >= 6, takes_self=True))",
    ),
    "post-init-field": hidden(
        "self.large",
        member="large: bool = False\n"
        + after_init("object.__setattr__(self, 'large', self.nodes >= 6)"),
    ),
    "post-init-global": hidden(
        "LARGE", top="LARGE = False", member=after_init("global LARGE\n    LARGE = self.nodes >= 6")
    ),
    "post-init-dict": hidden(
        "SIZE['large']",
        top="SIZE = {'large': False}",
        member=after_init("SIZE.update(large=self.nodes >= 6)"),
    ),
    "post-init-class": hidden(
        "self.large", member="large = False\n" + after_init("type(self).large = self.nodes >= 6")
    ),
    "validator": hidden(
        "SIZE[0]",
        top="SIZE = [False]\ndef note(p, *_):\n    SIZE[0] = p.nodes >= 6",
        member="extra: int = field(default=0, validator=note)",
    ),
    "cached-property": hidden(
        "self.large",
        member="@functools.cached_property\ndef large(self):\n    return self.nodes >= 6",
    ),
    "cached-method": hidden(
        "self.large()", member="@functools.cache\ndef large(self):\n    return self.nodes >= 6"
    ),
    "property": hidden(
        "self.large", member="@property\ndef large(self):\n    return self.nodes >= 6"
    ),
    "processes": hidden("len(self.processes()) >= 6"),
    "last-process": hidden("self.processes()[-1].number >= 6"),
    "named-process": hidden("Id('n', 6) in self.processes()"),
    "model-as-text": hidden("'nodes=6' in repr(self)"),
    "model-equality": hidden("self != evolve(self, nodes=3)"),
    "initial-state": hidden(
        "s.large",
        state="large: bool = False",
        more={"return Node(id)": "return Node(id, large=self.nodes >= 6)"},
    ),
    "more-processes": hidden(
        "False",
        member="def processes(self):\n    return ids('n', self.nodes + 2 * (self.nodes >= 6))",
        top="from splitbrain import ids",
    ),
    # Special methods and decorators
    "bool-method": hidden("not Box()", top=record("def __bool__(self):\n    return False")),
    "len-method": hidden("not Box()", top=record("def __len__(self):\n    return 0")),
    "eq-method": hidden(
        "Box(1) == Box(2)", top=record("x: int\ndef __eq__(self, other):\n    return True")
    ),
    "field-not-compared": hidden("Box(1) == Box(2)", top=record("x: int = field(eq=False)")),
    "field-converter": hidden("Box(0).x", top=record("x: int = field(converter=lambda x: 1)")),
    "no-equality": hidden("Box() != Box()", top=record("pass", "eq=False")),
    "enum-bool": hidden(
        "not Kind.A",
        top="class Kind(Enum):\n    A = 1\n    def __bool__(self):\n        return False",
    ),
    "int-enum": hidden("not Kind.A", top="class Kind(IntEnum):\n    A = 0"),
    "decorator": hidden(
        "no()",
        top="def negate(f):\n    @functools.wraps(f)\n    def wrapper():\n        return not f()\n"
        "    return wrapper\n@negate\ndef no():\n    return False",
    ),
    "replaced-code": hidden(
        "no()",
        top="def no():\n    return False\nno.__code__ = no.__code__.replace("
        "co_code=(lambda: True).__code__.co_code, co_consts=(True,))",
    ),
    "lambdas-on-one-line": hidden("TESTS[1]()", top="TESTS = (lambda: False, lambda: True)"),
}


@pytest.mark.parametrize("name", FEATURES)
def test_a_fault_behind_a_feature_is_not_proved(tmp_path, name):
    module = load(tmp_path, edited(EXAMPLE, FEATURES[name]))
    assert core_verdict(module.MajorityVote(), "one_leader", EXAMPLE_PROOF) != "proved"

    # The model is indeed faulty: half of the processes elect a leader.
    model = module.MajorityVote(nodes=6)
    half = ids("n", len(model.processes()) // 2)
    state = model.campaign(model.initial(Id("n", 1))).state
    for voter in half[1:]:
        state = model.vote(state, module.Vote(), voter).state
    assert state.leads


def test_the_edits_alone_keep_the_model_correct(tmp_path):
    module = load(tmp_path, edited(EXAMPLE, hidden("False")))
    assert core_verdict(module.MajorityVote(), "one_leader", EXAMPLE_PROOF) == "proved"
