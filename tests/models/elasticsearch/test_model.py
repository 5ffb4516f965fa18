"""The rules of Zen discovery. Each test calls one handler with a local state and an event."""

from itertools import product
from typing import Any

import pytest
from attrs import asdict, evolve

from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch.bugs import StartJoin, Vote, Voter, WithTerms
from splitbrain.models.elasticsearch.model import Elasticsearch, Join, Leadership, PingResponse
from splitbrain.models.elasticsearch.node import Cluster, Node, Publication
from splitbrain.models.elasticsearch.publishing import Ack, Commit, Publish, RejoinRequest
from splitbrain.models.elasticsearch.rules import VERSIONS
from splitbrain.search.api import Search
from splitbrain.semantics.environment import Budget
from splitbrain.spec.protocol import Outcome, Send, handlers
from splitbrain.spec.values import Id
from tests.support.table_samples import Question

N1, N2, N3 = (Id("n", number) for number in range(1, 4))
ALL = frozenset({N1, N2, N3})
UPDATE = (N1, 1, 4)
NEW = Cluster(4, N1, 1, ALL)


def zen(version: Any = "6.x", minimum_master_nodes: int = 2, **parameters: Any) -> Any:
    return Elasticsearch(version=version, minimum_master_nodes=minimum_master_nodes, **parameters)


def state(version: int, master: Id = N1, *nodes: Id, term: int = 1) -> Cluster:
    return Cluster(version, master, term, frozenset(nodes) or ALL)


def node(id: Id, master: Id | None = None, version: int = 3, **fields: Any) -> Node:
    """A node that has applied a state of n1 (or of its master)."""
    return Node(id, term=1, cluster=state(version, master or N1), master=master, **fields)


def ping(master: Id | None = None, version: int = 0) -> PingResponse:
    """An answer to a ping."""
    return PingResponse(master, version)


def sent(outcome: Any) -> list[tuple[Id, Any]]:
    return [(send.dst, send.message) for send in outcome.sends]


# -- versions ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("version", "rules"),
    [
        ("1.3", (False, False, False)),
        ("1.7", (True, False, False)),
        ("2.x", (True, True, False)),
        ("6.x", (True, True, True)),
    ],
)
def test_a_version_selects_rules(version: str, rules: tuple[bool, bool, bool]) -> None:
    model = zen(version)
    assert (model.pings_again, model.counts_joins, model.two_phase) == rules
    for chosen in (True, False):
        assert zen(version, rejoin_on_master_gone=chosen).pings_again == chosen


@pytest.mark.parametrize("version", ["7.x", "7", "8.1", ""])
def test_zen2_is_refused_with_the_versions_that_there_are(version: str) -> None:
    with pytest.raises(UsageError, match=r"7 and later \(Zen2\).*1\.3, 1\.7, 2\.x, 6\.x"):
        zen(version)


def test_a_cluster_in_operation_has_one_of_its_nodes_as_master() -> None:
    with pytest.raises(UsageError, match="established=4 is not one of the 3 nodes"):
        zen(established=4)


def test_how_a_scope_begins() -> None:
    assert zen().initial(N2) == Node(N2)
    master, other = (zen(established=1).initial(id) for id in (N1, N2))
    assert master.leads and (master.term, other.term) == (1, 0)
    assert other.master == N1 and other.cluster == master.cluster == state(1)


# -- looking for a master ------------------------------------------------------------------


def test_too_few_answers_elect_nobody() -> None:
    assert zen().find_master(Node(N1), {}) == ()
    assert zen(minimum_master_nodes=4).find_master(Node(N1), {N2: ping(), N3: ping()}) == ()
    for minimum in (-1, 0, 1):
        outcome = zen(minimum_master_nodes=minimum).find_master(Node(N1), {})
        assert outcome.state.leads


def test_the_lowest_id_is_joined_and_waits_for_joins() -> None:
    outcome = zen().find_master(Node(N2, joins=frozenset({N3})), {N1: ping(), N3: ping()})
    assert outcome == Outcome(Node(N2, target=N1), [Send(N1, Join())])
    outcome = zen().find_master(Node(N1), {N2: ping()})
    assert outcome == Outcome(Node(N1, target=N1))
    assert (
        outcome.note
        == "finds no master and picks itself; 2 nodes are enough because minimum_master_nodes is 2"
    )


