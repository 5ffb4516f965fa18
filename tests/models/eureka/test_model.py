"""Eureka: the effect of each call on a registry, and a second model with the same counts."""

from collections.abc import Iterator
from typing import Any

import pytest
from attrs import evolve

import splitbrain
from splitbrain import Id, Outcome, ids
from splitbrain.models.eureka.bugs import RemembersCancels
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.eureka.state import (
    CANCEL,
    HEARTBEAT,
    REGISTER,
    STATUS,
    Entry,
    Instance,
    Life,
    Queue,
    Server,
    Task,
)

A, B = ids("server", 2)
ONE = Instance(Id("instance", 0), 1, Life.UP)
OLD, NEW = Entry(1, 1), Entry(2, 2)


def server(id: Id, entry: Entry | None = None, *queue: Task) -> Server:
    other = B if id == A else A
    return Server(id, entry, ((other, queue),) if queue else ())


def test_a_registration_is_replicated():
    model = Eureka()
    assert model.registered(server(A), OLD) == server(A, OLD, Task(REGISTER, OLD))
    # Also where it is older, and changes nothing here.
    assert model.registered(server(A, NEW), OLD) == server(A, NEW, Task(REGISTER, OLD))
    assert model.registered(server(A, OLD), evolve(OLD, data=3)).entry == Entry(1, 3)


def test_a_renewal_of_an_unknown_instance_is_answered_404():
    model = Eureka()
    assert model.renew(ONE, server(A)) == ()
    assert model.renew(evolve(ONE, timestamp=2), server(A, OLD)) == ()
    renewed = server(A, OLD, Task(HEARTBEAT, OLD))
    assert model.renew(ONE, server(A, OLD)) == Outcome(ONE, server=renewed)


@pytest.mark.parametrize(("timestamps", "entry"), [(2, NEW), (1, OLD)])
def test_a_404_advances_the_timestamp_of_a_sticky_instance_within_the_bound(timestamps, entry):
    model = Eureka(sticky=True, advances_after_404=True, timestamps=timestamps)
    outcome = model.renew(ONE, server(A))
    instance = evolve(ONE, timestamp=entry.timestamp, home=A)
    assert outcome == Outcome(instance, server=server(A, entry, Task(REGISTER, entry)))


@pytest.mark.parametrize(("reconnects", "verdict"), [(0, "holds"), (1, "violated")])
def test_a_new_session_leaves_a_lease_to_expire_on_an_unreplicated_server(reconnects, verdict):
    model = Eureka(
        sticky=True, peers_found=False, enable_self_preservation=False, reconnects=reconnects
    )
    assert splitbrain.check(model, properties=("live_instances_stay",)).verdict == verdict


def test_a_new_session_does_not_count_as_the_repair_of_a_missing_peer():
    model = Eureka(peers="2/", timestamps=1, reconnects=1)
    assert splitbrain.check(model, properties=("registries_converge",)).verdict == "violated"


def test_only_a_server_that_lists_the_instance_replicates_a_cancellation():
    model = Eureka()
    assert model.cancelled(server(A), 1) == server(A)
    assert model.cancelled(server(A, OLD), 1) == server(A, None, Task(CANCEL))


@pytest.mark.parametrize(
    ("task", "there", "here_after", "there_after"),
    [
        (Task(REGISTER, OLD), None, (), OLD),
        (Task(REGISTER, OLD), NEW, (), NEW),
        (Task(CANCEL), NEW, (), None),
        (Task(HEARTBEAT, NEW), None, (Task(REGISTER, NEW),), None),
        (Task(HEARTBEAT, NEW), OLD, (Task(REGISTER, NEW),), OLD),
        (Task(HEARTBEAT, NEW), NEW, (), NEW),
    ],
)
def test_a_task_at_the_other_server(task, there, here_after, there_after):
    peer = server(B, there)
    (outcome,) = Eureka().replicate(server(A, NEW, task), peer)
    assert outcome.state == server(A, NEW, *here_after)
    assert dict(outcome.others).get("peer", peer) == server(B, there_after)


def test_newer_data_come_back_with_the_answer_to_a_heartbeat():
    outcome = Eureka().arrives(server(A, OLD), server(B, NEW), Task(HEARTBEAT, OLD))
    assert outcome.state == server(A, NEW)


