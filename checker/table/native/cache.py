"""Finds, compiles and loads kernels.

A child process compiles while the search continues. Finished kernels survive if it is stopped early.
"""

from collections.abc import Collection
from contextlib import ExitStack, suppress
from functools import cache
from pathlib import Path
from threading import RLock
from typing import Self

from splitbrain.errors import KernelError
from splitbrain.table.native import kernel_cache
from splitbrain.table.native.fingerprint import sources_digest
from splitbrain.table.native.kernel_cache import DRAFT, LIST, SYMBOL, TALLY
from splitbrain.table.native.link import load

_BREADTH_FIRST = "bfs", "recovery", "liveness", "dfs-livelocks"
_PROGRESS = "recovery", "liveness"
_BEYOND_BOUNDS = (*_PROGRESS, "dfs-livelocks")
#: The searches that need each module's kernels; all searches need the unlisted modules. "recovery" and
#: "liveness" are breadth-first searches followed by that analysis, and
#: "dfs-livelocks" is a depth-first one.
_NEEDED_BY = {
    "bfs": _BREADTH_FIRST, "evaluate": _BREADTH_FIRST, "escapes": _BREADTH_FIRST,
    "screening": _BREADTH_FIRST,
    "recovery": _PROGRESS, "beyond_bounds": _BEYOND_BOUNDS, "fault_free": _BEYOND_BOUNDS,
    "fair_cycles": ("liveness",),
    "dfs": ("dfs", "dfs-livelocks"), "shards": (), "deltas": (),
    "random_walks": ("random",),
}  # fmt: skip

#: File contents by name, including kernels that could not be cached on disk.
_contents: dict[str, bytes] = {}


def is_needed(kernel: str, search: str) -> bool:
    """Whether a kind of search needs a kernel; "all" needs every one."""
    return search == "all" or search in _NEEDED_BY.get(kernel.partition(".")[0], (search,))


def compiled(search: str = "all", draft: bool = False) -> bool:
    """Whether all kernels that a kind of search needs are compiled.

    Args:
        draft: Accept drafts.
    """
    try:
        kernels = _kernels()
    except KernelError:
        return False
    needed = (kernel for kernel in kernels if is_needed(kernel, search))
    return bool(kernels) and all(_code(kernel, draft) for kernel in needed)


@cache
def _list() -> str:
    """The name of the kernel list for the current sources."""
    return f"{sources_digest()}{LIST}"


def _files(draft: bool = False) -> dict[str, str]:
    """The file name of each kernel, or of its draft; empty before the first compilation."""
    return _parsed(_read(_name(DRAFT + LIST) if draft else _list()) or b"")


@cache
def _parsed(listed: bytes) -> dict[str, str]:
    return {name.rpartition("-")[0]: name for name in listed.decode().split()}


def _name(suffix: str) -> str:
    """The name of another file for the current sources."""
    return _list().removesuffix(LIST) + suffix


def _kernels() -> Collection[str]:
    return _files() or _files(draft=True)


def _code(kernel: str, draft: bool = True) -> bytes | None:
    """The optimised code if there is any.

    Args:
        draft: Whether to return the draft otherwise.
    """
    code = _read(_files().get(kernel, ""))
    return _read(_files(draft=True).get(kernel, "")) if draft and code is None else code


def _read(name: str) -> bytes | None:
    if name not in _contents and (content := kernel_cache.read(name)) is not None:
        _contents[name] = content
    return _contents.get(name)


class Compilation:
    """Compiles a search's missing kernels in a child process, stopped on exit. Raises KernelError."""

    def __init__(self, search: str, draft: bool = False) -> None:
        # Imported lazily, because kernels are usually cached.
        from subprocess import DEVNULL
        from tempfile import TemporaryDirectory, TemporaryFile

        from splitbrain.host.processes import child, python_command

        folder = kernel_cache.writable_folder()
        listed = _list()
        self._temporary: Path | None = None
        try:
            with ExitStack() as stack:
                if folder is None:
                    # The directory is private to this user.
                    made = TemporaryDirectory(prefix="splitbrain-", ignore_cleanup_errors=True)
                    folder = self._temporary = Path(stack.enter_context(made))
                # A pipe would fill up, because nobody reads it before the end.
                self._errors = stack.enter_context(TemporaryFile(dir=folder))
                module = "splitbrain.table.native.compiler"
                command = [*python_command(), "-m", module, str(folder), listed, search]
                if draft:
                    command.append("draft")
                self._process = stack.enter_context(
                    child(command, stdin=DEVNULL, stdout=DEVNULL, stderr=self._errors)
                )
                self._stack = stack.pop_all()
        except OSError as error:
            raise KernelError(f"the search could not be compiled: {error}") from error

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self._stack.close()

    def is_done(self, seconds: float = 0) -> bool:
        """Wait up to `seconds`, and return whether compilation has finished. Raises KernelError."""
        from subprocess import TimeoutExpired

        try:
            code = self._process.wait(seconds)
        except TimeoutExpired:
            return False
        if code:
            self._errors.seek(0)
            error = self._errors.read().decode(errors="replace").strip().rpartition("\n")[2]
            raise KernelError(f"the search could not be compiled: {error or f'exit {code}'}")
        if self._temporary is not None:
            for file in self._temporary.iterdir():
                _contents[file.name] = kernel_cache.read(file.name, self._temporary) or b""
        return True


@cache
def earlier_seconds_on_drafts() -> float:
    """How long the searches of earlier processes have run on drafts."""
    return _tally()


def add_seconds_on_drafts(seconds: float) -> None:
    """Record a search on drafts. Concurrent updates may be lost, which only delays optimisation."""
    with suppress(OSError):
        if folder := kernel_cache.writable_folder():
            kernel_cache.write(folder, _name(TALLY), str(_tally() + seconds).encode())


def _tally() -> float:
    return float(kernel_cache.read(_name(TALLY)) or 0)


def compile_all() -> None:
    """Compile all missing kernels, and wait for them."""
    if compiled():
        return
    with Compilation("all") as compilation:
        while not compilation.is_done(1):
            pass


#: The addresses of loaded kernels. Several workers may request one at the same time.
_loaded: dict[str, int] = {}
_loading = RLock()


def forget_addresses() -> None:
    """Make `address` link the best code anew. Earlier addresses stay valid."""
    with _loading:
        _loaded.clear()


def address(kernel: str) -> int:
    """The address of a kernel, which is compiled and loaded if necessary."""
    with _loading:
        if kernel not in _loaded:
            if (code := _code(kernel)) is None:
                compile_all()
                code = _code(kernel)
            if code is None:
                raise KernelError(f"{kernel} is missing after compilation")
            named = {part.partition(b"\0")[0] for part in code.split(SYMBOL.encode())[1:]}
            symbols = [
                (SYMBOL + name, address(name)) for name in _kernels() if name.encode() in named
            ]
            _loaded[kernel] = load(code, kernel_cache.ENTRY, symbols)
        return _loaded[kernel]
