"""Random models: handlers and properties are pseudo-random functions of all that they receive.

They hash the `repr` of their arguments, so an engine that confuses two values, hides a sender or skips
a step changes some result.
"""

from enum import Flag, IntEnum, StrEnum
from hashlib import blake2b
from inspect import Parameter, Signature
from random import Random
from typing import Any, NamedTuple

from attrs import field, frozen

import splitbrain as sb
from tests.oracle.interpreter import Claim, evolve


class Put(NamedTuple):
    value: Any


class Delete(NamedTuple):
    value: Any


class Level(IntEnum):
    LOW = 0
    HIGH = 1


class Word(StrEnum):
    A = "a"


class Bits(Flag):
    X = 1
    Y = 2


@frozen
class Tagged:
    type: int = field(eq=False)


@frozen
class Node:
    id: sb.Id
    memory: Any
    disk: Any = sb.durable()
    fuel: int = 0


@frozen
class View:
    id: sb.Id
    memory: Any
    disk: Any
    up: bool = True


#: In most rows all values are equal to Python.
VALUES = (
    (0, 1, 2),
    (None, "a", sb.Id("n", 1)),
    (1, True, Level.HIGH),
    (0, False, Level.LOW),
    ("a", Word.A),
    (Put(1), Delete(1), (1,)),
    (frozenset({Put(0)}), frozenset({Delete(0)}), frozenset({Put(False)})),
    (Bits(0), Bits.X, Bits.X | Bits.Y),
    (Tagged(0), Tagged(1)),
)
FAULTS = (
    ("crashes",), ("crashes", "restarts"), ("crashes", "restarts", "lost_disks"), ("pauses",),
    ("partitions",), ("drops",), ("drops",), ("duplicates",), ("requests",), ("suspicions",),
)  # fmt: skip


class Rule(NamedTuple):
    kind: str
    name: str
    message: Any = None
    sender: bool = False
    when: Any = None
    limit: Any = None
    link: Any = None


def signed(function, name, parameters):
    function.__name__ = function.__doc__ = name
    function.__signature__ = Signature(
        [Parameter(p, Parameter.POSITIONAL_ONLY) for p in parameters]
    )
    return function


