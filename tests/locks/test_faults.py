"""Each fault finds its kind of bug, and spares the corrected program."""

import asyncio
import threading
import time
from contextlib import suppress

import pytest

from splitbrain import check
from splitbrain.errors import ModelError, UsageError
from splitbrain.stores import Plain, Redis, SQLite
from tests.locks.support import SMALLEST, Lease, keep_rows, program, run_alone, violations

FOREVER = 10**9


def acquire(db, node, seconds=3):
    while not db.take(node.name, seconds):
        time.sleep(1)


def work(node, seconds=1):
    with node.holding():
        time.sleep(seconds)


def correct(node):
    db = node.db()
    acquire(db, node)
    work(node)
    db.release(node.name)


def checks_first(node, is_fixed):
    db = node.db()
    if db.get() is None and (db.take if is_fixed else db.put)(node.name, 3):
        work(node)


def expires_later(node, is_fixed):
    db = node.db()
    acquire(db, node, 3 if is_fixed else FOREVER)
    db.renew(node.name, 3)
    work(node)


def tries_once(node, is_fixed):
    if node.db().take(node.name, 3):
        work(node, 3 if is_fixed else 3.1)


def ignores_errors(node, is_fixed):
    db = node.db(timeout=1)
    acquire(db, node)
    with node.holding():
        for _ in range(5):
            time.sleep(1)
            with suppress(() if is_fixed else OSError):
                db.renew(node.name, 3)


def waits_for_ever(node, is_fixed):
    db = node.db(timeout=1 if is_fixed else None)
    acquire(db, node)
    with node.holding():
        time.sleep(1)
        db.renew(node.name, 3)


def counts_from_reply(node, is_fixed):
    db = node.db()
    while True:
        asked = time.monotonic()
        if db.take(node.name, 3):
            break
        time.sleep(1)
    with node.holding(asked + 3 - time.monotonic() if is_fixed else 3):
        time.sleep(3)


def keeps_working(node, is_fixed):
    db = node.db()
    acquire(db, node)
    threading.Thread(target=work, args=(node, FOREVER), daemon=is_fixed).start()
    while db.renew(node.name, 3):
        time.sleep(1)


def trusts_its_name(node, is_fixed):
    db = node.db()
    while not db.take(node.name, 3):
        if not is_fixed and db.get() == node.name:
            break
        time.sleep(1)
    work(node)


@pytest.mark.release
@pytest.mark.parametrize(
    ("main", "fault", "violated"),
    [
        (checks_first, {"races": 1}, "exclusive"),
        (tries_once, {"late_starts": 1}, "exclusive"),
        (expires_later, {"crashes": 1}, "taken_over"),
        (expires_later, {"lost_calls": 1}, "taken_over"),
        (trusts_its_name, {"crashes": 1, "restarts": 1}, "exclusive"),
        (ignores_errors, {"outages": 1}, "exclusive"),
        (waits_for_ever, {"outages": 1}, "exclusive"),
        (counts_from_reply, {"slow_calls": 1}, "exclusive"),
        (keeps_working, {"pauses": 1}, "exclusive"),
    ],
)
@pytest.mark.usefixtures("short_trials")
def test_a_bug_needs_its_fault_and_its_fix_holds(main, fault, violated):
    faulty = program(lambda node: main(node, False), seconds=10)
    assert violations(faulty) == {}
    assert list(violations(faulty.with_bounds(**fault))) == [violated]
    assert violations(program(lambda node: main(node, True), seconds=10, **fault)) == {}


@pytest.mark.release
@pytest.mark.parametrize("is_fixed", [False, True])
@pytest.mark.usefixtures("short_trials")
def test_a_cancellation_during_the_acquisition_orphans_a_lock(is_fixed):
    async def main(node):
        db = node.db(aio=True)
        has_lock = False
        try:
            while not (has_lock := await db.take(node.name, FOREVER)):
                await asyncio.sleep(1)
            with node.holding():
                await asyncio.sleep(1)
        finally:
            if has_lock or is_fixed:
                await db.release(node.name)

    found = violations(program(main, lease=2), cancellations=1)
    assert list(found) == ([] if is_fixed else ["taken_over"])


def test_a_blocked_waiter_is_woken_unless_the_holder_crashes():
    def main(node):
        client = node.redis(socket_timeout=None)
        if not client.setnx("created", 1):
            client.blpop("token")
        work(node)
        client.lpush("token", 1)

    model = program(main, {"redis": Redis()})
    assert violations(model) == {}
    assert list(violations(model, crashes=1)) == ["taken_over"]


@pytest.mark.release
def test_the_table_separates_limits_from_bugs():
    def main(node):
        db = node.db()
        take = "UPDATE lease SET ends = :now + 2 WHERE ends <= :now"
        while not db.execute(take, {"now": time.time()}).rowcount:
            time.sleep(1)
        work(node)

    row = SQLite("CREATE TABLE lease(ends); INSERT INTO lease VALUES (0)")
    table = program(main, {"db": Plain(row, loses_writes=True)}).check_faults(**SMALLEST)
    table.assert_holds()
    limits = [name for name, row in table.rows.items() if row.cells["exclusive"].grade == "limit"]
    assert limits == ["pause", "slow call", "clock skew", "failover"]
    assert table.durations == "lease 2 s (measured), grace 2 s, takeover 4 s (estimated)"


