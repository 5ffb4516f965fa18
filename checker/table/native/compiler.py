"""Compile kernels into files: `python -m splitbrain.table.native.compiler FOLDER LIST SEARCH [draft]`.

LIST names the files of all kernels. Each name has a hash of the kernel's IR, the compiler options and
the platform, so only changed kernels are recompiled. This runs in its own process because LLVM is slow
to load, and because the parent's imported modules may be older than the sources.
"""

import gc
import sys
from concurrent.futures import Executor, ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import suppress
from functools import cache, partial
from hashlib import sha256
from importlib import import_module
from multiprocessing import get_context
from pathlib import Path
from typing import Any

import llvmlite.binding as llvm

from splitbrain.errors import SplitbrainError
from splitbrain.host.processors import START_METHOD, cores
from splitbrain.table.native import kernel_cache
from splitbrain.table.native.cache import is_needed
from splitbrain.table.native.fingerprint import features, platform, sources_digest
from splitbrain.table.native.kernel import LINKED, Kernel
from splitbrain.table.native.kernel_cache import CODE, DRAFT, LIST
from splitbrain.table.native.translation import translate

#: Code may be loaded at any address, and is never moved.
_TARGET: dict[str, Any] = {"opt": 3, "reloc": "static", "codemodel": "large"}
#: Most loops cover two words or five processes, so unrolling and vectorisation slow them down.
_PASSES = {
    "speed_level": 3,
    "loop_unrolling": False,
    "loop_vectorization": False,
    "slp_vectorization": False,
}
#: By default, two thirds of the optimiser's time go into searching distant blocks for redundant loads,
#: which finds next to none. LLVM ignores an option that it does not know.
_OPTION = "-memdep-block-number-limit=20"

#: The passes for a draft. Further ones cost more than they gain with the fast code generator.
#: Variables must be promoted first: inlining would move their allocations out of the entry block.
_DRAFT_PASSES = "sroa", "always_inliner", "simplify_cfg"

#: More do not help, because four kernels take half of the time.
MOST_PROCESSES = 6


@cache
def kernels() -> dict[str, Kernel]:
    """Every kernel, by its name."""
    folder = Path(__file__).parents[1]
    files = [
        file.relative_to(folder).with_suffix("")
        for file in sorted(folder.glob("*/*.py"))
        if b"\n@kernel\n" in file.read_bytes()
    ]
    modules = [import_module(".".join(("splitbrain.table", *file.parts))) for file in files]
    values = [value for module in modules for value in vars(module).values()]
    return {value.name: value for value in (*values, *LINKED.values()) if isinstance(value, Kernel)}


def file_name(kernel: str, text: str) -> str:
    """The file name for a kernel whose IR is `text`."""
    made_from = f"{text}\0{_TARGET}\0{_PASSES}\0{_OPTION}\0{platform()}"
    return f"{kernel}-{sha256(made_from.encode()).hexdigest()[:16]}{CODE}"


def object_code(text: str, machine: Any = None, *, draft: bool = False) -> bytes:
    """The object file of a module, by default for this machine."""
    machine = machine or _machine(draft)
    module = llvm.parse_assembly(text)
    # Without it LLVM knows neither the width of registers nor how numbers are aligned.
    module.data_layout = str(machine.target_data)
    module.verify()
    options = llvm.create_pipeline_tuning_options()
    for name, value in _PASSES.items():
        setattr(options, name, value)
    builder = llvm.create_pass_builder(machine, options)
    passes = llvm.create_new_module_pass_manager() if draft else builder.getModulePassManager()
    if draft:
        for name in _DRAFT_PASSES:
            getattr(passes, f"add_{name}_pass")()
    passes.run(module, builder)
    code: bytes = machine.emit_object(module)
    return code


@cache
def _machine(draft: bool = False) -> Any:
    if not draft:
        llvm.set_option("splitbrain", _OPTION)
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()
    return target_machine(llvm.get_process_triple(), llvm.get_host_cpu_name(), features(), draft)


def target_machine(triple: str, cpu: str, features: str, draft: bool = False) -> Any:
    """LLVM's code generator for a system and a processor."""
    options = _TARGET | {"opt": 0} if draft else _TARGET
    return llvm.Target.from_triple(triple).create_target_machine(cpu, features, **options)


def main(place: str, listed: str, search: str, draft: str = "") -> None:
    """Write the kernel list and the kernels that a search needs, unless they exist."""
    folder = Path(place)
    names = list(kernels())
    digest = sources_digest()
    if listed != f"{digest}{LIST}":
        raise SplitbrainError(
            "splitbrain's source changed during compilation; run the command again"
        )
    listed = f"{digest}{DRAFT}{LIST}" if draft else listed
    is_listed = kernel_cache.read(listed, folder) is not None
    # The needed ones take longest, so they go first. The others are visited only for the list.
    wanted = [name for name in names if is_needed(name, search)]
    wanted += [] if is_listed else [name for name in names if name not in wanted]
    build = partial(_build_draft, digest) if draft else _build
    with _pool() as pool:
        files = list(pool.map(partial(build, folder, search), wanted))
    if not is_listed:
        kernel_cache.write(folder, listed, "\n".join(sorted(files)).encode())
    kernel_cache.remove_unused(folder)


def _pool() -> Executor:
    """A process for each core, or one thread if the system has no semaphores for a pool."""
    if cores() > 1:
        with suppress(OSError, ImportError, NotImplementedError):
            return ProcessPoolExecutor(min(cores(), MOST_PROCESSES), get_context(START_METHOD))
    return ThreadPoolExecutor(1)


def _build(folder: Path, search: str, name: str) -> str:
    """Translate a kernel, and compile it if it is needed and missing. Returns the name of its file."""
    text = str(translate(kernels()[name]))
    file = file_name(name, text)
    if is_needed(name, search) and kernel_cache.read(file, folder) is None:
        kernel_cache.write(folder, file, object_code(text))
    return file


def _build_draft(digest: str, folder: Path, search: str, name: str) -> str:
    """Like `_build`. A draft is named after the sources, so naming it needs no translation."""
    file = f"{name}-{digest}{DRAFT}{CODE}"
    if is_needed(name, search) and kernel_cache.read(file, folder) is None:
        kernel_cache.write(folder, file, object_code(str(translate(kernels()[name])), draft=True))
    return file


if __name__ == "__main__":
    # The IR is a large graph of objects that live until the end.
    gc.disable()
    try:
        main(*sys.argv[1:])
    except SplitbrainError as error:
        print(error, file=sys.stderr)
        sys.exit(1)