def test_a_newer_task_takes_the_place_of_an_older_one_of_its_kind():
    queue = (Task(REGISTER, OLD), Task(CANCEL))
    assert Eureka().queued(queue, Task(REGISTER, NEW)) == (Task(REGISTER, NEW), Task(CANCEL))


def test_only_without_self_preservation_leases_end():
    assert Eureka().evict(server(A, OLD)) == ()
    eager = Eureka(enable_self_preservation=False)
    assert eager.evict(server(A, OLD)) == Outcome(server(A))


def test_an_override_is_replicated_and_outlasts_a_registration():
    model, out = Eureka(), evolve(OLD, out_of_service=True)
    after = model.status_update(server(A, OLD, Task(REGISTER, OLD)))
    assert after == Outcome(server(A, out, Task(REGISTER, out), Task(STATUS, out)))
    assert model.enter(server(A, out), NEW).entry == evolve(NEW, out_of_service=True)
    for there, then in ((None, None), (OLD, out)):
        told = model.arrives(server(A, out), server(B, there), Task(STATUS, out))
        assert dict(told.others)["peer"].entry == then
    # Equal timestamps hide the difference.
    assert not model.arrives(server(A, out), server(B, OLD), Task(HEARTBEAT, out)).others


def test_a_starting_server_copies_the_registry_without_replicating_it():
    model = Eureka()
    assert model.sync_up(model.boot(A), {B: OLD}) == (Outcome(server(A, OLD)),)
    assert model.sync_up(model.boot(A), {}) == Outcome(server(A))
    assert Eureka(registry_sync_retries=0).boot(A) == server(A)


# -- a second model, with tuples in place of everything -------------------------------------------

State = tuple[int, str, tuple[int, int], tuple[tuple[tuple[str, int], ...], ...]]


def moves(s: State, timestamps: int, ordered: bool) -> Iterator[State]:
    clock, life, entries, queues = s

    def put(queue: tuple[tuple[str, int], ...], task: tuple[str, int]) -> Any:
        if task[0] in dict(queue):
            return tuple(task if one[0] == task[0] else one for one in queue)
        return (*queue, task)

    def after(p: int, entry: int, queue: Any, other: int | None = None) -> Any:
        new = [entry, entries[1 - p] if other is None else other]
        both = [queue, queues[1 - p]]
        return tuple(new if p == 0 else new[::-1]), tuple(both if p == 0 else both[::-1])

    for p in (0, 1):
        here, there, queue = entries[p], entries[1 - p], queues[p]
        if clock < timestamps:
            now = clock + 1
            yield now, "up", *after(p, now, put(queue, ("register", now)))
        if life == "up" and here >= clock:
            yield clock, "up", *after(p, here, put(queue, ("heartbeat", here)))
        if life == "up":
            yield clock, "gone", *after(p, 0, put(queue, ("cancel", 0)) if here else queue)
        for task in queue[:1] if ordered else queue:
            kind, copy = task
            rest = tuple(one for one in queue if one != task)
            if kind == "register":
                yield clock, life, *after(p, here, rest, max(there, copy))
            elif kind == "cancel":
                yield clock, life, *after(p, here, rest, 0)
            elif there < copy:
                yield clock, life, *after(p, here, put(rest, ("register", copy)))
            else:
                yield clock, life, *after(p, max(here, there) if there > copy else here, rest)


@pytest.mark.ci
@pytest.mark.parametrize(("timestamps", "threads"), [(1, 20), (2, 1), (2, 20)])
def test_a_second_model_has_as_many_states(timestamps: int, threads: int) -> None:
    first: State = (0, "new", (0, 0), ((), ()))
    met, waiting = {first}, [first]
    while waiting:
        for state in moves(waiting.pop(), timestamps, threads == 1):
            if state not in met:
                met.add(state)
                waiting.append(state)
    model = Eureka(timestamps=timestamps, max_threads_for_peer_replication=threads)
    report = splitbrain.check(model, properties=("one_timestamp_one_entry",), reduce=False)
    assert (report.verdict, report.distinct) == ("holds", len(met))


def test_a_server_that_remembers_cancellations_rejects_cancelled_entries():
    model = RemembersCancels()
    s = model.remove(model.initial(A), Task(CANCEL, OLD))  # type: ignore[arg-type]
    assert model.enter(s, OLD).entry is None
    assert model.enter(s, NEW).entry == NEW
    queue: Queue = dict(model.register_copy(s, B, OLD).queues).get(B, ())
    assert queue == ()
