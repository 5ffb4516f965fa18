"""Every model that elects a leader in terms can be asked whether a working leader is deposed."""

import pytest

from splitbrain import check
from splitbrain.loading.registry import installed
from splitbrain.models.bully.model import Bully
from splitbrain.models.bully_election.model import BullyElection
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.models.multi_paxos.model import MultiPaxos
from splitbrain.models.raft_election.model import RaftElection
from splitbrain.models.zab.model import Zab
from splitbrain.properties.election import a_working_leader_is_not_deposed
from splitbrain.properties.views.leaders import LeaderView

#: The models whose view can show a leader and a term, but which do not offer the property.
EXCEPTIONS = {
    "elasticsearch": "Zen has no terms, so it offers a_working_leader_stays",
    "kafka": "it checks replication under arbitrary elections; kafka-failover offers it",
    "mongodb-pv0-election": "it has no terms; mongodb-pv0 offers it",
    "raft-membership": "released checkpoints are tied to its text; etcd-membership offers it",
    "rocketmq": "the roles are fixed, and nothing is elected",
}
NAME = a_working_leader_is_not_deposed.name
CUT = {"partitions": 1, "cuts": ("intersecting",), "crashes": 0, "restarts": 0, "requests": 0}


def shows_leader(protocol):
    cluster = next(iter(protocol.clusters()), None)
    states = cluster.states if cluster else map(protocol.initial, protocol.processes())
    views = (protocol.view(s[0] if isinstance(s, tuple) else s) for s in states)
    return any(isinstance(view, LeaderView) for view in views)


def names(properties):
    return {prop.name for prop in properties}


def test_every_election_model_offers_the_property():
    protocols = {model.name: model.build({}) for model in installed()}
    electing = {name: protocol for name, protocol in protocols.items() if shows_leader(protocol)}
    lacking = {n for n, p in electing.items() if NAME not in names(p.properties)}
    assert lacking == EXCEPTIONS.keys()


@pytest.mark.parametrize(
    ("model", "faults", "verdict"),
    [
        (RaftElection(flapping=True), CUT, "violated"),
        (RaftElection(flapping=True, pre_vote=True), CUT, "holds"),
        (BullyElection(demote=False), {}, "violated"),
        (Bully(confirm="off", votes="off"), CUT, "violated"),
        (Bully(), CUT, "holds"),
        (MultiPaxos(), CUT, "violated"),
        (ElasticsearchZen2(established=1), CUT, "holds"),
        (Zab(), {"requests": 0}, "holds"),
    ],
)
def test_the_view_supports_it(model, faults, verdict):
    report = check(model, properties=(NAME,), **faults)
    assert str(report.verdict) == verdict
