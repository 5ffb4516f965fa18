"""Directories of settings that Docker creates empty, because nothing in the files provides them."""

import re
from collections.abc import Sequence
from itertools import chain
from posixpath import dirname, normpath

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.discovery.walking import is_git_ignored
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Guess, with_id
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.mounts import Provided
from splitbrain.configuration.sources import PROSE
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_STOCK = r"(?:.*/)?(?:library|hashicorp|bitnami\w*)/consul|consul"
_SETTINGS = (".hcl", ".json", ".conf")
#: Lines that name a folder without putting a file into it.
_HARMLESS = re.compile(r"\s*(?:(?:sudo )?(?:mkdir|chown|chmod|rm) [^;&|]*|- [./]\S+:/\S+\s*|#.*)")
#: A larger tree is not searched for what fills a directory, which is then unknown.
_MAX_FILES = 5_000
#: A longer text is data or generated code.
_MAX_CHARACTERS = 500_000


def emptied(process: Process, directories: Sequence[str], workspace: Workspace) -> Process:
    """Return a process whose absent mounts at these directories are empty, with that assumption."""
    files = process.files
    if not isinstance(files, FileSystem):
        return process
    folders = {*map(normpath, directories)}
    inner = (m for m in files.provided.mounts if dirname(m.target) in folders)
    mounts = {id(m): m for m in (*map(files.provided.mount, directories), *inner) if m}
    # Docker fills a new volume with the image's files.
    stock = process.image and re.fullmatch(_STOCK, split_reference(process.image.text)[0])
    new: dict[int, str] = {}
    for key, mount in mounts.items():
        target = printable(mount.target)
        if (mount.path or stock) and _is_empty(mount, workspace):
            new[key] = f"no settings are added by hand to what Docker creates for {target}"
        elif _is_only_on_host(mount, files.provided):
            new[key] = on_host(target)
    if not new:
        return process
    kept = (evolve(m, path=None, absent="") if id(m) in new else m for m in files.provided.mounts)
    return evolve(
        process,
        files=evolve(files, provided=evolve(files.provided, mounts=tuple(kept))),
        workload=process.workload.assuming(*new.values()),
    )


def on_host(what: str) -> Guess:
    """Return the guess about a file or folder that is not among the files."""
    return Guess(f"the host's content of {what} has no deciding setting", "files/host-content")


def guessed_empty(node: Node) -> Sequence[str]:
    """Return the first guess that some of a node's settings files are empty, if it rests on one."""
    return with_id(node.workload.notes, "files/host-content")[:1]


def _is_empty(mount: Mount, workspace: Workspace) -> bool:
    project = Path(mount.place.file).parent
    path = mount.path
    if not mount.created or project in workspace.generated or workspace.root is None:
        return False
    if path is None:
        command = rf"\bcp .*:/|\b(?:exec|run) .*{re.escape(mount.target)}"
        pattern = rf"{re.escape(mount.volume)}:/|{command}"
        return not _may_be_filled(mount, pattern, pattern, workspace)
    try:
        if workspace.find(path, mount.place) or is_git_ignored(path, workspace.root):
            return False
    except InputError:
        return False
    name = re.escape(path.name.rstrip("0123456789"))  # A loop may add the number.
    prose = rf"/{name}(?![a-z])|\b{name}\d*[/$]|\b(?:cd|cp|mv) .*\b{name}"
    return not _may_be_filled(
        mount, prose, rf"{prose}|(?<![\w.-])(?<!compose ){name}\d*(?![\w-])", workspace
    )


def _is_only_on_host(mount: Mount, provided: Provided) -> bool:
    """Whether a bind mount's source is absent, and the files cannot show its content."""
    path = mount.path
    root = provided.workspace.root
    if not (mount.host_path and root):
        return False
    try:
        provided.entry(mount.target)
    except InputError:
        inside = path and path.resolve().is_relative_to(root.resolve())
        # Every file mentions the program, so its name does not show that one fills the folder.
        named = path and re.fullmatch(r"consul\d*(?:\.d)?", path.name)
        return not (path and inside) or bool(named) or is_git_ignored(path, root)
    return False


def _may_be_filled(mount: Mount, prose: str, code: str, workspace: Workspace) -> bool:
    """Whether a file names a mount's source. One that lies elsewhere must name its folder too."""
    own = Path(mount.place.file)
    folder = (mount.path or own).parent
    name = folder.name.lower().rstrip("0123456789")
    if len(workspace.walked) > _MAX_FILES:
        return True
    for path in {*workspace.walked, *chain(*workspace.by_name.values())} - {own}:
        text = "" if path.suffix in _SETTINGS else workspace.text(path)
        near = path.is_relative_to(folder) or path.parent in own.parents
        pattern = re.compile(prose if path.suffix in PROSE else code, re.IGNORECASE)
        if len(text) <= _MAX_CHARACTERS and (near or name in text.lower()):
            lines = filter(pattern.search, text.splitlines())
            if not all(map(_HARMLESS.fullmatch, lines)):
                return True
    return False
