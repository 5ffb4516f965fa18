"""Mistakes that mypy must reject. It reports a `type: ignore` that no longer hides an error."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import FrozenDict, Id, Outcome, Outcomes
from splitbrain.properties.views.leaders import LeaderView
from tests.types.idioms import Ask, Election, Node, Server, Views


def mappings(s: Node, peer: Id) -> None:
    s.acks.set(peer, "one")  # type: ignore[arg-type]
    s.acks.discard("n1")  # type: ignore[arg-type]
    s.acks | {peer: "one"}  # type: ignore[dict-item]
    s.acks.get(peer) + 1  # type: ignore[operator]
    evolve(s, acks={peer: 1})  # type: ignore[arg-type]
    evolve(s, acks=FrozenDict({peer: "one"}))  # type: ignore[arg-type]


@frozen
class State:
    term: int = sb.durable("one")  # type: ignore[assignment]


@sb.invariant  # type: ignore[arg-type]
def counts(views: Views) -> int:
    return len(views)


@frozen
class Wrong(Election):
    rounds: int = sb.bound("two")  # type: ignore[assignment]
    size: int = sb.setting("size", None)  # type: ignore[assignment]

    def initial(self, id: Id) -> list[Ask]:  # type: ignore[override]
        return [Ask(0)]

    @sb.timeout()  # type: ignore[type-var]
    def returns_a_state(self, s: Node) -> Node:
        return s

    @sb.timeout()
    def lists_states(self, s: Node) -> Outcomes:
        return [s]  # type: ignore[list-item]

    @sb.upon(Ask(1))  # type: ignore[call-overload, untyped-decorator]
    def names_a_message(self, s: Node, msg: Ask) -> Outcomes:
        return Outcome(s)

    @sb.upon(sb.Restart)
    def passes_an_id(self, s: Node) -> Outcomes:
        return self.campaign(s.id)  # type: ignore[arg-type]


class WrongServer(Server):
    batch: int = sb.option(1, "many")  # type: ignore[assignment]
    environment = sb.Budget(crashes=1)  # type: ignore[assignment]
    optional_properties = ("one_leader",)  # type: ignore[assignment]

    def wrong_view(self) -> LeaderView:
        self.answer(True)  # type: ignore[call-arg, arg-type]
        return LeaderView(id=1)  # type: ignore[arg-type]
