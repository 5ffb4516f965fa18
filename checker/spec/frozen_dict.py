"""The mapping that states and messages can contain."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NoReturn, Self, TypeVar, cast, final, overload

from immutabledict import immutabledict

from splitbrain.spec.values import order_key

K = TypeVar("K")
V = TypeVar("V")
T = TypeVar("T")


def _sorted[K, V](pairs: Iterable[tuple[K, V]]) -> list[tuple[K, V]]:
    """Equal mappings are one state, so they must iterate alike."""
    return sorted(pairs, key=lambda pair: order_key(pair[0]))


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

    @overload
    def __new__(cls, items: Mapping[K, V] | Iterable[tuple[K, V]] = ..., /) -> Self: ...

    @overload
    def __new__(
        cls, items: Mapping[str, V] | Iterable[tuple[str, V]] = ..., /, **named: V
    ) -> FrozenDict[str, V]: ...

    def __new__(cls, /, *args: Any, **named: Any) -> FrozenDict[Any, Any]:
        return cls._of(_sorted(dict(*args, **named).items()))

    @classmethod
    def _of(cls, pairs: Iterable[tuple[K, V]]) -> Self:
        """pairs: in the order of their keys."""
        pairs = tuple(pairs)
        mapping = cast(Self, super().__new__(cls, pairs))
        mapping._pairs = pairs
        return mapping

    def _with(self, items: Iterable[tuple[K, V]]) -> Self:
        """The copy shares the other pairs, which the engines then recognise by their identity."""
        pairs = dict(zip(self._dict, self._pairs, strict=True))
        for key, value in items:
            pairs[key] = (pairs[key][0] if key in pairs else key), value
        has_new_keys = len(pairs) > len(self._pairs)
        return self._of(_sorted(pairs.values()) if has_new_keys else pairs.values())

    def set(self, key: K, value: V) -> Self:
        return self._with([(key, value)])

    def delete(self, key: K) -> Self:
        pairs = dict(zip(self._dict, self._pairs, strict=True))
        del pairs[key]
        return self._of(pairs.values())

    @overload
    def get(self, key: K, /) -> V | None: ...

    @overload
    def get(self, key: K, /, default: V) -> V: ...

    @overload
    def get(self, key: K, /, default: T) -> V | T: ...

    def get(self, key: K, default: Any = None) -> Any:
        # The inherited method catches a KeyError, which takes longer than a typical handler.
        return self._dict.get(key, default)

    def __or__(self, other: Mapping[K, V]) -> Self:
        if not isinstance(other, dict | immutabledict):
            return NotImplemented
        return self._with(other.items())

    def __ior__(self, other: Mapping[K, V]) -> Self:
        return self.__or__(other)

    def update(self, *args: Any, **named: Any) -> NoReturn:
        # The library returns a copy, which code that was written for a dict would ignore.
        raise TypeError("a FrozenDict cannot change: make a new one with mapping | {key: value}")

    if TYPE_CHECKING:
        # The inherited methods return this class, but their annotations name the base class.

        def discard(self, key: K) -> Self: ...

        def copy(self) -> Self: ...

        @overload  # type: ignore[override]
        @classmethod
        def fromkeys(cls, seq: Iterable[K]) -> FrozenDict[K, Any | None]: ...

        @overload
        @classmethod
        def fromkeys(cls, seq: Iterable[K], value: V) -> FrozenDict[K, V]: ...

        @classmethod
        def fromkeys(cls, seq: Iterable[K], value: Any = None) -> FrozenDict[K, Any]: ...