class RandomModel:
    """A model for the engines, with its scope, and its properties as the oracle takes them."""

    rows = VALUES
    node_class = Node
    view_class = View

    def __init__(self, seed):
        self.seed, self.random = seed, Random(seed)
        self.values = self.random.choice(self.rows)
        self.ids = sb.ids("n", self.random.choice((2, 2, 2, 3)))
        self.start = tuple(
            self.node_class(id, self.values[0], self.values[0], int(id.number < 3))
            for id in self.ids
        )
        self.scope = self._scope()
        #: Whether some `fields=` omits or misspells a field that is read.
        self.misdeclared = False
        fields = self.declared(self.random.choice((None, ["memory"])), "history")
        self.history = sb.history(None, fields=fields)(self.remember)
        pairs = [self._property(f"p{at}") for at in range(self.random.choice((1, 1, 2, 3)))]
        self.claims, self.properties = zip(*pairs, strict=True)
        self.fold = self.remember if any("seen" in c.takes for c in self.claims) else None
        self.model = self._model()

    def draw(self, *inputs):
        return int.from_bytes(blake2b(repr((self.seed, inputs)).encode(), digest_size=8).digest())

    def pick(self, options, *inputs):
        return options[self.draw(*inputs) % len(options)]

    def declared(self, fields, name):
        if fields is None or self.draw("misdeclared", name) % 8:
            return fields
        self.misdeclared = True
        return [*fields[1:], *self.pick(((), ("memories",), ("disk",)), "instead", name)]

    def skips_unchanged(self, name):
        """Whether a function ignores the steps that keep what it reads."""
        return bool(self.draw("skips", name) % 3)

    def remember(self, seen, before, after):
        unchanged = before is not None and repr(before.memory) == repr(after.memory)
        unchanged &= self.skips_unchanged("history")
        return seen if unchanged else self.pick(self.values, seen, after.id, after.memory)

    def _scope(self):
        choice = self.random.choice
        scope = dict.fromkeys(sum(FAULTS, ()), 0)
        for _ in range(choice((0, 1, 1, 1, 2))):
            scope |= dict.fromkeys(choice(FAULTS), 1)
        lossy = scope["drops"] or scope["duplicates"]
        return scope | {
            "network": choice(("bag", "bag", "fifo") if lossy else ("bag", "set", "fifo")),
            "timing": choice(("asynchronous", "asynchronous", "asynchronous", "synchronous")),
            "detector": "eventually-perfect"
            if scope["suspicions"]
            else choice(("none", "perfect")),
        }

    def _outcome(self, rule, s, *event):
        after, sends, inputs = s, [], (rule.name, s, event)
        if target := self.pick(("memory", "disk", None), 0, inputs):
            after = evolve(s, **{target: self.pick(self.values, 1, inputs)})
        if s.fuel and self.draw(2, inputs) % 4:
            after = evolve(after, fuel=0)
            for at in range(self.pick((1, 1, 2), 3, inputs)):
                message = self.pick((Put, Delete), 4, at, inputs)(
                    self.pick(self.values, 5, at, inputs)
                )
                sends.append(sb.Send(self.pick(self.ids, 6, at, inputs), message))
        if rule.kind == "meet":
            return sb.Outcome(after, sends, t=evolve(event[0], memory=s.memory))
        return sb.Outcome(after, sends)

    def _handler(self, rule, reply):
        def handle(_, s, *event):
            count = self.pick((0, 1, 1, 1, 1, 1, 2), rule.name, s, event)
            return tuple(self._outcome(rule, s, *event, at) for at in range(count))

        fair = {} if rule.kind == "request" else {"fairness": self.fairness_of(rule)}
        link = {"link": rule.link}
        timing = {"when": rule.when, "limit": rule.limit, **fair}
        decorator, parameters = {
            "deliver": (sb.upon(rule.message or Put, **fair), ["msg", "src"][: 1 + rule.sender]),
            "suspect": (sb.upon(sb.Suspect, **fair, **link), ["peer"]),
            "request": (sb.request(), []),
            "timeout": (sb.timeout(**timing), []),
            "poll": (sb.poll(reply, **timing, **link), ["replies"]),
            "meet": (sb.meet(**timing, **link), ["t"]),
            "terminate": (sb.upon(sb.Terminate), []),
            "ready": (sb.upon(sb.ReadinessProbe), []),
        }[rule.kind]
        return decorator(signed(handle, rule.name, ["self", "s", *parameters]))

    def fairness_of(self, rule):
        return "weak"

    def extended(self, rules, timing):
        return rules

    def is_limited(self):
        return True

    def _model(self):
        def reply(_, s):
            return s.memory

        chance = self.random.random
        timing = {
            "when": lambda s: bool(s.fuel) or self.draw("when", s) % 4 == 0,
            "limit": lambda _, s: (
                bool(s.fuel) or self.draw("limit", s) % 2 == 0 or not self.is_limited()
            ),
        }
        rules = [Rule("deliver", m.__name__.lower(), m, chance() < 0.4) for m in (Put, Delete)]
        rules += [Rule(kind, f"on_{kind}", **timing) for kind in ("timeout", "request", "suspect")]
        rules += [Rule(kind, f"on_{kind}", **timing) for kind in ("poll", "meet") if chance() < 0.2]
        rules = self.extended(rules, timing)
        body = {rule.name: self._handler(rule, reply) for rule in rules}
        body |= {"rules": rules, "reply": reply, "initial": lambda _, id: self.start[id.number - 1]}
        if chance() < 0.4:
            body["view"] = lambda _, s: self.view_class(s.id, s.memory, s.disk)
        if chance() < 0.1:
            body["within"] = sb.bound()(lambda _, messages: len({m.src for m in messages}) < 2)
        return type("Generated", (sb.Protocol,), body)(len(self.ids))

    def _property(self, name):
        choice = self.random.choice
        kind = choice(("invariant", "invariant", "step", "step", "at_rest", "reachable"))
        words = choice(
            [(), (), (), ("messages",), ("messages",), ("world",)]
            + [("action",)] * 4 * (kind == "step")
        )
        takes = choice(((), (), (), ("seen",))) + words
        over = (
            "cluster"
            if words
            else choice(("cluster", "cluster", "process", "pair")[: 4 - (kind == "step")])
        )
        fields = choice((["memory"], ["disk"], ["memory", "disk"]))
        declares = not words and choice((False, True))
        skips_start, rarity = not declares and choice((False, True)), choice((4, 10, 30, 100))
        count = 2 if kind == "step" or over == "pair" else 1

        def shown(view):
            if skips_start and view in self.start:
                return None
            return view.id, [getattr(view, name) for name in fields]

        def function(*args):
            seen = [[*map(shown, a)] if over == "cluster" else shown(a) for a in args[:count]]
            unchanged = kind == "step" and repr(seen[0]) == repr(seen[1])
            if unchanged and declares and self.skips_unchanged(name):
                return True
            seen += map(described, takes, args[count:])
            return (self.draw(name, seen) % rarity == 0) == (kind == "reachable")

        signed(function, name, [*"ab"[:count], *takes])
        folds = [self.history] * ("seen" in takes)
        declared = self.declared(fields if declares else None, name)
        prop = self.decorated(function, kind, folds=folds, over=over, fields=declared)
        return Claim(name, kind, function, takes, over), prop

    def decorated(self, function, kind, **options):
        return getattr(sb, kind)(**options)(function)

    def for_engines(self):
        return self.model


