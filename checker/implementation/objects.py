"""`Implementation`: the adapter for a node that is an ordinary Python object."""

from collections.abc import Callable, Collection
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from typing import TYPE_CHECKING, Any, ClassVar

from splitbrain.errors import ModelError
from splitbrain.implementation.adapter import Adapter
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.in_process.object_runtime import ObjectRuntime
from splitbrain.implementation.isolation import Clock
from splitbrain.implementation.labels import default_label
from splitbrain.implementation.locations import definition_site
from splitbrain.implementation.runtime import Runtime
from splitbrain.spec.protocol import declared_handlers
from splitbrain.spec.signatures import check_signature


class Implementation(Adapter):
    """The base class of adapters for Python code. An instance is one node, and may be mutable.

    The checker calls the constructor at each start and restart. Annotated class attributes with a
    default are parameters. Set `recovery` to a `Recovery` to check progress, and `clients` to a
    `SequentialObject` to check linearizability.

    Methods with `timeout` or `request` are the node's local events. They take `self`, and
    optionally a `target` or an `operation`. The node reports the outcome of an operation with
    `self.answer(id, result)` or `self.refuse(id)`. While its code runs, the functions of `time`
    read `self.clock`, and those of `random` are seeded.

    Args:
        id: The name of this node: `"n1"`, `"n2"` and so on.
        peers: The names of the other nodes.
        disk: A dictionary that survives crashes.
        send: A function `send(dst, message)`, which sends a copy of any picklable object.

    Example:
        ```python
        from splitbrain import Implementation, check, timeout
        from splitbrain.properties.election import one_leader
        from splitbrain.properties.views.leaders import LeaderView

        class Voter(Implementation):
            properties = (one_leader,)

            def __init__(self, id, peers, disk, send):
                self.peers = peers
                self.disk = disk
                self.send = send
                self.votes = set()

            @timeout(when=lambda self: "vote" not in self.disk)
            def campaign(self):
                self.disk["vote"] = self.id
                self.votes.add(self.id)
                for peer in self.peers:
                    self.send(peer, "request")

            def receive(self, src, message):
                if message == "vote":
                    self.votes.add(src)
                elif "vote" not in self.disk:
                    self.disk["vote"] = src
                    self.send(src, "vote")

            def view(self):
                return LeaderView(id=self.id, leads=2 * len(self.votes) > self.nodes)

        check(Voter.model(), search="hunt", walks=20).assert_passes()
        ```
    """

    #: The node's clock, which only `self.clock.advance(seconds)` and `time.sleep` move.
    clock: Clock
    #: The names of the attributes, at any depth, that are not state.
    ignore: ClassVar[tuple[str, ...]] = ()

    if TYPE_CHECKING:
        # The runtime gives these to each node of an adapter that has `clients`.

        def answer(self, id: str, result: Any) -> None: ...

        def refuse(self, id: str) -> None: ...

    def __init__(
        self, id: str, peers: list[str], disk: dict[Any, Any], send: Callable[[str, Any], None]
    ) -> None:
        """Start or restart the node. `disk` survives crashes. `send(dst, message)` sends a copy."""

    def receive(self, src: str, message: Any) -> None:
        """Handle a message.

        Args:
            src: The name of the sender.
            message: The message.
        """
        raise NotImplementedError("add a method receive(self, src, message)")

    def view(self) -> Any:
        """Return the state that properties and traces see, such as a `LeaderView`."""
        raise NotImplementedError("add a method view(self)")

    def label(self, message: Any) -> str:
        """Describe a message. Overriding this is optional.

        Args:
            message: The message.

        Returns:
            Its text in traces.
        """
        return default_label(message)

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
