"""The libraries that a copy of a model may import, and the form in which it gets them."""

from collections.abc import Sequence
from types import ModuleType
from typing import Any, NoReturn

#: Modules that are used as they are: none has side effects or exposes the order of its own sets.
_TRUSTED = {
    "__future__", "abc", "attr", "attrs", "base64", "bisect", "collections", "copy", "dataclasses",
    "enum", "fractions", "functools", "hashlib", "heapq", "itertools", "json", "math", "numbers", "re",
    "splitbrain", "statistics", "string", "struct", "textwrap", "typing", "zlib",
}  # fmt: skip
#: The same for single members of other modules.
_TRUSTED_MEMBERS = {
    "contextlib": {"contextmanager", "nullcontext", "suppress"},
    "datetime": {"timedelta"},
    "decimal": {"Decimal"},
    "operator": {
        "add",
        "attrgetter",
        "eq",
        "ge",
        "gt",
        "itemgetter",
        "le",
        "lt",
        "mul",
        "ne",
        "not_",
    },
    "random": {"Random"},
    "types": {"MappingProxyType", "NoneType", "SimpleNamespace"},
}
#: Modules that only produce output, which a copy must neither repeat nor configure again.
_SILENCED = {"logging", "warnings"}


class NotCopyable(BaseException):
    """Some sets would escape the chosen order. This is not an Exception, so no model catches it."""


def refuse(*args: Any, **options: Any) -> NoReturn:
    """Stands in for a function that a copy must not call."""
    raise NotCopyable


def is_trusted(module: str) -> bool:
    """Whether copies share this module with the original."""
    # A subclass can take a shipped model along paths that its tests have not covered.
    return module.partition(".")[0] in _TRUSTED and not module.startswith("splitbrain.models")


def import_library(name: str, members: Sequence[str]) -> Any:
    """The result of importing a trusted or standard module in a copy."""
    package = name.partition(".")[0]
    module = __import__(name, fromlist=members)
    return (
        module if package in _TRUSTED else _Silent() if package in _SILENCED else _Guarded(module)
    )


class _Silent:
    """Accepts any call, and does nothing."""

    def __getattr__(self, name: str) -> _Silent:
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __call__(self, *args: Any, **options: Any) -> _Silent:
        return self


class _Guarded:
    """A module, class or function that a copy may import, but not call."""

    def __init__(self, target: Any) -> None:
        self._target = target

    def __getattr__(self, name: str) -> Any:
        value = getattr(self._target, name)
        trusted = _TRUSTED_MEMBERS.get(getattr(self._target, "__name__", ""), ())
        if name in trusted or isinstance(value, int | float | str):
            return value
        if callable(value) or isinstance(value, ModuleType):
            return _Guarded(value)
        raise NotCopyable

    __call__ = __instancecheck__ = __getitem__ = refuse
