"""Keeps the caches of a model from answering for another order of sets.

A cached function that the code names is first called without its cache. If that reads no order, the
cache answers after all, so an object that it holds keeps its identity and its changes.
"""

import gc
from collections.abc import Iterable
from contextlib import suppress
from functools import WRAPPER_ASSIGNMENTS, cache, cached_property, wraps
from inspect import getattr_static
from types import MemberDescriptorType
from typing import Any

from splitbrain.checks.watch.orders import Order
from splitbrain.host.undo import on_exit
from splitbrain.spec.ownership import BY_LOCATION, Owner

CACHE = type(cache(len))


class Caches:
    """Answers for the caches, until the enclosing undo scope ends."""

    def __init__(self) -> None:
        #: The order of the running call.
        self.order: Order | None = None
        #: Whether a result that depends on an order may have been cached.
        self.are_used = False
        #: The calls of cached functions that read no order, and the results of the others.
        self._orderless: set[Any] = set()
        self._results: dict[Any, Any] = {}
        #: Those of the former that the running call has added.
        self._new_orderless: list[Any] = []
        #: Those that may run without a name, as a property does, each with its known hits.
        self._suspects: dict[Any, int] = {}
        #: The suspects that have done so. They can only be emptied.
        self._unnamed: set[Any] = set()
        #: By `id()`: each object with cached properties that the code has met, and their old values.
        self._owners: dict[int, tuple[Any, dict[str, Any]]] = {}
        on_exit(self.clear)

    def bypassing(self, cached: Any) -> Any:
        """What the code gets in place of a cached function."""

        @wraps(cached, assigned=(*WRAPPER_ASSIGNMENTS, "cache_info", "cache_clear"))
        def call(*arguments: Any, **keywords: Any) -> Any:
            key = cached, arguments, *keywords.items()
            order = self.order
            if order and key not in self._orderless and key not in self._results:
                reads = order.reads
                result = cached.__wrapped__(*arguments, **keywords)
                if order.reads == reads:
                    self._orderless.add(key)
                    self._new_orderless.append(key)
                else:
                    self._results[key] = result
            if order and key in self._results:
                self.are_used = True
                order.reads += 1
                return self._results[key]
            hits = cached.cache_info().hits
            result = cached(*arguments, **keywords)
            if cached in self._suspects:
                self._suspects[cached] += cached.cache_info().hits - hits
            return result

        return call

    def end_call(self, *, is_rewritten: bool) -> bool:
        """Returns whether the call counts: all its code was rewritten, and no new suspect answered."""
        self.order = None
        counts = is_rewritten
        for each, hits in self._suspects.items():
            self._suspects[each] = each.cache_info().hits
            if is_rewritten and self._suspects[each] > hits and each not in self._unnamed:
                self._unnamed.add(each)
                self.are_used = True
                counts = False
        if not counts:
            self._orderless.difference_update(self._new_orderless)
            self.clear()
        self._new_orderless.clear()
        return counts

    def suspect(self, members: Iterable[Any]) -> None:
        """Note the caches among the members of a module or a class, and in their wrappers."""
        wrappers = [each for each in members if type(each) not in (dict, list, set, tuple)]
        for each in (*wrappers, *gc.get_referents(*wrappers)):
            if type(each) is CACHE and not is_trusted(str(each.__module__)):
                self._suspects.setdefault(each, each.cache_info().hits)

    def meet(self, owner: Any) -> Any:
        """Let an object compute its cached properties again, and return it."""
        if id(owner) not in self._owners and cached_properties(owner.__class__):
            self._owners[id(owner)] = owner, _take_cached_values(owner)
            self.are_used = True
        return owner

    def clear(self) -> None:
        """Forget every result that may depend on an order."""
        self._results.clear()
        for each in self._unnamed:
            each.cache_clear()
        for owner, values in self._owners.values():
            _take_cached_values(owner)
            for name, value in values.items():
                object.__setattr__(owner, name, value)
        self._owners.clear()


def _take_cached_values(owner: Any) -> dict[str, Any]:
    values = {}
    for name in cached_properties(owner.__class__):
        is_slot = isinstance(getattr_static(owner, name, None), MemberDescriptorType)
        if is_slot or name in getattr(owner, "__dict__", ()):
            # An empty slot raises this.
            with suppress(AttributeError):
                values[name] = object.__getattribute__(owner, name)
                object.__delattr__(owner, name)
    return values


@cache
def cached_properties(cls: Any) -> list[str]:
    """Their names. In a class with slots, attrs gives each a slot, which `__getattr__` fills."""
    names: list[str] = []
    for members in (vars(base) for base in cls.__mro__ if not is_trusted(str(base.__module__))):
        names += (name for name in members if type(members[name]) is cached_property)
        if "__getattr__" in members and "__attrs_attrs__" in members:
            fields = {field.name for field in members["__attrs_attrs__"]}
            names += (name for name in members.get("__slots__", ()) if name not in fields)
    return [name for name in names if not name.startswith(("__", "_attrs"))]


@cache
def is_trusted(module: str) -> bool:
    """Whether the results of a module's functions depend on no order but that of their arguments."""
    if module == "__main__":
        # A profiler or a console of the standard library runs the user's code under this name.
        return False
    is_shipped_property = module.startswith("splitbrain.properties")
    return is_shipped_property or BY_LOCATION.owner(module) in (Owner.STANDARD, Owner.ENGINE)
