"""Progress is required only while a majority works, and that excuse hides no other violation."""

import shlex
from itertools import product

import pytest

from splitbrain import at_rest, ids
from splitbrain.loading.registry import find
from splitbrain.loading.transfer import MARK
from splitbrain.semantics.property_forms.excuses import with_majority
from splitbrain.spec.claims.majority import Quorum
from splitbrain.spec.properties import Situation

MODEL = """
from attrs import evolve, frozen
from splitbrain import (
    Id, Outcome, Protocol, Restart, at_rest, eventually, eventually_always, ids, infinitely_often,
    recoverable, timeout, upon,
)

@frozen
class Node:
    id: Id
    serves: bool = False
    is_stuck: bool = False

def shipped(decorator):
    return lambda goal: evolve(decorator(holds="with-majority")(goal), is_shipped=True)

@{kind}
def two_serve(nodes):
    return sum(node.serves for node in nodes) >= 2

@frozen
class Service(Protocol[Node]):
    nodes: int = {nodes}
    clients: int = 0
    sticks: bool = False
    properties = (two_serve,)

    def processes(self):
        return (*ids("n", self.nodes), *ids("c", self.clients))

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not (s.serves or s.is_stuck))
    def start(self, s):
        return Outcome(evolve(s, serves=True))

    @upon(Restart)
    def restart(self, s):
        return Outcome(evolve(s, is_stuck=self.sticks))
"""
KINDS = ("at_rest", "recoverable", "eventually", "infinitely_often", "eventually_always")
#: Of two nodes, the restarted one leaves no majority for a while.
RESTART = ("--nodes", 2, "--crashes", 1, "--restarts", 1)
DEEP = ("--deep", "--nodes", 2, "--partitions", 0, "--pauses", 0, "--workers", 1)


def write(folder, kind="at_rest", nodes=3):
    path = folder / "service.py"
    path.write_text(MODEL.format(kind=kind, nodes=nodes))
    return path


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("kind", KINDS)
def test_the_majority_assumption_excludes_only_a_lasting_loss(tmp_path, command, kind, engine):
    check = ("check", write(tmp_path, kind), *RESTART, "--engine", engine, "--property")
    assert command.json(*check, "two_serve")["verdict"] == "violated"
    assert command.json(*check, "two_serve_with_majority")["verdict"] == "holds"
    stuck = command.json(*check, "two_serve_with_majority", "--set", "sticks=true")
    assert stuck["verdict"] == "violated"


@pytest.mark.release
@pytest.mark.parametrize("kind", ["at_rest", "eventually"])
def test_a_deep_check_finds_a_bug_behind_a_state_without_a_majority(tmp_path, command, kind):
    model = write(tmp_path, f"shipped({kind})")
    trace = tmp_path / "run.trace"
    result = command.json("check", model, *DEEP, "--set", "sticks=true", "--out", trace)
    [finding] = result["findings"]
    assert finding["summary"] == "two_serve fails with a crash and a restart"
    assert "--property two_serve_with_majority" in finding["command"]
    assert command.json(*shlex.split(finding["command"])[1:])["verdict"] == "violated"
    assert command("replay", trace, "--model", model) == 0


@pytest.mark.release
def test_a_deep_check_passes_a_model_that_fails_only_without_a_majority(tmp_path, command):
    assert command("check", write(tmp_path, "shipped(at_rest)"), *DEEP) == 0
    assert "required only with a majority of n1, n2 up and connected: two_serve" in command.out


@pytest.mark.release
def test_a_model_of_a_pair_must_survive_the_loss_of_either(tmp_path, command):
    result = command.json("check", write(tmp_path, nodes=2), *DEEP)
    assert result["findings"][0]["summary"] == "two_serve fails with a crash"


def test_a_deep_check_refuses_the_with_majority_form(tmp_path, command):
    assert command("check", write(tmp_path), *DEEP, "--property", "two_serve_with_majority") == 2
    assert "name two_serve" in command.err


def test_the_most_numerous_role_must_be_connected_both_ways(tmp_path):
    quorum = Quorum.of(find(str(write(tmp_path))).build({"clients": 2}))
    n1, n2, n3 = ids("n", 3)
    assert not quorum.is_lost(Situation(down=frozenset({n1, *ids("c", 2)})))
    assert quorum.is_lost(Situation(down=frozenset({n1}), paused=frozenset({n2})))
    assert quorum.is_lost(Situation(down=frozenset({n1}), cut=frozenset({(n2, n3)})))


def test_each_of_two_equally_numerous_roles_needs_its_majority(tmp_path):
    quorum = Quorum.of(find(str(write(tmp_path))).build({"clients": 3}))
    assert quorum.is_lost(Situation(down=frozenset(ids("n", 2))))
    assert quorum.is_lost(Situation(down=frozenset(ids("c", 2))))
    assert not quorum.is_lost(Situation(down=frozenset({*ids("n", 1), *ids("c", 1)})))


def test_the_crash_of_a_role_with_one_member_is_no_loss_of_quorum(tmp_path):
    quorum = Quorum.of(find(str(write(tmp_path))).build({"nodes": 1, "clients": 1}))
    assert not quorum.is_lost(Situation(down=frozenset(ids("n", 1))))
    assert not quorum.is_lost(Situation(down=frozenset(ids("c", 1))))
    assert quorum.is_lost(Situation(down=frozenset({*ids("n", 1), *ids("c", 1)})))


@pytest.mark.parametrize("kind", ["at_rest", "recoverable"])
def test_the_order_of_sets_is_verified_as_for_the_strict_form(tmp_path, command, kind, monkeypatch):
    monkeypatch.delenv(MARK, raising=False)
    model = write(tmp_path, kind)
    assert command("check", model, *RESTART, "--property", "two_serve_with_majority") == 0
    assert "hash seeds" not in command.out


def test_an_even_split_suspends_only_a_property_that_needs_somebody(tmp_path):
    @at_rest()
    def somebody_leads(leads):
        return any(leads)

    @at_rest()
    def at_most_one_leads(leads):
        return sum(leads) <= 1

    @at_rest()
    def first_leads(leads):
        return leads[0]

    protocol = find(str(write(tmp_path))).build({"nodes": 4})
    nodes = ids("n", 4)
    split = Situation(cut=frozenset(product(nodes[:2], nodes[2:])))
    nobody = (False, False, False, False)
    assert with_majority(somebody_leads, protocol).function(nobody, split)
    assert not with_majority(at_most_one_leads, protocol).function((True, False) * 2, split)
    assert with_majority(first_leads, protocol).function(nobody, split)
