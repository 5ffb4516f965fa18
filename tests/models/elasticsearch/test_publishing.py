"""The publication of states. Each test calls one handler with a local state and an event."""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.models.elasticsearch.node import Cluster, Node, Publication
from splitbrain.models.elasticsearch.publishing import Ack, Commit, Publish, RejoinRequest
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in range(1, 4))
ALL = frozenset({N1, N2, N3})
UPDATE = (N1, 1, 4)


def zen(version: Any = "6.x", minimum_master_nodes: int = 2, **parameters: Any) -> Any:
    return Elasticsearch(version=version, minimum_master_nodes=minimum_master_nodes, **parameters)


def state(version: int, master: Id = N1, *nodes: Id, term: int = 1) -> Cluster:
    return Cluster(version, master, term, frozenset(nodes) or ALL)


def node(id: Id, master: Id | None = None, version: int = 3, **fields: Any) -> Node:
    """A node that has applied a state of n1 (or of its master)."""
    return Node(id, term=1, cluster=state(version, master or N1), master=master, **fields)


def sent(outcome: Any) -> list[tuple[Id, Any]]:
    return [(send.dst, send.message) for send in outcome.sends]


# -- publishing ----------------------------------------------------------------------------


def test_in_one_phase_a_master_applies_an_update_alone() -> None:
    outcome = zen("1.7").client_update(node(N1, master=N1))
    new = evolve(state(4), updates=frozenset({UPDATE}))
    assert outcome.state == evolve(node(N1, master=N1), cluster=new)
    assert sent(outcome) == [(N2, Publish(new)), (N3, Publish(new))]


def test_in_two_phases_it_waits_for_minimum_master_nodes_minus_one_acks() -> None:
    s = zen().client_update(node(N1, master=N1)).state
    assert s.cluster == state(3)
    new = s.publishing.cluster
    assert (new.version, new.updates) == (4, {UPDATE})
    done = zen().ack(s, Ack(1, 4), N3)
    assert done.state == evolve(s, cluster=new, publishing=None)
    assert sent(done) == [(N3, Commit(1, 4))]
    assert (
        done.note
        == "commits the cluster state; 2 nodes are enough because minimum_master_nodes is 2"
    )
    one = zen(minimum_master_nodes=3).ack(s, Ack(1, 4), N3)
    assert one.state.publishing.acks == {N3} and sent(one) == []
    assert one.note == "waits for more acks; 2 nodes are too few because minimum_master_nodes is 3"
    both = zen(minimum_master_nodes=3).ack(one.state, Ack(1, 4), N2)
    assert sent(both) == [(N2, Commit(1, 4)), (N3, Commit(1, 4))]


def test_a_master_that_commits_discards_pending_states_of_others() -> None:
    s = node(N1, publishing=Publication(state(4)), pending=frozenset({OTHER}))
    assert zen().ack(s, Ack(1, 4), N2).state == evolve(node(N1, master=N1), cluster=state(4))


def test_without_a_check_a_state_is_committed_before_anybody_has_it() -> None:
    outcome = zen(minimum_master_nodes=1).client_update(node(N1, master=N1))
    assert outcome.state.cluster.version == 4 and outcome.state.publishing is None


def test_late_acks_are_answered_and_others_do_not_count() -> None:
    s = node(N1, master=N1)
    assert sent(zen().ack(s, Ack(1, 3), N3)) == [(N3, Commit(1, 3))]
    assert zen().ack(s, Ack(1, 4), N3) == Outcome(s)
    assert zen().ack(s, Ack(0, 3), N3) == Outcome(s)
    assert zen().ack(node(N1), Ack(1, 3), N3) == Outcome(node(N1))
    busy = evolve(s, publishing=Publication(state(4)))
    assert zen().ack(busy, Ack(0, 4), N3) == Outcome(busy)


def test_a_state_that_too_few_could_keep_is_not_published() -> None:
    s = evolve(node(N1, master=N1), cluster=state(3, N1, N1))
    outcome = zen().client_update(s)
    assert outcome == Outcome(evolve(s, master=None))


def test_commit_timeout_ends_the_publication_and_the_mastership() -> None:
    s = node(N1, master=N1, publishing=Publication(state(4)), joins=ALL, pending=frozenset())
    assert zen().commit_timeout(s) == Outcome(node(N1))


def test_an_abandoned_publication_is_committed_by_others_only() -> None:
    s = zen().rejoin(node(N1, master=N1, publishing=Publication(state(4))))
    assert s == node(N1, publishing=Publication(state(4), abandoned=True))
    outcome = zen().ack(s, Ack(1, 4), N2)
    assert outcome == Outcome(node(N1), [Send(N2, Commit(1, 4))])


