"""When a session ends, and which of its consequences are only limits. The store needs no server."""

import asyncio
import gc
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import cycle, repeat
from typing import NamedTuple

import pytest

from splitbrain import check
from splitbrain.errors import ModelError
from splitbrain.locks.faults import LOST_SESSION, STALLED_SESSION
from splitbrain.locks.runtime.calls import Failure, SessionId
from splitbrain.locks.scope import GUESSED_GRACE, SESSIONS_END_WITH_MAIN
from splitbrain.locks.stores.base import Served, SessionStore
from tests.locks.support import program, violations


@pytest.fixture(autouse=True)
def small_collections(monkeypatch):
    """A full collection after each check would scan the objects of all other tests."""
    monkeypatch.setattr(gc, "unfreeze", lambda: None)


class Requests(NamedTuple):
    id: SessionId

    def feed(self, data):
        return [(self.id, data)]


class Mutex(SessionStore):
    """Its data are the sessions and the owner."""

    initial = ((), None)
    client = None
    operation = staticmethod(lambda request: request[1].decode())
    request_text = reply_text = data_text = locks_text = staticmethod(str)

    def session(self, process, name):
        return Requests(process.sessions.new_id())

    def serve(self, data, request, now_ms):
        sessions, owner = data
        session, command = request
        if command == b"open":
            return Served(((*sessions, session), owner), b"k")
        if session not in sessions:
            return Served(data, Failure.RESET)
        if command == b"free" and owner != session:
            return Served(data, b"n", "a warning")
        if command == b"try":
            return Served(data, b"n") if owner else Served((sessions, session), b"k")
        if command == b"lock":
            return Served(data, None) if owner else Served((sessions, session), b"k")
        return Served((sessions, None) if command == b"free" else data, b"k")

    def session_of(self, request):
        return request[0]

    def sessions(self, data):
        return list(data[0])

    def lock_owners(self, data):
        return [data[1]] if data[1] else []

    def end_session(self, data, session, now_ms):
        sessions, owner = data
        return tuple(
            each for each in sessions if each != session
        ), None if owner == session else owner


class Client:
    def __init__(self, node, *commands):
        self.socket = socket.create_connection((node.db.host, 1))
        for command in (b"open", *commands):
            self(command)

    def __call__(self, command):
        self.socket.send(command)
        return self.socket.recv(1) == b"k"


def violated(main, **faults):
    return set(violations(program(main, {"db": Mutex()}, **faults)))


def work(node):
    with node.holding():
        time.sleep(5)


@pytest.mark.ci
def test_a_correct_job_has_only_the_limits_of_sessions():
    def main(node):
        Client(node, b"lock")
        work(node)

    table = program(main, {"db": Mutex()}).check_faults(repeats=1)
    table.assert_holds()
    assert table.rows["crash"].cells["taken_over"].grade == "holds"
    assert table.rows["pause"].cells["taken_over"].remedy == STALLED_SESSION
    assert table.rows["lost session"].cells["exclusive"].remedy == LOST_SESSION
    assert {GUESSED_GRACE, SESSIONS_END_WITH_MAIN} <= set(table.notes)


@pytest.mark.ci
def test_closing_the_connection_ends_the_lock_without_a_grace_period():
    def main(node):
        Client(node, b"lock").socket.close()
        work(node)

    assert violated(main) == {"exclusive"}


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["lost_sessions", "lost_calls"])
@pytest.mark.parametrize(("ignored", "expected"), [((), set()), ((OSError,), {"exclusive"})])
def test_the_grace_period_of_a_leader_ends_at_its_next_check(fault, ignored, expected):
    def main(node):
        client = Client(node, b"lock")
        with node.holding():
            while True:
                time.sleep(600)
                with suppress(*ignored):
                    client(b"ping")

    assert violated(main, **{fault: 1}) == expected


def test_a_leader_that_never_checks_its_session_has_a_bug():
    def main(node):
        Client(node, b"lock")
        with node.holding():
            threading.Event().wait()

    assert violated(main, lost_sessions=1) == {"exclusive"}


@pytest.mark.ci
def test_a_reset_before_the_work_gives_no_grace_period():
    def main(node):
        client = Client(node, b"lock")
        with suppress(OSError):
            client(b"ping")
        work(node)

    assert violated(main, lost_calls=1) == {"exclusive"}


def test_the_reset_of_another_session_gives_no_grace_period():
    def main(node):
        client = Client(node, b"lock")
        with node.holding():
            try:
                Client(node)
            except OSError:
                client(b"free")
            time.sleep(5)

    assert violated(main, lost_calls=1) == {"exclusive"}


@pytest.mark.ci
def test_a_lock_that_leaks_after_a_pause_is_no_limit():
    def main(node):
        client = Client(node, b"lock")
        start = time.time()
        work(node)
        if time.time() - start < 6:
            client(b"free")
        threading.Event().wait()

    assert violated(main) == set()
    assert violated(main, pauses=1) == {"taken_over"}


