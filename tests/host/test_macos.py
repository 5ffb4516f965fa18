"""macOS, without running on it: the object code of kernels."""

import struct

import llvmlite.binding as llvm
import pytest

from splitbrain.table.native.compiler import kernels, object_code, target_machine
from splitbrain.table.native.kernel_cache import ENTRY, SYMBOL
from splitbrain.table.native.translation import translate

#: The functions of the C library that LLVM may call.
SYSTEM = {"_bzero", "_memcpy", "_memmove", "_memset", "_memset_pattern16"}


def symbols(code):
    """The external symbols that a Mach-O file defines, and those that it needs."""
    at = 32
    while (command := struct.unpack_from("<6I", code, at))[0] != 2:  # LC_SYMTAB
        at += command[1]
    _, _, table, count, strings, _ = command
    defined, needed = set(), set()
    for name, kind in struct.iter_unpack("<IB11x", code[table : table + 16 * count]):
        if kind & 1:
            text = code[strings + name :].partition(b"\0")[0].decode()
            (needed if kind == 1 else defined).add(text)
    return defined, needed


@pytest.mark.release
@pytest.mark.parametrize("name", kernels())
@pytest.mark.parametrize("draft", [False, True])
def test_a_kernel_compiles_for_arm64_apple_darwin(name, draft):
    llvm.initialize_all_targets()
    llvm.initialize_all_asmprinters()
    machine = target_machine("arm64-apple-darwin", "apple-m1", "", draft)
    code = object_code(str(translate(kernels()[name])), machine, draft=draft)
    assert struct.unpack_from("<2I", code) == (0xFEEDFACF, 0x0100000C)
    # llvmlite's linker can place two sections further apart than an arm64 relocation reaches.
    sections = llvm.ObjectFileRef.from_data(code)
    assert [section.name() for section in sections.sections()] == [b"__text"]
    defined, needed = symbols(code)
    # The linker adds the underscore to the names that `cache.address` gives it.
    assert f"_{ENTRY}" in defined
    assert needed <= SYSTEM | {f"_{SYMBOL}{other}" for other in kernels()}


def test_the_shared_counter_orders_memory():
    assert "atomicrmw add" in (text := str(translate(kernels()["worklists.miss_count"])))
    assert "acq_rel" in text