class OperatedModel(RandomModel):
    """A random model under a rollout or a cut in one direction."""

    def _scope(self):
        choice, scope = self.random.choice, super()._scope()
        if choice((False, True)):
            lost = {"lost_disks": 1} if choice((0, 0, 1)) else {}
            return scope | lost | {"rollouts": 1, "gate": choice(("started", "rejoined"))}
        shapes = choice((("one-way",), ("into",), ("out-of",), ("star", "into")))
        return scope | {"partitions": 1, "cuts": shapes}

    def extended(self, rules, timing):
        choice = self.random.choice
        rules = [rule for rule in rules if rule.kind not in ("poll", "meet")]
        if "rollouts" in self.scope:
            kinds = choice((["ready"], ["ready", "terminate"]))
            return rules + [Rule(kind, f"on_{kind}") for kind in kinds]
        links = [None, "round-trip", "incoming"]
        rules = [r._replace(link=choice(links)) if r.kind == "suspect" else r for r in rules]
        poll = Rule("poll", "on_poll", **timing, link=choice(links))
        return [*rules, choice((poll, Rule("meet", "on_meet", **timing, link=choice(links[:2]))))]


def with_healing(kind):
    """Return a factory of such models with a partition that heals at rest or never."""

    def make(seed):
        case = kind(seed)
        case.scope["partitions"] = case.scope.get("partitions") or 1
        case.scope["heal"] = "at-rest" if seed % 5 else "never"
        return case

    return make


def with_lossy_links(kind):
    """Return a factory of such models with an outage that may lose messages."""

    def make(seed):
        case = kind(seed)
        case.scope["links"] = "lossy"
        if not any(map(case.scope.get, ("crashes", "partitions", "rollouts"))):
            case.scope |= {"partitions": 1} if seed % 3 else {"crashes": 1, "restarts": 1}
        return case

    return make


def with_abrupt_crashes(kind):
    """Return a factory of such models with a crash that may lose messages, on each kind of link."""

    def make(seed):
        case = kind(seed)
        case.scope |= {"crash_mode": "abrupt", "links": ("auto", "lossy", "reliable")[seed % 3]}
        if not case.scope.get("crashes"):
            case.scope |= {"crashes": 1, "restarts": seed // 3 % 2}
        return case

    return make


def with_dead_senders(kind, crash_mode):
    """Return a factory of such models in which a set network repeats a crashed node's messages."""

    def make(seed):
        case = with_abrupt_crashes(kind)(seed)
        case.scope |= {"crash_mode": crash_mode, "network": "set", "drops": 0, "duplicates": 0}
        return case

    return make


def with_assumption(kind):
    """Return a factory of such models with a random assumption, and with more faults."""

    def make(seed):
        case = kind(seed)
        takes = case.pick(
            (["views"], ["views"], ["world"], ["views", "world"], ["messages"]), "takes"
        )
        views = tuple(case.model.view(case.model.initial(id)) for id in case.model.processes())
        start = {"views": views, "messages": [], "world": ([], [], [])}

        def assumed(_, *args):
            seen = [*map(described, takes, args)]
            is_start = repr(seen) == repr([start[name] for name in takes])
            return is_start or case.draw("assumed", seen) % 3 != 0

        method = sb.assumes(signed(assumed, "assumed", ["self", *takes]))
        body = {"assumed": method, "assumed_takes": takes}
        case.model = type("Assuming", (type(case.model),), body)(case.model.nodes)
        faults = [name for name in sum(FAULTS, ()) if case.scope.get(name)] or ["crashes"]
        fault = case.pick(faults, "more")
        if case.scope.get(fault) != "unlimited":
            case.scope[fault] = case.scope.get(fault, 0) + 1
        return case

    return make


def described(name, value):
    if name == "messages":
        return sorted(repr((m.src, m.dst, m.message)) for m in value)
    if name == "world":
        return sorted(value.down), sorted(value.paused), sorted(value.cut)
    return (value.kind, value.name, value.process, value.message) if name == "action" else value
