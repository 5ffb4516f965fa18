"""Records which handlers have had an effect, and which fields of views have changed."""

from collections.abc import Collection, Iterable
from functools import cache
from typing import Any

import attrs

from splitbrain.semantics.invoke import Effect
from splitbrain.spec.values import Id, same


@attrs.define
class Activity:
    """Plain data, because the table cache stores it in place of the calls."""

    #: By the name of each handler that was called.
    has_acted: dict[str, bool] = attrs.field(factory=dict)
    #: By the name of each field that `note_views` has examined.
    has_changed: dict[str, bool] = attrs.field(factory=dict)

    def note_call(self, handler: str, local: Any, effects: tuple[Effect, ...]) -> None:
        if not self.has_acted.get(handler):
            # A repeated call receives a copy of the local state.
            self.has_acted[handler] = any(
                effect.sends or effect.others or not same(effect.local, local) for effect in effects
            )

    def note_views(self, views: Iterable[tuple[Id, Any]], names: Collection[str] | None) -> None:
        """Compare each view with the first of its process. names: the fields; None for all."""
        constants: dict[tuple[Id, type], dict[str, Any]] = {}
        classes: dict[Id, type] = {}
        for id, view in views:
            first = constants.get((id, type(view)))
            if first is None:
                first = {n: v for n, v in fields_of(view).items() if names is None or n in names}
                constants[id, type(view)] = first
                # A process that changes its role changes all its fields.
                is_new_role = classes.setdefault(id, type(view)) is not type(view)
                for name in first:
                    self.has_changed[name] = self.has_changed.get(name, False) or is_new_role
            for name in [n for n, value in first.items() if getattr(view, n) != value]:
                self.has_changed[name] = True
                del first[name]

    def add(self, other: "Activity") -> None:
        for name, has_acted in other.has_acted.items():
            self.has_acted[name] = has_acted or self.has_acted.get(name, False)
        for name, has_changed in other.has_changed.items():
            self.has_changed[name] = has_changed or self.has_changed.get(name, False)


def fields_of(value: Any) -> dict[str, Any]:
    """The fields of a record by name. Other values have none."""
    return {name: getattr(value, name) for name in _field_names(value.__class__)}


@cache
def _field_names(cls: Any) -> tuple[str, ...]:
    return tuple(attrs.fields_dict(cls) if attrs.has(cls) else getattr(cls, "_fields", ()))
