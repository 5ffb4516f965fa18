"""A cheap digest of everything that kernels depend on: sources, compiler and processor."""

import os
import sys
from functools import cache
from hashlib import sha256

from splitbrain.errors import KernelError
from splitbrain.host.processors import processor

# os.path is used because pathlib would double the time to read these files.
_TABLE = os.path.dirname(os.path.dirname(__file__))
_FOLDERS = [os.path.join(_TABLE, name) for name in ("encoding", "kernels", "native")]
#: Sources outside these folders that the modules of kernels import.
_OTHERS = tuple(
    os.path.join(os.path.dirname(_TABLE), *parts)
    for parts in (
        ("errors.py",),
        ("host", "__init__.py"),
        ("host", "pages.py"),
        ("host", "processors.py"),
        ("search", "progress", "__init__.py"),
        ("search", "progress", "effort.py"),
        ("search", "splitmix.py"),
    )
)

#: Whether kernels trap on an index outside its array. Slower; used by the tests.
CHECKS_BOUNDS = os.environ.get("SPLITBRAIN_CHECK_BOUNDS") == "1"


def sources() -> list[str]:
    """All source files that kernels may depend on."""
    found = list(_OTHERS)
    for folder in _FOLDERS:
        with os.scandir(folder) as entries:
            found += sorted(entry.path for entry in entries if entry.name.endswith(".py"))
    return found


def sources_digest() -> str:
    """A digest of the current sources and the platform."""
    texts = [repr((platform(), CHECKS_BOUNDS)).encode()]
    for source in sources():
        with open(source, "rb", buffering=0) as file:
            texts.append(file.read())
    return sha256(b"\0".join(texts)).hexdigest()[:16]


@cache
def platform() -> tuple[str, ...]:
    """The compiler, Python, the system and the processor. Raises KernelError."""
    try:
        import llvmlite

        cpu = processor() or _processor_by_llvm()
    except (ImportError, OSError, RuntimeError) as error:
        raise KernelError(f"the search could not be compiled: llvmlite: {error}") from error
    return llvmlite.__version__, str(sys.implementation.cache_tag), sys.platform, *cpu


def _processor_by_llvm() -> tuple[str, ...]:
    import llvmlite.binding as llvm

    return llvm.get_process_triple(), llvm.get_host_cpu_name(), features()


def features() -> str:
    """The features of the processor. If LLVM cannot list them, its name implies them."""
    import llvmlite.binding as llvm

    try:
        return str(llvm.get_host_cpu_features().flatten())
    except RuntimeError:
        return ""
