"""Disks that are lost, damaged, or take nothing more."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import DiskDamaged, DiskFailed, DiskLost, Id, Outcome, Outcomes, Send, upon
from splitbrain.errors import CallError
from splitbrain.semantics.storage import Unflushed
from splitbrain.semantics.system import System
from tests.support.cli_samples import Command
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import (
    N1,
    Counting,
    Note,
    Ticker,
    after,
    enabled,
    reached,
    size,
    triangle,
    world,
)  # fmt: skip

LOST = {"crashes": 1, "restarts": 1, "lost_disks": 1}
DAMAGED = {"crashes": 1, "restarts": 1, "damaged_disks": 1}


@frozen
class Torn(Ticker):
    """The last count may be torn off, or be another one."""

    on_disk: bool = True

    @upon(DiskDamaged)
    def tear(self, s: Counting) -> Outcomes:
        return (Outcome(evolve(s, kept=max(s.kept - 1, 0))), Outcome(evolve(s, kept=7)))


@frozen
class Careless(Ticker):
    """Goes on although nothing reaches the disk."""

    on_disk: bool = True

    @upon(DiskFailed)
    def go_on(self, s: Counting) -> Outcomes:
        return Outcome(s)


@pytest.mark.parametrize("m", [1, 4])
def test_a_disk_is_lost_while_its_process_is_down(m: int) -> None:
    """Up, down, up again, and up again with an empty disk: m + 1 counts each; and down with an empty
    disk, which one that was empty already does not become. Ticks in three lives."""
    ticks, falls, returns, losses = 3 * m, m + 1, m + 2, m
    assert size(Ticker(most=m, on_disk=True), world(**LOST)) == (
        4 * (m + 1) + 1, ticks + falls + returns + losses,
    )  # fmt: skip


def test_a_node_that_never_restarts_loses_no_disk() -> None:
    system = System(Ticker(on_disk=True), world(crashes=1, lost_disks=1))
    assert enabled(system, after(system, "tick n1", "crash n1")) == []


def test_the_model_decides_which_data_survive() -> None:
    system = System(Torn(), world(**DAMAGED))
    down = after(system, "tick n1", "tick n1", "crash n1")
    left = [s.locals[0].kept for a, s in system.successors(down) if a.name == "disk-damaged"]
    assert sorted(left) == [1, 7]

    @frozen
    class Copied(Ticker):
        """A node that loses its disk has a backup of the first count."""

        on_disk: bool = True

        @upon(DiskLost)
        def copy(self, s: Counting) -> Outcomes:
            return Outcome(evolve(s, kept=min(s.kept, 1)))

    system = System(Copied(), world(**LOST))
    assert after(system, "tick n1", "tick n1", "crash n1", "disk-lost n1").locals[0].kept == 1


@pytest.mark.parametrize("m", [1, 4])
def test_a_node_that_cannot_write_stops(m: int) -> None:
    crashing = size(Ticker(most=m, on_disk=True), world(crashes=1))
    assert size(Ticker(most=m, on_disk=True), world(failed_disks=1)) == crashing


@pytest.mark.parametrize("m", [1, 4])
def test_a_node_that_continues_without_a_disk_loses_its_writes_in_a_crash(m: int) -> None:
    """As it should be; stuck at c and counting to k, c <= k <= m; down after either."""
    states, _ = size(Careless(most=m), world(crashes=1, failed_disks=1))
    assert states == (m + 1) + triangle(m) + 2 * (m + 1)
    system = System(Careless(), world(crashes=1, restarts=1, failed_disks=1))
    counting = after(system, "tick n1", "disk-failed n1", "tick n1", "tick n1")
    stuck = Unflushed(Counting(N1, kept=3), Counting(N1, kept=1), stuck=True)
    assert counting.locals == (stuck,)
    assert after(system, "tick n1", "disk-failed n1", "tick n1", "crash n1").locals[0].kept == 1


def test_no_flush_helps_a_disk_that_fails() -> None:
    system = System(Careless(), world(storage="write-back", crashes=1, failed_disks=1))
    stuck = [s for s in reached(system) if getattr(s.locals[0], "stuck", False)]
    assert stuck
    assert not any("flush n1" in enabled(system, state) for state in stuck)


@pytest.mark.ci
@pytest.mark.parametrize("storage", ["write-through", "write-back"])
@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize(
    ("protocol", "budget"),
    [
        (Ticker(nodes=2, most=2, on_disk=True), LOST),
        (Torn(nodes=2, most=2), DAMAGED),
        (Careless(nodes=2, most=2), {"crashes": 1, "restarts": 1, "failed_disks": 1}),
        (Ticker(nodes=2, most=2, on_disk=True), {"failed_disks": 2, "restarts": 1}),
    ],
    ids=["lost", "damaged", "goes on", "stops"],
)
def test_both_engines_agree(protocol: Any, budget: Any, storage: Any, symmetry: bool) -> None:
    if symmetry:

        @frozen
        class Alike(type(protocol)):  # type: ignore[misc]
            def symmetric(self) -> tuple[tuple[Id, ...], ...]:
                return (self.processes(),)

        protocol = Alike(nodes=2, most=2, on_disk=True)
    environment = world(storage=storage, **budget)
    assert_agreement(Question(protocol, environment, (), symmetry=symmetry, until="explored"))


def test_a_crashed_node_sends_nothing() -> None:
    @frozen
    class Loud(Ticker):
        @upon(DiskLost)
        def cry(self, s: Counting) -> Outcomes:
            return Outcome(s, [Send(N1, Note(1))])

    system = System(Loud(), world(**LOST))
    with pytest.raises(CallError, match=r"Loud.cry sends a message, but the node is down"):
        after(system, "crash n1", "disk-lost n1")


def test_a_budget_without_an_effect_is_reported(command: Command, ring: str) -> None:
    assert command("check", ring, "--lost-disks", 1) == 2
    assert "lost_disks: 1 has no effect: it needs a crash and a restart" in command.err
    assert command("check", ring, "--crashes", 1, "--restarts", 1, "--damaged-disks", 1) == 2
    assert "the model has no handler of DiskDamaged" in command.err
