"""Lossy links: a message may be lost while its receiver is down or its link is cut.

Such a loss spends no budget, and leaves the fault state as it is. A FIFO channel loses its oldest
message, so the losses of one outage are contiguous.

With a failure detector, a link is a connection, whose failure both ends notice:

1. An outage begins, and the detector reports it to each end that is not down.
2. Once a further report would change neither end, messages may be lost. A FIFO channel loses all
   at once, so that a message behind the gap was sent after the reports.
3. The outage ends. If it ends before step 2, all messages arrive, as they do over TCP.

No state records the reports. The detector repeats them anyway, so an end that would ignore another
one is in the same state as if it had just had it.
"""

from collections.abc import Collection, Iterable
from itertools import islice
from typing import Any

import attrs

from splitbrain.errors import CallError
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.handlers import ModelCache
from splitbrain.semantics.invoke import Effect
from splitbrain.semantics.reductions import Observes, Reductions
from splitbrain.semantics.world import Pair, World
from splitbrain.spec.protocol import Handler
from splitbrain.spec.values import Id

#: The kind and the name of the step. No handler can have this name.
MESSAGE_LOST = "message-lost"
#: A handler that still reacts after this many equal reports is taken to react forever. A counter of
#: missed heartbeats that a search can afford is far lower.
MAX_REPEATED_REPORTS = 64


def loss_can_matter(
    environment: Environment, handlers: Iterable[Handler], observed: Observes
) -> bool:
    """Whether lossy links can give another verdict than reliable ones."""
    budget = environment.budget
    if not budget.has_outages or all(handler.kind != "deliver" for handler in handlers):
        return False
    reductions = Reductions(attrs.evolve(environment, links="lossy"), observed)
    if reductions.implicit_losses:
        return False
    can_end = bool(budget.partitions or budget.rollouts or budget.restarts)
    return can_end or not reductions.discards_dead_letters


def has_detector(environment: Environment, handlers: Iterable[Handler]) -> bool:
    """Whether a failure detector reports outages to the model."""
    return environment.detector != "none" and any(handler.kind == "suspect" for handler in handlers)


class Outages:
    """Which links of one system may lose messages, and who must notice that."""

    def __init__(
        self, environment: Environment, handlers: Collection[Handler], observed: Observes
    ) -> None:
        is_lossy = environment.links == "lossy"
        #: Whether the system has the step.
        self.lose_messages = is_lossy and loss_can_matter(environment, handlers, observed)
        #: Whether the step waits for the failure detector.
        self.are_noticed = self.lose_messages and has_detector(environment, handlers)
        #: Whether the step loses all messages of a channel.
        self.empty_channels = self.are_noticed and environment.network == "fifo"

    def affect(self, world: World, src: Id, dst: Id) -> bool:
        """Whether this link is lossy and out of service. A paused receiver keeps its buffers."""
        return self.lose_messages and (dst in world.down or (src, dst) in world.blocked)

    def reports(self, world: World, src: Id, dst: Id, processes: Collection[Id]) -> list[Pair]:
        """The reports that precede a loss on this link, each as an observer and its suspect."""
        if not self.are_noticed or src not in processes or dst not in processes:
            return []
        return [
            (observer, peer)
            for observer, peer in ((src, dst), (dst, src))
            if observer not in world.down and not world.answers(observer, peer, world.detector)
        ]


def is_news(local: Any, effects: Iterable[Effect]) -> bool:
    """Whether a report with these effects changes a state. It may send the same messages again."""
    return any(effect.local is not local or effect.others for effect in effects)


def reacts_forever(model: ModelCache) -> bool:
    """Whether some suspicion of a search stays news, so that its link could lose no message."""
    calls = [call for call in model.calls if call.handler and call.handler.kind == "suspect"]
    arguments = [result[:-1] for call in calls for result in call.results.values()]
    return not all(_settles(model, *each) for each in arguments)


def _settles(model: ModelCache, local: Any, peer: Id, *shared: Any) -> bool:
    """Whether repeating a report leads to a state in which it is no news."""
    waiting = [(local, shared)]
    for state, components in islice(waiting, MAX_REPEATED_REPORTS):
        try:
            effects = model.report("suspect", state, peer, *components)
        except CallError:
            # The state lies beyond the bounds, or the search would have reported this.
            continue
        if not is_news(state, effects):
            return True
        for effect in effects:
            changed = dict(effect.others)
            after = tuple(each and changed.get(each.id, each) for each in components)
            waiting.append((effect.local, after))
    return False
