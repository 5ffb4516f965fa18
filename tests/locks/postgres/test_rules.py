"""The rules by which a request is dropped, redirected or refused. They need no server."""

import json

import pytest

from splitbrain.locks.runtime.calls import SessionId, UnsupportedError
from splitbrain.locks.stores.postgres import replies, wire
from splitbrain.locks.stores.postgres.database import Inspection
from splitbrain.locks.stores.postgres.frontend import Frontend
from splitbrain.locks.stores.postgres.statements import is_routine, translate_request
from splitbrain.locks.stores.postgres.states import (
    Action,
    Activity,
    Answer,
    Backend,
    Clocks,
    Content,
    Event,
    Lock,
    State,
    Step,
    Timeouts,
    backend_after,
    state_after,
)
from splitbrain.locks.stores.postgres.store import Client, answered, misdirected_unlock
from splitbrain.locks.stores.postgres.wire import Message

SESSION = SessionId("n1", 0, 1)
REQUEST = (Message(wire.QUERY, b"\0"),)
IN_TRANSACTION = Backend(SESSION, begin=REQUEST, has_queried=True)
ADVISORY = Lock("advisory", "1", "ExclusiveLock")
WRITE = Lock("transactionid", "", "ExclusiveLock")


@pytest.mark.parametrize(
    "sign",
    [
        {"locks": [WRITE]},
        {"locks": [Lock("relation", "lease", "ShareLock")]},
        {"has_snapshot": True},
        {"reports": [["setting", "timezone"]]},
        {"tags": ["SAVEPOINT"]},
        {"tags": ["COMMIT", "BEGIN"]},
        {"status": wire.FAILED},
    ],
)
def test_any_sign_of_an_effect_keeps_the_requests_of_a_transaction(sign):
    read = Activity(REQUEST, wire.IN_TRANSACTION, ["SELECT"])
    assert backend_after(IN_TRANSACTION, read) == IN_TRANSACTION
    after = backend_after(IN_TRANSACTION, read._replace(**sign))
    assert after.is_opaque
    assert backend_after(after, read).is_opaque


@pytest.mark.parametrize(
    "sign",
    [
        {"locks": [WRITE]},
        {"tags": ["SET"]},
        {"reports": []},
        {"reports": [["clock"], ["wait", "0"]]},
    ],
)
def test_a_wait_is_described_only_if_nothing_precedes_it(sign):
    wait = Activity(REQUEST, None, reports=[["wait", "0"]])
    assert not backend_after(Backend(SESSION), wait).is_opaque
    assert backend_after(Backend(SESSION), wait._replace(**sign)).is_opaque


def test_a_description_has_the_count_and_scope_of_advisory_locks():
    reports = [
        ["lock", f"pg_advisory_{name}", "1"] for name in (*3 * ["lock"], "xact_lock", "unlock")
    ]
    after = backend_after(
        IN_TRANSACTION, Activity(REQUEST, wire.IN_TRANSACTION, [], reports, [ADVISORY])
    )
    assert after.session_locks == (ADVISORY, ADVISORY)
    assert after.transaction_locks == (ADVISORY,)
    assert backend_after(after, Activity(REQUEST, wire.IDLE, ["DISCARD"])).is_new


@pytest.mark.parametrize(
    "sign",
    [{"next_xid": "8"}, {"sequences": ("2",)}, {"locks": {1: [Lock("page", "", "SIReadLock")]}}],
)
def test_a_finished_transaction_can_have_an_effect(sign):
    before = Inspection({}, {}, [], ("1",), "7")
    assert not before.may_have_changed(before)
    assert before._replace(**sign).may_have_changed(before)


def test_the_end_of_an_older_writer_is_an_effect():
    before = Inspection({1: [Lock("virtualxid", "3/1", "ExclusiveLock"), WRITE]}, {}, [], (), "7")
    assert not before.may_have_changed(before)
    assert before._replace(locks={}).may_have_changed(before)


def test_only_a_loop_of_described_steps_is_dropped():
    described = Step(Event(Action.EXECUTE, SESSION), Clocks(), (), is_described=True)
    hidden = described._replace(is_described=False)
    writer = (Backend(SessionId("n2", 0, 1), is_opaque=True),)
    both = (*writer, IN_TRANSACTION)
    start = state_after(State(Content()), hidden, writer, Content())
    for first, second in [(described, described), (described, hidden), (hidden, described)]:
        middle = state_after(start, first, both, Content())
        assert middle != start
        assert (state_after(middle, second, writer, Content()) == start) == (first is second)


