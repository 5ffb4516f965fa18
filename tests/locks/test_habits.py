"""Locks as applications write them: tried once, run once, held in rounds, or leased for an hour."""

import asyncio
import logging
import random
import threading
import time

import pytest

from splitbrain import check
from splitbrain.cli.commands.fault_table import _grid
from splitbrain.locks import deepening, polling
from splitbrain.locks.scope import NO_THIRD, notes
from splitbrain.stores import Plain, Redis
from tests.locks.support import SMALLEST, Lease, keep_rows, program, violations

FOREVER = 10**9


def work(node, seconds=1):
    with node.holding():
        time.sleep(seconds)


def tries_once(node, first_lease=3):
    db = node.db()
    if db.take(node.name, first_lease):
        db.renew(node.name, 3)
        work(node)
        db.release(node.name)


@pytest.mark.release
def test_a_contender_starts_after_the_last_fault():
    assert violations(program(tries_once, crashes=1)) == {}
    orphaning = program(lambda node: tries_once(node, FOREVER), crashes=1)
    assert list(violations(orphaning)) == ["taken_over"]


def test_a_table_raises_the_bounds_that_a_program_needs(monkeypatch):
    keep_rows(monkeypatch)
    table = program(tries_once, nodes=3).check_faults(**SMALLEST)
    assert table.rows["no fault"].bounds == {"races": 1, "late_starts": 2, "repeats": 1}
    assert table.notes[1].startswith("late_starts was raised to 2")


@pytest.mark.release
@pytest.mark.parametrize("is_periodic", [False, True])
def test_a_blind_delete_needs_two_late_starts_which_the_default_gets(is_periodic):
    def main(node):
        while True:
            if node.db().take(node.name, 3):
                work(node)
                node.db().delete()
                return
            if not is_periodic:
                return
            time.sleep(50)

    model = program(main, nodes=3, late_starts=1, slow_calls=1, lease=3, takeover=6, seconds=8)
    assert check(model, properties=["exclusive"]).verdict == "violated"


@pytest.mark.release
@pytest.mark.parametrize("delay", [0, 1])
@pytest.mark.parametrize("exits", [False, True])
@pytest.mark.parametrize(("is_blind", "violated"), [(False, False), (True, True)])
def test_two_contenders_show_that_a_loser_releases_the_lock(is_blind, violated, exits, delay):
    def main(node):
        db = node.db()
        time.sleep(1)
        if db.take(node.name, 9):
            if delay:
                time.sleep(delay)
            work(node, 2)
        if is_blind:
            db.delete()
        else:
            db.release(node.name)
        if not exits:
            time.sleep(FOREVER)

    model = program(main)
    assert ("exclusive" in violations(model)) == violated
    assert NO_THIRD in notes(model)


@pytest.mark.release
@pytest.mark.parametrize("fault", ["pauses", "slow_calls"])
@pytest.mark.parametrize(("is_blind", "violated"), [(False, []), (True, ["exclusive"])])
def test_two_contenders_show_a_late_release(is_blind, violated, fault):
    def main(node):
        db = node.db()
        while not db.take(node.name, 3):
            time.sleep(1)
        work(node)
        if is_blind:
            db.delete()
        else:
            db.release(node.name)

    assert list(violations(program(main, **{fault: 1}))) == violated


def test_a_waiter_may_write_while_another_holds():
    def main(node):
        while not node.db().take(node.name, 3):
            node.seen().put(node.name, 1)
            time.sleep(1)
        work(node, 2)

    assert violations(program(main, {"db": Plain(Lease()), "seen": Plain(Lease())})) == {}


def test_code_for_two_contenders_meets_no_third_name():
    def main(node):
        time.sleep({"n1": 0, "n2": 1}[node.name])
        if node.db().take(node.name, 9):
            work(node, 4)
        node.db().delete()

    assert list(violations(program(main))) == ["exclusive"]


async def async_work(node):
    with node.holding():
        await asyncio.sleep(2)


