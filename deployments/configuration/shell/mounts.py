"""The files that exist before a script runs: those of a container, or those of a host."""

import os
import posixpath
import re
from functools import lru_cache
from posixpath import normpath

from attrs import evolve, field, frozen

from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    InputError,
    Place,
    unknown,
)
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.process import Storage, Volume
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings, Workspace, read_file
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: A file, the names in a directory, or nothing.
Entry = Source | list[str] | None


def below(path: str, directory: str) -> str | None:
    """Return a path relative to a directory ("" for itself), or None if it is outside."""
    prefix = directory.rstrip("/") + "/"
    return path[len(prefix) :] if (path + "/").startswith(prefix) else None


@lru_cache(maxsize=256)
def ancestors(path: str) -> tuple[str, ...]:
    """Return the directories above a path, nearest first."""
    parents = []
    while (parent := posixpath.dirname(path)) and parent != path:
        parents.append(path := parent)
    return tuple(parents)


@frozen(eq=False)
class Provided:
    """A read-only tree. Reading does not mark a file as used."""

    workspace: Workspace
    place: Place
    mounts: tuple[Mount, ...] = ()
    #: Directories that were copied into the image; later ones lie over earlier ones.
    layers: tuple[Mount, ...] = ()
    default_storage: Storage | None = None
    #: The tree beside `place` stands for the machine's files.
    host: bool = False
    #: Unknown changes to the image, which cannot affect a mount.
    build_problems: frozenset[Diagnostic] = frozenset()
    image: BaseImage = field(factory=BaseImage)
    #: The machine is new, and has only its mounts.
    guest: bool = False
    #: Its image may have a server.
    prepared: bool = False
    _cache: dict[str, Entry] = field(factory=dict, init=False)

    @property
    def home(self) -> str:
        """The absolute folder of a host's script."""
        return os.path.dirname(ospath.rooted(self.place.file))

    def local(self, path: str) -> Path | None:
        """Return the workspace's spelling of a host's path, if it is inside the workspace."""
        root = self.workspace.root
        if root is None or self.guest or below(path, ospath.rooted(root)) is None:
            return None
        relative = ospath.relpath(path, self.home)
        return Path(ospath.normpath(Path(self.place.file).parent / relative))

    def mount(self, path: str) -> Mount | None:
        """Return the innermost mount that covers a path."""
        covering = [mount for mount in self.mounts if below(path, mount.target) is not None]
        return max(reversed(covering), key=lambda mount: len(mount.target), default=None)

    def storage(self, path: str) -> Storage:
        """Return the storage behind a path."""
        if mount := self.mount(path):
            description = f"the mount at {printable(mount.target)}"
            storage = mount.storage or Storage("assumed", description, mount.place)
            kind, name = storage.source
            inner = name and normpath(f"{name}/{mount.sub_path}/{below(path, mount.target)}")
            return evolve(storage, source=Volume(kind, inner))
        description = "the host's disk" if self.host else "the container's file system"
        return self.default_storage or Storage("assumed", description, self.place)

    def entry(self, path: str) -> Entry:
        """Look up a path. Raises InputError if its content is unknown."""
        if path not in self._cache:
            in_tree = self.host and not self.guest
            self._cache[path] = self._on_host(path) if in_tree else self._in_container(path)
        return self._cache[path]

    def copied(self, path: str) -> list[str]:
        """List the tree's folder of which a host's folder is a copy, unless a package may own it."""
        if self.guest or not self.host or not re.match(r"/(?:tmp|srv|home|root|vagrant)/", path):
            return []
        folder = self.workspace.counterpart(path, self.place)
        names = self._on_disk(folder, self.place) if folder else None
        return sorted(names) if isinstance(names, list) else []

    def _on_host(self, path: str) -> Entry:
        if local := self.local(path):
            return self._on_disk(local, self.place)
        siblings = Siblings(Workspace(self.workspace.root), self.place)
        return siblings.read(path) or list(siblings.list(path)) or self._elsewhere(path)

    def _elsewhere(self, path: str) -> Entry:
        found = self.workspace.counterpart(path, self.place) or self._in_sibling(path)
        return read_file(found) if found and found.is_file() else None

    def _in_sibling(self, path: str) -> Path | None:
        """Return the only file of this name, if it is in a nearby folder such as conf/."""
        names = (posixpath.basename(path) + suffix for suffix in ("", ".template", ".tmpl"))
        found = [file for name in names for file in self.workspace.by_name.get(name, ())]
        if len(found) != 1 or not re.fullmatch(
            r"conf\w*|etc|files|templates", found[0].parent.name
        ):
            return None
        return found[0] if found[0].parent.parent in Path(self.place.file).parents[:2] else None

    def _on_disk(self, path: Path, place: Place) -> Entry:
        if not os.path.lexists(path) and (generated := self.workspace.generated_entry(path)):
            return generated
        found = self.workspace.find(path, place)
        if found is None or found.is_file():
            return read_file(found) if found else None
        try:
            return os.listdir(found)
        except OSError as error:
            raise InputError(place, f"{printable(str(found))}: {error.strerror}") from None

    def _in_container(self, path: str) -> Entry:
        mount = self.mount(path)
        layers = () if mount and (mount.path or mount.files) else self.layers
        inner = (below(other.target, path) for other in self.mounts + layers)
        listings = [[name.partition("/")[0]] for name in inner if name]
        stack = (*layers, mount) if mount else layers
        for layer in reversed(stack):
            relative = below(path, layer.target)
            entry = None if relative is None else self._in_mount(layer, relative)
            if isinstance(entry, Source):
                return entry
            if entry is not None:
                listings.append(entry)
        return [name for listing in listings for name in listing] if listings else None

    def _in_mount(self, mount: Mount, relative: str) -> Entry:
        if relative in mount.files:
            return mount.files[relative]
        absent = mount.absent
        if mount.path and not absent:
            generated = self.workspace.generated_entry(mount.path)
            if generated or self.workspace.find(mount.path, mount.place):
                return self._on_disk(mount.path / relative, mount.place)
            absent = str(mount.path)
        if absent:
            message = f"{absent}, which is mounted at {mount.target}, is not among the files"
            fix = "Add it to the checked folder."
            if mount.volume:
                fix = (
                    "An earlier run, or a service that shares the volume, can write settings to it."
                    " Mount the settings from a folder, and give each service its own volume."
                )
            cause = Cause.ABSENT_FILE
            raise unknown(mount.place, printable(message), fix, cause=cause, subject=absent).error()
        inner = (below("/" + name, "/" + relative) for name in mount.files)
        found = [name.partition("/")[0] for name in inner if name]
        return found if found or not relative else None
