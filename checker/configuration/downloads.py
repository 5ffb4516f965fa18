"""The release of a program that a script or a Dockerfile downloads."""

import re
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.images import tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.workspace import Workspace, read_file

_OF_ROLE = ("templates", "files")


def versioned(process: Process, workspace: Workspace, program: str) -> Workload:
    """Return the workload, with the version of its image or the only one that its files name."""
    workload, prefix = process.workload, program.upper()
    if workload.version:
        return workload
    url, variable = (
        rf"/{program}/(?:releases/download/)?|(?<![\w-]){program}-(?=v[\d.]+-)",
        rf"\b(?i:{prefix}_(?:VER|VERSION|RELEASE))[= ]",
    )
    pattern = re.compile(rf"""(?m)^[^#\n]*(?:{url}|{variable}["']?)v?(\d\.\d+\.\d+)""")
    found: dict[str, Place] = {}
    if (given := process.environment.get(f"{prefix}_VERSION")) and tag_version(given.text):
        found[tag_version(given.text)] = given.place
    with suppress(InputError):
        places = workload.place, *(word.place for word in process.argv[:1])
        paths = [*filter(None, (workspace.find(p.file, p) for p in places))]
        # A role's file that is read on its own runs what the role's tasks download.
        for path in [p for p in paths[:1] if p.parent.name in _OF_ROLE and not workload.scope]:
            tasks = sorted(path.parent.parent.glob("tasks/*.y*ml"))
            paths += filter(None, (workspace.find(task, workload.place) for task in tasks))
        for source in map(read_file, paths):
            found |= {m[1]: source.place_at(m.start()) for m in pattern.finditer(source.text)}
    return (
        evolve(workload, version=Setting("version", *found.popitem()))
        if len(found) == 1
        else workload
    )