def test_a_lock_that_the_garbage_collector_can_end_is_an_error():
    def main(node):
        client = Closing(node, b"lock")
        client.cycle = client
        del client
        work(node)

    with pytest.raises(ModelError, match="garbage collector"):
        violated(main)


def test_a_rival_can_run_before_a_statement_commits():
    class Uncommitted(Mutex):
        """A request that has found the lock free takes it, whatever has happened since."""

        def before_commit(self, data, request, now_ms):
            session, command = request
            return ((*data[0], session), None) if command == b"lock" and not data[1] else None

        def serve(self, data, request, now_ms):
            if data[0].count(request[0]) > 1:
                return Served((data[0], request[0]), b"k")
            return super().serve(data, request, now_ms)

    def main(node):
        Client(node, b"lock")
        work(node)

    assert violated(main, races=1) == set()
    assert "exclusive" in violations(program(main, {"db": Uncommitted()}, races=1))


@pytest.mark.ci
@pytest.mark.parametrize(("takeover", "verdict"), [(None, "holds"), (2, "violated")])
def test_a_waiter_may_back_off_unless_there_is_a_deadline(takeover, verdict):
    def main(node):
        for attempt in range(20):
            with suppress(OSError):
                Client(node, b"lock")
                work(node)
                return
            time.sleep(2**attempt)

    model = program(main, {"db": Mutex()}, outages=1, takeover=takeover, seconds=20)
    assert check(model).verdicts["taken_over"] == verdict


@pytest.mark.ci
def test_a_waiter_has_time_for_two_polls_despite_shorter_sleeps():
    def main(node):
        client = Client(node)
        for _ in range(2 if node.name == "n2" else 0):
            client(b"ping")
            for _ in range(30):
                time.sleep(1)
        client(b"lock")
        work(node)

    assert program(main, {"db": Mutex()}, lease=1).calibration.timing.takeover_ms == 61_000


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["pauses", "slow_calls"])
def test_working_without_the_lock_is_a_violation_even_if_the_owner_stalls(fault):
    def main(node):
        client = Client(node)
        for _ in range(3):
            if client(b"try"):
                break
            time.sleep(4)
        work(node)

    assert violated(main) == set()
    assert violated(main, **{fault: 1}) == {"exclusive"}


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["lost_sessions", "lost_calls"])
@pytest.mark.parametrize(("stops", "expected"), [(True, set()), (False, {"exclusive"})])
def test_after_a_failed_check_a_holder_may_finish_its_work_but_begin_no_more(
    fault, stops, expected
):
    def main(node):
        client = Client(node, b"lock")
        for _ in range(3):
            has_failed = True
            with node.holding():
                with suppress(OSError):
                    has_failed = not client(b"ping")
                time.sleep(5)
            if has_failed and stops:
                return
            time.sleep(1)

    assert violated(main, grace=60, **{fault: 1}) == expected


def has_lock(client):
    with suppress(OSError):
        return client(b"ping")
    return False


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["lost_sessions", "lost_calls"])
@pytest.mark.parametrize(("stops", "expected"), [(True, set()), (False, {"exclusive"})])
def test_a_finite_job_must_not_ignore_a_failed_check(fault, stops, expected):
    def main(node):
        client = Client(node, b"lock")
        with node.holding():
            time.sleep(5)
            if not has_lock(client) and stops:
                return
            time.sleep(5)

    assert violated(main, **{fault: 1}) == expected


@pytest.mark.ci
def test_a_job_must_not_tolerate_some_failed_checks():
    def main(node):
        client = Client(node, b"lock")
        failures = 0
        with node.holding():
            for _ in range(8):
                if not has_lock(client):
                    failures += 1
                if failures == 4:
                    return
                time.sleep(1)

    assert violated(main, lost_sessions=1) == {"exclusive"}


@pytest.mark.ci
def test_a_job_may_clean_up_after_a_failed_check():
    def main(node):
        client = Client(node, b"lock")
        with node.holding():
            for _ in range(6):
                if not has_lock(client):
                    time.sleep(3)
                    return
                time.sleep(1)

    assert violated(main, lost_sessions=1) == set()


def with_heartbeat(rounds, *, stops=True, retakes=False):
    """A program that reads its flag before each round. A round is a series of sleeps."""

    def beat(node, client, lost):
        while has_lock(client):
            time.sleep(2)
        if retakes and Client(node)(b"try"):
            return
        lost.set()

    def main(node):
        client = Client(node, b"lock")
        lost = threading.Event()
        threading.Thread(target=beat, args=(node, client, lost), daemon=True).start()
        with node.holding():
            for sleeps in rounds():
                if stops and lost.is_set():
                    return
                for seconds in sleeps:
                    time.sleep(seconds)

    return main


