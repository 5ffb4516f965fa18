"""Statements on the real server: locks, time, timeouts and refusals."""

from copy import copy
from random import Random

import pytest

from splitbrain.errors import UsageError
from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.locks.stores.postgres import replay
from splitbrain.locks.stores.postgres.states import Backend, State
from tests.locks.postgres.support import SCHEMA, WAITS, Sessions

pytestmark = [pytest.mark.release, pytest.mark.usefixtures("installed")]
LOCK = "SELECT pg_advisory_lock(1)"
TRY = "SELECT pg_try_advisory_lock(1)"
UNLOCK = "SELECT pg_advisory_unlock(1)"


@pytest.fixture
def db():
    return Sessions()


@pytest.mark.parametrize("key", ["1", "hashtext('job')", "-1, -2", "-9223372036854775808"])
def test_an_advisory_lock_is_counted_and_restored(db, key):
    start = copy(db)
    db("a", f"SELECT pg_advisory_lock({key}), pg_advisory_lock({key})")
    assert start("b", f"SELECT pg_try_advisory_lock({key})") == "t"
    assert [db("a", f"SELECT pg_advisory_unlock({key})")[0] for _ in range(3)] == ["t", "t", "f"]


def test_a_waiting_statement_keeps_its_snapshot(db):
    db("a", LOCK)
    db("b", "BEGIN ISOLATION LEVEL REPEATABLE READ")
    assert db("b", LOCK) == WAITS
    db("a", "SELECT bump()")
    assert Sessions()("a", "SELECT 'another branch'") == "another branch"
    db("a", UNLOCK)
    assert db("b") == "ok"
    assert db("b", "SELECT max(n) FROM lease") == "0"


def test_row_locks_are_skipped_refused_and_granted_in_order(db):
    db("a", "BEGIN; SELECT FROM lease WHERE id = 1 FOR UPDATE")
    assert db("b", "SELECT id FROM lease FOR UPDATE SKIP LOCKED") == "2"
    assert "could not obtain lock" in db("b", "SELECT id FROM lease FOR UPDATE NOWAIT")
    for name in "cb":
        assert db(name, "UPDATE lease SET n = n + 1 WHERE id = 1 RETURNING n") == WAITS
    db.end("a")
    assert [db("c"), db("b"), db("a", "SELECT 1")] == ["1", "2", "reset"]


def test_the_statement_of_a_closed_connection_still_commits(db):
    db("a", "BEGIN; SELECT bump()")
    db("b", LOCK)
    assert db("b", "SELECT bump()") == WAITS
    db.end("b")
    assert db("c", TRY) == "f"
    db("a", "COMMIT")
    assert db("c", f"{TRY}, max(n) FROM lease") == "t, 2"


def test_a_transaction_has_one_time(db):
    db.sleep(1000)
    db("a", "BEGIN")
    db.sleep(2000)
    clocks = ["now()", "CURRENT_TIMESTAMP", "localtimestamp(0)", "clock_timestamp()"]
    query = "SELECT " + ", ".join(f"extract(second FROM {each})::int" for each in clocks)
    assert db("a", query) == "1, 1, 1, 3"
    insert = "INSERT INTO log DEFAULT VALUES RETURNING id, at::time(0), day::timestamp(0)"
    assert db("a", insert) == "1, 00:00:01, 2030-01-01 00:00:01"
    assert db("a", f"ROLLBACK; {query}") == "3, 3, 3, 3"
    assert db("a", insert) == "2, 00:00:03, 2030-01-01 00:00:03"


@pytest.mark.parametrize(
    ("setting", "cause"),
    [
        ("SET lock_timeout = '2s'", "lock"),
        ("BEGIN; SET LOCAL lock_timeout TO 2000", "lock"),
        ("SELECT set_config('statement_timeout', '2s', false)", "statement"),
    ],
)
def test_a_wait_times_out_on_simulated_time(db, setting, cause):
    db("a", LOCK)
    db("b", setting)
    assert db("b", f"SHOW {cause}_timeout") == "2s"
    db("b", LOCK)
    db.sleep(1999)
    assert db("b") == WAITS
    db.sleep(1)
    assert db("b") == f"error: canceling statement due to {cause} timeout"


@pytest.mark.parametrize(
    ("setting", "ends"),
    [
        ("SET idle_session_timeout = '2s'", True),
        ("SET idle_session_timeout = '2s'; BEGIN", False),
        ("BEGIN; SET idle_session_timeout = '2s'; ROLLBACK", False),
        ("BEGIN; SET idle_in_transaction_session_timeout = '2s'", True),
    ],
)
def test_an_idle_session_ends(db, setting, ends):
    db("a", setting)
    db("a", LOCK)
    db.sleep(2000)
    assert db("b", TRY) == ("t" if ends else "f")


def test_a_session_finds_its_own_lock(db):
    db("a", LOCK)
    query = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()"
    assert [db("a", query), db("b", query)] == ["1", "0"]


def test_random_values_are_distinct_and_repeatable():
    db = Sessions('CREATE EXTENSION "uuid-ossp"')
    branch = copy(db)
    query = "SELECT uuid_generate_v4(), random()"
    assert db("a", query) == branch("b", query) != db("a", query)


