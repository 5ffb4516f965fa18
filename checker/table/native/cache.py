"""Compiled kernels: whether they are on disk, how they get there, and into memory.

A process of its own compiles them (splitbrain.table.native.compiler), so a search can go on
meanwhile with what there is. It writes each kernel when it is done, so what was compiled stays if
it is ended early.
"""

import os
import signal
import sys
from contextlib import suppress
from functools import cache
from pathlib import Path
from threading import RLock
from typing import Self

from splitbrain.errors import SplitbrainError
from splitbrain.table.native import kernel_cache
from splitbrain.table.native.fingerprint import sources_digest
from splitbrain.table.native.kernel_cache import SYMBOL
from splitbrain.table.native.link import load

_BREADTH_FIRST = "bfs", "recovery", "liveness"
_PROGRESS = "recovery", "liveness"
#: Which kinds of search need the kernels of a module; every kind needs those of all others. "recovery"
#: is a breadth-first search that also looks whether the cluster recovers, and "liveness" also for fair
#: cycles. A large one compiles the random walks beside it when it first takes them.
_NEEDED_BY = {
    "bfs": _BREADTH_FIRST, "evaluate": _BREADTH_FIRST, "escapes": _BREADTH_FIRST,
    "screening": _BREADTH_FIRST,
    "recovery": _PROGRESS, "beyond_bounds": _PROGRESS, "unaided": _PROGRESS,
    "fair_cycles": ("liveness",),
    "dfs": ("dfs",), "shards": (), "deltas": (),
    "random_walks": ("random",),
}  # fmt: skip

#: The content of files that were read, and of those that could not be kept.
_contents: dict[str, bytes] = {}


def is_needed(kernel: str, search: str) -> bool:
    """Whether a kind of search needs a kernel; "all" needs every one."""
    return search == "all" or search in _NEEDED_BY.get(kernel.partition(".")[0], (search,))


def compiled(search: str = "all") -> bool:
    """Whether all kernels that a kind of search needs are there, or all that there are."""
    files = _files()
    needed = [file for kernel, file in files.items() if is_needed(kernel, search)]
    return bool(files) and None not in map(_read, needed)


@cache
def _list() -> str:
    """The name of the file that lists the code of all kernels, for the sources as they are."""
    return f"{sources_digest()}{kernel_cache.LIST}"


def _files() -> dict[str, str]:
    """The name of the file of each kernel; none where that is not known yet."""
    names = (_read(_list()) or b"").decode().split()
    return {name.rpartition("-")[0]: name for name in names}


def _code(kernel: str) -> bytes | None:
    """The object file of a kernel, if it is there."""
    return _read(_files().get(kernel, ""))


def _read(name: str) -> bytes | None:
    if name not in _contents and (content := kernel_cache.read(name)) is not None:
        _contents[name] = content
    return _contents.get(name)


class Compilation:
    """A process that compiles what a kind of search needs and is not there. It is ended on leaving.

    Raises SplitbrainError where the system starts no process.
    """

    def __init__(self, search: str) -> None:
        # Imported late: a search whose kernels are on disk does without.
        from subprocess import DEVNULL, PIPE, Popen

        folder, self._temporary = kernel_cache.writable_folder(), None
        if folder is None:
            from tempfile import TemporaryDirectory

            # Only this user can look into it.
            self._temporary = TemporaryDirectory(prefix="splitbrain-")
            folder = Path(self._temporary.name)
        command = [
            sys.executable,
            "-m",
            "splitbrain.table.native.compiler",
            str(folder),
            _list(),
            search,
        ]
        try:
            self._process = Popen(
                command, stdin=DEVNULL, stdout=DEVNULL, stderr=PIPE, start_new_session=True
            )
        except OSError as error:
            if self._temporary is not None:
                self._temporary.cleanup()
            raise SplitbrainError(f"the search could not be compiled: {error}") from error
        assert self._process.stderr is not None
        self._errors = self._process.stderr

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self._end()
        self._errors.close()
        if self._temporary is not None:
            self._temporary.cleanup()

    def _end(self) -> None:
        """End the process and its workers, which would outlive it."""
        if self._process.returncode != 0 and hasattr(os, "killpg"):
            with suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
        self._process.kill()
        self._process.wait()

    def is_done(self, seconds: float = 0) -> bool:
        """Wait no longer than this; whether everything is compiled. Raises SplitbrainError where it
        cannot be."""
        from subprocess import TimeoutExpired

        try:
            code = self._process.wait(seconds)
        except TimeoutExpired:
            return False
        if code:
            self._end()
            error = self._errors.read().decode(errors="replace").strip()
            raise SplitbrainError(f"the search could not be compiled: {error or f'exit {code}'}")
        if self._temporary is not None:
            folder = Path(self._temporary.name)
            for file in folder.iterdir():
                _contents[file.name] = kernel_cache.read(file.name, folder) or b""
        return True


def compile_all() -> None:
    """Compile all that is not there, and wait for it."""
    if compiled():
        return
    with Compilation("all") as compilation:
        while not compilation.is_done(1):
            pass


#: Where kernels have been loaded to. Workers may come to the same one at once.
_loaded: dict[str, int] = {}
_loading = RLock()


def address(kernel: str) -> int:
    """Where the code of a kernel is in memory; it is loaded, and before that compiled, if need be."""
    with _loading:
        if kernel not in _loaded:
            if (code := _code(kernel)) is None:
                compile_all()
                code = _code(kernel)
            if code is None:
                raise SplitbrainError(f"{kernel} is missing after compilation")
            named = {part.partition(b"\0")[0] for part in code.split(SYMBOL.encode())[1:]}
            symbols = [
                (SYMBOL + name, address(name)) for name in _files() if name.encode() in named
            ]
            _loaded[kernel] = load(code, kernel_cache.ENTRY, symbols)
        return _loaded[kernel]
