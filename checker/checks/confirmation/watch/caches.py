"""Empties the `functools` caches of a model, so that none answers for another order of sets."""

import gc
from collections.abc import Iterable
from functools import cache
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
        on_exit(self.clear)

    def name(self, function: Any) -> Any:
        """Note a cache that the code is about to call, and return it."""
        if function not in self._named and not is_trusted(str(function.__module__)):
            self._named.add(function)
            function.cache_clear()
        return function

    def suspect(self, members: Iterable[Any]) -> None:
        """Note the caches among the members of a module or a class, and in their wrappers."""
        wrappers = [each for each in members if type(each) not in (dict, list, set, tuple)]
        for each in (*wrappers, *gc.get_referents(*wrappers)):
            if type(each) is CACHE and not is_trusted(str(each.__module__)):
                self._suspects.setdefault(each, each.cache_info().hits)

    def add_used(self) -> bool:
        """Returns whether a further suspect has answered a call, which must then be repeated."""
        used = {each for each, hits in self._suspects.items() if each.cache_info().hits > hits}
        used -= self._used | self._named
        self._used |= used
        self.clear()
        return bool(used)

    def clear(self) -> None:
        """Forget every result that may depend on an order."""
        for each in (*self._named, *self._used):
            each.cache_clear()
            if each in self._suspects:
                self._suspects[each] = 0
        self._named.clear()


@cache
def is_trusted(module: str) -> bool:
    """Whether the results of a module's functions depend on no order but that of their arguments."""
    if module == "__main__":
        # A profiler or a console of the standard library runs the user's code under this name.
        return False
    is_shipped_property = module.startswith("splitbrain.properties")
    return is_shipped_property or BY_LOCATION.owner(module) in (Owner.STANDARD, Owner.ENGINE)
