"""Generates the model of an adapter. Its handlers pass each event to a `StepTable`."""

from collections.abc import Callable, Iterator
from functools import cache, cached_property
from types import MethodType
from typing import Any, ClassVar

import attrs

from splitbrain.errors import CallError, ModelError
from splitbrain.implementation.clients import ClientEvents, client_history, step_note
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.declarations import Declarations, read_declarations, variants_of
from splitbrain.implementation.durability import counting_voters
from splitbrain.implementation.events import DeclaredEvent
from splitbrain.implementation.node import START, Input, Message, with_inputs
from splitbrain.implementation.parameters import check_option_values, model_field
from splitbrain.implementation.stepping.histories import HistoryTable
from splitbrain.implementation.stepping.steps import Local, StepTable
from splitbrain.implementation.subject import RealCode
from splitbrain.spec.clients import linearizability
from splitbrain.spec.events import DiskLost, Restart
from splitbrain.spec.protocol import (
    Cluster,
    Envelope,
    Handler,
    Outcome,
    Protocol,
    declared_handlers,
    handlers,
    request,
    timeout,
    upon,
)
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.values import Id
from splitbrain.traces.wording.scope import amount


@attrs.frozen(slots=False)
class AdapterModel(Protocol[Any]):
    """The base of the generated models, which add the adapter's parameters and events.

    Those share this namespace, so the members for `RealCode` have names in double underscores.
    """

    __subject__ = RealCode
    __adapter__: ClassVar[Declarations]
    # Instances override the next two. As fields, they would count as parameters.
    __harness__: ClassVar[Harness] = Harness()
    #: The parameters that the caller has set, which a hunt leaves alone.
    given_parameters: ClassVar[tuple[str, ...]] = ()

    @cached_property
    def __steps__(self) -> StepTable:
        """The table for exhaustive searches, unless `RealCode` has installed another."""
        declarations = attrs.evolve(self.__adapter__, view_form=self.__harness__.view_form)
        varies_draws = self.__harness__.random == "varied"
        runtime = declarations.adapter.__runtime__(declarations, varies_draws)
        return HistoryTable(runtime, ClusterSetup(self.__adapter__, self))

    @cached_property
    def __handlers__(self) -> tuple[Handler, ...]:
        """The handlers, with one for each variant of an event that has an argument."""
        model_class: Any = type(self)
        table, methods = _variant_handlers(model_class, self.processes())
        # The engine calls a handler by its name, and the variants depend on the number of nodes.
        for name, method in methods.items():
            vars(self)[name] = MethodType(method, self)
        return table

    def boot(self, id: Id) -> Local:
        """A node that is down, with an empty disk."""
        return Local(id)

    def clusters(self) -> Iterator[Cluster]:
        """All nodes have started, and may have sent messages."""
        states = []
        in_flight = []
        for id in self.processes():
            outcome = _step(self.__steps__, Local(id), START)
            states.append(outcome.state)
            in_flight += [Envelope(id, send.dst, send.message) for send in outcome.sends]
        yield Cluster(states, in_flight)

    @upon(Message)
    def receive(self, s: Local, msg: Message, src: Id) -> Outcome:
        """The node receives a message."""
        return _step(self.__steps__, s, self.__steps__.delivery(src, msg))

    @upon(Restart)
    def restart(self, s: Local) -> Outcome:
        """A new node starts from the disk."""
        return _step(self.__steps__, s, START)

    def view(self, s: Local) -> Any:
        """The view of a crashed node is that of a node built from its disk."""
        return self.__steps__.observed(s).view

    def objection(self, environment: Any) -> str:
        """The disk has no flush, so faults between memory and disk cannot be explored."""
        if environment.storage != "write-through" or environment.budget.failed_disks:
            return (
                "every write of an implementation to its disk is durable at once: omit --storage and"
                " --failed-disks"
            )
        return ""


@attrs.frozen(slots=False)
class AdapterModelWithClients(AdapterModel):
    """The base of the models of adapters that declare `clients`."""

    def view(self, s: Local) -> Any:
        """The view of the code, with the events of the node's clients."""
        steps = self.__steps__
        return steps.runtime.clients.extended_view(steps.observed(s), s.events)

    @upon(DiskLost)
    def _wipe(self, s: Local) -> Outcome:
        """The node loses its disk, but its clients remember their operations."""
        return Outcome(Local(s.id, events=s.events))


def _step(
    steps: StepTable, local: Local, input: Input, is_counted: bool = False, calls: ClientEvents = ()
) -> Outcome:
    """Give a node an input.

    Args:
        is_counted: Whether it has `times`.
        calls: The operation that it makes.
    """
    result = steps.step(local.node_state, input)
    fired = local.fired
    if is_counted:
        fired = tuple(sorted((*fired, input.name)))
    events = local.events
    note = ""
    if calls or result.answers:
        try:
            events = steps.runtime.clients.with_answers(events + calls, result.answers)
        except ValueError as error:
            raise _invalid_answer_error(steps, local, input, str(error)) from error
        note = step_note(events[len(local.events) :])
    return Outcome(Local(local.id, result.key, result.disk, fired, events), result.sends, note)


