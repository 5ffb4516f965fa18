"""Object files are loaded into memory by LLVM."""

import ctypes

import llvmlite.binding as llvm

from splitbrain.table.native import cache as compiling
from splitbrain.table.native.compiler import kernels
from splitbrain.table.native.link import load

#: A constant, a function of the C library, and one of our own.
SOURCE = """
declare i64 @labs(i64)

define double @scaled(double %x) nounwind {
    %y = fmul double %x, 2.5
    ret double %y
}

define i64 @distance(i64 %x, i64 %y) noinline nounwind {
    %d = sub i64 %x, %y
    %a = call i64 @labs(i64 %d)
    ret i64 %a
}

define i64 @around(i64 %x, i64 %y) nounwind {
    %d = call i64 @distance(i64 %x, i64 %y)
    %r = mul i64 %d, 2
    ret i64 %r
}
"""
#: Memory that is written to.
WRITING = """
@times = internal global i64 40
define i64 @count() nounwind {
    %n = load i64, ptr @times
    %m = add i64 %n, 1
    store i64 %m, ptr @times
    ret i64 %m
}
"""


def compiled(source: str) -> bytes:
    """The object file of a module."""
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()
    target = llvm.Target.from_default_triple()
    machine = target.create_target_machine(opt=2, reloc="static", codemodel="large")
    made: bytes = machine.emit_object(llvm.parse_assembly(source))
    return made


def test_functions_find_their_constants_each_other_and_the_c_library() -> None:
    code = compiled(SOURCE)
    scaled = ctypes.CFUNCTYPE(ctypes.c_double, ctypes.c_double)(load(code, "scaled"))
    assert scaled(3.0) == 7.5
    kind = ctypes.CFUNCTYPE(ctypes.c_int64, ctypes.c_int64, ctypes.c_int64)
    assert kind(load(code, "around"))(2, 2**40) == 2 * (2**40 - 2)


def test_every_kernel_loads() -> None:
    if not compiling.compiled():
        compiling.compile_all()
    assert len(kernels()) > 20 and all(map(compiling.address, kernels()))


def test_writable_data_is_linked() -> None:
    count = ctypes.CFUNCTYPE(ctypes.c_int64)(load(compiled(WRITING), "count"))
    assert [count(), count(), count()] == [41, 42, 43]
