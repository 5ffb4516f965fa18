"""A subclass of any shipped model can add fields to the local state, and changes nothing else."""

from functools import cache
from random import Random

import attrs
import pytest

from splitbrain import Cluster, Outcome, Protocol, durable, timeout
from splitbrain.catalogue import catalogue
from splitbrain.errors import ModelError
from splitbrain.loading import registry
from splitbrain.models.raft_election.model import RaftElection, Server
from splitbrain.proofs import RefusedError
from splitbrain.proofs.trusted.encoding import encode
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.epochs import Epoch
from tests.tiers.markers import marked

MODELS = {model.name: model for model in registry.installed()}
FAULTS = {"crashes": 2, "restarts": 2, "lost_disks": 1, "failed_disks": 1}
STEPS = 40


@cache
def subclass_of(base):
    """The fields have no defaults, so their values can only come from the initial state."""

    @attrs.frozen
    class Extended(base):
        on_disk: str = durable(kw_only=True)
        in_memory: str = attrs.field(kw_only=True)

    return Extended


def values_of(state, cls):
    return {field.alias: getattr(state, field.name) for field in attrs.fields(cls) if field.init}


def extend(state):
    if isinstance(state, tuple):
        return tuple(map(extend, state))
    if hasattr(state, "on_disk"):
        return state
    cls = type(state)
    return subclass_of(cls)(**values_of(state, cls), on_disk="initial", in_memory="initial")


def strip(local):
    state = memory(local)
    if not hasattr(state, "on_disk"):
        return state
    base = type(state).__base__
    return base(**values_of(state, base))


def with_added_fields(protocol):
    base = type(protocol)

    def initial(self, id):
        return extend(base.initial(self, id))

    def clusters(self):
        return [Cluster(map(extend, each.states), each.messages) for each in base.clusters(self)]

    methods = {"initial": initial}
    if base.clusters is not Protocol.clusters:
        methods["clusters"] = clusters
    return attrs.frozen(type(base.__name__, (base,), methods))(**values_of(protocol, base))


def steps_of(system, state):
    """The next states, by all that they and their steps have apart from the added fields."""
    return {
        (action.kind, action.name, *map(strip, after.locals), after.flight, after.world): after
        for action, after in system.successors(state)
    }


def compare_walks(protocol, environment, walks):
    plain = System(protocol, environment)
    other = System(with_added_fields(protocol), environment)
    starts = list(zip(plain.initial_states(), other.initial_states(), strict=True))
    random = Random(0)
    for _ in range(walks):
        plain_state, other_state = random.choice(starts)
        for _ in range(STEPS):
            expected = steps_of(plain, plain_state)
            found = steps_of(other, other_state)
            assert found.keys() == expected.keys()
            if not expected:
                break
            # Choosing the event first keeps the many cuts and deliveries from hiding rare events.
            event = random.choice(sorted({step[:2] for step in expected}))
            step = random.choice([step for step in expected if step[:2] == event])
            plain_state = expected[step]
            other_state = found[step]


def plans_of(model):
    for row in catalogue.read(model).rows:
        if isinstance(row, catalogue.Bug):
            yield catalogue.plan_of_bug(model, row)
        else:
            yield catalogue.plan_of_scope(model, row)


@pytest.mark.release
@pytest.mark.parametrize(
    "name", marked(MODELS, ci=["consul", "kubernetes-lease", "non-blocking-commit"])
)
def test_a_subclass_takes_the_same_steps_under_faults(name):
    plan = next(plans_of(MODELS[name]))
    budget = attrs.evolve(plan.environment.budget, **FAULTS)
    compare_walks(plan.protocol, attrs.evolve(plan.environment, budget=budget), walks=2)


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        MODELS,
        ci=["bully"],
        release=[
            "bully-election",
            "elasticsearch",
            "eureka-cluster",
            "mongodb",
            "paxos",
            "redis-cluster",
        ],
    ),
)
def test_a_subclass_takes_the_same_steps_in_each_catalogue_row(name):
    for plan in plans_of(MODELS[name]):
        compare_walks(plan.protocol, plan.environment, walks=5)


# Of these, Raft has no handler for a lost disk, and MongoDB's builds a new state.
@pytest.mark.parametrize("name", ["raft", "mongodb"])
@pytest.mark.parametrize(("fault", "on_disk"), [("crash", "changed"), ("disk-lost", "initial")])
def test_a_fault_resets_added_fields_to_their_initial_values(name, fault, on_disk):
    protocol = with_added_fields(MODELS[name].protocol())
    system = System(protocol, protocol.world())
    first = next(system.initial_states()).locals[0]
    changed = attrs.evolve(first, on_disk="changed", in_memory="changed")
    (effect,) = system.model_cache.harmed(fault, system.model_cache.value(changed))
    assert (effect.local.on_disk, effect.local.in_memory) == (on_disk, "initial")


def test_a_rule_that_resets_the_state_keeps_added_fields():
    paxos = with_added_fields(MODELS["paxos"].protocol())
    (proposer, *_) = [s for s in map(paxos.initial, paxos.processes()) if hasattr(s, "preparing")]
    outcome = paxos.begin_ballot(attrs.evolve(proposer, in_memory="changed"))
    assert outcome.state.in_memory == "changed"


@attrs.frozen
class Racked(Server):
    rack: int = durable(0)


@attrs.frozen
class RackedElection(RaftElection):
    def initial(self, id):
        return Racked(id, Epoch())


@attrs.frozen
class DropsTheRack(RackedElection):
    @timeout()
    def forget(self, s):
        return Outcome(Server(s.id, s.term))


def test_a_handler_that_drops_added_fields_is_an_error():
    model = DropsTheRack()
    system = System(model, model.world())
    with pytest.raises(ModelError, match="turned the state of n1"):
        system.successors(next(system.initial_states()))


def test_a_proof_does_not_omit_the_crashes_of_a_subclass():
    model = RackedElection()
    with pytest.raises(RefusedError, match="boot returns a Server"):
        encode(model, model.properties[0], write_back=False, interrupt=lambda: None)
