"""Random symmetric protocols with rounds, replies and quorums: the kind that `--reduce` reduces.

Handlers are pseudo-random functions of everything but the names of processes. The safety properties
hold, and record what they see, so that two searches can be compared state by state.
"""

from hashlib import blake2b
from inspect import Parameter, Signature
from random import Random

from attrs import evolve, frozen

import splitbrain as sb


@frozen
class Ask:
    round: int


@frozen
class Reply:
    round: int
    value: int


@frozen
class Node:
    id: sb.Id
    round: int = 0
    value: int = sb.durable(0)
    heard: frozenset = frozenset()
    leads: bool = False
    up: bool = True


@frozen
class Store:
    id: sb.Id
    value: int = 0


FAULTS = (
    {}, {}, {}, {}, {"crashes": 1}, {"crashes": 1, "restarts": 1}, {"requests": 1}, {"pauses": 1},
    {"partitions": 1}, {"crashes": 1, "detector": "perfect"}, {"drops": 1}, {"duplicates": 1},
    {"detector": "eventually-perfect", "suspicions": 1},
    {"crashes": 1, "restarts": 1, "lost_disks": 1},
    {"crashes": 1, "restarts": 1, "storage": "write-back"},
)  # fmt: skip


def shown(view, fields):
    values = (getattr(view, name) for name in fields)
    return view.id, *(tuple(sorted(v)) if isinstance(v, frozenset) else v for v in values)


