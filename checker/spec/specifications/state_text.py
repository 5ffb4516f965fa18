"""Formats the states of a specification, which are ordinary Python data, and their changes."""

import re
from collections.abc import Iterable, Iterator, Mapping, Set
from typing import Any

import attrs

from splitbrain.spec.values import Id, is_record


def state_text(value: Any, with_types: bool = False) -> str:
    """Format a state. Without types, different states may have the same text."""
    if parts := _parts(value):
        typed_keys = with_types and isinstance(value, Mapping)
        items = [
            f"{state_text(key, with_types) if typed_keys else key} {state_text(part, with_types)}"
            for key, part in parts.items()
        ]
        text = f"({', '.join(items)})"
    elif isinstance(value, Set):
        items = sorted(state_text(item, with_types) for item in value)
        text = f"{{{', '.join(items)}}}"
    elif type(value) in (tuple, list):
        text = f"({', '.join(state_text(item, with_types) for item in value)})"
    else:
        text = f"({value!r})" if with_types else str(value)
    return f"{type(value).__name__}{text}" if with_types else text


def change_text(old: Any, new: Any) -> str:
    """Format the parts in which two states differ."""
    return ", ".join(_differences(old, new, ""))


def hidden_difference(mapped: Any, allowed: Iterable[Any]) -> str:
    """Explain why a mapped state differs from an allowed one that looks the same, or return ""."""
    alike = [state_text(state, with_types=True) for state in allowed if _look_alike(mapped, state)]
    if not alike:
        return ""
    typed = state_text(mapped, with_types=True)
    if typed in alike:
        return "the states print alike, but == finds them different: check __eq__ of their types"
    return f"the types differ: the mapping returns {typed}, and the specification has {min(alike)}"


def _look_alike(one: Any, other: Any) -> bool:
    if state_text(one) == state_text(other):
        return True
    # A reader also ignores brackets, and the order of a dictionary's keys.
    same_words = _words(one, with_types=False) == _words(other, with_types=False)
    same_types = {*_words(one, with_types=True)} == {*_words(other, with_types=True)}
    return same_words and not same_types


def _words(value: Any, with_types: bool) -> list[str]:
    return sorted(re.findall(r"\w+", state_text(value, with_types)))


def _differences(old: Any, new: Any, path: str) -> Iterator[str]:
    before = _parts(old)
    after = _parts(new)
    if before and type(old) is type(new) and before.keys() == after.keys():
        for name in before:
            if before[name] != after[name]:
                yield from _differences(before[name], after[name], f"{path}{name} ")
    elif isinstance(old, Set) and isinstance(new, Set):
        with_types = not {*map(state_text, old - new)}.isdisjoint(map(state_text, new - old))
        removed = sorted(f"-{state_text(item, with_types)}" for item in old - new)
        added = sorted(f"+{state_text(item, with_types)}" for item in new - old)
        yield path + " ".join(removed + added)
    else:
        with_types = state_text(old) == state_text(new)
        yield f"{path}{state_text(old, with_types)} → {state_text(new, with_types)}"


def _parts(value: Any) -> Mapping[Any, Any]:
    if isinstance(value, Id):
        return {}
    if is_record(type(value)) or attrs.has(type(value)):
        return attrs.asdict(value, recurse=False)
    if hasattr(value, "_fields"):
        return dict(zip(value._fields, value, strict=True))
    return value if isinstance(value, Mapping) else {}
