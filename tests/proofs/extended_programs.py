"""Generates random handlers that use tuples, strings, nested records and a history."""

from textwrap import indent

from tests.proofs import programs

MODULE = """
from enum import Enum
from attrs import evolve, frozen
from splitbrain import *
from splitbrain.spec.added_fields import rebuilt

class Role(Enum):
    A = "a"
    B = "b"
    C = "c"

NAMES = {{Role.A: 1, Role.B: 0}}

@frozen
class Ask:
    term: int
    who: Id | None
    pair: tuple[int, str] | None = None

@frozen
class Box:
    term: int
    who: Id | None = None

@frozen
class State:
    id: Id
    term: int = 0
    last: int | None = None
    flag: bool = False
    who: Id | None = None
    role: Role = Role.A
    peers: frozenset[Id] = frozenset()
    terms: frozenset[int] = frozenset()
    log: tuple[int, ...] = ()
    name: str = "a"
    pair: tuple[int, str] | None = (0, "b")
    pairs: frozenset[tuple[int, str]] = frozenset({{(0, "a"), (1, "b")}})
    box: Box | None = None
    boxes: frozenset[Box] = frozenset()
    first: bool = False
    second: bool = False

    @property
    def leads(self):
        return self.role is Role.C

@history(frozenset())
def collected(seen, before, after):
    return {collected}

@invariant(folds=[collected])
def anything(views, seen):
    "Always true."
    return True

def either(a, b=0, *rest, c=None):
    return a if a else (c or b)

def find(items, wanted):
    for item in items:
        if item == wanted:
            return item
    return None

@frozen
class Subject(Protocol):
    properties = (anything,)

    def initial(self, id):
        return State(id)

    @upon(Ask)
    def ask(self, s, msg, src):
        i, p, ps, xs = msg.term, src, s.peers, (s.term, 1)
{statements}
{result}
"""
COLLECTED = (
    "seen | after.pairs",
    "seen | {(after.term, after.id)} if after.leads else seen",
    "seen | {(1, name) for _, name in after.pairs} | {(after.term, after.name)}",
    "seen | after.peers",
    "seen if after.pair is None else seen | {after.pair}",
)


def with_forms(grammar, **additions):
    """Each addition is repeated, so that it is about as likely as all earlier forms together."""
    merged = dict(grammar)
    for kind, (leaves, forms) in additions.items():
        old_leaves, old_forms = merged.get(kind, ("", ""))
        merged[kind] = (
            "; ".join(filter(None, [old_leaves, leaves])),
            "; ".join(filter(None, [old_forms, forms, forms])),
        )
    return merged


TUPLES = with_forms(
    programs.GRAMMAR,
    text=(
        '"a"; "b"; s.name',
        'f"v{1}"; f"{s.name}"; f"v{int(s.flag)}"; <pair>[1]; <text> if <bool> else <text>',
    ),
    pair=(
        's.pair; msg.pair; (1, "a")',
        "(<int>, <text>); max(<pairs>); min(<pairs>, default=<pair>); <pair> or <pair>",
    ),
    pairs=(
        "s.pairs; frozenset()",
        "<pairs> | {<pair>}; <pairs> - {<pair>}; frozenset((i, n) for i, n in <pairs> if <bool>)",
    ),
    bool=(
        "s.pair is None",
        "<pair> == <pair>; <pair> < <pair>; <pair> in <pairs>; <text> == <text>; <text> < <text>;"
        " max(<pairs>) == <pair>; min([<int>, *s.terms]) == <int>; rebuilt(s, State(s.id)) == s",
    ),
    int=("", '<pair>[0]; ("a", "b").index(<text>); max(<pairs>)[0]'),
)
WRITES = ("name=<text>", "pair=<pair>", "pairs=<pairs>", *programs.WRITES)
SENDS = ("()", "Send(<id>, Ask(<int>, <id>, <pair>))", "to(<ids>, Ask(<int>, s.who))")


def delivery_program(random):
    """Return the source of a module with a random handler of a message, and a random history."""
    result = (
        "first = True if <bool> else False\nsecond = True if <bool> else False\n"
        f"new = evolve(s, first=first, second=second, {random.choice(WRITES)})\n"
        f"return Outcome(new, {random.choice(SENDS)})"
    )
    chosen = random.sample(programs.STATEMENTS, random.randint(0, 1))
    body = "\n".join(programs.fill(random, each, 1, TUPLES) for each in chosen)
    return MODULE.format(
        collected=random.choice(COLLECTED),
        statements=indent(body, " " * 8),
        result=indent(programs.fill(random, result, 1, TUPLES), " " * 8),
    )
