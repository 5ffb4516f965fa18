"""A run also begins late in a second if the code rounds its timestamps."""

import math
import time

import pytest
from attrs import evolve

from splitbrain.checks.grades import Grade
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.subject import subject_of
from splitbrain.stores import Plain
from tests.locks.support import program, violations


class Row:
    """An expiry that the contenders compute from their own clocks."""

    expiry = 0

    def take(self, now, expiry):
        if self.expiry > now:
            return False
        self.expiry = expiry
        return True


def lock(rounded, work_seconds, startup_seconds=0):
    def main(node):
        time.sleep(startup_seconds)
        db = node.db()
        while not db.take(rounded(time.time()), rounded(time.time()) + 2):
            time.sleep(0.5)
        with node.holding():
            time.sleep(work_seconds)

    return program(main, {"db": Plain(Row())}, late_starts=1)


def in_milliseconds(seconds):
    return int(seconds * 1000) / 1000


@pytest.mark.ci
@pytest.mark.parametrize(
    ("rounded", "startup_seconds"), [(int, 0), (math.ceil, 0), (round, 0), (int, 0.3)]
)
def test_a_rounded_lease_can_be_almost_a_second_shorter(rounded, startup_seconds):
    assert "exclusive" in violations(lock(rounded, 1.01, startup_seconds))
    assert violations(lock(rounded, 0.99, startup_seconds)) == {}


@pytest.mark.release
def test_a_rounded_deadline_of_the_holder_is_found():
    def main(node):
        while not node.db().take(time.time(), time.time() + 2):
            time.sleep(0.25)
        # This is 1.75 s from a whole second, but 2.25 s from the middle of one.
        end = round(time.time() + 0.1) + 1.75
        with node.holding():
            time.sleep(end - time.time())

    assert "exclusive" in violations(program(main, {"db": Plain(Row())}, late_starts=1))


@pytest.mark.ci
@pytest.mark.parametrize("renews", [False, True])
def test_the_call_with_the_timestamp_comes_late_in_a_second(renews):
    def main(node):
        db = node.db()
        while not db.take(int(time.time()), int(time.time()) + 2):
            time.sleep(0.5)
        time.sleep(0.3)
        if renews:
            db.take(math.inf, int(time.time()) + 2)
        with node.holding():
            time.sleep(1.31 if renews else 1.01)

    assert "exclusive" in violations(program(main, {"db": Plain(Row())}, late_starts=1))


@pytest.mark.ci
def test_code_that_keeps_the_fractions_has_one_beginning():
    assert lock(in_milliseconds, 1.5).calibration.habits.further_beginnings_ms == ()


@pytest.mark.ci
def test_a_released_trace_keeps_its_clock():
    released = subject_of(lock(int, 1.5)).with_harness(Harness(locks=3))
    assert released.calibration.habits.further_beginnings_ms == ()
    assert released.calibration.habits.hidden_leases_ms == (2000,)


@pytest.mark.ci
def test_the_horizon_counts_from_the_beginning():
    # The overlap begins 1.002 s after the beginning at 0.999 s.
    assert "exclusive" in violations(evolve(lock(int, 1.5), seconds=2))


@pytest.mark.ci
def test_a_table_ends_at_once_if_nobody_gets_the_lock():
    def main(node):
        if node.db().take(-1, 0):
            with node.holding():
                time.sleep(1)

    table = program(main, {"db": Plain(Row())}).check_faults()
    baseline, *others = table.rows.values()
    assert table.exit_code == 21
    assert baseline.states
    assert not any(row.states for row in others)
    assert {cell.grade for row in others for cell in row.cells.values()} == {Grade.VACUOUS}