def test_joins_that_came_before_count() -> None:
    outcome = zen().find_master(Node(N1, joins=frozenset({N3})), {N2: ping()})
    assert outcome.state.publishing == Publication(state(1, N1, N1, N3))
    assert sent(outcome) == [(N3, Publish(state(1, N1, N1, N3)))]
    assert outcome.note == "is elected master; 2 nodes are enough because minimum_master_nodes is 2"


@pytest.mark.parametrize(
    ("version", "mine", "others", "winner"),
    [
        ("6.x", 3, {N1: 2, N3: 3}, N2),  # the highest version, then the lowest id
        ("6.x", 3, {N1: 3, N3: 4}, N3),
        ("2.x", 3, {N1: 2, N3: 4}, N1),  # a former member wins, then the lowest id
        ("1.7", 3, {N1: 0, N3: 4}, N2),
        ("1.3", 3, {N1: 0, N3: 4}, N1),
    ],
)
def test_the_best_candidate_wins(
    version: str, mine: int, others: dict[Id, int], winner: Id
) -> None:
    answers = {N2: ping(version=mine)} | {id: ping(version=v) for id, v in others.items()}
    assert zen(version).elect(answers) == winner


def test_an_active_master_is_joined_regardless_of_ids_and_quorum() -> None:
    s = Node(N1)
    outcome = zen(minimum_master_nodes=3).find_master(s, {N3: ping(master=N3)})
    assert sent(outcome) == [(N3, Join())]
    assert zen("1.3", minimum_master_nodes=3).find_master(s, {N3: ping(master=N3)}) == ()
    assert zen().find_master(s, {N3: ping(master=N2)}) == ()  # it does not reach n2
    outcome = zen().find_master(s, {N2: ping(master=N3), N3: ping(master=N2)})
    assert outcome.state.target == N2


def test_since_1_4_a_node_ignores_reports_that_it_is_the_master() -> None:
    replies = {N1: ping(), N3: ping(master=N2)}
    assert zen("1.3").find_master(Node(N2), replies).state.leads
    assert zen("1.7").find_master(Node(N2), replies).state.target == N1


def test_before_1_4_a_mere_candidate_is_not_joined() -> None:
    assert zen("1.3").find_master(Node(N2), {N1: ping(), N3: ping()}) == ()
    assert zen("1.7").find_master(Node(N2), {N1: ping(), N3: ping()}).state.target == N1


def test_before_2_nobody_waits_for_joins() -> None:
    for version, nodes in (("1.3", {N1}), ("1.7", ALL)):
        outcome = zen(version).find_master(node(N1, version=3), {N2: ping()})
        new = Cluster(4, N1, 2, frozenset(nodes))
        assert outcome.state == Node(N1, term=2, cluster=new, master=N1)
        assert sent(outcome) == [(id, Publish(new)) for id in (N2, N3) if id in nodes]


def test_which_nodes_search_for_a_master() -> None:
    assert node(N1).searching
    assert not node(N1, master=N2).searching
    assert not node(N1, target=N2).searching
    assert not node(N1, publishing=Publication(state(4))).searching
    assert node(N1, publishing=Publication(state(4), abandoned=True)).searching


def test_rounds_bound_the_pings() -> None:
    find_master = next(h for h in handlers(Elasticsearch) if h.name == "find_master")
    assert find_master.limit is not None
    assert find_master.limit(zen(), Node(N1, pinged=9))
    assert find_master.limit(zen(rounds=2), Node(N1, pinged=1))
    assert not find_master.limit(zen(rounds=2), Node(N1, pinged=2))
    assert zen(rounds=2).find_master(Node(N1), {N2: ping()}).state.pinged == 1
    assert zen().find_master(Node(N1), {N2: ping()}).state.pinged == 0


