"""The mapping that states and messages can contain."""

from typing import Any, NoReturn, Self, TypeVar, cast, final

from immutabledict import immutabledict

from splitbrain.spec.values import order_key

K = TypeVar("K")
V = TypeVar("V")


@final
class FrozenDict(immutabledict[K, V]):
    """An immutable `dict` for states and messages. It takes the same arguments as `dict`.

    `mapping | {key: value}`, `mapping.set(key, value)` and `mapping.discard(key)` return changed
    copies. It iterates in a fixed order of its keys, whatever the order of insertion was.

    Example:
        ```python
        from splitbrain import FrozenDict

        votes = FrozenDict({2: "no"}) | {1: "yes"}
        assert list(votes.values()) == ["yes", "no"]
        ```
    """

    # `values.py` recognises the class by this name, so that other models need not import it.
    _is_frozen_dict = True
    # The engines memoise by identity, and `items()` makes new tuples on each call.
    _pairs: tuple[tuple[K, V], ...]

    def __new__(cls, /, *args: Any, **named: Any) -> Self:
        # Equal mappings are one state, so they must iterate alike.
        pairs = sorted(dict(*args, **named).items(), key=lambda pair: order_key(pair[0]))
        mapping = cast(Self, super().__new__(cls, pairs))
        mapping._pairs = tuple(pairs)
        return mapping

    def get(self, key: K, default: Any = None) -> Any:
        # The inherited method catches a KeyError, which takes longer than a typical handler.
        return self._dict.get(key, default)

    def __or__(self, other: Any) -> Self:
        return cast(Self, super().__or__(other))

    def __ior__(self, other: Any) -> Self:
        return self.__or__(other)

    def update(self, *args: Any, **named: Any) -> NoReturn:
        # The library returns a copy, which code that was written for a dict would ignore.
        raise TypeError("a FrozenDict cannot change: make a new one with mapping | {key: value}")
