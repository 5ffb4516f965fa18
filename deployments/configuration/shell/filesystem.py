"""An immutable file system: the changes that a script made, over the provided files."""

import os
import posixpath
import re
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase

from attrs import evolve, field, frozen

from splitbrain.configuration.diagnostics import (
    INVALID,
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.distributions import ABRIDGED, RELEASE_FILE
from splitbrain.configuration.process import Storage
from splitbrain.configuration.shell.mounts import Provided, ancestors, below
from splitbrain.configuration.shell.text import (
    MAX_WORDS,
    UNKNOWN,
    Text,
    concatenate,
    from_source,
    is_known,
    limit,
    placeholder,
    render,
    split_lines,
    to_source,
)
from splitbrain.configuration.sources import Source

STDIN = "/dev/stdin"
#: The working directory of a container that does not set one.
IMAGE_DIRECTORY = placeholder("PWD")
PROVIDE = "Provide the finished file instead."
#: A variable for the folder into which the tree is copied.
_INSTALLATION = re.compile(r"(?i)(?:home|dir|path|root|base)\}$")
#: Paths at which images ship no settings files.
_SCRATCH = re.compile(
    r"/(?:tmp|data|run|var/tmp|var/run)/.*|(?:/etc)?/[^/]+\.(?:conf|cfg|properties)"
)


@frozen
class File:
    """A file, directory or symbolic link."""

    lines: Text = ()
    #: Why its content, and everything below it, is unknown. `lines` is the last known text.
    problem: Diagnostic | None = None
    directory: bool = False
    link: str = ""
    #: The provided file of which it is an unchanged copy.
    source: Source | None = field(default=None, eq=False)

    @property
    def is_stock(self) -> bool:
        """Whether it is a package's file that no command has edited."""
        return len({line.place for line in self.lines}) == 1 and self.lines[0].text == ABRIDGED

    @property
    def defect(self) -> Diagnostic | None:
        """The reason, if any, why the file cannot be read as settings."""
        opaque = next((line for line in self.lines if line.opaque), None)
        if self.problem or self.source or not opaque:
            return self.problem
        return unknown(opaque.place, "the text written here is only known at run time", PROVIDE)


@frozen
class FileSystem:
    """Implements `Files`."""

    provided: Provided
    directory: str
    #: By resolved path; None for a deleted path.
    changes: Mapping[str, File | None] = field(factory=dict)
    #: Glob patterns for writes to paths that are partly unknown.
    strays: Mapping[str, Diagnostic] = field(factory=dict)
    #: The paths that `rm` has deleted in every branch, even if they were created again.
    wiped: Mapping[str, Place] = field(factory=dict, eq=False)

    def read(self, path: str) -> Source | None:
        """Return a file, and mark the user's files from which it was made as used."""
        file = self.get(_with_placeholders(path))
        if file is None or (file.directory and not file.problem):
            return None
        origins = {line.place.file for line in file.lines} - {self.provided.place.file}
        self.provided.workspace.used.update(origins)
        if defect := file.defect:
            raise defect.error()
        if file.source:
            return evolve(file.source, name=path)
        return to_source(file.lines, path, self.provided.place)

    def list(self, directory: str) -> Sequence[str]:
        """Return the sorted names in a directory."""
        path = self._locate(directory)
        if (file := self.at(path)) and file.problem:
            raise file.problem.error()
        entry = self.provided.entry(path) if is_known(path) else None
        found = set(entry) if isinstance(entry, list) else set()
        found = {name for name in found if not self._deleted(posixpath.join(path, name))}
        written = (below(name, path) for name, file in self.changes.items() if file)
        return sorted(found | {name.partition("/")[0] for name in written if name})

    def find(self, name: str) -> Sequence[str]:
        """Return the written or mounted files of this name, also at the top of mounted folders."""
        targets = [mount.target for mount in self.provided.mounts + self.provided.layers]
        named = {path for path in (*targets, *self.changes) if posixpath.basename(path) == name}
        inside = {posixpath.join(target, name) for target in targets}
        return sorted(
            render(path.removeprefix(IMAGE_DIRECTORY + "/"))
            for path in named | inside
            if (file := self.at(path)) and not file.directory
            if path in named or not file.problem or self._is_provided(path)
        )

    def _is_provided(self, path: str) -> bool:
        try:
            return self.provided.entry(path) is not None
        except InputError as error:
            return error.rule == INVALID

    def storage(self, directory: str) -> Storage:
        """Return the storage behind a directory."""
        path = self.resolve(directory)
        default = self.provided.storage(path)
        kinds = {mount.storage.kind for mount in self.provided.mounts if mount.storage}
        if not is_known(path) and len({kind == "ephemeral" for kind in (*kinds, default.kind)}) > 1:
            message = "the data directory is relative to an unknown working directory"
            raise UnknownValueError(self.provided.place, message, "Use an absolute path.")
        return default

    def resolve(self, path: str, *, follow: bool = True) -> str:
        """Return the absolute form of a path, following symbolic links."""
        limit(len(path), 4096)
        if not UNKNOWN.match(path):
            path = posixpath.join(self.directory, path)
        for _ in range(8):
            path = posixpath.normpath(re.sub("^/+", "/", path))
            itself = [path] if follow else []
            for prefix in (*itself, *ancestors(path)):
                if (file := self.changes.get(prefix)) and file.link:
                    path = file.link + path[len(prefix) :]
                    break
            else:
                break
        return path

    def _locate(self, path: str) -> str:
        """Resolve a path; if the image's directory is unknown, take the only file that fits."""
        path = self.resolve(path)
        root, _, rest = path.partition("/")
        if self.provided.host and rest and _INSTALLATION.search(render(root)) and not self.at(path):
            return f"/home/{rest}"
        relative = below(path, IMAGE_DIRECTORY)
        if not relative or self.at(path) or path in self.changes:
            return path
        targets = [mount.target for mount in self.provided.mounts + self.provided.layers]
        roots = {root for name in (*targets, *self.changes) for root in ancestors(name)}
        candidates = {posixpath.join(root, relative) for root in (*roots, *targets)}
        fitting = [
            name
            for name in candidates
            if (file := self.at(name)) and (not file.problem or name in (*targets, *self.changes))
        ]
        return fitting[0] if len(fitting) == 1 else path

    def _deleted(self, path: str) -> bool:
        mount = self.provided.mount
        return any(
            self.changes.get(name, True) is None and mount(name) is mount(path)
            for name in (path, *ancestors(path))
        )

    def get(self, path: str) -> File | None:
        """Return the file at a path, or None if the deployment does not provide it."""
        return self.at(self._locate(path))

    def at(self, path: str) -> File | None:
        """Like `get`, for a resolved path."""
        if path in self.changes:
            return self.changes[path]
        mount = self.provided.mount(path)
        # A mount hides the changes to the directories above it.
        parents = [name for name in ancestors(path) if self.provided.mount(name) is mount]
        for parent in parents:
            if (file := self.changes.get(parent)) and file.problem:
                return File(problem=file.problem)
        for pattern, problem in self.strays.items():
            if fnmatchcase(path, pattern) and not (
                mount and problem in self.provided.build_problems
            ):
                return File(problem=problem)
        if any(file and below(name, path) for name, file in self.changes.items()):
            return File(directory=True)
        if not is_known(path) or self._deleted(path):
            return None
        return self.unchanged(path)

    def unchanged(self, path: str) -> File | None:
        """Return the provided file at a resolved path."""
        try:
            entry = self.provided.entry(path)
        except InputError as error:
            return File(problem=error.diagnostic)
        if not isinstance(entry, Source):
            return None if entry is None else File(directory=True)
        if self.provided.host and not (self.provided.guest or self.provided.local(path)):
            # Several paths of a host lead to the same file beside the script.
            for name, file in self.changes.items():
                if file and file.lines and not file.source and name.endswith("/" + entry.basename):
                    message = "a changed copy of this file exists, and either of them may be read"
                    return File(problem=unknown(entry.place(), message, PROVIDE))
        return File(from_source(entry), source=entry)

    def is_absent(self, path: str, *, expected: bool = False) -> bool:
        """Whether a path does not exist at the first start, not even in the image or on the host.

        expected: the script reads the file, which suggests that the image has it wherever it is.
        """
        if self.get(path):
            return False
        path = self.resolve(path)
        parent = posixpath.dirname(path)
        if self._deleted(path) or re.fullmatch(self.provided.image.absent, path):
            return True
        names = self.provided.workspace.vocabulary
        # No release archive has these in its settings folder.
        if (
            re.search(rf"(?:\.cfg|/(?:{names.unshipped}))$", path)
            and f"{posixpath.dirname(parent)}/{RELEASE_FILE}" in self.changes
        ):
            return True
        if expected:
            return is_known(path) and bool(self.provided.mount(path))
        if self.provided.host:
            return self._is_absent_on_host(path)
        is_in_own_folder = self._is_in_own_folder(path)
        if parent == IMAGE_DIRECTORY:
            path = path.removeprefix(parent)
        return is_known(path) and bool(
            is_in_own_folder or self.provided.mount(path) or _SCRATCH.fullmatch(path)
        )

    def _is_absent_on_host(self, path: str) -> bool:
        """Whether a host lacks a resolved path that no file provides."""
        if posixpath.dirname(path) == "/etc/systemd/system":
            return True
        local = self.provided.local(path)
        # Scripts create the settings files of nodes in their own tree: `[ -f node1.conf ] || ...`.
        pattern = rf".*(?:\d|{self.provided.workspace.vocabulary.node_files}).*\.(?:conf|cfg)"
        if local and re.fullmatch(pattern, local.name) and os.path.isdir(local.parent):
            return True
        return self._is_in_own_folder(path) and (path.startswith("/tmp/") or bool(local))

    def _is_in_own_folder(self, path: str) -> bool:
        """Whether a script or build has made the folder of a resolved path, so its files are known."""
        parent = posixpath.dirname(path)
        if parent in self.changes and not path.startswith(("/opt/", "/usr/share/")):
            return True
        directory = self.provided.image.directory
        # An operating system's image has nothing in /opt that a build does not put there.
        is_new_in_opt = (
            directory == "/"
            and posixpath.dirname(parent) == "/opt"
            and not any(below(name, parent) is not None for name in self.changes)
        )
        is_outside_system = directory and not parent.startswith(("/etc", "/opt", "/usr", "/var"))
        if is_new_in_opt or is_outside_system:
            return any(layer.target == parent != "/" for layer in self.provided.layers)
        return False

    def put(self, path: str, file: File, place: Place) -> FileSystem:
        """Create or replace a file."""
        path = self.resolve(path, follow=not file.link)
        if path.startswith(("/dev/", "/proc/", "/sys/")) and not path.startswith(
            (STDIN, "/dev/fd/", "/dev/shm/")
        ):
            return self
        limit(len(self.changes), MAX_WORDS)
        files = self if is_known(path) or file.directory else self._stray(path, place)
        return evolve(files, changes={**files.changes, path: file})

    def rewritten(self, texts: Mapping[str, str]) -> FileSystem:
        """Return the files after a server has replaced some that it has `read`."""
        changes = dict(self.changes)
        for path, text in texts.items():
            lines = split_lines(text, (self.provided.place,))
            changes[self._locate(_with_placeholders(path))] = File(lines)
        return evolve(self, changes=changes)

    def _stray(self, path: str, place: Place) -> FileSystem:
        if re.search(r"(?i)(?:\b|_)(?:log|pid)", render(posixpath.basename(path))):
            return self
        pattern = UNKNOWN.sub("*", path)
        problem = unknown(
            place,
            "this command changes a file whose path is only known at run time",
            "Use an absolute path.",
        )
        changes = {
            name: File(file.lines, problem) if file and fnmatchcase(name, pattern) else file
            for name, file in self.changes.items()
        }
        return evolve(self, changes=changes, strays={**self.strays, pattern: problem})

    def stock(self, path: str, place: Place) -> File | None:
        """Return a known settings file of the image."""
        text = self.provided.image.stock.get(self.resolve(path))
        hidden = not text or self.is_absent(path, expected=True)
        return None if hidden else File(split_lines(text or "", (place,)))

    def original(self, path: str, place: Place) -> File:
        """Return a file that a command is about to edit or copy."""
        if file := self.get(path) or self.stock(path, place):
            return file
        if self.is_absent(path, expected=True):
            return File()
        message = "this command edits or copies a file that is not among the checked files"
        return File(problem=unknown(place, message, PROVIDE))

    def append(self, path: str, lines: Text, place: Place) -> FileSystem:
        """Append to a file."""
        # A new machine has no settings in a drop-in directory, except those of a package.
        folder, name = posixpath.split(self.resolve(path))
        made = posixpath.dirname(folder) == "/etc" and folder in self.changes
        package = f"/etc/alternatives/{posixpath.basename(folder) if made else name}"
        unpackaged = (made or folder == "/etc/default") and package not in self.changes
        new = self.provided.guest and (folder.endswith(".d") or unpackaged)
        new = new and not (self.get(path) or self.stock(path, place))
        file = File() if new or self.is_absent(path) else self.original(path, place)
        return self.put(path, File(concatenate(file.lines, lines), file.problem), place)

    def remove(self, path: str) -> FileSystem:
        """Delete a file or a tree."""
        path = self.resolve(path, follow=False)
        kept = {name: file for name, file in self.changes.items() if below(name, path) is None}
        return evolve(self, changes={**kept, path: None})

    def spoil(self, path: str, problem: Diagnostic) -> FileSystem:
        """Make the content of a file or a tree unknown."""
        path = self.resolve(path)
        files = self
        inner = (*self.changes, *(mount.target for mount in self.provided.mounts))
        for name in (*(name for name in inner if below(name, path)), path):
            file = self.at(name) or File()
            spoiled = File(file.lines, file.problem or problem, file.directory)
            files = files.put(name, spoiled, problem.location)
        return files


def _with_placeholders(path: str) -> str:
    return re.sub(r"\$\{(\w+)\}", lambda match: placeholder(match[1]), path)
