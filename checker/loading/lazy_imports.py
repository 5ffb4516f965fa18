"""Performs the lazy imports of a model, which exist from Python 3.15 on.

Several tests of a pass follow the global names of the model's functions. They would stop at the
placeholder of a lazy import, and so miss the code behind it.
"""

import sys
import types
from collections.abc import Iterable
from contextlib import suppress
from weakref import WeakSet

from splitbrain.spec.ownership import BY_LOCATION

_PLACEHOLDER = getattr(types, "LazyImportType", None)
_resolved = WeakSet[types.ModuleType]()


def resolve_lazy_imports(names: Iterable[str]) -> None:
    """Perform the lazy imports of these modules and of what they import, if the user owns them."""
    waiting = [*names] if _PLACEHOLDER else []
    for name in waiting:
        module = sys.modules.get(name)
        if module is None or module in _resolved or not BY_LOCATION.is_users(name):
            continue
        _resolved.add(module)
        for variable, value in [*vars(module).items()]:
            if type(value) is _PLACEHOLDER:
                # An import that fails does so again if the model uses it.
                with suppress(Exception):
                    value = getattr(module, variable)
            if issubclass(type(value), types.ModuleType):
                waiting.append(value.__name__)
            elif issubclass(type(value), type | types.FunctionType):
                waiting.append(value.__module__)
