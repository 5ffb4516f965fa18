"""Finds the changes of a local state that its view does not show, for diagrams to omit."""

from collections.abc import Iterator
from typing import Any

import attrs

from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_of
from splitbrain.spec.values import same


def unseen_fields(protocol: Protocol, old: Any, new: Any) -> Iterator[str]:
    """The changed fields, as `log` or `accepted.term`, that change no view if set first or last."""
    if not subject_of(protocol).has_plain_states:
        # Its traces show views only, and it cannot be called with mixed states.
        return
    for path in _changed(old, new, ()):
        try:
            pairs = (old, _mixed(old, new, path)), (new, _mixed(new, old, path))
            hidden = all(protocol.view(one) == protocol.view(other) for one, other in pairs)
        except Exception:
            # A mixed state may be invalid, and the model may reject it in any way.
            hidden = False
        if hidden and path:
            yield ".".join(path)


def _changed(old: Any, new: Any, path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    if type(old) is type(new) and attrs.has(type(old)):
        for name in attrs.fields_dict(type(old)):
            yield from _changed(getattr(old, name), getattr(new, name), (*path, name))
    elif not same(old, new):
        yield path


def _mixed(base: Any, other: Any, path: tuple[str, ...]) -> Any:
    """`base` with the value that `other` has at this path."""
    if not path:
        return other
    value = _mixed(getattr(base, path[0]), getattr(other, path[0]), path[1:])
    field = attrs.fields_dict(type(base))[path[0]]
    return attrs.evolve(base, **{field.alias or field.name: value})