class QuorumModel:
    """seen: the inputs on which the safety properties were evaluated. real: if set, they fail
    on anything else."""

    most_states = 1_000
    real = None

    def __init__(self, seed):
        self.seed, self.random, self.seen = seed, Random(seed), set()
        choice = self.random.choice
        self.rounds = choice((1, 1, 2))
        self.scope = {
            "network": choice(("set", "set", "set", "bag", "fifo")),
            "timing": choice(("asynchronous",) * 5 + ("synchronous",)),
            **choice(FAULTS),
        }
        if self.scope["network"] == "set" and {"drops", "duplicates"} & self.scope.keys():
            self.scope["network"] = choice(("bag", "fifo"))
        self.model = type("Quorums", (sb.Protocol,), self._body())(choice((2, 3, 3)))
        self.properties = tuple(self._properties())

    def pick(self, options, *inputs):
        digest = blake2b(repr((self.seed, inputs)).encode(), digest_size=8).digest()
        return options[int.from_bytes(digest) % len(options)]

    # -- handlers

    def react(self, model, s, name, event=None, peer=None):
        """Something that may happen; `event` is free of names."""
        inputs = name, s.round, s.value, s.leads, len(s.heard), peer in s.heard, event
        after = self.pick(
            (
                s,
                evolve(s, value=1),
                evolve(s, value=1 - s.value) if self.pick((0, 0, 0, 1), "flips") else s,
                evolve(s, heard=s.heard | {peer}) if peer else s,
                evolve(s, heard=s.heard | {peer}) if peer else s,
                evolve(s, leads=True),
            ),
            "state",
            inputs,
        )
        if isinstance(event, Ask) and event.round > s.round:
            after = evolve(after, round=event.round, leads=False)
        # Only a set network stays finite if a step sends without making progress.
        sends = self.scope["network"] == "set" or after.round > s.round or after.leads > s.leads
        reply = Reply(after.round, after.value)
        asked = peer if isinstance(event, Ask) else None
        targets = ((), (), (), (), (asked,), (asked,), (asked,), (asked,), (s.id,), model.others(s))
        receivers = filter(None, self.pick(targets, "sends", inputs) if sends else ())
        return sb.Outcome(after, sb.to(receivers, reply))

    def ignores(self, s, msg):
        stale = self.pick((True, True, True, False), "stale") and msg.round < s.round
        return stale or self.pick((0, 0, 1), "ignores", s.round, s.value, s.leads, msg)

    def _body(self):
        chance = self.random.random

        def arrive(model, s, msg, src=None):
            if self.ignores(s, msg):
                return self.pick((sb.Outcome(s), sb.Outcome(s), ()), "refuses", msg)
            return self.react(model, s, "arrive", msg, src)

        def start(model, s: Node):
            s = evolve(s, round=s.round + 1, heard=frozenset(), leads=False)
            return sb.Outcome(s, sb.to(model.others(s), Ask(s.round)))

        def tick(model, s: Node):
            return self.react(model, s, "tick")

        def write(model, s: Node):
            return self.react(model, s, "write")

        def survey(model, s: Node, replies):
            return self.react(model, s, "survey", sorted(replies.values()))

        def value(model, s: Node):
            return s.value

        def copy(model, s: Node, t: Node):
            return sb.Outcome(s, t=evolve(t, value=s.value))

        def spread(model, s: Node, peers):
            return sb.Outcome(s, peers={id: evolve(t, value=s.value) for id, t in peers.items()})

        def consult(model, s: Node, msg, store):
            return sb.Outcome(evolve(s, leads=True) if store.value else s, store=store)

        def expire(model, s: Store):
            return sb.Outcome(evolve(s, value=1))

        body = {
            "initial": lambda model, id: Node(id),
            "symmetric": lambda model: (model.processes(),),
            "ask": sb.upon(Ask)(lambda model, s, msg, src: arrive(model, s, msg, src)),
            "reply": sb.upon(Reply)(
                (lambda model, s, msg: arrive(model, s, msg))
                if chance() < 0.3
                else (lambda model, s, msg, src: arrive(model, s, msg, src))
            ),
            "start": sb.timeout(lambda s: not s.leads, lambda _, s: s.round < self.rounds)(start),
            "suspect": sb.upon(sb.Suspect)(
                lambda m, s, peer: self.react(m, s, "doubt", None, peer)
            ),
            "write": sb.request()(write),
        }
        if chance() < 0.5:
            most = self.random.choice((0, 1, 9))
            body["tick"] = sb.timeout(lambda s: s.heard, lambda _, s: s.value <= most)(tick)
        if chance() < 0.15:
            body |= {"value": value, "survey": sb.poll(value, lambda s: s.leads)(survey)}
        if chance() < 0.05:
            body["copy"] = sb.meet(lambda s: s.leads)(copy)
        if chance() < 0.05:
            body["spread"] = sb.poll(when=lambda s: s.leads)(spread)
        if chance() < 0.05:
            body["store"] = sb.shared()(signed("store", lambda model, id: Store(id)))
            body |= {"reply": sb.upon(Reply)(consult), "expire": sb.timeout()(expire)}
        if chance() < 0.07:
            body["few"] = sb.bound()(lambda model, views: sum(v.value for v in views) < 2)
        return body

    # -- properties

    def _properties(self):
        choice, chance = self.random.choice, self.random.random
        folds = [self._history()] if chance() < 0.5 else []
        everything = ["round", "value", "heard", "leads", "up"]

        def some():
            return choice((["leads"], ["leads"], ["value"], ["leads", "round"], ["leads", "up"]))

        def recorder(name, fields, count, words=()):
            def record(*args):
                views = [a if isinstance(a, tuple) else (a,) for a in args[:count]]
                seen = tuple(tuple(shown(view, fields) for view in each) for each in views)
                self.seen.add((name, seen, *args[count:]))
                return self.real is None or (name, seen, *args[count:]) in self.real

            return signed(name, record, [*"ab"[:count], *["seen"] * len(folds), *words])

        yield sb.invariant(over="process", folds=folds)(recorder("own", everything, 1))
        over, fields = choice(("cluster", "pair")), some()
        record = recorder("joint", fields, 1 + (over == "pair"))
        yield sb.invariant(over=over, fields=fields, folds=folds)(record)
        if chance() < 0.5:
            yield sb.step(over="process", folds=folds)(recorder("change", everything, 2))
        if chance() < 0.1:
            yield sb.step(folds=folds)(recorder("joint_change", everything, 2))
        for kind in ("invariant", "step", "reachable", "at_rest", "recoverable"):
            if chance() < 0.4:
                yield self._claim(kind, choice((some(), ["round", "value", "leads"])))
        if chance() < 0.1:
            most = choice((2, 3, 4))
            yield sb.invariant()(signed("few_messages", lambda messages: len(messages) < most))
        if chance() < 0.1:

            def effective(before, after, action):
                return (
                    before != after
                    or action.kind != "deliver"
                    or self.pick((0, 1), action.message) > 0
                )

            yield sb.step()(signed("effective", effective))

    def _history(self):
        limit = self.random.choice((1, 2))

        def rounds_led(seen, before, after):
            return seen | {after.round} if after.leads else seen

        def last_value(seen, before, after):
            return after.value if after.leads else seen

        def counted(seen, before, after):
            return min(seen + (before is not None and after.value > before.value), limit)

        update = self.random.choice((rounds_led, last_value, counted))
        return sb.history(frozenset() if update is rounds_led else 0)(update)

    def _claim(self, kind, fields):
        rarity = self.random.choice((2, 3, 6, 20))

        def claim(*clusters):
            facts = [sorted(shown(view, fields)[1:] for view in views) for views in clusters]
            rare = self.pick(range(rarity), kind, facts) == 0
            return rare == (kind in ("reachable", "recoverable"))

        parameters = ["before", "after"] if kind == "step" else ["views"]
        return getattr(sb, kind)(fields=fields)(signed(f"random_{kind}", claim, parameters))


class SafetyModel(QuorumModel):
    """It has only safety properties, one of which records each vector of views with its faults."""

    fails_when_unreal = True

    def __init__(self, seed, **scope):
        self.changes = scope
        super().__init__(seed)

    def _body(self):
        self.scope |= self.changes
        if self.scope["network"] == "set":
            self.scope |= {"drops": 0, "duplicates": 0}
        return super()._body()

    def _properties(self):
        folds = [self._history()] if self.random.random() < 0.5 else []

        def record(views, *others):
            everything = ["round", "value", "heard", "leads", "up"]
            entry = tuple(shown(view, everything) for view in views), *others
            self.seen.add(entry)
            return self.real is None or entry in self.real

        parameters = ["views", *["seen"] * len(folds), "world"]
        record = signed("vector", record, parameters)
        yield sb.invariant(folds=folds)(record)
        for prop in super()._properties():
            if prop.kind in ("invariant", "step", "reachable") and not prop.words:
                yield prop


def signed(name, function, parameters=None):
    function.__name__ = function.__doc__ = name
    if parameters is not None:
        names = [f"{p}{at}" if p == "seen" else p for at, p in enumerate(parameters)]
        function.__signature__ = Signature([Parameter(p, Parameter.POSITIONAL_ONLY) for p in names])
    return function
