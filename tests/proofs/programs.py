"""Generates random handlers and properties in the subset of Python that proofs support."""

import re
from random import Random
from textwrap import indent

MODULE = """
from enum import Enum
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, Send, invariant, to, upon

class Role(Enum):
    A = "a"
    B = "b"
    C = "c"

NAMES = {{Role.A: 1, Role.B: 0}}

@frozen
class Ask:
    term: int
    who: Id | None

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
    first: bool = False
    second: bool = False

    @property
    def leads(self):
        return self.role is Role.C

@invariant(over="process")
def anything(view):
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
        first = True if {first} else False
        second = True if {second} else False
        return Outcome(evolve(s, first=first, second=second, {write}), {sends})
"""

#: For each type: its leaves, and then its other forms. `<type>` stands for an expression.
GRAMMAR = {
    "bool": (
        "True; False; s.flag; s.leads; s.who is None; s.last is not None; s.role in NAMES",
        "<int> < <int>; <int> >= <int>; <int> == <int>; <int> < <int> <= <int>; <id> == <id>;"
        " <id> < <id>; <any> == <any>; <any> != <any>; <any> is None; <any> is True; not <any>;"
        " <bool> and <bool>; <bool> or <bool>; <id> in <set>; <any> in <seq>;"
        " <any> not in (<any>, <any>);"
        " <set> <= <set>; <set> == <set>; <set> > <set>; <seq> < <seq>; <seq> == <seq>; bool(<any>);"
        " any(<bool> for p in <set>); all(<bool> for i in <seq>); any(<any> for i in <seq> if <bool>);"
        " all(p != <id> for p in <ids>); <role> is <role>; <role> == <role>; isinstance(<any>, int);"
        " isinstance(<any>, (tuple, frozenset)); 2 * len(<set>) > self.nodes; len(<ids>) >= <int>;"
        " len(<set>) == self.nodes; len(<set>) > self.nodes / 2; len(<ids>) > 1; <set>.issubset(<ids>);"
        " Ask(<int>, <id>) == msg; evolve(s, term=<int>) == s; (<int>, <id>) > (<int>, <id>)",
    ),
    "int": (
        "0; 1; 2; -1; i; s.term; msg.term; self.nodes; s.last",
        "<int> + <int>; <int> - <int>; <int> * <int>; <int> // 2; <int> // <int>; <int> % 3; -<int>;"
        " len(<set>); len(<seq>); len(<ids>); max(<int>, <int>); min(<seq>); max(<seq>, default=<int>);"
        " <seq>[<int>]; <seq>[0]; <int> if <bool> else <int>;"
        " <int> or <int>; <bool> + <int>; abs(<int>);"
        " sum(<bool> for p in <ids>); sum(<seq>); either(<int>, c=<int>); NAMES.get(<role>, <int>);"
        " NAMES[<role>]; next((i for i in <seq> if <bool>), <int>); <id>.number; int(<bool>)",
    ),
    "id": (
        "p; src; s.id; s.who; msg.who; Id('n', 1); Id('n', 3)",
        "<id> or <id>; <id> if <bool> else <id>; max(<set>); min(<ids>, default=<id>); <ids>[0];"
        " find(<ids>, <id>); max(<id>, <id>); either(<id>, <id>); max(<ids>, key=lambda p: <int>)",
    ),
    "role": ("s.role; Role.A; Role.C", "<role> if <bool> else <role>; (Role.B, <role>)[<bool>]"),
    "set": (
        "ps; s.peers; frozenset(); frozenset({src}); frozenset(self.processes())",
        "<set> | {<id>}; <set> | <set>; <set> & <set>; <set> - <set>; <set> - {<id>}; frozenset(<ids>);"
        " frozenset(p for p in <ids> if <bool>); frozenset({<id> for p in <set>}); <set>.union(<ids>);"
        " <set> if <bool> else <set>",
    ),
    "ids": (
        "self.others(s); self.processes(); [src, s.id]; ps",
        "[p for p in <ids> if <bool>]; sorted(<set>); tuple(<ids>); [*<ids>, <id>]; list(<ids>)[1:];"
        " [<id> for p in <ids>]; [p for p in <ids> for i in <seq>]; list(filter(None, (<id>, <id>)))",
    ),
    "seq": (
        "xs; (); s.log; s.terms; (0, 1); [1, 2]; range(3)",
        "(<int>, <int>); [<int>]; (*<seq>, <int>); <seq> + <seq>; <seq>[1:]; <seq>[:<int>];"
        " sorted(<seq>);"
        " [<int> for i in <seq> if <bool>]; tuple(<seq>); {<int>, <int>}; list(reversed(<seq>));"
        " [i for _, i in enumerate(<seq>)]; [i + j for i, j in zip(<seq>, <seq>)]; frozenset(<seq>);"
        " list(NAMES.values())",
    ),
}
STATEMENTS = (
    "i = <int>",
    "i += <int>",
    "i, p = <int>, <id>",
    "ps = <set>",
    "ps |= {<id>}",
    "xs = <seq>",
    "s = evolve(s, term=<int>, flag=<bool>)",
    "if <bool>:\n    i = <int>\nelif <bool>:\n    return Outcome(evolve(s, first=not s.first))",
    "for p in <ids>:\n    if <bool>:\n        i = <int>\n        break",
    "for i in <seq>:\n    if <bool>:\n        continue\n    s = evolve(s, flag=<bool>)",
    "for q in <set>:\n    if q == <id>:\n        return Outcome(evolve(s, who=q))",
    "ys = [<int>]\nys += <seq>\nxs = ys",
    "lazy = (<int> for i in <seq>)\nxs = tuple(lazy)",
    "if <bool>:\n    raise ValueError",
)
WRITES = (
    "term=<int>", "last=<int>", "flag=<bool>", "who=<id>", "role=<role>", "peers=<set>",
    "terms=frozenset(<seq>)",
)  # fmt: skip
SENDS = ("()", "Send(<id>, Ask(<int>, <id>))", "to(<ids>, Ask(<int>, s.who))")
#: Replaces the model of `MODULE`. The statements run in the property, or in the view.
OBSERVER = """
def require(condition):
    assert condition
    return True

def test(s, t, everyone):
    msg, src = Ask(t.term, t.who), t.id
    i, p, ps, xs = msg.term, src, s.peers, (s.term, 1)
{statements}
    return True

@invariant(over="{over}")
def checked({parameters}):
    "A random property."
    return {result}

@frozen
class Subject(Protocol):
    properties = (checked,)

    def initial(self, id):
        return State(id)

    def view(self, s):
        unused = {view}
        return s
"""
PLACES = (
    ("pair", "a, b", "test(a, b, (a.id, b.id))", "0"),
    ("process", "a", "test(a, a, tuple(a.peers))", "0"),
    ("cluster", "views", "all(test(a, a, [b.id for b in views]) for a in views)", "0"),
    ("process", "a", "True", "test(s, s, self.processes())"),
)
CHECKS = (
    "assert <bool>",
    "unused = <any>",
    "unused = <int>, <seq>",
    'unused = f"{ <any> }"',
    "unused = [require(<bool>) for p in <ids>]",
    "unused = all(require(<bool>) for i in <seq>)",
    "for p in <ids>:\n    if <bool>:\n        raise ValueError",
    "for i in <seq>:\n    assert <bool>",
    "i, j = <seq>",
    "if <bool>:\n    return False",
)


