"""Fencing properties of a shared store."""

from collections.abc import Sequence

from splitbrain.properties.views.stores import StoreView
from splitbrain.spec.properties import reachable, step

Views = Sequence[StoreView]


@reachable(over="process", fields=["wrote"])
def a_write_is_accepted(view: StoreView) -> bool:
    """Some store accepts a write."""
    return bool(view.wrote is not None)


@step(about=a_write_is_accepted, over="process", fields=["wrote"])
def fencing(old: StoreView, new: StoreView) -> bool | str:
    """Once a store has accepted a write of a term, it accepts none of an older one. [Kleppmann,
    How to do distributed locking, 2016, fencing tokens]"""
    if old.wrote is not None and new.wrote is not None and new.wrote < old.wrote:
        return f"{new.id} accepts a write of term {new.wrote} after one of term {old.wrote}"
    return True
