"""Replaces methods, also those of classes that are written in C."""

import ctypes
import gc
from typing import Any

#: The flag of a class that rejects `setattr`.
_IMMUTABLE_TYPE = 1 << 8


def set_method(owner: type, name: str, method: Any) -> None:
    """Set a method, or with None restore the inherited one."""
    if method is None:
        if name in vars(owner):
            delattr(owner, name)
    elif owner.__flags__ & _IMMUTABLE_TYPE:
        # Replacing the class instead would break pickle, and libraries that compare types.
        gc.get_referents(vars(owner))[0][name] = method
        ctypes.pythonapi.PyType_Modified(ctypes.py_object(owner))
    else:
        setattr(owner, name, method)
