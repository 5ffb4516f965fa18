"""Strings and integers that are derived from ids, and so change when processes are renamed."""

from typing import Any, Self


class DerivedFromIds:
    """A mixin for a subclass of `str` or `int`, such as the name "n2.1" of n2's first update.

    Handlers, properties and traces see an ordinary string or integer. Symmetry reduction renames
    the ids among its parts. It does not rename the equal plain value, which a search therefore
    stores separately: a field must not mix the two.
    """

    __slots__ = ()

    def parts(self) -> tuple[Any, ...]:
        """Return the ids and other values that determine this one."""
        raise NotImplementedError

    @classmethod
    def from_parts(cls, parts: tuple[Any, ...]) -> Self:
        """The inverse of `parts`."""
        raise NotImplementedError


def is_plain_form(plain: Any, derived: Any) -> bool:
    """Whether a literal, as in the message that a test expects, equals a derived value."""
    return isinstance(derived, DerivedFromIds) and type(plain) in (int, str) and plain == derived