@pytest.mark.parametrize(
    ("reply", "timeouts", "deadline"),
    [
        (None, Timeouts(lock_ms=5, statement_ms=50), (25, Action.LOCK_TIMEOUT)),
        (None, Timeouts(lock_ms=45, statement_ms=50), (60, Action.STATEMENT_TIMEOUT)),
        (b"", Timeouts(idle_ms=1, idle_in_transaction_ms=7), (27, Action.END)),
    ],
)
def test_each_timeout_counts_from_its_own_start(reply, timeouts, deadline):
    answer = Answer(SESSION, reply, timeouts, is_in_transaction=True, has_begun_transaction=False)
    client = answered(Client(SESSION, (), statement_ms=10, transaction_ms=3), answer, 20)
    assert (client.deadline_ms, client.on_deadline) == deadline
    assert client.transaction_ms == 3


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("SELECT Current_Timestamp", 'SELECT pg_catalog."current_timestamp"()'),
        ("SELECT '--', localtime (0)", "SELECT '--', pg_catalog.\"localtime\" (0)"),
        ("DO $a$ x('', current_date) $a$", "DO ' x('''', pg_catalog.\"current_date\"()) '"),
        ('BEGIN; SET LOCAL "lock_timeout"=1', "BEGIN; SET LOCAL splitbrain.lock_timeout=1"),
        (r"SELECT E'\' current_date', $$;LISTEN$$ /* /* */ ctid */ -- xmin", None),
        ("UPDATE t SET lock_timeout = 1, role = 'now or never' RETURNING xmax = 0", None),
    ],
)
def test_clocks_and_timeouts_are_redirected_but_text_stays(sql, expected):
    assert translate_request(sql) == (expected or sql)


@pytest.mark.parametrize(
    "sql",
    [
        "SELECT 1; /**/ listen jobs",
        "PREPARE TRANSACTION 'a'",
        "SELECT ' NOW() '::timestamptz",
        "SELECT xmin FROM lease",
        "SELECT count(*) FROM pg_locks",
        "SET transaction_timeout = 1",
        "SET app.leader = 1",
        "ALTER ROLE app SET idle_session_timeout = 1",
        "CREATE FUNCTION f() RETURNS int SET lock_timeout = 1 RETURN 1",
        "DO $$ BEGIN SET lock_timeout = 1; END $$",
        "DO $$ BEGIN EXECUTE 'SELECT current_date'; END $$",
    ],
)
def test_sql_that_is_not_simulated_is_refused(sql):
    with pytest.raises(UnsupportedError):
        translate_request(sql)


@pytest.mark.parametrize(
    "reply",
    [
        wire.error("42501", "permission denied"),
        wire.error("42P01", "no such table"),
        wire.error("53100", "disk full"),
        wire.error("SB000", json.dumps(["refusal", "changes the schema"])),
        wire.error("SB000", json.dumps(["caught", "42501", "permission denied"])),
    ],
)
def test_an_error_of_the_simulation_never_reaches_the_code(reply):
    duplicate = wire.error("23505", "duplicate key")
    assert replies.separate([duplicate]) == ([duplicate], [])
    with pytest.raises(UnsupportedError):
        replies.separate([reply])


def test_only_a_request_that_executes_nothing_is_spared_faults():
    frontend = Frontend(SESSION)
    messages = [
        wire.startup((("user", "app"), ("options", "-c lock-timeout=1"))),
        Message(wire.PARSE, b"name\0SELECT 1\0\0\0"),
        Message(wire.FLUSH),
        Message(wire.BIND, b"\0name\0" + bytes(6)),
        Message(wire.EXECUTE, bytes(5)),
        Message(wire.SYNC),
        Message(wire.QUERY, b"SELECT 2\0"),
    ]
    connect, *queries = [
        item for byte in wire.pack(messages) for item in frontend.feed(bytes([byte]))
    ]
    assert connect.options == (("splitbrain.lock_timeout", "1"),)
    assert [each.is_preparation for each in queries] == [True, False, False]


def test_a_request_with_any_other_statement_is_not_routine():
    assert is_routine("BEGIN; SELECT pg_advisory_unlock_all(); select 1")
    assert not is_routine("BEGIN; SELECT 1 FROM lease FOR UPDATE")
    assert not is_routine("SELECT set_config('a', 'b', true), pg_advisory_lock(1)")


@pytest.mark.parametrize(
    ("contender", "key", "earlier", "is_defect"),
    [
        ("n1", "1", [], True),
        ("n1", "1", [["wait", "0"], ["lock", "pg_advisory_unlock_all", ""]], True),
        ("n2", "1", [], False),
        ("n1", "2", [], False),
        ("n1", "1", [["attempt", "pg_try_advisory_lock", "1"]], False),
        ("n1", "1", [["wait", "0"]], False),
    ],
)
def test_an_unlock_is_misdirected_if_only_another_own_session_asked_for_the_lock(
    contender, key, earlier, is_defect
):
    client = Client(SessionId(contender, 0, 2), ())
    for reports in (earlier, [["attempt", "pg_advisory_unlock", key]]):
        activity = Activity(REQUEST, wire.IDLE, reports=reports)
        answer = Answer(
            client.session,
            b"",
            Timeouts(),
            is_in_transaction=False,
            has_begun_transaction=False,
            requests_lock=activity.requests_lock,
            failed_unlocks=activity.failed_unlocks,
        )
        client = answered(client._replace(statement_ms=0), answer, 0)
    state = State(Content(), (Backend(SESSION, session_locks=(ADVISORY,)),))
    assert bool(misdirected_unlock(client, state)) == is_defect