@pytest.mark.parametrize(
    "sql",
    [
        "CREATE TABLE IF NOT EXISTS lease (id serial)",
        "CREATE INDEX IF NOT EXISTS lease_pkey ON lease (id)",
        "ALTER TABLE lease ADD COLUMN IF NOT EXISTS n int",
    ],
)
def test_the_code_may_repeat_the_schema(db, sql):
    assert sql.startswith(db("a", sql))


@pytest.mark.parametrize(
    ("sql", "problem"),
    [
        ("CREATE TEMP TABLE other (id int)", "changes the schema"),
        ("SELECT 1 INTO other", "changes the schema"),
        (
            "DO $$ BEGIN DROP TABLE log; EXCEPTION WHEN OTHERS THEN NULL; END $$",
            "changes the schema",
        ),
        ("DO $$ BEGIN PERFORM pg_sleep(1); EXCEPTION WHEN OTHERS THEN NULL; END $$", "pg_sleep"),
        ("SELECT * FROM missing", "Postgres.schema"),
        ("SELECT txid_current()", "txid_current"),
        ("SELECT timeofday()", "timeofday"),
        ("SELECT lastval()", "lastval"),
        ("SELECT count(*) FROM pg_stat_activity", "pg_stat_get_activity"),
        ("SELECT set_config('app.leader', 'yes', false)", "app.leader"),
    ],
)
def test_a_refusal_leaves_the_store_usable(db, sql, problem):
    db("a", LOCK)
    with pytest.raises(UnsupportedError, match=problem):
        db("a", sql)
    assert db("b", f"{TRY} /* {sql} */") == "f"


def test_a_deadlock_and_a_second_database_are_refused(db):
    db("a", LOCK)
    db("b", "SELECT pg_advisory_lock(2), pg_advisory_lock(1)")
    with pytest.raises(UnsupportedError, match="deadlocks"):
        db("a", "SELECT pg_advisory_lock(2)")
    with pytest.raises(UnsupportedError, match="share no locks"):
        db.connect("d", "other")


def test_a_wrong_schema_is_explained():
    with pytest.raises(UsageError, match="syntax error"):
        Sessions("CREATE TABEL lease ()")


STATEMENTS = [
    *3 * ["BEGIN", "COMMIT", "ROLLBACK", LOCK, TRY, UNLOCK, "disconnect", "sleep"],
    "BEGIN ISOLATION LEVEL REPEATABLE READ",
    "BEGIN ISOLATION LEVEL SERIALIZABLE",
    "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
    "SAVEPOINT s",
    "ROLLBACK TO s",
    "DISCARD ALL",
    "SET lock_timeout = 1000",
    "SET LOCAL statement_timeout = 2000",
    "SELECT set_config('timezone', 'Asia/Tokyo', false)",
    "SELECT now(), current_setting('lock_timeout')",
    "SELECT pg_advisory_xact_lock(1), sum(n) FROM lease",
    "SELECT pg_try_advisory_xact_lock(1)",
    "SELECT pg_advisory_lock_shared(1)",
    "SELECT pg_advisory_unlock_all()",
    "SELECT granted, pid FROM pg_locks WHERE locktype = 'advisory'",
    "SELECT grab()",
    "SELECT bump()",
    "SELECT 1 / 0",
    "SELECT nextval('log_id_seq')",
    "SELECT * FROM lease",
    "SELECT * FROM lease LIMIT 1 FOR UPDATE SKIP LOCKED",
    "SELECT n FROM lease WHERE id = 1 FOR SHARE",
    "UPDATE lease SET n = 0 WHERE n = 1",
    "INSERT INTO lease VALUES (3, 0) ON CONFLICT DO NOTHING",
    "DELETE FROM lease WHERE id = 3",
    "LOCK lease",
]


def take_step(db, random):
    name = random.choice("abc")
    sql = random.choice(STATEMENTS)
    if sql == "sleep":
        return db.sleep(1000)
    try:
        if sql != "disconnect":
            return name, sql, db(name, sql)
        if db(name) != WAITS:
            db.end(name)
            db.connect(name)
    except UnsupportedError as error:
        if "deadlocks" not in str(error):
            raise
        return "deadlock"
    return None


def test_dropping_requests_changes_no_reply_of_random_programs(monkeypatch):
    seeds = range(40)
    steps = range(40)
    # The runs take turns, so the server rebuilds a state for each step.
    runs = [(Sessions(), Random(seed), []) for seed in seeds]
    for _ in steps:
        for db, random, replies in runs:
            replies.append(take_step(db, random))
    assert len({db.data.state.origin is None for db, _, _ in runs}) == 2

    def keep(before, step, backends, content):
        return State(before.content, backends, (before, step))

    monkeypatch.setattr(replay, "state_after", keep)
    monkeypatch.setattr(Backend, "is_new", False)
    for seed, (_, _, replies) in zip(seeds, runs, strict=True):
        db = Sessions(f"{SCHEMA} -- A database with its own results.")
        random = Random(seed)
        assert [take_step(db, random) for _ in steps] == replies
