"""The view of a client of an object, such as a register or a log."""

from typing import Any

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView


@frozen(kw_only=True, cache_hash=True, slots=False)
class OperationView(ProcessView):
    """A client, or a process that has one.

    operation: its last invocation; see splitbrain.properties.linearizability.
    answer: the response, in a tuple; () while it is pending.
    number: an operation counter, needed if one step can complete an operation and invoke an equal
        one.
    """

    operation: Any = None
    answer: tuple[Any, ...] = ()
    number: int = 0