@pytest.mark.release
@pytest.mark.parametrize(
    ("start_work", "violated"),
    [
        pytest.param(lambda node: asyncio.to_thread(work, node, 2), ["exclusive"], id="thread"),
        pytest.param(lambda node: asyncio.shield(async_work(node)), ["exclusive"], id="shield"),
        pytest.param(async_work, [], id="cancelled too"),
    ],
)
def test_work_can_outlast_a_cancellation_at_its_start(start_work, violated):
    async def main(node):
        db = node.db(aio=True)
        while not await db.take(node.name, 9):
            await asyncio.sleep(1)
        try:
            await start_work(node)
        finally:
            await db.release(node.name)

    assert list(violations(program(main, cancellations=1))) == violated


def test_two_threads_are_two_holders():
    def main(node):
        if node.db().take(node.name, 3):
            for _ in range(2):
                threading.Thread(target=work, args=(node,)).start()

    assert "n1 and another thread or task of n1" in violations(program(main))["exclusive"]


@pytest.mark.release
@pytest.mark.parametrize(("rounds", "violated"), [(FOREVER, []), (1, ["taken_over"])])
@pytest.mark.usefixtures("short_trials")
def test_a_leader_may_work_rarely_but_not_stop_for_good(rounds, violated):
    def main(node):
        db = node.db()
        while not db.take(node.name, 3):
            time.sleep(1)
        for tick in range(FOREVER):
            db.renew(node.name, 3)
            if tick % 10 == 0 and tick // 10 < rounds:
                work(node)
            time.sleep(1)

    assert list(violations(program(main))) == violated


@pytest.mark.release
@pytest.mark.parametrize(("lease", "violated"), [(3, []), (FOREVER, ["taken_over"])])
@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.usefixtures("short_trials")
def test_a_migration_runs_once_but_must_run(waits, lease, violated):
    def main(node):
        while not node.done().get():
            if node.db().take(node.name, lease):
                with node.holding():
                    time.sleep(1)
                    node.done().put(node.name, FOREVER)
                node.db().release(node.name)
            elif not waits:
                return
            time.sleep(2)
        threading.Event().wait()

    model = program(main, {"db": Plain(Lease()), "done": Plain(Lease())}, crashes=1, lease=3)
    assert list(violations(model)) == violated
    assert any("taken to run once" in note for note in notes(model))


def test_a_lock_that_is_never_released_is_orphaned_by_a_crash():
    def main(node):
        if node.db().take(node.name, FOREVER):
            work(node)

    assert violations(program(main)) == {}
    assert list(violations(program(main, crashes=1))) == ["taken_over"]


@pytest.mark.parametrize(
    ("kept", "is_declared", "violated"),
    [(FOREVER, False, ["taken_over"]), (FOREVER, True, []), (86400, False, [])],
)
def test_a_lock_that_loses_its_expiry_must_be_declared(kept, is_declared, violated):
    def main(node):
        if node.db().take(node.name, 3):
            work(node)
            node.db().put("idle", kept)

    model = program(main)
    type(model).runs_once = is_declared
    assert list(violations(model)) == violated
    assert any("runs_once = True" in note for note in notes(model)) == bool(violated)


@pytest.mark.release
@pytest.mark.usefixtures("short_trials")
def test_other_calls_after_a_migration_are_no_attempts():
    def main(node):
        while not node.db().take(node.name, 3):
            time.sleep(1)
        if not node.done().get():
            work(node)
            node.done().put(node.name, FOREVER)
        node.db().release(node.name)
        while node.done().get():
            time.sleep(100)

    assert violations(program(main, {"db": Plain(Lease()), "done": Plain(Lease())})) == {}


@pytest.mark.parametrize(("key", "violated"), [("job", ["taken_over"]), ("seen", [])])
def test_frequent_losers_keep_an_orphan_alive(key, violated):
    def main(node):
        client = node.db()
        if client.set("job", 1, nx=True, ex=4):
            work(node)
        else:
            client.set(key, 1, ex=4)

    assert list(violations(program(main, {"db": Redis()}))) == violated


def test_a_random_sleep_at_the_start_hides_no_race():
    def main(node):
        time.sleep(random.random())
        if not node.db().get():
            node.db().put(node.name, 3)
            work(node)

    assert list(violations(program(main, races=1))) == ["exclusive"]


def test_the_first_call_of_a_late_contender_meets_the_expiry():
    def main(node):
        time.sleep(15)
        if node.db().set("job", 1, nx=True, ex=60):
            work(node, 70)

    assert list(violations(program(main, {"db": Redis()}, late_starts=1))) == ["exclusive"]


