"""Faults that belong to roles and links: "only clients pause", "the store never crashes"."""

from collections import Counter
from typing import Any

import pytest

from splitbrain import Budget, Environment, Id
from splitbrain.errors import ModelError
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.system import System
from tests.support.cli_samples import Command
from tests.support.desk import C1, C2, S1, Desk
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import after, enabled, reached


def faults(**budget: Any) -> set[str]:
    """All faults that may happen, with the process to which they do."""
    system = System(Desk(by=""), Environment(budget=Budget(**budget)))
    return {event for state in reached(system) for event in enabled(system, state)}


def test_a_fault_befalls_the_roles_that_are_named() -> None:
    assert faults(crashes={"server": 1}) == {"crash server1"}
    assert faults(pauses={"client": 1}) == {
        "pause client1", "pause client2", "resume client1", "resume client2",
    }  # fmt: skip
    assert faults(crashes=1, restarts={"server": 1}) == {
        "crash client1", "crash client2", "crash server1", "restart server1",
    }  # fmt: skip


def test_each_role_has_a_budget_of_its_own() -> None:
    system = System(Desk(by=""), Environment(budget=Budget(crashes={"server": 1, "client": 1})))
    state = after(system, "crash client1")
    assert enabled(system, state) == ["crash server1"]
    assert len(reached(system)) == 1 + 3 + 2


def test_a_process_may_have_a_budget_of_its_own() -> None:
    assert faults(crashes={C1: 1, "server1": 1}, restarts={"client": 1}) == {
        "crash client1", "crash server1", "restart client1",
    }  # fmt: skip
    assert faults(crashes={"client": 1}, restarts="client2=1", lost_disks="client2=1") >= {
        "crash client1", "restart client2",
    }  # fmt: skip
    system = System(Desk(by=""), Environment(budget=Budget(crashes="client=1,client1=1")))
    assert enabled(system, after(system, "crash client1")) == ["crash client2"]


def test_symmetry_keeps_named_processes_apart() -> None:
    system = System(Desk(nodes=3), Environment(budget=Budget(crashes="client1=1")))
    key = Symmetry(system).key
    first, second, third = (key(after(system, f"ask client{i}")) for i in (1, 2, 3))
    assert first != second == third


@pytest.mark.ci
def test_a_trace_with_process_budgets_replays(command: Command, tmp_path: Any) -> None:
    scope = ("--nodes", 2, "--crashes", "tm=1,rm1=1", "--restarts", "rm1=1", "--all-properties")
    trace = tmp_path / "run.json"
    assert command("check", "two-phase-commit", *scope, "--out", trace) == 12
    command("replay", trace)
    assert not command.err and "crash" in command.out
    assert command("check", "two-phase-commit", "--crashes", "rm1=1", "--restarts", "rm2=1") == 2


def cuts(link: Any, nodes: int = 2, shapes: tuple[Any, ...] = ("symmetric",)) -> list[Any]:
    budget = Budget(partitions={link: 1})
    system = System(Desk(nodes=nodes, by=""), Environment(cuts=shapes, budget=budget))
    (start,) = system.initial_states()
    return [action.pairs for action, _ in system.successors(start)]


def both(a: Id, b: Id) -> set[tuple[Id, Id]]:
    return {(a, b), (b, a)}


@pytest.mark.parametrize("link", [("server", "client"), ("client", "server"), "client-server"])
def test_only_the_link_is_cut(link: Any) -> None:
    """One client is cut off from the server, or the other, or both; clients reach each other."""
    assert [set(pairs) for pairs in cuts(link)] == [
        both(C1, S1), both(C2, S1), both(C1, S1) | both(C2, S1),
    ]  # fmt: skip
    assert [set(pairs) for pairs in cuts("client-client")] == [both(C1, C2)]
    one_way = cuts(link, nodes=1, shapes=("one-way",))
    assert sorted(one_way) == [((C1, S1),), ((S1, C1),)]


def test_a_message_to_a_node_that_never_restarts_is_discarded() -> None:
    budget = Budget(crashes={"server": 1, "client": 1}, restarts={"client": 1})
    system = System(Desk(), Environment(budget=budget))
    assert len(after(system, "ask client1").flight) == 1
    assert after(system, "ask client1", "crash server1").flight == ()
    assert len(after(system, "ask client1", "Ask server1", "crash client1").flight) == 1


@pytest.mark.release
@pytest.mark.parametrize(
    "budget",
    [
        {"crashes": {"server": 1, "client": 1}, "restarts": {"client": 1}},
        {"crashes": "client1=1,server1=1", "restarts": "client1=1", "lost_disks": "client1=1"},
        {"pauses": {"client": 1}, "partitions": {"client-server": 1}, "crashes": 1},
        {"partitions": {"client-server": 1, "client-client": 1}},
    ],
)
@pytest.mark.parametrize("symmetry", [False, True])
def test_both_engines_agree(budget: Any, symmetry: bool) -> None:
    world = Environment(budget=Budget(**budget))
    assert_agreement(Question(Desk(), world, (), symmetry=symmetry, until="explored"))


def test_invalid_shares_are_refused() -> None:
    def refused(words: str, **budget: Any) -> None:
        with pytest.raises(ModelError, match=words):
            System(Desk(), Environment(budget=Budget(**budget)))

    refused(
        "crashes: unknown .* 'servr' .did you mean .server.*: .* client, server",
        crashes={"servr": 1},
    )
    refused("choose from client-client, server-client", partitions={("server", "store"): 1})
    refused("names a link twice", partitions={"client-server": 1, "server-client": 1})
    refused("or one for each role, as in client=1", crashes={"server": -1})
    refused("drops: .* is not a non-negative integer", drops={"server": 1})


@pytest.mark.release
def test_the_command_line_takes_them(command: Command) -> None:
    model = "two-phase-commit"
    found = command.json("check", model, "--nodes", 2, "--crashes", "tm=1", "--restarts", "tm=1")
    assert found["scope"]["crashes"] == "tm=1"
    assert command("check", model, "--nodes", 1, "--crashes", "tm=1", "--restarts", "tm=1") == 0
    assert "1 crash of tm" in command.out
    assert command("check", model, "--crashes", "rn=1") == 2
    assert "unknown role, node or link 'rn' (did you mean" in command.err
    assert command("check", model, "--crashes", "often") == 2


@pytest.mark.ci
def test_budgets_are_spent_in_every_order() -> None:
    """Three processes; each role may fall once: one, or one of each."""
    system = System(Desk(by=""), Environment(budget=Budget(crashes={"server": 1, "client": 1})))
    fallen = Counter(len(state.world.down) for state in reached(system))
    assert fallen == {0: 1, 1: 3, 2: 2}
