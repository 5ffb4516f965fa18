"""Where the parts of a state are among its fields, for `n` processes. Kernels inline these.

The local states come first, and the fault state has the index `n`.
"""

from splitbrain.table.native.kernel import inlined


@inlined
def history_field(n: int) -> int:
    return n + 1


@inlined
def channel_field(n: int, channel: int) -> int:
    return n + 2 + channel


@inlined
def visible_fields(n: int) -> int:
    """How many fields precede the channels: the local states, the fault state and the history."""
    return n + 2


@inlined
def state_fields(n: int) -> int:
    """How many fields a state has. In `Scratch.fields`, the area for replies follows them."""
    return n + 2 + n * n


@inlined
def poll_masks(n: int) -> int:
    """Where `Scratch.fields` has the enabled polls of each process, behind the area for replies."""
    return state_fields(n) + n
