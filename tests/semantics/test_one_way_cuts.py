"""Polls, joint steps and the failure detector on a link that works in one direction."""

import pytest
from attrs import evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Protocol,
    Simulation,
    Suspect,
    Trust,
    check,
    ids,
    invariant,
    meet,
    poll,
    recoverable,
    upon,
)
from splitbrain.errors import ModelError
from splitbrain.models.raft.model import Raft
from splitbrain.semantics.partitions import Partitions
from splitbrain.traces.partitions import label

ENGINES = pytest.mark.parametrize("engine", ["reference", "table"])
N1, N2 = ids("n", 2)


@frozen
class Node:
    id: Id
    marked: bool = False


@invariant()
def marked_together(views):
    """Both are marked, or neither."""
    return views[0].marked == views[1].marked


@recoverable(healed=False)
def notices_the_cut(views, world):
    """n1 is marked if its link to n2 is broken."""
    return views[0].marked or not world.cut


@invariant()
def only_deaf_nodes_suspect(views, world):
    """n1 is not marked while it hears n2 and n2 does not hear it."""
    return not (views[0].marked and world.cut == {(N1, N2)})


@frozen
class Pair(Protocol):
    nodes: int = 2
    properties = (marked_together, notices_the_cut, only_deaf_nodes_suspect)

    def initial(self, id):
        return Node(id)

    def present(self, s):
        return True


def handshake(link):
    @frozen
    class Handshake(Pair):
        @meet(when=lambda s: s.id == N1, link=link)
        def greet(self, s, t):
            return Outcome(evolve(s, marked=True), t=evolve(t, marked=True))

    return Handshake()


def watcher(link):
    @frozen
    class Watcher(Pair):
        @poll(reply=Pair.present, when=lambda s: s.id == N1, link=link)
        def miss(self, s, replies):
            return () if replies else Outcome(evolve(s, marked=True))

    return Watcher()


def detecting(link):
    @frozen
    class Detecting(Pair):
        @upon(Suspect, link=link)
        def suspect(self, s, peer):
            return Outcome(evolve(s, marked=True)) if s.id == N1 else ()

    return Detecting()


def verdict(model, prop, engine="reference", cuts="one-way", **scope):
    report = check(
        model, properties=[prop.name], engine=engine, partitions=1, cuts=(cuts,), **scope
    )
    return str(report.verdict)


@pytest.mark.ci
@ENGINES
def test_a_request_can_arrive_without_its_reply(engine):
    assert verdict(handshake(None), marked_together, engine) == "violated"
    assert verdict(handshake(None), marked_together, engine, "symmetric") == "holds"
    assert verdict(handshake("round-trip"), marked_together, engine) == "holds"


def test_a_lost_reply_changes_only_the_peer():
    sim = Simulation(handshake(None), partitions=1, cuts=("one-way",))
    sim.partition("n2", one_way=True)
    sim.step(handler="greet_unanswered")
    assert [local.marked for local in sim.state.locals] == [False, True]


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize(
    ("model", "notices", "only_deaf"),
    [
        (watcher(None), "holds", "violated"),
        (watcher("incoming"), "violated", "holds"),
        (detecting("round-trip"), "holds", "violated"),
        (detecting("incoming"), "violated", "holds"),
        (detecting(None), "violated", "violated"),
    ],
)
def test_pings_need_both_directions_and_heartbeats_one(model, notices, only_deaf, engine):
    scope = {"detector": "perfect"} if hasattr(model, "suspect") else {}
    assert verdict(model, notices_the_cut, engine, **scope) == notices
    assert verdict(model, only_deaf_nodes_suspect, engine, **scope) == only_deaf


@pytest.mark.parametrize(("link", "expected"), [(None, "undetermined"), ("round-trip", "holds")])
def test_an_undeclared_joint_poll_never_holds(link, expected):
    @frozen
    class Broadcast(Pair):
        @poll(when=lambda s: s.id == N1, link=link)
        def greet(self, s, peers):
            marked = {id: evolve(peer, marked=True) for id, peer in peers.items()}
            return Outcome(evolve(s, marked=True), peers=marked) if peers else ()

    assert verdict(Broadcast(), marked_together) == expected
    assert verdict(Broadcast(), marked_together, cuts="symmetric") == "holds"


def test_invalid_links_are_refused():
    with pytest.raises(ModelError, match="not one of round-trip, incoming"):
        meet(link="outgoing")
    with pytest.raises(ModelError, match="only for Suspect and Trust"):
        upon(Node, link="incoming")
    with pytest.raises(ModelError, match="cannot change its peers"):
        meet(link="incoming")(lambda self, s, t: ())

    @frozen
    class Mixed(type(detecting("incoming"))):
        @upon(Trust, link="round-trip")
        def trust(self, s, peer):
            return ()

    with pytest.raises(ModelError, match="suspect and trust declare different links"):
        check(Mixed())


@recoverable(healed=False)
def a_leader_hears_a_majority(views, world):
    """Some leader exchanges messages with a majority."""
    return any(
        a.leads and sum(not {(a.id, b.id), (b.id, a.id)} & world.cut for b in views) > 1
        for a in views
    )


@frozen
class Linked(Raft):
    properties = (a_leader_hears_a_majority,)


@pytest.mark.release
@pytest.mark.parametrize("pre_vote", [False, True])
def test_only_check_quorum_replaces_a_leader_that_receives_nothing(pre_vote):
    scope = {"cuts": "into", "detector": "perfect", "requests": 0}
    for check_quorum, expected in ((False, "violated"), (True, "holds")):
        model = Linked(
            start="settled", timers="detector", pre_vote=pre_vote, check_quorum=check_quorum
        )
        assert verdict(model, a_leader_hears_a_majority, **scope) == expected


def test_shapes_around_one_node():
    nodes = ids("n", 4)
    lanes = [*map(str, nodes)]
    labels = {
        shape: [label(lanes, frozenset((str(a), str(b)) for a, b in cut)) for cut in cuts]
        for shape in ("into", "out-of", "star")
        for cuts in [Partitions(nodes, [shape])]
    }
    assert [len(each) for each in labels.values()] == [4, 4, 4]
    assert [each[0] for each in labels.values()] == [
        "n2 n3 n4 → n1 blocked",
        "n1 → n2 n3 n4 blocked",
        "n2 n3 n4 reach only n1",
    ]
    assert len(Partitions(nodes[:3], ["star", "intersecting"])) == 3
    assert len(Partitions(nodes[:2], ["star", "into", "one-way"])) == 2
