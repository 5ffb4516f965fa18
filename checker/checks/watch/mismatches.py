"""Decides whether a comparison that was never true could have been.

Python itself says whether two values are of one kind: otherwise the `__eq__` of both gives up. That is
a mistake unless the code may mix those kinds on purpose, as a field of the type `int | str` does.
"""

import ast
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence, Set
from difflib import SequenceMatcher
from enum import Enum
from inspect import isroutine
from typing import Any, NamedTuple

from splitbrain.checks.watch.conditions import why_uncalled
from splitbrain.checks.watch.known_values import KnownValues, is_held
from splitbrain.checks.watch.sites import Caller, is_literal
from splitbrain.spec.values import Id

#: How similar a typing error is to its word at least.
_TYPO_SIMILARITY = 0.8
_CORRECT_TEXT = "correct it, or declare the possible texts of the field with Literal[...]"
#: For messages: the name of each kind, and what to write for it. The first class that fits counts.
_KINDS: dict[Any, tuple[str, str]] = {
    Id: ("an id", "compare str(id) with a name such as 'n1', or id.number with a number"),
    Enum: ("an enum", ""),
    list: ("a list", "write it like the other value"),
    Set: ("a set", "write set() or {1, 2} for a set, and len() for its size"),
    Mapping: ("a mapping", "compare its .keys() or its .items()"),
    bool: ("a truth value", "write True or False"),
    str: ("text", ""),
    int | float: ("a number", ""),
    tuple: ("a tuple", ""),
}


class Written(NamedTuple):
    """What the source of a comparison says about its operands."""

    #: The attributes and the strings in it.
    fields: frozenset[str]
    texts: frozenset[str]
    #: The operands of all comparisons that `and` and `or` join to it.
    operands: frozenset[str]
    #: Whether it compares only attributes and literals, so that no operand is a default of the code.
    is_direct: bool
    has_literal: bool

    @classmethod
    def of(cls, node: ast.expr, whole: ast.expr, sides: Sequence[ast.expr]) -> Written:
        """sides: the two operands of `node`."""
        parts = [*ast.walk(node)]
        constants = (part.value for part in parts if isinstance(part, ast.Constant))
        comparisons = (part for part in ast.walk(whole) if isinstance(part, ast.Compare))
        operands = [side for each in comparisons for side in (each.left, *each.comparators)]
        operands += [member for side in operands for member in getattr(side, "elts", ())]
        return cls(
            fields=frozenset(part.attr for part in parts if isinstance(part, ast.Attribute)),
            texts=frozenset(each for each in constants if isinstance(each, str)),
            operands=frozenset(map(ast.unparse, operands)),
            is_direct=all(isinstance(x, ast.Attribute) or is_literal(x) for x in sides),
            has_literal=any(map(is_literal, sides)),
        )


def mistake(
    pairs: Collection[tuple[Any, Any]],
    written: Callable[[], Written],
    known: KnownValues,
    callers: Set[Caller],
) -> str:
    """Why some of these unequal values of one site could not have been equal, or "".

    Args:
        callers: In real code, other values may occur there, so only two spellings of one value count.
    """
    compared = [[*_parts(left, right)] for left, right in pairs]
    comparable = {place for parts in compared for place, *pair in parts if _are_alike(*pair)}

    def why_unequal(place: tuple[int, ...], left: Any, right: Any) -> str:
        if not _are_alike(left, right):
            if place in comparable:
                return ""
            return _wrong_kind(left, right, written(), known, callers)
        if isinstance(left, str) and isinstance(right, str):
            return _wrong_text(left, right, written(), known, callers)
        return ""

    problems = set()
    for parts in compared:
        reasons = [why_unequal(*part) for part in parts if not are_equal(*part[1:])]
        # If another part differs with reason, the mistaken one has decided nothing.
        if reasons and all(reasons):
            problems.add(reasons[0])
    return max(problems, default="")


