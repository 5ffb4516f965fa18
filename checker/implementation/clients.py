"""Generates the operations of clients, and matches the answers of a node with them.

An operation depends only on the earlier ones of its node, so a replay needs only that node's inputs.
"""

import json
from collections.abc import Callable, Sequence
from functools import cache
from typing import Any, NamedTuple

import attrs

from splitbrain.implementation.caches import BoundedCache
from splitbrain.implementation.events import Variant
from splitbrain.implementation.node import Answer, Input, Observation
from splitbrain.implementation.view_data.views import json_value, view_fields
from splitbrain.spec.clients import ClientEvent
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.linearizability.answers import has_type
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.properties import history
from splitbrain.spec.values import Exact, Id

#: Calls and answers, in the order in which they occurred.
ClientEvents = tuple[ClientEvent, ...]
#: The names that the arguments of an operation may have.
GENERATED_ARGUMENTS = ("value", "expected")


class Call(NamedTuple):
    """A new operation, as an entry of the clients' history and as the input of a node."""

    event: ClientEvent
    input: Input


class NodeClients:
    """The clients of all nodes.

    The same few operations recur in every walk. The caches return the same object for each, which
    the engine then recognises by identity. Their keys are `Exact`, because True equals 1.
    """

    def __init__(self, service: SequentialObject | None) -> None:
        """service: None if the adapter declares no clients, so that every answer is an error."""
        self._service = service
        self._calls = BoundedCache[Call]()
        self._completions = BoundedCache[ClientEvent]()
        #: A view and its extended form. Holding both keeps the `id()`s in the key valid.
        self._views = BoundedCache[tuple[Any, Any]]()

    def next_call(self, events: ClientEvents, node: Id, node_count: int, variant: Variant) -> Call:
        """The operation that a request makes after these events of its node."""
        name = variant.event.name
        key = variant.value
        number = 1 + len([event for event in events if event.outcome == "called"])
        # Values are unique and show their origin: 32 is from the third operation at n2.
        value = number * 10 ** len(str(node_count)) + node.number
        generated = {"value": value, "expected": self._last_seen(events, key)}
        arguments = {each: generated[each] for each in arguments_of(getattr(self._service, name))}

        cache_key = Exact((node, number, variant.name, *arguments.values()))
        if known := self._calls.get(cache_key):
            return known
        event = ClientEvent(node, number, name, key, tuple(arguments.values()))
        operation = {"id": f"{node}.{number}"}
        if key is not None:
            operation["key"] = key
        for argument, content in arguments.items():
            operation[argument] = json_value(content)
        input = Input("request", name, argument=json.dumps({"operation": operation}))
        return self._calls.store(cache_key, Call(event, input), len(input.argument))

    def _last_seen(self, events: ClientEvents, key: str | None) -> Any:
        """The value that a node's clients have last read from a key, or written to it."""
        assert self._service
        for event in reversed(events):
            if event.outcome != "done" or event.key != key:
                continue
            if event.name in self._service.reads:
                return event.result
            # A compare-and-set that returns False has written nothing.
            if event.arguments and event.result is not False:
                return event.arguments[-1]
        return self._service.initial

    def with_answers(self, events: ClientEvents, answers: Sequence[Answer]) -> ClientEvents:
        """A node's events, followed by these answers. Raises ValueError for an invalid one."""
        for answer in answers:
            call = _pending_call(events, answer.operation_id)
            events += (self._completion(call, answer),)
        return events

    def _completion(self, call: ClientEvent, answer: Answer) -> ClientEvent:
        cache_key = Exact((call, answer.is_refused, answer.result))
        if known := self._completions.get(cache_key):
            return known
        if answer.is_refused:
            completion = attrs.evolve(call, outcome="refused")
        else:
            self._check_result(call, answer)
            completion = attrs.evolve(call, outcome="done", result=answer.result)
        return self._completions.store(cache_key, completion, len(repr(answer.result)))

    def _check_result(self, call: ClientEvent, answer: Answer) -> None:
        assert self._service
        classes = self._service.results.get(call.name)
        if classes and not has_type(answer.result, classes):
            names = " or ".join(cls.__name__.removesuffix("Type") for cls in classes)
            raise ValueError(
                f"answers operation {answer.operation_id}, {call}, with {answer.result!r}: it must"
                f" be {names}"
            )

    def extended_view(self, observation: Observation, events: ClientEvents) -> Any:
        """The view of a node with the additional field `client_events`."""
        view = observation.view
        cache_key = (id(view), *map(id, events))
        entry = self._views.get(cache_key)
        if entry is None:
            extended = _extended_class(view.__class__)(**view_fields(view), client_events=events)
            entry = self._views.store(cache_key, (view, extended), len(observation.reported_view))
        _, extended = entry
        return extended


def _pending_call(events: ClientEvents, operation_id: str) -> ClientEvent:
    """The unanswered call with this id. Raises ValueError."""
    for event in reversed(events):
        if f"{event.node}.{event.number}" != operation_id:
            continue
        if event.outcome != "called":
            raise ValueError(
                f"answers operation {operation_id} twice; the first answer was that {event}"
            )
        return event
    raise ValueError(
        f"answers {operation_id!r}, which is not an operation that this node has received"
    )


def step_note(new_events: ClientEvents) -> str:
    """The text of a step's events in a trace. An operation that is answered at once appears once."""
    latest = {event.number: event for event in new_events}
    return ", ".join(map(str, latest.values()))


@cache
def arguments_of(operation: Callable[..., Any]) -> tuple[str, ...]:
    """The names of the arguments that an operation takes after the state."""
    return tuple(signature_of(operation).parameters)[1:]


@cache
def _extended_class(cls: type) -> type:
    fields = {"client_events": attrs.field(kw_only=True, repr=False)}
    return attrs.make_class(cls.__name__, fields, (cls,), frozen=True, slots=True)


@history((), fields=["client_events"])
def client_history(seen: ClientEvents, before: Any, after: Any) -> ClientEvents:
    """The events of all nodes, in the order of the run."""
    known_count = len(before.client_events) if before else 0
    return (*seen, *after.client_events[known_count:])
