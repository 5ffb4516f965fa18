"""Empties the caches of a model, so that none answers for another order of sets."""

import gc
from collections.abc import Iterable
from contextlib import suppress
from functools import cache, cached_property
from inspect import getattr_static
from types import MemberDescriptorType
from typing import Any

from splitbrain.host.undo import on_exit
from splitbrain.spec.ownership import BY_LOCATION, Owner

CACHE = type(cache(len))


class Caches:
    """Only a cache that the repeated calls use is emptied, also when the enclosing undo scope ends."""

    def __init__(self) -> None:
        #: Those that the code has named since they were emptied.
        self._named: set[Any] = set()
        #: Those that may run without a name, as a property does, each with its hits so far.
        self._suspects: dict[Any, int] = {}
        self._used: set[Any] = set()
        #: Whether a cache may have answered some call.
        self.are_used = False
        #: By `id()`: each object with cached properties that the code has met, and their old values.
        self._owners: dict[int, tuple[Any, dict[str, Any]]] = {}
        on_exit(self.clear)

    def name(self, function: Any) -> Any:
        """Note a cache that the code is about to call, and return it."""
        if function not in self._named and not is_trusted(str(function.__module__)):
            self._named.add(function)
            self.are_used = True
            function.cache_clear()
        return function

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

    def add_used(self) -> bool:
        """Returns whether a further suspect has answered a call, which must then be repeated."""
        used = {each for each, hits in self._suspects.items() if each.cache_info().hits > hits}
        used -= self._used | self._named
        self._used |= used
        self.are_used |= bool(used)
        return bool(used)

    def clear(self) -> None:
        """Forget every result that may depend on an order."""
        for each in (*self._named, *self._used):
            each.cache_clear()
            if each in self._suspects:
                self._suspects[each] = 0
        self._named.clear()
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
