"""The selections of the shipped models change no step, and hide nothing from a subclass."""

import pytest
from attrs import frozen

from splitbrain import check
from splitbrain.migrations.checkpoints import ReleasedCode
from splitbrain.models.consul.model import Consul
from splitbrain.models.consul_reads.model import ConsulReads
from splitbrain.models.kafka.model import Kafka
from splitbrain.models.kafka_failover.model import KafkaFailover
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.spec.protocol import handlers

RESTART = {"crashes": 1, "restarts": 1}
#: The digests that checkpoints of version 0.3.0 store.
RELEASED = {
    "kafka.model": "fd7ac8fdf42f5f06c88f05a33bfe5067b30fa487fdaad293446697304f1442ac",
    "kafka_failover.model": "3d88ebdfe3d7168914502b987243507e314fd104f6c14fc68d7aa06fe16ea491",
    "consul.model": "77d99c4a591d4c75751035795166b9036b88d2b4fe4233e9b7e98647064ff9df",
    "consul.server": "21538051e5b6281443cf126b8541b4ac39dd30a821e4b59cd0dccc65b806fdb4",
    "consul_reads.model": "60e521a229781b2f0ad63c3d14523756eea7e29a130abd010d9732686dcc0a84",
}


@pytest.mark.release
@pytest.mark.parametrize("states", [2_000, pytest.param(30_000, marks=pytest.mark.soak)])
@pytest.mark.parametrize(
    ("model", "faults"),
    [
        (Kafka(), {"requests": 2}),
        (Kafka(nodes=2, version="0.8"), {"requests": 2, **RESTART}),
        (Kafka(version="2.0", unclean_leader_election_enable=True), {}),
        (Kafka(eligible_leader_replicas_version=1, epochs=1), RESTART),
        (KafkaFailover(), {"cuts": ("intersecting",), **RESTART}),
        (Consul(nodes=4), {}),
        (Consul(terms=5), {"requests": 0, "partitions": 1}),
        (Consul(pre_vote=False, read_replicas=1), {}),
        (Consul(established=0, bootstrap_expect="2"), {"lost_disks": 1}),
        (ConsulReads(), {}),
    ],
)
def test_whole_replies_give_the_same_effects(monkeypatch, model, faults, states):
    poll, compared = ModelCache.poll, []

    def compare(cache, handler, local, replies):
        effects = poll(cache, handler, local, replies)
        if handler.select:
            whole = cache.call_of(handler).compute(local, replies)
            assert [(e, e.note) for e in effects] == [(e, e.note) for e in whole]
            compared.extend(effects)
        return effects

    monkeypatch.setattr(ModelCache, "poll", compare)
    # The kernels of the table engine select first, so only this engine has the whole replies.
    check(model, max_states=states, go_on=True, engine="reference", **faults)
    assert compared


@pytest.mark.parametrize("model", [Kafka, KafkaFailover, Consul, ConsulReads])
def test_a_subclass_receives_whole_replies(model):
    assert any(handler.select for handler in handlers(model))
    assert not any(handler.select for handler in handlers(frozen(type("Child", (model,), {}))))


def test_the_selections_outdated_no_checkpoint():
    """If this fails after an edit of a model's code, see "Edit a model" in CONTRIBUTING.md."""
    stored = {f"splitbrain:splitbrain.models.{name}": [text] for name, text in RELEASED.items()}
    assert ReleasedCode(Kafka, {}).find_change(stored) is None
