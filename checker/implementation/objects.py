"""`Implementation`: the adapter for a node that is an ordinary Python object."""

from collections.abc import Callable, Collection
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from typing import Any, ClassVar

from splitbrain.errors import ModelError
from splitbrain.implementation.adapter import Adapter
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.isolation import Clock
from splitbrain.implementation.labels import label_of
from splitbrain.implementation.locations import definition_site
from splitbrain.implementation.object_runtime import ObjectRuntime
from splitbrain.implementation.runtime import Runtime
from splitbrain.spec.protocol import declared_handlers
from splitbrain.spec.signatures import check_signature


class Implementation(Adapter):
    """One node of real code, as a mutable object. Subclass it; `model()` returns its model.

    Methods with `@timeout` or `@request` are its local events. They take `self`, and perhaps a `target`
    or an `operation`, whose outcome the node reports by `self.answer(id, result)` or `self.refuse(id)`.
    While they run, the functions of `time` read `self.clock`, and those of `random` are seeded.
    """

    #: The node's clock, which only `self.clock.advance(seconds)` and `time.sleep` move.
    clock: Clock
    #: The names of the attributes, at any depth, that are not state.
    ignore: ClassVar[tuple[str, ...]] = ()

    def __init__(
        self, id: str, peers: list[str], disk: dict[Any, Any], send: Callable[[str, Any], None]
    ) -> None:
        """Start or restart the node. `disk` survives crashes. `send(dst, message)` sends a copy."""

    def receive(self, src: str, message: Any) -> None:
        """Handle a message."""
        raise NotImplementedError("add a method receive(self, src, message)")

    def view(self) -> Any:
        """The state for properties and traces: an instance of a view class, such as `LeaderView`."""
        raise NotImplementedError("add a method view(self)")

    def label(self, message: Any) -> str:
        """The text of a message in traces."""
        return label_of(message)

    @classmethod
    def __incomplete__(cls) -> bool:
        has_inputs = declared_handlers(cls) or cls.receive is not Implementation.receive
        return super().__incomplete__() or cls.view is Implementation.view or not has_inputs

    @classmethod
    def __runtime__(cls, declarations: Declarations, varies_draws: bool) -> Runtime:
        _check_members(declarations)
        return ObjectRuntime(declarations, varies_draws)


def _check_members(declarations: Declarations) -> None:
    adapter = declarations.adapter
    if not _is_list_of_names(adapter.ignore):
        raise ModelError(
            f'{declarations.location}: ignore is {adapter.ignore!r}: write ignore = ("name",)'
        )
    signatures = {"__init__": "self, id, peers, disk, send", "receive": "self, src, message"}
    for name, arguments in signatures.items():
        method = getattr(adapter, name)
        if not callable(method):
            raise ModelError(
                f"{declarations.error_prefix}.{name} is {method!r}: write a method of ({arguments})"
            )
        check_signature(method, f"{adapter.__name__}.{name}", arguments)
    event_names = [event.name for event in declarations.events]
    for name in ("receive", *event_names):
        method = getattr(adapter, name)
        if iscoroutinefunction(method) or isgeneratorfunction(method) or isasyncgenfunction(method):
            raise ModelError(
                f"{definition_site(method)}: {adapter.__name__}.{name} would never run: write an"
                " ordinary method that runs the coroutine or generator to its end"
            )


def _is_list_of_names(names: Any) -> bool:
    if isinstance(names, str) or not isinstance(names, Collection):
        return False
    return all(isinstance(name, str) for name in names)
