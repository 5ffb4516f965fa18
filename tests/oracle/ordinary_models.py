"""Random models in ordinary Python: dataclasses, mappings, lists and bare decorators.

The oracle interprets the plain handlers, and the engines get a subclass that spells them differently.
"""

from dataclasses import dataclass, field
from inspect import signature
from itertools import groupby
from typing import Any

import splitbrain as sb
from splitbrain import FrozenDict
from tests.oracle.random_models import RandomModel, signed

N1, N2 = sb.ids("n", 2)


@dataclass(frozen=True)
class Process:
    id: sb.Id
    memory: Any = 0


@dataclass(frozen=True)
class Node(Process):
    disk: Any = field(default=0, metadata=sb.DURABLE)
    fuel: int = 0


@dataclass(frozen=True)
class View(Process):
    disk: Any = 0
    up: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Tagged:
    _tag: Any = field(compare=False)


@dataclass(frozen=True)
class Agreeable:
    content: int

    def __eq__(self, other):
        return isinstance(other, Agreeable)

    def __hash__(self):
        return 0


class OrdinaryModel(RandomModel):
    node_class = Node
    view_class = View
    rows = (
        (FrozenDict({1: 1}), FrozenDict({True: 1}), FrozenDict({1: True})),
        (FrozenDict({N1: 0, N2: 1}), FrozenDict({N2: 1, N1: 0}), FrozenDict({N1: 1, N2: 0})),
        (FrozenDict(), FrozenDict(a=Tagged(_tag=0)), FrozenDict(a=Tagged(_tag=1))),
        (Tagged(_tag=0), Tagged(_tag=False), Process(N1)),
        (Agreeable(0), Agreeable(1)),
    )

    def decorated(self, function, kind, **options):
        function.__doc__ = None
        if options == {"folds": [], "over": "cluster", "fields": None}:
            return getattr(sb, kind)(function)
        return super().decorated(function, kind, **options)

    def for_engines(self):
        body = {rule.name: self._respelt(rule) for rule in self.model.rules}
        body["initial"] = lambda _, id: [self.model.initial(id)]
        body["properties"] = list(self.properties)
        return type("Ordinary", (type(self.model),), body)(len(self.ids))

    def _respelt(self, rule):
        plain = getattr(type(self.model), rule.name)

        def handle(*arguments):
            outcomes = (_with_nested_sends(outcome) for outcome in plain(*arguments))
            return outcomes if self.draw("yields", rule.name) % 2 else list(outcomes)

        handle.__annotations__["msg"] = rule.message
        timing = {"when": rule.when, "limit": lambda s: rule.limit(self.model, s)}
        decorator = {
            "deliver": sb.upon,
            "suspect": sb.upon([sb.Suspect]),
            "request": sb.request,
            "timeout": sb.timeout(**timing),
            "poll": sb.poll(lambda s: s.memory, **timing),
            "meet": sb.meet(**timing),
        }[rule.kind]
        return decorator(signed(handle, rule.name, signature(plain).parameters))


def _with_nested_sends(outcome):
    batches = groupby(outcome.sends, key=lambda send: send.dst)
    sends = [sb.to([dst], [send.message for send in batch]) for dst, batch in batches]
    return sb.Outcome(outcome.state, sends, others=outcome.others)