def _parts(left: Any, right: Any, place: tuple[int, ...] = ()) -> Iterator[tuple[Any, Any, Any]]:
    """The place and the values of each two items that `==` compares."""
    are_sequences = all(
        isinstance(x, tuple | list) and not isinstance(x, Id) for x in (left, right)
    )
    if are_sequences and _are_alike(left, right) and len(left) == len(right):
        for index, pair in enumerate(zip(left, right, strict=True)):
            yield from _parts(*pair, (*place, index))
    else:
        yield place, left, right


def _are_alike(left: Any, right: Any) -> bool:
    if type(left) is type(right):
        return True
    answers = (type(a).__eq__(a, b) for a, b in ((left, right), (right, left)))  # type: ignore[call-arg]
    try:
        return any(answer is not NotImplemented for answer in answers)
    except Exception:
        return True


def are_equal(left: Any, right: Any) -> bool:
    """Values that cannot answer, such as arrays, are left alone."""
    try:
        return bool(left == right)
    except Exception:
        return True


def _wrong_kind(
    left: Any, right: Any, written: Written, known: KnownValues, callers: Set[Caller]
) -> str:
    is_partial = Caller.REAL_CODE in callers
    if left is None or right is None:
        return ""
    for one, other in ((left, right), (right, left)):
        if isroutine(one) and not callable(other) and not is_partial:
            return why_uncalled(one) if _kind(other) else ""
        if isinstance(one, type) and known.is_record(other) and isinstance(other, one):
            return f"{one.__name__} is a class: write isinstance(..., {one.__name__})"
        has_id = known.is_record(one) and isinstance(getattr(one, "id", None), Id)
        if has_id and isinstance(other, Id):
            is_mixed = is_held(known.fields(written.fields), one, other)
            return "" if is_mixed else f"a {type(one).__name__} is no id: compare its .id"
    kinds = [_kind(each) or known.is_record(each) for each in (left, right)]
    # Messages and roles of several classes are compared on purpose, and so are other objects.
    if not all(kinds) or all(map(known.is_record, (left, right))):
        return ""
    meant = _meant(left, right) or _meant(right, left)
    if _has_both_spellings(meant or (left, right), written):
        return ""
    if is_partial and not (
        written.has_literal or any(isinstance(x, Enum | Id) for x in (left, right))
    ):
        return ""
    if meant:
        is_text = any(isinstance(each, str) for each in meant)
        if not is_text and is_held(known.fields(written.fields), left, right):
            return ""
    elif is_partial or _may_be_mixed(left, right, written, known):
        return ""
    return (
        f"{_source_of(left)} is {_kind(left) or 'a record'}, and {_source_of(right)} is"
        f" {_kind(right) or 'a record'}, so they differ: {_advice(meant or (left, right), written)}"
    )


def _has_both_spellings(values: tuple[Any, Any], written: Written) -> bool:
    """Whether the code allows for either kind, as in `x == [] or x == ()` and `x in (None, 0)`."""
    if {*map(_source_of, values)} <= written.operands:
        return True
    literals = [each for each in values if _source_of(each) in written.operands]
    twins = [repr(tuple(each)) for each in literals if isinstance(each, list)]
    twins += ["None" for each in literals if not each]
    return not written.operands.isdisjoint(twins)


def _advice(values: tuple[Any, Any], written: Written) -> str:
    for member in (each for each in values if isinstance(each, Enum)):
        if _source_of(member) in written.operands:
            return "compare two members, or the .name or the .value of this one"
        return f"compare it with a member, such as {_source_of(member)}"
    fitting = (advice for cls, (_, advice) in _KINDS.items() for x in values if isinstance(x, cls))
    return next(filter(None, fitting), "convert one of them")


