"""Dataclasses and mappings are exact values everywhere, or are refused with the cause."""

import pickle
from dataclasses import InitVar, field, make_dataclass, replace
from functools import cached_property

import attrs
import pytest

from splitbrain import Epoch, FrozenDict, Outcome, check, durable, ids
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.runs.logs.event_log import matches
from splitbrain.semantics.calls.view_reads import follows_from_fields
from splitbrain.semantics.shifting import Shifts
from splitbrain.spec.stored_values import stored_value
from splitbrain.spec.values import Interned, held, is_record, order_key, rename, same, wiped
from tests.support import gossip
from tests.support.gossip import Gossip, Hello, Peer, truthful

N1, N2 = ids("n", 2)


def test_a_mapping_forgets_the_order_of_insertion():
    first = FrozenDict({N2: 0})
    first |= {N1: 1}
    second = pickle.loads(pickle.dumps(FrozenDict({N1: 1}).set(N2, 0)))
    assert list(first) == list(second) == [N1, N2]
    intern = Interned()
    assert intern(first) is intern(second)


@pytest.mark.parametrize("other", [FrozenDict({True: 1}), FrozenDict({1: True}), ((1, 1),)])
def test_a_mapping_keeps_the_classes_of_its_parts(other):
    mapping = FrozenDict({1: 1})
    intern = Interned()
    assert intern(mapping) is not intern(other)
    assert not same(mapping, other)
    assert order_key(mapping) != order_key(other)


def test_an_update_in_place_is_not_ignored():
    with pytest.raises(TypeError, match="cannot change"):
        FrozenDict().update({1: 2})


def test_renaming_and_shifting_reach_keys_and_values():
    assert same(rename(FrozenDict({N1: Hello(N1)}), {N1: N2}), FrozenDict({N2: Hello(N2)}))
    shifted = Shifts(Interned()).shifted(FrozenDict({Epoch(): Hello(Epoch())}), 1)
    assert same(shifted, FrozenDict({Epoch(1): Hello(Epoch(1))}))


def test_a_crash_keeps_the_durable_fields():
    peer = Interned()(Peer(N1, FrozenDict({N2: Hello(N2)}), spoke=True))
    assert wiped(peer, Peer(N1)) == Peer(N1, spoke=True)


def test_a_subclass_has_its_own_fields_before_any_state_contains_it():
    assert is_record(Hello)
    loud = make_dataclass("Loud", [("volume", int, 0)], bases=(Hello,), frozen=True)
    assert attrs.evolve(loud(N1, 3), origin=N2) == loud(N2, 3)


@pytest.mark.parametrize("name", ["origin", "undeclared"])
def test_a_mutation_inside_a_mapping_is_noticed(name):
    ((hello, get, content),) = held(FrozenDict(a=Hello(N1)))
    object.__setattr__(hello, name, N2)
    assert get(hello) != content


def test_a_parameter_is_stored_alike_before_and_after_a_search():
    value = (make_dataclass("Setting", ["x"], frozen=True)(1),)
    assert stored_value(value) == stored_value(Interned()(value)) == "(Setting(x=1),)"


def test_a_log_describes_a_whole_mapping():
    heard = FrozenDict({N1: Hello(N1)})
    assert matches(heard, {"n1": {"origin": "n1"}})
    assert not matches(heard, {"n1": {"origin": "n2"}})
    assert not matches(heard, {})


def setting(name):
    return {"__post_init__": lambda self: object.__setattr__(self, name, self.x + 1)}


@pytest.mark.parametrize(
    ("fields", "options", "message"),
    [
        ([], {"frozen": False}, "Odd is mutable"),
        ([], {"eq": False}, "remove eq=False"),
        ([], {"bases": (list,)}, "constructor of its own"),
        ([], {"bases": (LeaderView,)}, "extends an attrs class"),
        ([], {"bases": (type("Slot", (), {"__slots__": ["y"]}),)}, "Odd.y is a slot"),
        ([], {"namespace": {"__init__": lambda self: None}}, "constructor of its own"),
        ([], {"namespace": {"y": cached_property(len)}}, "Odd.y is stored outside"),
        ([], {"namespace": setting("y")}, "Odd.y is stored outside"),
        ([], {"namespace": setting("x")}, "changes x in every copy"),
        ([("y", int, field(default=0, init=False))], {}, "Odd.y has init=False"),
        ([("y", InitVar[int], 0)], {}, "Odd.y is an InitVar"),
        ([("y", int, durable(0))], {}, "Odd.y uses durable.*DURABLE"),
        ([("y", list, field(default_factory=list))], {}, "Odd.y holds a list: use a tuple"),
    ],
)
def test_an_inexact_dataclass_is_refused(fields, options, message):
    cls = make_dataclass("Odd", [("x", int, 0), *fields], **{"frozen": True, **options})
    with pytest.raises(ModelError, match=message):
        Interned()(cls())


def test_a_subclass_of_the_mapping_is_refused():
    with pytest.raises(ModelError, match=r"use splitbrain\.FrozenDict"):
        Interned()(type("Own", (FrozenDict,), {})())


@pytest.mark.ci
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_symmetry_counts_the_orbits(engine):
    plain = check(Gossip(), properties=[truthful], engine=engine)
    reduced = check(Gossip(), properties=[truthful], engine=engine, symmetry=True)
    reduced.assert_holds()
    assert plain.report.exploration.counts.distinct == 5**3
    # By Burnside's lemma: a swap fixes 15 states, and a rotation 5.
    assert reduced.report.exploration.counts.distinct == (125 + 3 * 15 + 2 * 5) // 6


def test_symmetry_refuses_a_model_that_uses_the_order_of_keys():
    @attrs.frozen
    class KeepsFirst(Gossip):
        def hear(self, s, msg, src):
            first = next(iter((s.heard | {src: msg}).items()))
            return Outcome(replace(s, heard=FrozenDict([first])))

    with pytest.raises(UnsoundError, match="does not commute"):
        check(KeepsFirst(), properties=[truthful], symmetry=True)


def test_a_default_does_not_stand_in_for_a_withheld_field():
    assert is_record(Peer)
    stripped = object.__new__(Peer)
    assert not follows_from_fields(stripped, "spoke")
    assert not hasattr(stripped, "spoke")
    assert Peer.spoke is False


@pytest.mark.ci
@pytest.mark.parametrize("name", ["run.trace", "run.itf.json"])
def test_a_counterexample_replays(command, tmp_path, name):
    assert command("check", gossip.__file__, "--out", tmp_path / name) == 12
    assert command("replay", tmp_path / name, "--model", gossip.__file__) == 0
    assert "Hello(origin n" in command.out