def _invalid_answer_error(steps: StepTable, local: Local, input: Input, problem: str) -> CallError:
    history = (*steps.history_of(local.node_state), input)
    error = CallError(steps.setup.declarations.location, f"{local.id} {problem}")
    request_text = steps.runtime.request_text(steps.setup, local.id, history)
    return with_inputs(error.copy(f"{error}{request_text}"), local.id, history)


def _event_handler(
    event: DeclaredEvent, name: str, doc: str | None = None
) -> Callable[..., Outcome]:
    """The model's handler for the variant of an event that has this name."""
    times = event.times

    def fire(self: AdapterModel, s: Local) -> Outcome:
        steps = self.__steps__
        variant = steps.setup.variants[name]
        if variant.input:
            return _step(steps, s, variant.input, is_counted=times is not None)
        call = steps.next_call(s, variant)
        return _step(steps, s, call.input, calls=(call.event,))

    def when(self: AdapterModel, s: Local) -> bool:
        return name in self.__steps__.observed(s).events.enabled

    def limit(self: AdapterModel, s: Local) -> bool:
        max_count = getattr(self, times) if isinstance(times, str) else times
        if max_count is not None and s.fired.count(event.name) >= max_count:
            return False
        return name not in self.__steps__.observed(s).events.limited

    # `splitbrain show` prints these names.
    fire.__name__ = name
    fire.__qualname__ = name
    fire.__doc__ = doc
    when.__name__ = "the node enables it"
    limit.__name__ = "set by the adapter" if times is None else amount(times, "times")
    if event.kind == "request":
        return request(when)(fire)
    if event.limit is None and times is None:
        return timeout(when)(fire)
    return timeout(when, limit)(fire)


@cache
def _variant_handlers(
    model_class: Any, ids: tuple[Id, ...]
) -> tuple[tuple[Handler, ...], dict[str, Callable[..., Outcome]]]:
    """All handlers of a cluster, and the methods of those that the class itself lacks."""
    variants = variants_of(model_class.__adapter__, ids).values()
    table: list[Handler] = []
    all_methods = {}
    for handler in handlers(model_class):
        methods = {
            variant.name: _event_handler(variant.event, variant.name)
            for variant in variants
            if variant.event.argument and variant.event.name == handler.name
        }
        if methods:
            table += declared_handlers(type("Variants", (), methods))
            all_methods.update(methods)
        else:
            table.append(handler)
    return tuple(table), all_methods


#: The names by which a model is run, which an adapter cannot give to its events and parameters.
#: A replay does not call `search_advice`; see `Subject.check_declarations`.
_RESERVED_NAMES = {*dir(AdapterModel), "id", "clock", "model"} - {"nodes", "search_advice"}


@cache
def generate_model(adapter: Any) -> type[Protocol]:
    """The model class of an adapter. Raises ModelError for a mistake in the adapter."""
    declarations = read_declarations(adapter)
    body = {name: model_field(adapter, name) for name in declarations.parameter_types}
    for event in declarations.events:
        body[event.name] = _event_handler(event, event.name, getattr(adapter, event.name).__doc__)
    for name in body:
        if name in _RESERVED_NAMES:
            raise ModelError(
                f"{declarations.error_prefix}.{name} has a name that splitbrain uses: rename it"
            )
    # With the adapter's name and position, messages and `show` refer to the user's source.
    for name in ("__module__", "__doc__", "__firstlineno__"):
        if name in vars(adapter):
            body[name] = vars(adapter)[name]
    body["__qualname__"] = adapter.__qualname__
    body["__annotations__"] = dict(declarations.parameter_types)
    body["__adapter__"] = declarations
    body["environment"] = adapter.environment
    body.update(_property_members(declarations))

    base = AdapterModelWithClients if declarations.clients else AdapterModel
    model_class = attrs.frozen(type(adapter.__name__, (base,), body))
    check_option_values(model_class, declarations.options)
    return model_class


def _property_members(declarations: Declarations) -> dict[str, Any]:
    """The model's `properties`, which are all that it has, and `promises`, the default ones."""
    defaults = declarations.adapter.properties
    optional = declarations.adapter.optional_properties or ()
    if not (isinstance(defaults, tuple | list) and isinstance(optional, tuple | list)):
        raise ModelError(
            f"{declarations.error_prefix}: properties and optional_properties must be tuples, as in"
            " (one, two) or (one,)"
        )
    optional = tuple(prop for prop in dict.fromkeys(optional) if prop not in defaults)
    defaults = counting_voters(tuple(defaults), declarations.recovery)
    optional = counting_voters(optional, declarations.recovery)
    if declarations.clients:
        defaults += (linearizability(declarations.clients, client_history),)
    return {"properties": defaults + optional, "promises": lambda self: defaults}