def expression(random: Random, kind: str, depth: int, grammar: dict = GRAMMAR) -> str:
    # A few operands have the wrong type, because Python often gives them a meaning.
    if kind == "any" or random.random() < 0.04:
        kind = random.choice(list(grammar))
    is_leaf = depth == 0 or random.random() < 0.15
    form = random.choice(grammar[kind][not is_leaf].split("; "))
    return f"({fill(random, form, depth - 1, grammar)})"


def fill(random: Random, form: str, depth: int, grammar: dict = GRAMMAR) -> str:
    return re.sub(r"<(\w+)>", lambda match: expression(random, match[1], depth, grammar), form)


def program(random: Random) -> str:
    """Return the source of a module with a random handler."""
    statements = [fill(random, each, 1) for each in random.sample(STATEMENTS, random.randint(0, 2))]
    return MODULE.format(
        statements=indent("\n".join(statements), " " * 8),
        first=expression(random, "bool", 2),
        second=expression(random, "bool", 1),
        write=fill(random, random.choice(WRITES), 1),
        sends=fill(random, random.choice(SENDS), 0),
    )


def property_program(random: Random) -> str:
    """Return the source of a module with a random property or view, which may assert and raise."""
    forms = random.sample([s for s in STATEMENTS if "Outcome" not in s], random.randint(0, 1))
    lines = [fill(random, each, 1) for each in forms]
    lines.append(fill(random, random.choice(CHECKS), random.randint(1, 2)))
    text = re.sub(r"self\.\w+\(s?\)", "everyone", "\n".join(lines))
    over, parameters, result, view = random.choice(PLACES)
    return MODULE[: MODULE.index("@frozen\nclass Subject")].format() + OBSERVER.format(
        statements=indent(text.replace("self.nodes", "len(everyone)"), " " * 4),
        over=over,
        parameters=parameters,
        result=result,
        view=view,
    )
