"""Conversions between the interpreter's values and those of a deployment."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError, unknown
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.process import Process, Requests
from splitbrain.configuration.settings import Setting, Workload, conditional_command
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.mounts import Provided
from splitbrain.configuration.shell.state import Launch, State
from splitbrain.configuration.shell.text import (
    UNSET,
    Argument,
    LimitError,
    Text,
    from_setting,
    to_setting,
)
from splitbrain.configuration.workspace import Workspace, read_file


def host_state(workspace: Workspace, place: Place) -> State:
    """Return the state of a shell that starts in the folder of a user's file."""
    provided = Provided(workspace, place, host=True)
    return State(FileSystem(provided, provided.home), place)


def image_files(files: FileSystem, image: BaseImage) -> FileSystem:
    """Return an empty file system with what is known of an image."""
    return FileSystem(evolve(files.provided, image=image), image.directory or files.directory)


def image_environment(files: FileSystem) -> dict[str, Setting]:
    """Return the variables that the base image sets."""
    variables = files.provided.image.environment.items()
    return {
        name: Setting(name, text, files.provided.place, form="image") for name, text in variables
    }


def arguments(argv: Iterable[Setting], workspace: Workspace) -> list[str]:
    """Convert the words of a start command."""
    return [Argument(from_setting(word), _line_places(word, workspace)) for word in argv]


def _line_places(word: Setting, workspace: Workspace) -> Sequence[Place]:
    """Find the lines of an inline script in its file, whatever the quoting style."""
    place = word.place
    lines = str(word.value).split("\n")
    rows: list[str] = []
    # No argument begins a file. That location stands for rendered text, which the file lacks.
    is_rendered = place == Place(place.file, 1)
    with suppress(InputError):
        if len(lines) > 1 and not is_rendered and (path := workspace.find(place.file, place)):
            rows = read_file(path).text.split("\n")
    places = []
    start = place.line - 1
    for line in lines:
        candidates = [row.replace("$$", "$") for row in rows[start : start + 8]]
        for prefix in (line.strip()[:40], line.strip()[:4]):
            found = next(
                (at for at, row in enumerate(candidates) if prefix and prefix in row), None
            )
            if found is not None:
                start += found + 1
                place = Place(place.file, start)
                break
        places.append(place)
    return places


def settings(words: Text) -> tuple[Setting, ...]:
    """Convert the words of a launch."""
    return tuple(to_setting("command", *word) for word in words)


def environment(state: State) -> dict[str, Setting]:
    """Return the exported variables."""
    return {
        name: variable.setting
        or to_setting(
            name,
            re.sub(rf"^{UNSET.pattern} | {UNSET.pattern}(?!\S)", " ", variable.items["0"]),
            variable.place,
        )
        for name, variable in state.variables.items()
        if variable.exported and "0" in variable.items
        if not (variable.setting and variable.setting.form == "image")
    }


def process(launch: Launch, workload: Workload) -> Process:
    """Describe a server or tool that a script starts."""
    state = launch.state
    problems = launch.state.unknown
    if launch.condition and launch.kind == "tool":
        workload = workload.assuming(conditional_command(state.place))
    elif launch.condition:
        message = "whether a server starts depends on this condition, which is decided at run time"
        problems += (unknown(launch.condition, message),)
    return Process(
        workload,
        state.files,
        argv=settings(launch.words),
        overrides_entrypoint=True,
        environment=environment(state),
        unknown=problems,
        unknown_environment=state.unknown_environment,
        assigned=frozenset(name for name, value in state.variables.items() if not value.setting),
    )


def restartable(
    started: Iterable[Process],
    start: Callable[[FileSystem, Programs], Sequence[Process]],
    initial: FileSystem,
    programs: Programs,
) -> list[Process]:
    """Give each process its `restart`.

    start: repeats their commands on the files that one of them leaves, or on the `initial` ones.
    """

    def restart(
        first: Process,
        saved: Mapping[str, str] | None,
        *,
        unanswered: Requests = programs.is_unanswered,
    ) -> Sequence[Process]:
        assert isinstance(first.files, FileSystem)
        try:
            files = initial if saved is None else first.files.rewritten(saved)
            return start(files, evolve(programs, is_unanswered=unanswered))
        except LimitError, RecursionError:
            message = "the files or commands of a second start exceed the size limits"
            raise UnknownValueError(first.workload.place, message) from None

    return [evolve(first, restart=partial(restart, first)) for first in started]
