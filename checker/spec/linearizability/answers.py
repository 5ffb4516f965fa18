"""Compares the result of a sequential object, which is ordinary data, with the answer of a node.

An answer is a checker value. Its lists have become tuples, its dictionaries sets of pairs, and its
bytes and floats their `repr`.
"""

from collections import deque
from collections.abc import Iterable, Mapping, Set
from typing import Any

_UNCHANGED = frozenset({int, bool, type(None)})
#: The types that an answer can have, by the type that it stands for.
_ANSWER_TYPES: dict[type, tuple[type, ...]] = {
    list: (tuple,),
    deque: (tuple,),
    set: (frozenset, tuple),
    frozenset: (frozenset, tuple),
    dict: (frozenset,),
    bytes: (str,),
    float: (str, int),
}


def has_type(answer: Any, classes: Iterable[type]) -> bool:
    """Whether an answer, which is a checker value, can stand for data of one of these classes."""
    # Converted dictionaries and floats have subclasses of these.
    types = {type(answer), *(base for base in (frozenset, str) if isinstance(answer, base))}
    return any(not types.isdisjoint(_ANSWER_TYPES.get(cls, (cls,))) for cls in classes)


def matches(expected: Any, answer: Any) -> bool:
    """Whether an answer, which is a checker value, stands for the expected data.

    JSON has no sets, only strings as keys, and one type of number. A driver therefore answers a set
    as an array in any order, the key 1 as "1", and perhaps 1.0 as 1.
    """
    if expected == answer:
        return True
    if type(expected) in _UNCHANGED:
        return False
    if isinstance(expected, Mapping):
        as_json = {str(key): value for key, value in expected.items()}
        return isinstance(answer, frozenset) and (
            _matches_in_any_order(expected.items(), answer)
            or _matches_in_any_order(as_json.items(), answer)
        )
    if isinstance(expected, Set):
        return isinstance(answer, tuple | frozenset) and _matches_in_any_order(expected, answer)
    if isinstance(expected, tuple | list | deque) and isinstance(answer, tuple):
        return len(expected) == len(answer) and all(map(matches, expected, answer))
    if isinstance(expected, bytearray):
        expected = bytes(expected)
    return isinstance(expected, bytes | float) and repr(expected) == answer


def _matches_in_any_order(expected: Iterable[Any], answer: Iterable[Any]) -> bool:
    unmatched = [*answer]
    for item in expected:
        partners = [other for other in unmatched if matches(item, other)]
        if not partners:
            return False
        unmatched.remove(item if item in partners else partners[0])
    return not unmatched
