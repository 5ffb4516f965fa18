"""Loads compiled kernels into memory with LLVM's linker."""

from collections.abc import Iterable
from functools import cache
from typing import Any

from splitbrain.errors import KernelError

#: Linked libraries. LLVM frees the code of one that is no longer referenced.
_libraries: list[Any] = []


@cache
def _linker() -> Any:
    import llvmlite.binding as llvm

    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()
    return llvm.create_lljit_compiler()


def load(code: bytes, name: str, symbols: Iterable[tuple[str, int]] = ()) -> int:
    """Link an object file for the life of the process, and return the address of a function.

    symbols: the names and addresses of the functions that it calls. Raises KernelError.
    """
    try:
        return _link(code, name, symbols)
    except (ImportError, OSError, RuntimeError) as error:
        raise KernelError(f"the compiled search could not be loaded: {error}") from error


def _link(code: bytes, name: str, symbols: Iterable[tuple[str, int]]) -> int:
    import llvmlite.binding as llvm

    builder = llvm.JITLibraryBuilder().add_current_process().add_object_img(code)
    for symbol, address in symbols:
        builder.import_symbol(symbol, address)
    library = builder.export_symbol(name).link(_linker(), f"kernel{len(_libraries)}")
    _libraries.append(library)
    return int(library[name])
