"""Attributes of shared objects that have their own value in one process."""

from typing import Any

from splitbrain.host.undo import on_exit

_ABSENT = object()


class Overrides:
    """The attributes of one process."""

    def __init__(self) -> None:
        self._own: list[tuple[object, str, Any]] = []
        #: While the process runs, the owner and the shared value of each attribute that it has set.
        self._shared: dict[tuple[int, str], tuple[object, Any]] = {}

    def set(self, owner: object, name: str, value: Any) -> None:
        """Set an attribute, while the process runs."""
        self._shared.setdefault((id(owner), name), (owner, _read(owner, name)))
        _write(owner, name, value)

    def copy_attributes(self, owner: object) -> None:
        """Give the process its own copy of all attributes, and of the plain collections among them."""
        attributes = {
            name: value.copy() if type(value) in (dict, list, set) else value
            for name, value in vars(owner).items()
        }
        self.set(owner, "__dict__", attributes)

    def apply(self) -> None:
        """Use the values of the process until the enclosing `UndoScope` ends."""
        on_exit(self._restore_shared)
        for owner, name, value in self._own:
            self.set(owner, name, value)
        on_exit(self._save_own)

    def _save_own(self) -> None:
        self._own = [
            (owner, name, _read(owner, name)) for (_, name), (owner, _) in self._shared.items()
        ]

    def _restore_shared(self) -> None:
        for (_, name), (owner, value) in reversed(self._shared.items()):
            _write(owner, name, value)
        self._shared.clear()


def _base(owner: object) -> Any:
    # The owner's own methods are bypassed, because they would evaluate a lazy object.
    return type if issubclass(type(owner), type) else object


def _read(owner: object, name: str) -> Any:
    try:
        return _base(owner).__getattribute__(owner, name)
    except AttributeError:
        return _ABSENT


def _write(owner: object, name: str, value: Any) -> None:
    if value is not _ABSENT:
        _base(owner).__setattr__(owner, name, value)
    elif _read(owner, name) is not _ABSENT:
        _base(owner).__delattr__(owner, name)
