"""Reads an adapter class, and checks that its declarations agree with each other."""

import json
from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from functools import cache
from inspect import isfunction
from typing import Any

import attrs

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.implementation.clients import GENERATED_ARGUMENTS, arguments_of
from splitbrain.implementation.events import DeclaredEvent, Variant, read_event
from splitbrain.implementation.locations import definition_site
from splitbrain.implementation.node import Input
from splitbrain.implementation.parameters import parameter_types, read_options
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.options import Option
from splitbrain.spec.protocol import ASSUMPTION, declared_handlers
from splitbrain.spec.real_code.recovery import DEFAULT_ROUNDS, WAIVABLE_STAGES, Recovery
from splitbrain.spec.real_code.view_forms import ViewForm
from splitbrain.spec.values import Id


@attrs.frozen(eq=False)
class Declarations:
    """The parts of an adapter that do not depend on the values of its parameters."""

    #: The user's class.
    adapter: Any
    #: The file and line of that class.
    location: str
    parameter_types: Mapping[str, Any]
    options: Mapping[str, Option]
    events: Sequence[DeclaredEvent]
    recovery: Recovery | None
    clients: SequentialObject | None
    #: See `Harness.view_form`.
    view_form: ViewForm = attrs.Factory(ViewForm)

    @property
    def error_prefix(self) -> str:
        """The start of an error message about the adapter: "file:line: Class"."""
        return f"{self.location}: {self.adapter.__name__}"


def read_declarations(adapter: type) -> Declarations:
    """Raises ModelError for the first mistake in the class."""
    location = definition_site(adapter)
    prefix = f"{location}: {adapter.__name__}"
    types = parameter_types(adapter, prefix)
    declarations = Declarations(
        adapter=adapter,
        location=location,
        parameter_types=types,
        options=read_options(adapter, types),
        events=[read_event(adapter, handler, types) for handler in declared_handlers(adapter)],
        recovery=_instance_named(adapter, "recovery", Recovery, prefix),
        clients=_instance_named(adapter, "clients", SequentialObject, prefix),
    )
    _check_operations(declarations)
    _check_recovery(declarations)
    _check_spelling(declarations)
    _refuse_assumptions(declarations)
    return declarations


@cache
def variants_of(declarations: Declarations, ids: tuple[Id, ...]) -> dict[str, Variant]:
    """Each event of a cluster once for each target or key, by name."""
    keys = declarations.clients.keys if declarations.clients else ()
    variants = []
    for event in declarations.events:
        if not event.argument:
            variants.append(Variant(event, event.name, None, Input(event.kind, event.name)))
        elif event.argument == "target":
            for target in map(str, ids):
                input = Input(event.kind, event.name, argument=json.dumps({"target": target}))
                variants.append(Variant(event, f"{event.name}({target})", target, input))
        elif keys:
            for key in keys:
                variants.append(Variant(event, f"{event.name}({key})", key, None))
        else:
            variants.append(Variant(event, event.name, None, None))
    return {variant.name: variant for variant in variants}


def _instance_named(adapter: type, name: str, cls: type, error_prefix: str) -> Any:
    """The attribute if it is an instance of `cls`. An adapter may use the name for something else."""
    value = getattr(adapter, name, None)
    if isinstance(value, cls):
        return value
    if isinstance(value, type) and issubclass(value, cls):
        raise ModelError(f"{error_prefix}.{name} is a class: write {name} = {value.__name__}()")
    for other_name, other_value in vars(adapter).items():
        if isinstance(other_value, cls):
            raise ModelError(f"{error_prefix}.{other_name} is not used: name it {name}")
    return None


def _refuse_assumptions(declarations: Declarations) -> None:
    for cls in declarations.adapter.__mro__:
        for name, member in vars(cls).items():
            if isfunction(member) and hasattr(member, ASSUMPTION):
                raise ModelError(
                    f"{declarations.error_prefix}.{name} has @assumes, which only a model supports:"
                    " remove it, and restrict the faults with a budget"
                )


def _check_operations(declarations: Declarations) -> None:
    service = declarations.clients
    operations = [event for event in declarations.events if event.argument == "operation"]
    if service and not operations:
        raise ModelError(
            f"{declarations.error_prefix} declares clients, but no operation: add a @request method"
            f" (self, operation) with the name of an operation of {type(service).__name__}"
        )
    for event in operations:
        if not service or event.kind != "request":
            raise ModelError(
                f"{event.error_prefix} takes an operation: make it a @request, and declare the"
                " object, as in clients = KeyValue()"
            )
        full_name = f"{type(service).__name__}.{event.name}"
        operation = getattr(service, event.name, None)
        if not callable(operation):
            hint = did_you_mean(event.name, dir(service))
            raise ModelError(f"{event.error_prefix}: there is no operation {full_name}{hint}")
        for argument in arguments_of(operation):
            if argument not in GENERATED_ARGUMENTS:
                raise ModelError(
                    f"{event.error_prefix}: {full_name} takes `{argument}`, but only `value` and"
                    " `expected` are generated"
                )


def _check_recovery(declarations: Declarations) -> None:
    recovery = declarations.recovery
    if recovery is None:
        return
    prefix = f"{declarations.error_prefix}.recovery"

    def check_name(name: str, kind: str) -> None:
        known = [event.name for event in declarations.events if event.kind == kind]
        if name not in known:
            hint = did_you_mean(str(name), known)
            raise ModelError(f"{prefix}: {name!r} is not the name of a @{kind} method{hint}")

    for name in (*recovery.periodic, *recovery.election):
        check_name(name, "timeout")
    if recovery.write:
        check_name(recovery.write, "request")
    if recovery.read:
        check_name(recovery.read, "request")
    for stage in recovery.waive:
        if stage not in WAIVABLE_STAGES:
            raise ModelError(f"{prefix}: cannot waive {stage!r}: use {', '.join(WAIVABLE_STAGES)}")
    if type(recovery.rounds) not in (int, type(DEFAULT_ROUNDS)) or recovery.rounds < 1:
        raise ModelError(f"{prefix}: rounds={recovery.rounds!r} is not a positive integer")


def _check_spelling(declarations: Declarations) -> None:
    """A misspelt `environment` or `properties` would silently weaken the check."""
    known = ("environment", "properties")
    for name in vars(declarations.adapter):
        if name in known or name in declarations.parameter_types:
            continue
        similar = get_close_matches(name, known, cutoff=0.85)
        if similar and not callable(getattr(declarations.adapter, name)):
            hint = did_you_mean(name, similar)
            raise ModelError(f"{declarations.error_prefix}.{name} is not used{hint}")