OLD, NEW, OTHER = state(2), state(4), state(2, N2)


@pytest.mark.parametrize(
    ("version", "master", "new", "accepted"),
    [
        ("6.x", None, OTHER, True),  # a node without a master accepts any state
        ("2.x", None, OTHER, True),
        ("6.x", N1, NEW, True),
        ("6.x", N1, state(3), False),  # not newer
        ("2.x", N1, state(3, N1, N1, N3), True),
        ("2.x", N1, OLD, False),
        ("6.x", N1, state(9, N2), False),  # another master
        ("1.7", N1, state(9, N2), False),
        ("1.3", N1, OTHER, True),
    ],
)
def test_which_states_are_taken(
    version: str, master: Id | None, new: Cluster, accepted: bool
) -> None:
    s = node(N3, master=master)
    sender = new.master or N1
    outcome = zen(version).receive_state(s, Publish(new), sender)
    if not accepted:
        assert outcome == Outcome(s)
    elif version == "6.x":
        kept = evolve(s, pending=frozenset({new}))
        assert outcome == Outcome(kept, [Send(sender, Ack(1, new.version))])
    else:
        assert outcome == Outcome(evolve(s, cluster=new, master=new.master))


def test_a_commit_applies_the_pending_state_and_drops_superseded_ones() -> None:
    later = state(5)
    s = node(N3, target=N1, joins=ALL, pending=frozenset({NEW, OLD, state(6, N2), later}))
    outcome = zen().commit(s, Commit(1, 4), N1)
    assert outcome == Outcome(evolve(node(N3, N1), cluster=NEW, pending=frozenset({later})))


def test_a_commit_of_an_unknown_or_outdated_state_changes_nothing_else() -> None:
    s = node(N3, master=N1, pending=frozenset({OTHER}))
    assert zen().commit(s, Commit(1, 4), N1) == Outcome(s)
    assert zen().commit(s, Commit(1, 2), N1) == Outcome(s)
    assert zen().commit(s, Commit(1, 2), N2) == Outcome(node(N3, master=N1))


@pytest.mark.parametrize(("master", "steps_down"), [(None, False), (N1, False), (N2, True)])
def test_a_poll_hears_a_node_without_a_master(master: Id | None, steps_down: bool) -> None:
    system = System(zen(), zen().world())
    nodes = node(N1, master=N1), node(N2, master=N2), node(N3, master=master)
    start = evolve(
        next(system.initial_states()), locals=tuple(map(system.model_cache.value, nodes))
    )
    updates = [
        after for step, after in system.successors(start) if step.name == "background_update"
    ]
    assert any(not after.locals[0].leads for after in updates) == steps_down


def test_a_background_update_fails_where_too_few_would_keep_it() -> None:
    s = node(N1, master=N1)
    assert zen().background_update(s, {N2: N2, N3: N1}) == ()
    assert zen().background_update(s, {N2: N2, N3: None}) == ()
    failed = zen().background_update(s, {N2: N2, N3: N2})
    assert failed == Outcome(node(N1))
    assert (
        failed.note
        == "cannot publish and steps down; 1 node is too few because minimum_master_nodes is 2"
    )
    two = evolve(s, cluster=state(3, N1, N1, N3))
    assert zen().background_update(two, {N2: N1}) == Outcome(evolve(two, master=None))
    assert zen("2.x").background_update(s, {N2: N2, N3: N2}) == ()


# -- two masters ---------------------------------------------------------------------------


def test_in_one_phase_a_state_of_another_master_decides_by_version() -> None:
    s = node(N2, master=N2)
    assert zen("2.x").receive_state(s, Publish(NEW), N1).state.master is None
    assert sent(zen("2.x").receive_state(s, Publish(state(3)), N1)) == [(N1, RejoinRequest())]
    assert zen().receive_state(s, Publish(NEW), N1) == Outcome(s)


def test_any_node_with_a_master_obeys_a_request_to_rejoin() -> None:
    for master in (N1, N3):
        assert zen().rejoin_request(node(N3, master), RejoinRequest(), N2).state.master is None
    s = node(N3, target=N2, joins=ALL)
    assert zen().rejoin_request(s, RejoinRequest(), N2) == Outcome(s)
    alone = zen("1.3").rejoin_request(node(N3, N1), RejoinRequest(), N2).state
    assert alone.cluster.nodes == {N3}
