"""Guesses about unread commands and undecided conditions, for the systems that are spared."""

from collections.abc import Callable

from attrs import evolve

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import Cause, Diagnostic, Place
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import flatten
from splitbrain.host.ospath import Path

#: The end of a script, and the assumptions made.
Result = tuple[State, tuple[str, ...]]


def with_guesses(run: Callable[[Programs], Result], start: State, programs: Programs) -> Result:
    """Run a script. Guesses are made only if they save a server's files or its start."""
    strict = run(programs)
    earlier = _harmful(start, programs)
    if _harmful(strict[0], programs) <= earlier:
        return strict
    places: dict[Place, None] = {}

    def excuses(text: str, place: Place) -> bool:
        code = start.files.provided.workspace.text(Path(place.file)).split("\n")
        if programs.mentions(f"{text} {code[place.line - 1 : place.line]}"):
            return False
        places[place] = None
        return True

    end, notes = run(evolve(programs, excuses=excuses))
    if not (places and _harmful(end, programs) <= earlier):
        return strict
    return end, (
        *notes,
        *(
            Guess(f"the command at {place} changes no setting", "script/unread-command")
            for place in places
        ),
    )


def with_conditional_files(state: State, programs: Programs) -> Result:
    """Guess that a script writes a spared system's files, if only a condition leaves that open."""
    changes = dict(state.files.changes)
    guesses: dict[str, None] = {}
    for path, file in state.files.changes.items():
        if not (file and file.lines and file.problem and file.problem.cause is Cause.CONDITION):
            continue
        if programs.spares(f"{path} {flatten(file.lines)}"):
            changes[path] = File(file.lines)
            place = file.problem.location
            guesses[
                Guess(
                    f"the files under the condition at {place} are written",
                    "script/conditional-files",
                )
            ] = None
    return evolve(state, files=evolve(state.files, changes=changes)), (*guesses,)


def _harmful(state: State, programs: Programs) -> set[Diagnostic]:
    """Return the unread commands that make a spared system's files or start unknown."""
    servers = (x for x in state.launches if x.kind == "server" and programs.spares(x.words[0].text))
    found = {problem for server in servers for problem in server.state.unknown}
    for path, file in state.files.changes.items():
        if file and file.problem and programs.spares(f"{path} {flatten(file.lines)}"):
            found.add(file.problem)
    return {problem for problem in found if problem.cause is Cause.UNREAD_CODE}
