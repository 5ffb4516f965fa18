# An adapter builds a view from plain data, which the checker then converts to the types of the fields.
# The stubs of the views that adapters use say so, by converters that exist only for type checkers.

from collections.abc import Iterable
from typing import Any

from attrs import field, frozen

from splitbrain.spec.values import Id

def as_id(value: Id | str) -> Id: ...
def as_optional_id(value: Id | str | None) -> Id | None: ...
def as_set(value: Iterable[Any]) -> frozenset[Any]: ...

@frozen(kw_only=True, cache_hash=True, slots=False)
class ProcessView:
    id: Id = field(converter=as_id)
    up: bool = True
