"""Errors in a model: an exception in a handler or property is a violation, with a trace."""

from typing import Any

import attrs

from splitbrain.errors import CallError
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.semantics.calls.merged_views import Representatives
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.inspection.locations import class_location, has_location
from splitbrain.spec.locality import Fields
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import NAMED, Envelope
from splitbrain.spec.values import Id
from splitbrain.traces.plain import MODEL_ERROR

#: The name under which a report lists an error in the model.
NO_FAILURE = Property(
    MODEL_ERROR, "error", lambda views: True, "No handler, view or property of the model fails.", ""
)


@attrs.frozen
class Failure:
    """A call to the model that fails in a reachable state."""

    #: (None, initial state), (action, state)... The last action is the failing event, paired with
    #: the state before it. Its kind is "property", "view" or "history" if one of these failed.
    run: Run
    #: File and line, or "" if unknown.
    place: str
    #: A short description.
    what: str
    #: The full text, for a terminal.
    message: str


def find_failure(system: System, monitor: Monitor, run: Run) -> Failure | None:
    """Locate the failure that occurred while the search expanded the last state of this run.

    The calls are repeated in the reference engine's order, so every engine reports the same
    failure. Returns None if nothing fails now, or if no state was reached.

    Args:
        run: () for a failure in the initial states.
    """
    # Skip the properties that the search has decided, and decide no others here.
    left = [prop for prop in monitor.properties if prop.name not in monitor.decided]
    monitor = Monitor(system, left, system.folds)

    def enter(state: Any) -> None:
        # Random walks compute a state's views even if every property is decided.
        system.views(state)
        monitor.on_state(state)

    try:
        if not run:
            for state in system.initial_states():
                run = ((None, state),)
                enter(state)
            return None
        state = run[-1][1]
        reached = run
        if len(run) > 1:
            monitor.on_step(run[-2][1], state, run[-1][0])
        enter(state)
        for action, after in system.successors(state):
            run = (*reached, (action, after))
            monitor.on_step(state, after, action)
            enter(after)
            run = reached
    except CallError as error:
        if run:
            last = (failed_action(error, system, run[-1][1]), run[-1][1])
            message = str(error)
            if not has_location(message):
                message = f"{class_location(type(system.protocol))}: {message}"
            return Failure((*run, last), error.place, error.what, message)
    return None


def failed_action(error: CallError, system: System, state: ClusterState) -> Action:
    """The event, property or view in this state to which the failed call belongs."""
    call = error.call
    arguments = error.arguments
    note = error.what
    if isinstance(call, Property):
        return Action("property", call.name, note=note.removeprefix(f"property {call.name} "))
    assert isinstance(call, MemoisedCall)
    handler = call.handler
    if type(arguments[0]) is Id:
        # The state in which the process would restart, or whether it would stop.
        kind = "crash" if call.is_start else "disk-failed"
        return Action(kind, kind, arguments[0], note=note)
    if handler is None and arguments[1:] and isinstance(arguments[1], Envelope):
        envelope = arguments[1]
        name = type(envelope.message).__name__
        return Action("deliver", name, envelope.dst, envelope=envelope, note=note)
    if handler is None and len(arguments) > 1:
        fold = next(fold for fold in system.folds if fold.name == call.what)
        fields = system.merged_views.fields(fold)
        event = _event_between(system, state, fields, *arguments[:2]) or Action(
            "history", call.what
        )
        return attrs.evolve(event, kind="history", sends=(), note=note)
    process = arguments[0].id
    if handler is None:
        return Action("view", "view", process, note=note)
    name = handler.name if handler.kind in NAMED else handler.kind
    if len(arguments) == 1 or handler.kind in ("timeout", "request", "restart", "drift"):
        return Action(handler.kind, name, process, note=note)
    if handler.kind == "poll":
        is_selection = call.what == handler.select
        reads = (arguments[1],) if is_selection else tuple(peer for peer, _ in arguments[1])
        return Action("poll", name, process, reads=reads, note=note)
    if handler.kind == "meet":
        if handler.reply:
            # The sender of this reply is unknown.
            return Action("meet", name, process, note=note)
        other = arguments[1].id
        return Action("meet", name, process, peer=other, reads=(other,), note=note)
    return Action(handler.kind, name, process, peer=arguments[1], note=note)


def _event_between(
    system: System, state: ClusterState, fields: Fields, old: Any, new: Any
) -> Action | None:
    """The first event in this state that changes some process's view from `old` to `new`.

    A history receives only the change of views, not the event.
    """
    # Without histories, because one of them fails.
    plain = System(system.protocol, system.environment, observed=system.observed)
    before = attrs.evolve(state, history=())
    representative = Representatives(fields)
    wanted = id(representative(old)), id(representative(new))
    try:
        for action, after in plain.successors(before):
            for first, second in zip(plain.views(before), plain.views(after), strict=True):
                change = id(representative(first)), id(representative(second))
                if first is not second and change == wanted:
                    return action
    except CallError:
        pass  # Something else fails in this state, too, and comes first here.
    return None
