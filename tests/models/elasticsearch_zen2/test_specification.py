"""Compares the safety core of the Zen2 model with the published specification ZenWithTerms.

`Driven` has the actions of the specification, but the shipped rules decide every guard and effect.
"""

import pytest
from attrs import evolve, frozen

from splitbrain import Outcome, Send, check, to
from splitbrain.models.elasticsearch_zen2 import bugs
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.models.elasticsearch_zen2.state import ClusterState, Join, Node
from tests.published import oracle_zen as spec


def ours(s):
    accepted = ClusterState(*s.accepted, s.config, s.committed)
    published = ClusterState(s.term, s.published, s.published_config) if s.won else None
    voted = s.id if s.joined else None
    return Node(s.id, s.id, s.term, accepted, False, voted, s.votes, s.won, published, s.answers)


def theirs(s, node, sends=(), **changes):
    if node is None:
        return ()
    state = node.accepted
    s = evolve(s, term=node.term, votes=node.votes, won=node.won, answers=node.acks)
    s = evolve(s, accepted=state.age, config=state.config, committed=state.committed_config)
    return (Outcome(evolve(s, joined=node.voted is not None, **changes), sends),)


@frozen
class Driven(spec.Zen):
    rules = ElasticsearchZen2()

    def bootstrap(self, s):
        return theirs(s, self.rules.with_initial_config(ours(s), s.first))

    def start_join(self, s):
        found = ()
        for term in range(self.terms + 1):
            for master in self.processes():
                node, vote = (
                    self.rules.enter_term(ours(s), term, master),
                    spec.Join(term, s.accepted),
                )
                found += theirs(
                    s, node, [Send(master, vote)], published=0, published_config=s.config
                )
        return found

    def join(self, s, msg, src):
        node = self.rules.count_vote(ours(s), Join(src, msg.term, msg.accepted))
        wins = node and node.won and not s.won
        return theirs(s, node, published=s.accepted[1] if wins else s.published)

    def client_request(self, s):
        found = ()
        for version in range(s.published + 1, self.versions + 1):
            for config in self.configs():
                node = self.rules.propose(ours(s), ClusterState(s.term, version, config))
                sends = to(
                    self.processes(), spec.Publish((s.term, version), 0, config, s.committed)
                )
                found += theirs(s, node, sends, published=version, published_config=config)
        return found

    def publish(self, s, msg, src):
        node = self.rules.accept(ours(s), ClusterState(*msg.at, msg.config, msg.committed))
        return theirs(s, node, [Send(src, spec.Accepted(msg.at))])

    def accepted(self, s, msg, src):
        node = self.rules.count_ack(ours(s), src, msg.at)
        commits = node and self.rules.publish_quorum(node)
        return theirs(s, node, to(self.processes(), spec.Commit(msg.at)) if commits else ())

    def commit(self, s, msg, src):
        return theirs(s, self.rules.mark_committed(ours(s), msg.at))


@frozen
class Faulty(Driven):
    rules = bugs.ElectsStaleCandidate()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("scope", "states"),
    [
        ({"terms": 1, "versions": 1, "any_config": True}, 3_511),
        pytest.param({"terms": 1, "any_config": True}, 22_375, marks=pytest.mark.release),
        pytest.param({}, 176_577, marks=pytest.mark.release),
    ],
)
def test_the_rules_give_the_states_and_invariants_of_the_specification(scope, states):
    report = check(Driven(**scope), reduce=False)
    assert (str(report.verdict), report.distinct) == ("holds", states)


@pytest.mark.release
def test_the_comparison_detects_a_faulty_rule():
    assert check(Faulty(), reduce=False).distinct != 176_577
