"""The semantics of polls, joint steps and the failure detector under one-way cuts."""

from collections.abc import Callable, Sequence
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.spec.protocol import NAMED, Handler, Link


def detector_link(table: Sequence[Handler]) -> Link | None:
    """The link that the handlers of Suspect and Trust declare. Raises ModelError if they differ."""
    declared = {h.link: h.name for h in table if h.kind in ("suspect", "trust") and h.link}
    if len(declared) > 1:
        raise ModelError(
            f"{' and '.join(declared.values())} declare different links, but a model has one failure"
            " detector: give them the same link="
        )
    return next(iter(declared), None)


def unanswered_meetings(table: Sequence[Handler]) -> dict[Handler, Handler]:
    """Map the handler of each joint step with a lost reply to that of the complete step."""
    taken = {h.name for h in table if h.kind in NAMED}
    found = {}
    for h in table:
        if h.kind == "meet" and not (h.reply or h.link):
            name = f"{h.name}_unanswered"
            while name in taken:
                name += "_"
            found[h._replace(name=name, link="unanswered")] = h
    return found


def without_reply(
    meet: Callable[..., tuple[Effect, ...]], local: Any, peer: Any, *shared: Any
) -> tuple[Effect, ...]:
    """The effects of a meeting on the peer alone."""
    effects = (
        Effect(
            local,
            tuple(envelope for envelope in effect.sends if envelope.src == peer.id),
            others=tuple(other for other in effect.others if other[0] == peer.id),
        )
        for effect in meet(local, peer, *shared)
    )
    return tuple({(e.sends, *(id(new) for _, new in e.others)): e for e in effects}.values())


def undeclared_polls(table: Sequence[Handler]) -> list[str]:
    """The joint steps of many nodes that do not declare the effect of a lost reply."""
    return [h.name for h in table if h.kind == "poll" and not (h.reply or h.link)]