@pytest.mark.release
@pytest.mark.parametrize(("attempts", "error"), [(1, TimeoutError), (30, ConnectionError)])
@pytest.mark.usefixtures("short_trials")
def test_working_without_a_lock_in_an_outage_is_no_limit(attempts, error):
    def main(node):
        for _ in range(attempts):
            try:
                while not node.db(timeout=1).take(node.name, 5):
                    time.sleep(2)
                break
            except error:
                time.sleep(2)
        while True:
            work(node)
            if not node.db(timeout=1).renew(node.name, 5):
                return

    assert check(program(main, outages=1), properties=["exclusive"]).verdict == "violated"


@pytest.mark.release
def test_the_horizon_includes_a_timeout_of_many_leases():
    def main(node):
        for _ in range(60):
            if node.db().take(node.name, 3):
                break
            time.sleep(2)
        while True:
            work(node, 2)
            node.db().renew(node.name, 3)

    assert list(violations(program(main))) == ["exclusive"]


@pytest.mark.usefixtures("short_trials")
def test_a_skewed_clock_sees_a_fresh_lease_as_expired():
    def main(node):
        db = node.db()
        while time.time() - (db.get() or 0) <= 4:
            time.sleep(2)
        while db.put(time.time(), FOREVER):
            work(node, 2)

    assert list(violations(program(main, lease=4, clock_skews=1))) == ["exclusive"]


def test_a_vacuous_result_shows_logged_errors_and_rejected_requests():
    def main(node):
        try:
            node.db().set("job", 1, px=-1)
        except Exception:
            logging.exception("election failed")

    report = check(program(main, {"db": Redis()})).report
    assert report.verdict == "vacuous"
    assert any("logged" in note and "election failed" in note for note in report.notes)
    assert any("the store rejected SET job" in note for note in report.notes)


def test_a_librarys_exception_after_a_fault_is_noted():
    def main(node):
        with node.db().lock("job", timeout=2, sleep=1):
            work(node)

    report = check(program(main, {"db": Redis()}, failovers=1), properties=["no_error"]).report
    assert report.verdict == "holds"
    assert any("is uncaught: LockNotOwnedError" in note for note in report.notes)


def polls(lease, work_seconds, attempts=FOREVER, patience=FOREVER, **parameters):
    """A contender that runs out of attempts or patience works without the lock."""

    def main(node):
        end = time.monotonic() + patience
        for _ in range(attempts):
            if node.db().take(node.name, lease) or time.monotonic() > end:
                break
            time.sleep(1)
        work(node, work_seconds)
        node.db().release(node.name)

    return program(main, lease=lease, **parameters)


def test_the_search_of_a_long_lease_takes_no_more_steps(monkeypatch):
    monkeypatch.setattr(polling, "MAX_ATTEMPTS", 20)
    short, long = (polls(lease, 5, crashes=1) for lease in (30, 3600))
    assert violations(short) == violations(long) == {}
    assert long.program.step_count <= short.program.step_count


@pytest.mark.release
@pytest.mark.parametrize(
    "options",
    [
        {"work_seconds": 102},
        {"work_seconds": 60, "attempts": 50},
        {"work_seconds": 60, "attempts": polling.FIRST_ATTEMPTS - 1},
        {"work_seconds": 60, "patience": 50},
    ],
)
def test_skipping_polls_hides_no_overlap(options):
    model = polls(100, **options)
    assert list(violations(model)) == ["exclusive"]
    assert bool(model.calibration.habits.polling_paths) == ("attempts" not in options)


@pytest.mark.release
def test_the_table_depends_on_counted_work_alone(monkeypatch):
    def bounds(total_work):
        monkeypatch.setattr(deepening, "TOTAL_WORK", total_work)
        model = program(tries_once, races=1, late_starts=1)
        return [(row.bounds, row.states) for row in model.check_faults().rows.values()]

    keep_rows(monkeypatch, "crash")
    assert bounds(12_000) == bounds(12_000) != bounds(0)


def test_the_table_shows_a_bug_once(monkeypatch):
    keep_rows(monkeypatch, "crash", "crash and restart")
    grid = _grid(program(work).check_faults(**SMALLEST))
    assert [column.header for column in grid.columns][1:] == ["two holders", "no holder", "errors"]
    assert [str(cell) for cell in grid.columns[1].cells] == ["violated", *["violated (same)"] * 2]