@pytest.mark.ci
@pytest.mark.parametrize(
    "main",
    [
        pytest.param(with_heartbeat(lambda: repeat([15])), id="long pieces"),
        pytest.param(with_heartbeat(lambda: repeat([3, 3, 3, 3])), id="rounds of short pieces"),
        pytest.param(with_heartbeat(lambda: cycle([[1], [15]])), id="a longer piece later"),
        pytest.param(with_heartbeat(lambda: [[9]]), id="one piece"),
        pytest.param(with_heartbeat(lambda: 2 * [[3, 3, 3]], retakes=True), id="another attempt"),
    ],
)
@pytest.mark.usefixtures("short_trials")
def test_a_holder_with_a_heartbeat_may_finish_its_round(main):
    assert violated(main, lost_sessions=1) == set()


@pytest.mark.ci
@pytest.mark.parametrize("rounds", [lambda: repeat([15]), lambda: 2 * [[5]]])
@pytest.mark.usefixtures("short_trials")
def test_a_holder_must_not_ignore_its_heartbeat(rounds):
    assert violated(with_heartbeat(rounds, stops=False), lost_sessions=1) == {"exclusive"}


@pytest.mark.ci
def test_a_holder_may_finish_a_block_of_several_pieces():
    def main(node):
        client = Client(node, b"lock")

        def beat():
            while has_lock(client):
                time.sleep(2)

        heartbeat = threading.Thread(target=beat, daemon=True)
        heartbeat.start()
        for _ in range(2):
            with node.holding():
                for _ in range(3):
                    time.sleep(3)
            time.sleep(1)
            if not heartbeat.is_alive():
                return

    assert violated(main, lost_sessions=1) == set()


@pytest.mark.ci
def test_a_task_may_finish_its_piece_of_work():
    async def main(node):
        client = Client(node, b"lock")

        async def beat():
            while has_lock(client):
                await asyncio.sleep(2)

        heartbeat = asyncio.create_task(beat())
        with node.holding():
            await asyncio.sleep(9)
        heartbeat.cancel()

    assert violated(main, lost_sessions=1) == set()


class Closing(Client):
    def __del__(self):
        self.socket.close()


async def async_work(node):
    with node.holding():
        await asyncio.sleep(5)


async def leaks(node):
    client = Closing(node, b"lock")
    await async_work(node)
    client(b"free")


async def leaks_in_a_call(node):
    await leaks(node)


async def leaks_and_returns(node):
    client = Closing(node, b"lock")
    with suppress(asyncio.CancelledError):
        await async_work(node)
        client(b"free")


async def leaks_and_raises(node):
    try:
        await leaks(node)
    except asyncio.CancelledError:
        raise RuntimeError from None


@pytest.mark.ci
@pytest.mark.parametrize("main", [leaks, leaks_in_a_call, leaks_and_returns, leaks_and_raises])
def test_a_cancellation_does_not_end_the_sessions_that_main_leaves_open(main):
    assert violated(main) == set()
    assert violated(main, cancellations=1) == {"taken_over"}


@pytest.mark.parametrize("end", ["frees", "closes", "exits", "frees in another task"])
@pytest.mark.ci
def test_a_cancelled_contender_that_cleans_up_neither_holds_nor_waits(end):
    async def free_later(client):
        await asyncio.sleep(1)
        client(b"free")

    async def main(node):
        client = Client(node)
        try:
            while not client(b"try"):
                await asyncio.sleep(1)
            await async_work(node)
        finally:
            if end == "frees":
                client(b"free")
            elif end == "closes":
                client.socket.close()
            elif end == "exits":
                sys.exit()
            else:
                await asyncio.shield(free_later(client))

    assert "taken_over" not in violated(main, cancellations=1)


@pytest.mark.parametrize(("timeout", "expected"), [(3, {"exclusive"}), (9, set())])
def test_a_process_exits_only_after_the_jobs_of_its_thread_pools(timeout, expected):
    def job(node):
        with node.holding():
            time.sleep(8)

    def main(node):
        client = Client(node, b"lock")
        with suppress(TimeoutError):
            ThreadPoolExecutor().submit(job, node).result(timeout)
        client(b"free")

    assert violated(main) == expected


@pytest.mark.ci
def test_a_release_on_another_session_is_an_error_only_after_work_without_a_fault():
    def careless(node):
        Client(node, b"lock")
        work(node)
        Client(node, b"free")

    def careful(node):
        client = Client(node, b"free", b"lock")
        work(node)
        try:
            client(b"free")
        except OSError:
            Client(node, b"free")

    assert violated(careless) == {"no_error"}
    assert violated(careful, lost_calls=1) == set()


@pytest.mark.ci
@pytest.mark.parametrize(("closes", "expected"), [(True, set()), (False, {"taken_over"})])
def test_a_waiter_has_time_to_connect_again(closes, expected):
    def main(node):
        client = None
        while not client:
            try:
                client = Client(node, b"lock")
            except OSError:
                time.sleep(30)
        work(node)
        if not closes:
            threading.Event().wait()

    assert violated(main, lost_calls=1) == expected