def test_a_join_times_out() -> None:
    assert zen().join_timeout(Node(N1, target=N1, joins=ALL)) == Outcome(Node(N1))


# -- joining -------------------------------------------------------------------------------


def test_a_master_publishes_new_and_previous_members() -> None:
    s = evolve(node(N1, master=N1), cluster=state(3, N1, N1, N2))
    for joiner, nodes in ((N3, (N1, N2, N3)), (N2, (N1, N2))):
        outcome = zen("2.x").join(s, Join(), joiner)
        assert outcome.state.cluster == state(4, N1, *nodes)
        assert sent(outcome) == [(id, Publish(state(4, N1, *nodes))) for id in nodes[1:]]


def test_a_master_that_is_publishing_takes_joins_up_afterwards() -> None:
    s = node(N1, master=N1, publishing=Publication(state(4)))
    outcome = zen().join(s, Join(), N2)
    assert outcome == Outcome(evolve(s, joins=frozenset({N2})))
    after = zen().ack(outcome.state, Ack(1, 4), N3)
    assert after.state.cluster == state(4)
    assert after.state.publishing == Publication(state(5))
    assert sent(after) == [(N3, Commit(1, 4)), (N2, Publish(state(5))), (N3, Publish(state(5)))]


def test_a_candidate_collects_joins_also_while_it_pings() -> None:
    assert zen().join(Node(N1), Join(), N2) == Outcome(Node(N1, joins=frozenset({N2})))
    s = Node(N1, target=N1)
    assert zen(minimum_master_nodes=3).join(s, Join(), N2).state.publishing is None
    assert zen().join(s, Join(), N2).state.publishing == Publication(state(1, N1, N1, N2))


@pytest.mark.parametrize("s", [node(N1, master=N3), node(N1, target=N3)])
def test_a_node_that_follows_or_joins_another_accepts_no_joins(s: Node) -> None:
    assert zen().join(s, Join(), N2) == Outcome(s)
    assert zen("1.7").join(Node(N1), Join(), N2) == Outcome(Node(N1))


# -- losing the master ---------------------------------------------------------------------


def test_since_1_4_a_node_that_loses_its_master_searches_for_one() -> None:
    s = node(N3, master=N1, pending=frozenset({NEW}))
    assert zen().node_or_master_gone(s, N1) == Outcome(node(N3))
    dropped = evolve(node(N3), cluster=state(3, N1, N2, N3))
    assert zen("2.x").node_or_master_gone(node(N3, master=N1), N1) == Outcome(dropped)
    assert zen().node_or_master_gone(s, N2) == ()


def test_before_1_4_the_list_of_nodes_elects() -> None:
    outcome = zen("1.3").node_or_master_gone(node(N2, master=N1), N1)
    new = Cluster(4, N2, 2, frozenset({N2, N3}))
    assert outcome == Outcome(Node(N2, term=2, cluster=new, master=N2), [Send(N3, Publish(new))])
    other = zen("1.3").node_or_master_gone(node(N3, master=N1), N1)
    assert other.state.master == N2 and other.sends == ()
    few = zen("1.3", minimum_master_nodes=3).node_or_master_gone(node(N2, master=N1), N1)
    assert few == Outcome(evolve(node(N2), cluster=state(3, N1, N2)))


def test_a_master_drops_a_silent_node_or_steps_down() -> None:
    s = node(N1, master=N1)
    outcome = zen().node_or_master_gone(s, N3)
    assert outcome.state.publishing == Publication(state(4, N1, N1, N2))
    assert zen().node_or_master_gone(outcome.state, N2) == ()  # one state after the other
    two = evolve(s, cluster=state(3, N1, N1, N2))
    assert zen().node_or_master_gone(two, N3) == ()
    down = zen().node_or_master_gone(two, N2)
    assert down == Outcome(evolve(two, master=None))
    assert down.note == "steps down; 1 node is too few because minimum_master_nodes is 2"
    alone = evolve(two, master=None, cluster=state(3, N1, N1))
    assert zen("2.x").node_or_master_gone(two, N2) == Outcome(alone)
    assert zen(minimum_master_nodes=1).node_or_master_gone(two, N2).state.cluster.nodes == {N1}


