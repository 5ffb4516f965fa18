"""Sends plans to a driver, and decodes its replies. This is version 1 of the format.

A request has `plan`, a list of ops (`search/hunt/plans/ops.py`). The first of a walk also has `nodes`,
`parameters` and `walk`, and discards all earlier nodes. `begin_walk` and `_describe` list the members
of `walk`. The driver generates operations as `clients.py` does. The type of a message is the first word
of its label, or else of its member `type` or `kind`, or else of its JSON text.

A reply has what is new since the previous one:

- `trail`: the steps, including one that panics.
- `looks`: for each look in the trail, the view of each node, or null if that has not changed.
- `answers`: pairs of the number of a step and an answer, as in an ordinary reply.

It may also have one of these:

- `panic`: the walk has ended.
- `ask`: a `node` and its `view`. The next request lists the guarded events that are `enabled` in that
  view, and those that are `limited`. The plan then continues.
- `paused`: 100 ms or 1 MiB of looks have passed. The plan continues after the request `{}`.
"""

import json
from collections import defaultdict
from collections.abc import Mapping, Sequence
from math import ceil, inf
from typing import Any

from splitbrain.errors import CallError, ModelError
from splitbrain.implementation.clients import ClientEvents, arguments_of
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.drivers.driver_runtime import DriverRuntime, cluster_members
from splitbrain.implementation.drivers.replies import decode_answer
from splitbrain.implementation.events import Variant
from splitbrain.implementation.node import EventStatus, Observation, PanicError
from splitbrain.implementation.view_data.views import json_value
from splitbrain.search.hunt.plans.ops import LOOK, Op, Sample
from splitbrain.search.hunt.sampling.sampled_walk import NO_LIMIT, SampledWalk
from splitbrain.search.hunt.walk import WalkEndedError

_encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode


class DriverWalk(SampledWalk):
    """It ends with the next ordinary request to the driver, or the next walk."""

    def __init__(
        self,
        runtime: DriverRuntime,
        setup: ClusterSetup,
        events: Sequence[str],
        rules: Mapping[str, Any],
    ) -> None:
        """
        Args:
            events: The variants, in the order of their indexes.
            rules: Further members of `walk`.
        """
        super().__init__()
        self._runtime = runtime
        self._setup = setup
        self._ids = list(setup.ids.values())
        self._variants = [setup.variants[name] for name in events]
        self._operations = {i for i, variant in enumerate(self._variants) if not variant.input}
        self._client_events: list[ClientEvents] = [() for _ in self._ids]
        service = setup.declarations.clients
        walk = {
            **rules,
            "initial": json_value(service.initial) if service else None,
            "events": [_describe(variant, setup) for variant in self._variants],
        }
        #: The members that only the first request has.
        self._header = {**cluster_members(setup), "walk": walk}

    def run(self, plan: Sequence[Op]) -> None:
        self.plan += plan
        request: dict[str, Any] | None = {**self._header, "plan": plan}
        self._header = {}
        try:
            while request is not None:
                request = self._exchange(request)
        except BaseException as error:
            # The driver may be in the middle of the plan.
            self._runtime.close()
            if not isinstance(error, CallError):
                raise
            self.failure = error
            self.panic = error.first_line if isinstance(error, PanicError) else ""
        if self.panic or self.failure:
            raise WalkEndedError

    def _exchange(self, request: dict[str, Any]) -> dict[str, Any] | None:
        """Returns the line for which the driver waits, unless the plan has ended."""
        line = self._runtime.exchange_plan(_encode(request).encode())
        location = self._setup.declarations.location
        try:
            reply = json.loads(line)
            self._record(reply)
            if "panic" in reply:
                self.panic = PanicError(location, "", reply["panic"]).first_line
            if "ask" in reply:
                return self._guards(reply["ask"]["node"], reply["ask"]["view"])
        except (ValueError, TypeError, LookupError, RecursionError, ModelError) as error:
            raise CallError(location, f"the driver gave an invalid reply: {error}") from error
        return {} if "paused" in reply else None

    def _record(self, reply: Mapping[str, Any]) -> None:
        looks = reply["looks"][::-1]
        answers = defaultdict(list)
        for number, answer in reply["answers"]:
            answers[number].append(decode_answer(answer))
        for length, (code, node, _, _, number) in enumerate(reply["trail"], len(self.trail) + 1):
            if code == LOOK:
                self.samples.append(Sample(length, self._views_at(looks.pop())))
            elif code in self._operations or number in answers:
                self._record_client_events(code, node, answers.get(number, ()))
        self.trail += reply["trail"]

    def _views_at(self, look: Sequence[Any]) -> tuple[Any, ...]:
        views = []
        for node, id in enumerate(self._ids):
            if look[node] is None:
                views.append(self.views[node])
            else:
                view, _ = self._runtime.decoder.view(self._setup, id, look[node])
                views.append(view)
        return tuple(views)

    def _record_client_events(self, code: int, node: int, answers: Sequence[Any]) -> None:
        clients = self._runtime.clients
        before = self._client_events[node]
        events = before
        if code in self._operations:
            call = clients.next_call(before, self._ids[node], len(self._ids), self._variants[code])
            events += (call.event,)
        events = clients.with_answers(events, answers)
        self._client_events[node] = events
        self.history += events[len(before) :]

    def _guards(self, node: int, fields: dict[str, Any]) -> dict[str, Any]:
        decoder = self._runtime.decoder
        id = self._ids[node]
        view, reported_view = decoder.view(self._setup, id, fields)
        all_events = EventStatus(frozenset(self._setup.variants))
        observation = Observation(view, all_events, reported_view=reported_view)
        status = decoder.apply_guards(self._setup, id, observation).events
        names = [variant.name for variant in self._variants]
        return {
            "enabled": [index for index, name in enumerate(names) if name in status.enabled],
            "limited": [index for index, name in enumerate(names) if name in status.limited],
        }


def _describe(variant: Variant, setup: ClusterSetup) -> dict[str, Any]:
    event = variant.event
    times = setup.parameters[event.times] if isinstance(event.times, str) else event.times
    description: dict[str, Any] = {
        "variant": variant.name,
        "type": event.kind,
        "name": event.name,
        "times": -1 if times is None or times == inf else min(max(ceil(times), 0), NO_LIMIT),
        "guarded": bool(event.when or event.limit),
    }
    service = setup.declarations.clients
    if event.argument == "target":
        description["target"] = variant.value
    elif event.argument == "operation" and service:
        arguments = arguments_of(getattr(service, event.name))
        description["operation"] = {"arguments": arguments, "reads": event.name in service.reads}
        if variant.value is not None:
            description["operation"]["key"] = variant.value
    return description
