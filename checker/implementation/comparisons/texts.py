"""Refuses a function that reads an enum, and knows its members only by their text.

This needs neither the source nor the flow of values, so it also covers what `inference.py` cannot
follow: `by_role[view.role]` in one line, and `by_role["owner"]` in another.
"""

from collections.abc import Iterator, Sequence
from enum import Enum
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.implementation.view_data.shapes import AnnotationShape, field_types
from splitbrain.loading.text_comparisons import spelled_member
from splitbrain.semantics.calls.invoke import place
from splitbrain.semantics.calls.references import References
from splitbrain.spec.values import is_record


def check_texts(function: Any, helpers: Sequence[Any], views: Sequence[type]) -> None:
    """Raise ModelError if a function needs the members of an enum, but has only their text.

    Args:
        helpers: The other code and values on which its result depends.
    """
    roots = [function, *helpers, *views]
    # The constructor of a user's wrapper may read a field, although no code names it.
    wrappers = [cls for cls in References(roots).types if not is_record(cls)]
    references = References([*roots, *(vars(cls).get("__init__") for cls in wrappers)])
    texts = references.texts
    if "split" in references.names:
        texts = {word for text in texts for word in text.replace(",", " ").split()}
    for field, enum in _enum_fields(views):
        if field not in references.names or enum in references.types:
            continue
        for text in sorted(texts):
            member = spelled_member(text, enum)
            if member is not None and not _may_be_derived(text, member, references.names):
                raise ModelError(
                    f"{place(function)} reads the field {field}, which has members of the enum"
                    f" {enum.__name__}, but it has only the text {text!r}, which equals no member:"
                    f" write {enum.__name__}.{member.name}. If that text is for another field, add"
                    f" `assert {enum.__name__}` to the function"
                )


def _may_be_derived(text: str, member: Enum, names: set[str]) -> bool:
    """Whether code with these names can get the text from the member."""
    spellings = {member, str(member)}
    spellings.update(getattr(member, part) for part in ("name", "value") if part in names)
    words = [each for each in spellings if isinstance(each, str)]
    for change in ("lower", "upper", "casefold", "title", "capitalize"):
        if change in names:
            words += [getattr(word, change)() for word in words]
    return text in words


def _enum_fields(views: Sequence[type]) -> Iterator[tuple[str, type[Enum]]]:
    """Each field of the views, with each enum that it may contain."""
    for cls in views:
        for field, field_type in field_types(cls).items():
            yield from ((field, enum) for enum in _enums_in(field_type.shape, set()))


def _enums_in(shape: AnnotationShape, records: set[type]) -> Iterator[type[Enum]]:
    if shape.kind is Enum:
        yield shape.cls
    parts = [*shape.items]
    if (attrs.has(shape.cls) or hasattr(shape.cls, "_fields")) and shape.cls not in records:
        records.add(shape.cls)
        parts += [each.shape for each in field_types(shape.cls).values()]
    for part in parts:
        yield from _enums_in(part, records)
