"""The idioms of the manual, fully annotated. `mypy` checks them, and test_types.py runs them.

Add each new idiom here. This file must need no cast and no `type: ignore`.
"""

import dataclasses
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Annotated, Any, ClassVar, Literal, assert_type

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import FrozenDict, Id, Outcome, Outcomes, Send
from splitbrain.locks.runtime.node import Node as Contender
from splitbrain.properties.election import one_leader
from splitbrain.properties.objects import KeyValue, SequentialObject
from splitbrain.properties.views.consensus import ConsensusView
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.logs import LogView
from splitbrain.spec.fairness import Condition
from splitbrain.spec.properties import Event, Property, Situation
from splitbrain.stores import Redis


@frozen
class Ask:
    term: int


@dataclasses.dataclass(frozen=True)
class Grant:
    term: int = dataclasses.field(default=0, metadata=sb.DURABLE)


@frozen
class Deny: ...


@frozen
class Node:
    id: Id
    term: int = sb.durable(0)
    voted: Id | None = sb.durable(None)
    role: Literal["follower", "leader"] = sb.durable("follower")
    terms: FrozenDict[Id, int] = sb.durable(FrozenDict())
    acks: FrozenDict[Id, int] = FrozenDict()
    epoch: sb.Epoch = sb.Epoch()


@frozen
class Lock:
    id: Id
    holder: Id | None = None


Views = tuple[LeaderView, ...]


@sb.reachable
def has_leader(views: Views) -> bool:
    return any(view.leads for view in views)


@sb.invariant(about=has_leader, over="pair", fields=["leads"])
def no_two_leaders(a: LeaderView, b: LeaderView) -> bool | str:
    return not (a.leads and b.leads) or f"{a.id} and {b.id} both lead"


@sb.history(frozenset())
def winners(seen: frozenset[Id], before: LeaderView | None, after: LeaderView) -> frozenset[Id]:
    return seen | {after.id} if after.leads else seen


@sb.invariant(folds=[winners])
def one_winner(views: Views, winners: frozenset[Id], messages: tuple[sb.Envelope, ...]) -> bool:
    return len(winners) <= 1


@sb.step
def crashes_are_silent(before: Views, after: Views, action: Event) -> bool:
    return action.kind != "crash" or action.message is None


@sb.at_rest(holds="with-majority")
def ends_with_a_leader(views: Views, world: Situation) -> bool:
    return bool(world.down) or any(view.leads for view in views)


def leads(views: Views) -> bool:
    return any(view.leads for view in views)


GOALS: tuple[Property, ...] = (
    sb.recoverable(after=["restart"])(leads),
    sb.eventually(leads),
    sb.eventually_always(holds="always")(leads),
    sb.infinitely_often()(leads),
    sb.leads_to(has_leader)(leads),
)


@sb.tolerates("crashes", limits={"lost_disks": "A vote is stored on one disk."})
@frozen
class Election(sb.Protocol[Node]):
    terms: sb.Count = sb.bound(1)
    flush: Literal["always", "never"] = sb.setting("log.flush", "always")
    increment: Annotated[int, sb.AtLeast(1)] = 1

    environment = sb.Environment(network="fifo", budget=sb.Budget(crashes={"n": 1}))
    # Without the annotation, mypy would hold a subclass to the same length.
    properties: ClassVar[tuple[Any, ...]] = (no_two_leaders, one_winner)

    def processes(self) -> tuple[Id, ...]:
        return sb.ids("n", self.nodes)

    def initial(self, id: Id) -> list[Node]:
        return [Node(id)]

    def boot(self, id: Id) -> Node:
        return Node(id)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return ()

    def fairness(self) -> tuple[Condition, ...]:
        return (sb.weak(self.campaign), sb.strong("grant"))

    def view(self, s: Node) -> LeaderView:
        return LeaderView(id=s.id, leads=s.role == "leader", term=s.term, voted=s.voted)

    @sb.shared
    def lock(self, id: Id) -> Lock:
        return Lock(id)

    @sb.bound()
    def few_terms(self, views: Views) -> bool:
        return all((view.term or 0) <= self.terms for view in views)

    @sb.assumes
    def few_failures(self, world: Situation) -> bool:
        """Most nodes are running."""
        return 2 * len(world.down) < self.nodes

    @sb.timeout(when=lambda s: s.voted is None, limit=lambda self, s: s.term < self.terms)
    def campaign(self, s: Node) -> Outcomes:
        s = evolve(s, term=s.term + self.increment, voted=s.id)
        return Outcome(s, sb.to(self.others(s), Ask(s.term)), sync=self.flush == "always")

    @sb.upon
    def grant(self, s: Node, msg: Ask, src: Id) -> Outcomes:
        outcomes = [Outcome(s, Send(src, Deny()), label="denies")]
        if s.voted is None:
            outcomes.append(Outcome(evolve(s, voted=src), [Send(src, Grant(msg.term))]))
        return outcomes

    @sb.upon(Grant | Deny)
    def count(self, s: Node, msg: Grant | Deny, src: Id, lock: Lock) -> Outcomes:
        if isinstance(msg, Deny) or lock.holder:
            return Outcome(s)
        s = evolve(s, acks=s.acks.set(src, msg.term), role="leader")
        return Outcome(s, lock=evolve(lock, holder=s.id))

    @sb.upon(sb.Suspect, sb.Trust)
    def forget(self, s: Node, peer: Id) -> Outcomes:
        return Outcome(evolve(s, acks=s.acks.discard(peer))) if peer in s.acks else ()

    @sb.upon(sb.Restart)
    def recover(self, s: Node) -> Iterator[Outcome]:
        return (Outcome(each) for each in [s])


