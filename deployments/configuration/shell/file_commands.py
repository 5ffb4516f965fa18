"""Commands that change files. Each raises UndecidableError for what it does not support."""

import posixpath
import re
from collections.abc import Callable, Iterator

from attrs import evolve

from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import InputError, Place, unknown
from splitbrain.configuration.process import Storage
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import File, FileSystem
from splitbrain.configuration.shell.sed import sed
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import UndecidableError, is_known, placeholder


def copy(
    origin: FileSystem, source: str, files: FileSystem, target: str, place: Place
) -> FileSystem:
    """Copy a file or a tree from `origin` to exactly `target` in `files`."""
    file = origin.original(source, place)
    if file.problem:
        return files.spoil(target, file.problem)
    if not file.directory:
        return files if origin.is_absent(source) else files.put(target, file, place)
    try:
        for name in origin.list(source):
            files = copy(origin, f"{source}/{name}", files, f"{target}/{name}", place)
    except InputError as error:
        return files.spoil(target, error.diagnostic)
    return files


def is_directory(files: FileSystem, target: str, source: str) -> bool:
    """Whether the target of a copy is a directory. For a path of the image, its name decides."""
    if target.endswith(("/", ".")):
        return True
    if (file := files.get(target)) and (file.directory or not file.problem):
        return file.directory
    if files.is_absent(target):
        return False
    if (file := files.get(source)) and file.directory:
        return bool(re.fullmatch(r"/(?:opt|srv|etc|tmp|root|home|usr/(?:local|share|lib))", target))
    extension = posixpath.splitext(source)[1]
    renamed = posixpath.basename(source.removesuffix(extension)) == posixpath.basename(target)
    return bool(extension) and not renamed and not posixpath.splitext(target)[1]


def _pairs(call: Call, operands: list[str]) -> Iterator[tuple[str, str]]:
    *sources, target = operands
    for source in sources:
        name = posixpath.basename(source.rstrip("/")).replace("*", placeholder("files"))
        inside = len(sources) > 1 or "*" in source or is_directory(call.state.files, target, source)
        yield source, f"{target}/{name}" if inside else target


def _copy(call: Call) -> None:
    if call.name == "install" and "-d" in call.arguments:
        return
    short = "Dvpm:o:g:" if call.name == "install" else "rRafpvLPHund"
    options, operands = call.options(short, "recursive", "force", "no-preserve=", "preserve=")
    state = call.state
    for source, target in _pairs(call, operands):
        if "n" in options and not state.files.is_absent(target):
            if state.files.original(target, call.place).lines:
                continue
            raise UndecidableError
        if state.files.is_absent(source, expected=True):
            state.status = 1
            continue
        state.files = copy(state.files, source, state.files, target, call.place)
        if call.name == "mv":
            state.files = state.files.remove(source)


def _synchronise(call: Call) -> None:
    """`rsync` within one machine. A source that ends in a slash stands for its content."""
    _, (*sources, target) = call.options("arvzqhogptlI", "chown=", "chmod=", "archive", "progress")
    state = call.state
    if ":" in "".join((*sources, target)):
        raise UndecidableError
    for source, path in _pairs(call, [*sources, target]):
        if (file := state.files.get(source)) and file.directory:
            path = target if source.endswith("/") else f"{target}/{posixpath.basename(source)}"
        state.files = copy(state.files, source, state.files, path, call.place)


def _link(call: Call) -> None:
    options, operands = call.options("sfnv")
    state = call.state
    if "s" not in options or len(operands) < 2:
        raise UndecidableError
    for source, target in _pairs(call, operands):
        if "f" in options or not state.files.get(target):
            link = state.files.resolve(posixpath.join(posixpath.dirname(target), source))
            state.files = state.files.put(target, File(link=link), call.place)


def _remove(call: Call) -> None:
    state = call.state
    for path in call.options("rRfvd", "force", "recursive")[1]:
        whole = state.files.resolve(path.removesuffix("/*"))
        state.files = evolve(state.files, wiped={**state.files.wiped, whole: call.place})
        if is_known(path) or state.host:
            state.files = state.files.remove(path)
        else:
            files = state.files
            state.files = files.spoil(path, unknown(call.place, "this may delete the file"))
            if not (files.provided.mounts or files.provided.layers):
                # Deleting cannot affect the files that are written later.
                state.files = evolve(state.files, strays=files.strays)


def _create(call: Call) -> None:
    state = call.state
    for path in call.options("pvm:", "parents")[1]:
        if call.name == "mkdir" and not state.files.get(path):
            state.files = state.files.put(path, File(directory=True), call.place)
        elif state.files.is_absent(path) or _is_new_drop_in(path, call):
            state.files = state.files.put(path, File(), call.place)


def _is_new_drop_in(path: str, call: Call) -> bool:
    """A script touches a file in a folder such as /etc/consul.d because the host lacks it."""
    files = call.state.files
    drop_in = call.state.host and re.match(r"/etc/.*\.d/", path)
    return bool(drop_in) and not (files.get(path) or files.stock(path, call.place))


def _mktemp(call: Call) -> None:
    options, _ = call.options("dtqp:")
    path = f"/tmp/tmp.{len(call.state.files.changes)}"
    call.state.files = call.state.files.put(path, File(directory="d" in options), call.place)
    call.print(path + "\n")


def _tee(call: Call) -> None:
    options, paths = call.options("a", "append")
    state = call.state
    lines = call.input()
    for path in paths:
        if options:
            state.files = state.files.append(path, lines, call.place)
        else:
            state.files = state.files.put(path, File(lines), call.place)
    state.write(lines)


def mount_memory(state: State, path: str, place: Place) -> None:
    """Mount a tmpfs, whose content is lost in a restart."""
    mount = Mount(place, state.files.resolve(path), storage=Storage("ephemeral", "a tmpfs", place))
    provided = evolve(state.files.provided, mounts=(*state.files.provided.mounts, mount))
    state.files = evolve(state.files, provided=provided)


FILE_COMMANDS: dict[str, Callable[[Call], None]] = {
    "cp": _copy,
    "install": _copy,
    "ln": _link,
    "mkdir": _create,
    "mktemp": _mktemp,
    "mv": _copy,
    "rm": _remove,
    "rsync": _synchronise,
    "sed": sed,
    "tee": _tee,
    "touch": _create,
}