def _may_be_mixed(left: Any, right: Any, written: Written, known: KnownValues) -> bool:
    """Whether the code may have values of both kinds in one place."""
    fields = known.fields(written.fields)
    if is_held(fields, left, right):
        return True
    if not fields:
        # A variable may hold anything, but no state has a list.
        return not (written.has_literal and isinstance(right, list) and isinstance(left, tuple))
    for value in (left, right):
        if type(value) is str and value in written.texts:
            return known.has_text(value)
    others = [value for value in (left, right) if not is_held(fields, value)]
    if not written.is_direct and any(_may_be_default(value, known) for value in others):
        return True
    if len(others) < 2:
        return False
    # Nothing is known about the origin of either value, but no field holds a list or a dict.
    are_values = {type(left), type(right)}.isdisjoint({list, dict})
    return not written.has_literal or (are_values and is_held(known.fields(), left, right))


def _may_be_default(value: Any, known: KnownValues) -> bool:
    """Whether a function may return it in place of a result, as it may return None."""
    if isinstance(value, Enum | bool) or known.is_record(value):
        return True
    if isinstance(value, str):
        return known.has_text(value)
    return value <= 0 if isinstance(value, int | float) else value == ()


def _is_collection(value: Any) -> bool:
    return isinstance(value, Collection) and not isinstance(value, str | Id)


def _meant(value: Any, other: Any) -> tuple[Any, Any] | None:
    """The value of the first one's kind that the other spells, with that other."""
    if _is_collection(value) and _is_collection(other):
        return (value, other) if isinstance(other, list) and [*value] == other else None
    if not isinstance(other, str | int) or isinstance(other, Enum | bool):
        return None
    candidates = [value]
    if isinstance(value, Enum | bool):
        candidates = [*type(value)] if isinstance(value, Enum) else [False, True]
    for each in candidates:
        spellings = [str(each), *(getattr(each, name, ...) for name in ("name", "value", "number"))]
        is_atom = isinstance(each, Id | Enum | int)
        if is_atom and _normal(other) in map(_normal, spellings):
            return each, other
    return None


def _wrong_text(
    left: str, right: str, written: Written, known: KnownValues, callers: Set[Caller]
) -> str:
    for value, text in ((left, right), (right, left)):
        if type(text) is not str or (value in written.texts and text not in written.texts):
            continue
        meant = _meant(value, text) if isinstance(value, Enum) else None
        # `str(Role.LEADER)` has the name of the class.
        name = re.sub(r"^[A-Z]\w*\.(?=[A-Za-z_]\w*$)", "", value)
        if not meant and _normal(text) in (_normal(value), _normal(name)):
            meant = value, text
        if meant and meant[0] != text and not _has_both_spellings(meant, written):
            return f"the value is {str(meant[0])!r}, and not {text!r}"
        is_judged = text in written.texts and Caller.REAL_CODE not in callers
        if is_judged and _is_misspelt(text, value, written, known, callers):
            return f"no value is {text!r}, and the code has that text nowhere else: {_CORRECT_TEXT}"
    return ""


def _is_misspelt(
    text: str, value: str, written: Written, known: KnownValues, callers: Set[Caller]
) -> bool:
    if known.has_text(text, like=value) or not known.is_from_state(value):
        return False
    if not known.has_all_code:
        # A library may report further words, which often extend others, as "unlocked" does.
        return text not in value and value not in text and _is_typo(text, value)
    if Caller.TRUE_PROPERTY in callers and is_held(known.fields(written.fields), value):
        return True
    # A handler may allow for a text that only another model has.
    return any(_is_typo(text.lower(), each.lower()) for each in known.texts)


def _is_typo(text: str, word: str) -> bool:
    if abs(len(text) - len(word)) > 1:
        return False
    is_similar = SequenceMatcher(None, text, word).ratio() >= _TYPO_SIMILARITY
    return is_similar or sorted(text) == sorted(word)


def _normal(value: Any) -> str:
    return re.sub(r"(?<=[a-z])[ _-](?=[a-z])", "", str(value).lower())


def _kind(value: Any) -> str:
    return next((name for cls, (name, _) in _KINDS.items() if isinstance(value, cls)), "")


def _source_of(value: Any) -> str:
    return f"{type(value).__name__}.{value.name}" if isinstance(value, Enum) else repr(value)