@frozen
class Gossiping(Election):
    properties = (*Election.properties, crashes_are_silent, ends_with_a_leader)

    def term_of(self, peer: Node) -> int:
        return peer.term

    @sb.poll(reply=term_of, when=lambda s: s.role == "leader")
    def ping(self, s: Node, replies: Mapping[Id, int]) -> Outcomes:
        return Outcome(evolve(s, terms=s.terms | replies))

    @sb.poll
    def announce(self, s: Node, peers: Mapping[Id, Node]) -> Outcomes:
        return Outcome(s, peers={id: evolve(peer, acks=FrozenDict()) for id, peer in peers.items()})

    @sb.meet
    def pull(self, s: Node, source: Node) -> Outcomes:
        return Outcome(evolve(s, terms=source.terms), source=source)

    @sb.request
    def write(self, s: Node) -> Outcomes:
        return [Outcome(evolve(s, epoch=s.epoch.next(s.id)))]

    @sb.timeout
    def campaign(self, s: Node) -> Outcomes:
        return super().campaign(s) if s.term < self.terms else ()


def handlers_keep_their_types(model: Gossiping, s: Node) -> None:
    assert_type(model.campaign(s), Outcomes)
    assert_type(model.grant(s, Ask(1), s.id), Outcomes)
    assert_type(model.ping(s, {}), Outcomes)
    assert_type(model.announce(s, {}), Outcomes)
    assert_type(model.pull(s, s), Outcomes)
    assert_type(model.write(s), Outcomes)
    assert_type(model.lock(s.id), Lock)
    assert_type(model.few_terms(()), bool)
    assert_type(model.few_failures(Situation()), bool)


def changed_copies(votes: FrozenDict[int, str]) -> list[FrozenDict[int, str]]:
    assert_type(votes.get(1), str | None)
    assert_type(votes.get(1, "no"), str)
    assert_type(FrozenDict(yes=1), FrozenDict[str, int])
    return [
        votes.set(1, "yes"),
        votes.set(1, "yes").delete(1),
        votes.set(1, "yes").discard(1),
        votes.discard(9),
        votes.copy(),
        votes | {1: "yes"},
        FrozenDict.fromkeys([1, 2], "no"),
        FrozenDict(enumerate("ab")),
        FrozenDict({2: "no"}),
    ]


class AnyLeaders:
    def initial(self) -> Iterator[int]:
        yield 0

    def allows(self, old: int, new: int) -> bool:
        return new >= old


def refinement() -> Property:
    return sb.refines(AnyLeaders(), lambda views: sum(view.leads for view in views))


class Total(SequentialObject):
    initial = 0
    reads = ("read",)

    def read(self, state: int) -> tuple[int, int]:
        return state, state


class Server(sb.Implementation):
    terms: int = sb.bound(1)
    pre_vote: bool = sb.option(False, True)

    properties = (one_leader,)
    clients = KeyValue()
    recovery = sb.Recovery(election=["campaign"], write="put")
    ignore = ("send",)

    def __init__(
        self, id: str, peers: list[str], disk: dict[str, int], send: Callable[[str, str], None]
    ) -> None:
        self.send = send
        self.leader: str | None = None
        self.log: list[tuple[int, str]] = []

    def receive(self, src: str, message: str) -> None:
        self.leader = src

    def leads(self) -> bool:
        return self.leader == self.id

    @sb.timeout(times="terms")
    def campaign(self) -> None:
        self.clock.advance(1.5)
        self.leader = self.id

    @sb.timeout(when=leads, times=1)
    def transfer(self, target: str) -> None:
        self.leader = target

    @sb.request(when=leads)
    def put(self, operation: dict[str, Any]) -> None:
        self.answer(operation["id"], True)

    @sb.request
    def get(self, operation: dict[str, Any]) -> None:
        self.refuse(operation["id"])

    def view(self) -> LogView:
        committed = set(enumerate(self.log, 1))
        return LogView(
            id=self.id, leads=self.leads(), follows=self.leader, log=self.log, committed=committed
        )


class Driver(sb.Subprocess):
    command = ("./driver",)
    build_command = ("go", "build", "-o", "driver", ".")
    view_class = ConsensusView

    @sb.timeout(limit=lambda self: self.view.ballot < 2)
    def propose(self) -> None:
        """The driver runs this event."""


class Job(sb.Contenders):
    stores = {"redis": Redis()}
    runs_once = False
    takeover = 8

    def main(self, node: Contender) -> None:
        while not node.redis().set("job", node.name, nx=True, ex=4):
            time.sleep(1)
        with node.holding():
            time.sleep(2)


def check_models() -> None:
    report = sb.check(Election(nodes=2), properties=[no_two_leaders, "one_winner"], crashes=0)
    report.assert_holds()
    assert_type(report.distinct, int)
    assert sb.check(Server.model(nodes=2), properties=["one_leader"]).verdict == "violated"

    simulation = sb.Simulation(Gossiping(), drops=sb.UNLIMITED)
    simulation.timeout("n1", Gossiping.campaign)
    simulation.deliver(Ask, to="n2", outcome="denies")
    simulation.assert_holds()


def check_deeply() -> None:
    sb.deep_check(Election(terms=2), time_limit=60).assert_passes()
    Job().check_faults().assert_holds()