def test_a_trace_shows_whether_an_sql_write_changed_a_row():
    def main(node):
        db = node.db()
        db.execute("UPDATE lease SET taken = 1 WHERE NOT taken")
        db.execute("SELECT * FROM lease WHERE NOT taken")
        work(node)

    row = SQLite("CREATE TABLE lease(taken); INSERT INTO lease VALUES (0)")
    with pytest.raises(AssertionError) as caught:
        check(program(main, {"db": Plain(row)}), properties=["exclusive"]).assert_holds()
    trace = " ".join(str(caught.value).split())
    for reply in ("rowcount 1", "rowcount 0", "[]"):
        assert reply in trace


def test_a_bug_without_a_fault_is_no_limit_in_any_row():
    def main(node):
        with node.holding():
            pass

    table = program(main).check_faults(**SMALLEST)
    assert {row.cells["exclusive"].grade for row in table.rows.values()} == {"bug"}
    with pytest.raises(AssertionError, match="n1 and n2 both hold"):
        table.assert_holds()


def test_bounds_rise_until_a_race_shows(monkeypatch):
    keep_rows(monkeypatch)
    model = program(lambda node: checks_first(node, False), races=1, lease=3, seconds=1)
    row = model.check_faults(repeats=1).rows["no fault"]
    assert row.cells["exclusive"].parameters["races"] == 1
    assert row.bounds == {"races": None, "late_starts": 1, "repeats": 1}


def test_a_row_that_runs_out_of_work_does_not_hold(monkeypatch):
    monkeypatch.setattr("splitbrain.locks.deepening.REQUIRED_WORK", -1)
    table = program(correct).check_faults()
    assert (table.verdict, table.exit_code) == ("undetermined", 20)


@pytest.mark.release
def test_nothing_holds_unless_each_contender_can_hold():
    model = program(lambda node: node.name == "n1" and correct(node))
    assert set(check(model).verdicts.values()) == {"vacuous"}
    assert model.check_faults(**SMALLEST).verdict == "vacuous"
    assert check(program(correct, seconds=2)).verdicts["taken_over"] == "vacuous"


def test_a_former_holder_waits_only_if_it_tries_again():
    def main(node, tries_again):
        db = node.db()
        acquire(db, node)
        work(node)
        time.sleep(1)
        db.release(node.name)
        if tries_again:
            db.take(node.name, 1)
        threading.Event().wait()

    assert violations(program(lambda node: main(node, False), takeover=10)) == {}
    assert list(violations(program(lambda node: main(node, True), takeover=10))) == ["taken_over"]


def test_the_expiry_of_another_key_is_not_the_lease():
    def main(node):
        client = node.redis()
        client.set("cache", 1, ex=86_400)
        if client.set("job", 1, nx=True, ex=30):
            work(node)

    assert program(main, {"redis": Redis()}).calibration.timing.lease_ms == 30_000


def test_time_passes_while_a_contender_retries_without_sleeping():
    def main(node):
        db = node.db()
        acquire(db, node)
        with node.holding():
            while True:
                with suppress(OSError):
                    return db.renew(node.name, 3)

    assert list(violations(program(main, seconds=4), outages=1)) == ["exclusive"]


def test_states_with_equal_frames_are_not_merged():
    def main(node):
        db = node.db()
        if node.name == "n2":
            return db.put("n2", 9)
        # The value is only on the interpreter's stack.
        for is_fine in (True, db.get() is None):
            db.delete()
            time.sleep(1)
            assert is_fine
        return None

    assert list(violations(program(main, races=1))) == ["no_error"]


def test_sqlite_reads_the_simulated_clock():
    def main(node):
        time.sleep(61)
        query = "SELECT CURRENT_TIMESTAMP, time('now', '+1 second'), strftime('%Y')"
        return node.db().execute(query).fetchone()

    expected = ("2030-01-01 00:01:01", "00:01:02", "2030")
    assert run_alone(main, {"db": Plain(SQLite(""))}) == expected


@pytest.mark.parametrize(
    "options", [{"restarts": 1}, {"failovers": 1}, {"rollouts": 1}, {"crashes": "unlimited"}]
)
def test_a_fault_that_cannot_occur_is_refused(options):
    with pytest.raises(UsageError):
        check(program(correct), **options)


@pytest.mark.parametrize(
    ("main", "stores", "words"),
    [
        (lambda: None, None, "other arguments"),
        (lambda node: (yield), None, "yields"),
        (correct, {"db": Lease()}, "as a store"),
        (correct, {"name": Plain(Lease())}, "node.name"),
    ],
)
def test_a_wrong_declaration_is_explained(main, stores, words):
    with pytest.raises(ModelError, match=words):
        check(program(main, stores))
