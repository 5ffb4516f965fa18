"""The server that an unknown image presumably runs."""

from contextlib import suppress
from posixpath import dirname

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.sources import Source
from splitbrain.systems.consul.files import EXTENSIONS, directory, is_server, merged, read
from splitbrain.systems.consul.launch import is_rebuild

_DIRECTORIES = ("/consul/config", "/etc/consul.d", "/etc/consul")


def presumed_server(process: Process) -> Process | None:
    """Return the agent that gets a server's flags, or its files in a usual directory."""
    if is_rebuild(process):
        return process
    place = process.workload.place
    if not process.argv or process.unknown:
        for folder in _DIRECTORIES:
            with suppress(InputError):
                sources = (
                    _mounted(process.files, folder) or directory(process.files, folder).values()
                )
                if is_server(merged(place.file, (s for source in sources for s in read(source)))):
                    words = ("consul", "agent", f"-config-dir={folder}")
                    guess = Guess(
                        f"the image of {process.workload.name} runs {' '.join(words)}",
                        "image/presumed-command",
                    )
                    return evolve(
                        process,
                        workload=process.workload.assuming(guess),
                        argv=tuple(Setting("command", word, place) for word in words),
                        overrides_entrypoint=True,
                    )
    return None


def _mounted(files: Files, folder: str) -> list[Source]:
    """Return the files that are mounted singly, which are known even if their directory is not."""
    mounts = files.provided.mounts if isinstance(files, FileSystem) else ()
    paths = (m.target for m in mounts if dirname(m.target) == folder)
    return [*filter(None, (files.read(path) for path in paths if path.endswith(EXTENSIONS)))]