def test_a_master_that_is_none_or_does_not_know_me_is_gone() -> None:
    s = node(N3, master=N1)
    model, told = zen(), {N2: Leadership(True, ALL, 9)}
    assert model.ping_master(s, told) == ()
    assert model.ping_master(s, told | {N1: Leadership(True, ALL, 3)}) == ()
    for answer in (Leadership(False, ALL, 3), Leadership(True, frozenset({N1, N2}), 3)):
        assert model.ping_master(s, told | {N1: answer}) == Outcome(node(N3))
        old = zen("1.3", rejoin_on_master_gone=True)
        assert old.ping_master(s, {N1: answer}) == old.master_gone(s) != Outcome(s)


@pytest.mark.parametrize(
    ("version", "theirs", "gives_up"),
    [("6.x", 4, True), ("6.x", 3, False), ("2.x", 4, False), ("1.7", 4, False)],
)
def test_a_ping_of_another_master(version: str, theirs: int, gives_up: bool) -> None:
    s = node(N2, master=N2)
    outcome = zen(version).pinged_by_another_master(s, {N1: Leadership(True, ALL, theirs)})
    if gives_up:
        assert outcome == Outcome(evolve(s, master=None))
    else:
        assert outcome == Outcome(s, [Send(N1, RejoinRequest())])
    assert zen("1.3").pinged_by_another_master(s, {N1: Leadership(True, ALL, theirs)}) == ()
    others = frozenset({N1, N3})
    unlisted = {N1: Leadership(True, others, theirs), N3: Leadership(False, ALL, theirs)}
    assert zen(version).pinged_by_another_master(s, unlisted) == ()


# -- the model as a whole ------------------------------------------------------------------


def test_the_view_of_a_node() -> None:
    view = zen().view(evolve(node(N3, N1), cluster=evolve(NEW, updates=frozenset({UPDATE}))))
    assert (view.leads, view.follows, view.version, view.term) == (False, N1, 4, None)
    assert (view.committed, view.updates) == ({(4, (N1, 1))}, {UPDATE})
    assert zen().view(Node(N3)).committed == frozenset()
    assert zen().view(node(N1, N1)).leads


MESSAGES = (
    Join(),
    Publish(state(9, N2)),
    Ack(1, 4),
    Commit(1, 4),
    RejoinRequest(),
)
VOTES = (Vote(3, (0, 2)), StartJoin(3))


@pytest.mark.parametrize("version", [*VERSIONS, "terms"])
def test_every_node_in_every_role_handles_every_message(version: str) -> None:
    model = WithTerms(minimum_master_nodes=2) if version == "terms" else zen(version)
    messages = MESSAGES + VOTES if version == "terms" else MESSAGES
    by_message = {h.message: h.name for h in handlers(type(model)) if h.kind == "deliver"}
    assert set(by_message) == {type(message) for message in messages}
    publications = (None, Publication(state(4)), Publication(state(4), abandoned=True))
    for master, target, publishing in product((None, N1, N3), (None, N1, N2), publications):
        s = node(N1, master=master, target=target, publishing=publishing)
        if version == "terms":
            s = Voter(**asdict(s, recurse=False))
        for message in messages:
            outcome = getattr(model, by_message[type(message)])(s, message, N2)
            assert isinstance(outcome, Outcome)


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_a_cluster_in_operation_that_is_cut_once(search: Search) -> None:
    """Depth first meets the same states."""
    model = zen(established=1)
    asked = Question(model, model.environment, model.promises(), search, until="explored")
    exploration, _ = asked.tables()
    assert exploration.complete
    assert (exploration.counts.distinct, exploration.counts.transitions) == (2087, 3907)


def test_the_default_properties_are_the_documented_guarantees() -> None:
    assert [p.name for p in zen().promises()] == ["no_lasting_split_brain", "a_leader_is_elected"]
    assert set(zen().promises()) < set(Elasticsearch.properties)
    assert Elasticsearch.environment.budget == Budget(partitions=1)
