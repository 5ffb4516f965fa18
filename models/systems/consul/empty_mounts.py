"""Directories of settings that Docker creates empty, because nothing in the files provides them."""

import re
from collections.abc import Sequence
from pathlib import Path

from attrs import evolve

from splitbrain.configuration.deployment.container import Mount
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.process import Process
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.walking import is_git_ignored, read_lines
from splitbrain.configuration.workspace import Workspace
from splitbrain.traces.characters import printable

_SETTINGS = (".hcl", ".json", ".conf")
#: Lines that name a folder without putting a file into it.
_HARMLESS = re.compile(r"\s*(?:(?:sudo )?(?:mkdir|chown|chmod|rm) [^;&|]*|- \S+:/\S+\s*|#.*)")


def emptied(process: Process, directories: Sequence[str], workspace: Workspace) -> Process:
    """Return a process whose new mounts at these directories are empty, with that assumption."""
    files = process.files
    if not isinstance(files, FileSystem):
        return process
    mounts = {id(m): m for m in map(files.provided.mount, directories) if m}
    new = {key: mount for key, mount in mounts.items() if _is_empty(mount, workspace)}
    if not new:
        return process
    kept = (evolve(m, path=None, absent="") if id(m) in new else m for m in files.provided.mounts)
    notes = (
        printable(f"no settings are added by hand to what Docker creates for {mount.target}")
        for mount in new.values()
    )
    return evolve(
        process,
        files=evolve(files, provided=evolve(files.provided, mounts=tuple(kept))),
        workload=evolve(process.workload, notes=(*process.workload.notes, *notes)),
    )


def _is_empty(mount: Mount, workspace: Workspace) -> bool:
    project, path = Path(mount.place.file).parent, mount.path
    if not mount.created or project in workspace.generated or workspace.root is None:
        return False
    if path is None:
        return not _may_be_filled(mount, rf"{re.escape(mount.volume)}:/|\bcp .*:/", workspace)
    try:
        if workspace.find(path, mount.place) or is_git_ignored(path, workspace.root):
            return False
    except InputError:
        return False
    name = re.escape(path.name.rstrip("0123456789"))  # A loop may add the number.
    return not _may_be_filled(
        mount, rf"/{name}|\b{name}\d*[/$]|\b(?:cd|cp|mv) .*\b{name}", workspace
    )


def _may_be_filled(mount: Mount, pattern: str, workspace: Workspace) -> bool:
    """Whether a script or README in, below or above the project's folder names a mount's source."""
    own = Path(mount.place.file)
    for path in (path for paths in workspace.by_name.values() for path in paths if path != own):
        near = path.is_relative_to(own.parent) or path.parent in own.parents
        for line in read_lines(path) if near and path.suffix not in _SETTINGS else ():
            if re.search(pattern, line) and not _HARMLESS.fullmatch(line):
                return True
    return False
