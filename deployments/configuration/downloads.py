"""The release of a program that a script or a Dockerfile downloads."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.images import tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.host.ospath import Path

_OF_ROLE = ("templates", "files")


def versioned(process: Process, workspace: Workspace, program: str) -> Workload:
    """Return the workload, with the version of its image or the only one that its files name."""
    workload = process.workload
    prefix = program.upper()
    if workload.version:
        return workload
    url = rf"/{program}/(?:releases/download/)?|(?<![\w-]){program}-(?=v[\d.]+-)"
    variable = rf"\b(?i:{prefix}_(?:VER|VERSION|RELEASE))[= ]"
    pattern = re.compile(rf"""(?m)^[^#\n]*(?:{url}|{variable}["']?)v?(\d\.\d+\.\d+)""")
    found: dict[str, Place] = {}
    if (given := process.environment.get(f"{prefix}_VERSION")) and tag_version(given.text):
        found[tag_version(given.text)] = given.place
    is_nearby = False
    with suppress(InputError):
        places = workload.place, *(word.place for word in process.argv[:1])
        paths = [*filter(None, (workspace.find(p.file, p) for p in places))]
        for group in (paths, _nearby(process, paths, workspace)):
            for source in map(read_file, group):
                found |= {m[1]: source.place_at(m.start()) for m in pattern.finditer(source.text)}
            if found:
                is_nearby = group is not paths
                break
    if len(found) != 1:
        return workload
    version = Setting("version", *found.popitem())
    notes = [f"the servers run the release that {version.place} names"] if is_nearby else []
    return evolve(workload, version=version, notes=(*workload.notes, *notes))


def _nearby(process: Process, paths: Sequence[Path], workspace: Workspace) -> Iterator[Path]:
    """Yield the tasks of a file's role, or the scripts that may install a host's program."""
    # The variables of a playbook give the release later.
    played = process.workload.platform is Platform.ANSIBLE or any(
        path.name == "Vagrantfile" and "ansible" in workspace.text(path) for path in paths
    )
    if played or process.image:
        return
    for folder in (path.parent for path in paths[:1]):
        tasks = folder.parent.glob("tasks/*.y*ml") if folder.name in _OF_ROLE else ()
        scripts = (*folder.glob("*.sh"), *folder.parent.glob("*.sh"), *folder.glob("*/*.sh"))
        for path in sorted((*tasks, *scripts)[:50]):
            if workspace.text(path):
                yield path
