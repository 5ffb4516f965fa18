"""Kernels: functions that are compiled once, cached on disk, and run without the GIL.

A kernel takes integers, arrays (as `Block`s) and records, according to its annotations. It returns an
integer (0 for None), and cannot allocate or raise.
"""

import ctypes
from collections.abc import Callable
from inspect import signature
from typing import Any

from splitbrain.table.native.buffer import Block
from splitbrain.table.native.record import Record, is_of, mismatch, type_of

INLINED: set[Callable[..., Any]] = set()
LINKED: dict[Callable[..., Any], Kernel] = {}
#: The machine code of the kernels that have been called.
_code: dict[Kernel, Any] = {}


def kernel(function: Any) -> Any:
    """Mark a compiled function that Python and other kernels can call."""
    return Kernel(function)


def device[Function: Callable[..., Any]](function: Function) -> Function:
    """Mark a helper of kernels. A call from Python runs it uncompiled."""
    return function


def linked[Function: Callable[..., Any]](function: Function) -> Function:
    """A large function that is compiled once, and linked into every kernel that calls it."""
    LINKED[function] = Kernel(function)
    return function


def inlined[Function: Callable[..., Any]](function: Function) -> Function:
    """Mark a helper that is always inlined."""
    INLINED.add(function)
    return function


class Kernel:
    """A kernel that is loaded, and compiled if necessary, on its first call."""

    def __init__(self, function: Callable[..., Any]) -> None:
        module = function.__module__.rpartition(".")[2]
        #: module.function, within splitbrain.table.
        self.name = f"{module}.{function.__name__}"
        self.function = function
        #: The type of each parameter: see `type_of`.
        self.parameters = {
            name: type_of(parameter.annotation)
            for name, parameter in signature(function).parameters.items()
        }

    def __call__(self, *args: Any) -> int:
        code = _code.get(self) or self._load(args)
        return code(  # type: ignore[no-any-return]
            *[arg.head if isinstance(arg, (Block, Record)) else arg for arg in args]
        )

    def _load(self, args: tuple[Any, ...]) -> Any:
        """Check the argument types of the first call, and load the code."""
        from splitbrain.table.native.cache import address

        for (name, expected), arg in zip(self.parameters.items(), args, strict=True):
            if expected is not int and not is_of(arg, expected):
                raise mismatch(arg, expected, f"{self.name}: {name}")
        kinds = [ctypes.c_int64 for _ in self.parameters]
        code = _code[self] = ctypes.CFUNCTYPE(ctypes.c_int64, *kinds)(address(self.name))
        return code


def reload_kernels() -> None:
    """Use the best compiled code from each kernel's next call on. Running calls are unaffected."""
    from splitbrain.table.native.cache import forget_addresses

    forget_addresses()
    _code.clear()
