"""Shell scripts that run on a host: the servers that they start and the files that they write."""

import os
import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Command, Container, Deployment, Programs
from splitbrain.configuration.diagnostics import Place, unknown
from splitbrain.configuration.platforms import docker_run
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Guess, Platform, Setting, Workload
from splitbrain.configuration.shell import packages, processes
from splitbrain.configuration.shell.excuses import with_conditional_files, with_guesses
from splitbrain.configuration.shell.filesystem import STDIN, File, FileSystem
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.state import Launch, State
from splitbrain.configuration.shell.text import (
    LimitError,
    from_source,
    names,
    placeholder,
    render,
    to_source,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_SUBCOMMANDS = (
    "build",
    "install",
    "init",
    "setup",
    "config",
    "start",
    "up",
    "run",
    "deploy",
    "create",
)
_SHEBANG = re.compile(r"#![^\n]*\b(?:ba|a|da|k|z)?sh\b")
_COMMAND = re.compile(
    r"(?m)^(?:sudo )?(?:(?:docker|podman) (?:run|service create) |(?:cat|tee) [^\n]*<<)"
)
#: Selects a Docker daemon, and creates a network that spans no hosts.
_DAEMONS = re.compile(
    r"DOCKER_HOST=|\bdocker (?:-H|--host|--context|context use)|docker-machine env"
)
_BRIDGE = re.compile(r"(?m)\bnetwork create (?!.*(?:overlay|weave|macvlan|calico|\\$))")


def is_script(source: Source) -> bool:
    """Whether a text is a shell script, by its name, its first line or a typical command."""
    extension = os.path.splitext(source.basename)[1]
    if source.text.startswith("#!"):
        return bool(_SHEBANG.match(source.text))
    plain = not extension and source.basename.lower() not in ("vagrantfile", "readme")
    if extension == ".service":  # The command that writes a unit, saved under the unit's name.
        return bool(re.match(r"\s*(?:sudo )?cat\b.*<<", source.text))
    return extension in (".sh", ".bash") or (plain and bool(_COMMAND.search(source.text)))


def load(
    source: Source,
    workspace: Workspace,
    programs: Programs,
    services: Callable[[FileSystem, Workload, Programs], Deployment] = lambda *_: Deployment(),
) -> Deployment:
    """Interpret a script as if it ran in its own folder, with unknown arguments.

    services: returns the deployment of the units that the script has written.
    """
    state = processes.host_state(workspace, source.place())
    state.files = evolve(state.files, directory=_directory(source, state.files))
    state.script = ospath.rooted(source.file)
    state.arguments = None
    if re.match(r"#![^\n]*\b(?:da)?sh\b", source.text):
        state.options = frozenset({"xpg_echo"})
    packages.install(_preinstalled(source.text, programs), state, programs, source.place())
    end, notes = with_guesses(partial(_run, source, state), state, programs)
    end, guesses = with_conditional_files(end, programs)
    notes += guesses
    end.launches = tuple(_on_first_run(launch, source) for launch in end.launches)
    workload = Workload(source.place(), Platform.SCRIPT, scope=source.file, notes=notes)

    def start_again(left: FileSystem, programs: Programs) -> list[Process]:
        again = evolve(state, files=evolve(left, directory=state.files.directory))
        after, _ = with_guesses(partial(_run, source, again), again, programs)
        return started(source, after, workload).processes

    deployment = started(source, end, workload)
    deployment.processes = processes.restartable(
        deployment.processes, start_again, state.files, programs
    )
    units = services(end.files, workload, programs)
    deployment.containers += units.containers
    deployment.processes += units.processes
    deployment.problems += units.problems
    deployment.copies += _copies(end)
    for path, file in _written(end, deployment):
        local = end.files.provided.local(path)
        text = to_source(file.lines, str(local or path), source.place())
        if text.name == source.file or (text.name == text.file and _updates_image(file, source)):
            continue
        copied = text.file not in (source.file, text.name) and is_script(text)
        original = workspace.text(Path(text.file)).split() if copied else []
        if copied and text.text.split() == original:
            continue  # It copies another script, which is checked on its own.
        if copied:
            message = f"{source.file} edits a copy of this script, and the copy was not read"
            fix = "Check the edited script."
            deployment.problems.append((text, unknown(text.place(), message, fix)))
        elif problem := file.defect:
            deployment.problems.append((text, problem))
        else:
            workspace.used.update({place.file for place in text.places} - {source.file})
            deployment.texts.append((text, evolve(workload, place=text.place())))
    return deployment


def _preinstalled(script: str, programs: Programs) -> list[str]:
    """Return the host's files that a script names, unless it installs them or mounts files."""
    if re.search(r"\b(?:docker|podman) ", script):
        return []
    words = (w for line in re.findall(r"\binstall .*", script) for w in line.split())
    installed = {path for word in words if word[0] != "/" for path in programs.release_files(word)}
    paths = dict.fromkeys(re.findall(r"(?<=[\s=>\"'])/[\w./-]{1,200}\.\w+", script))
    return [path for path in paths if path not in installed]


def _copies(end: State) -> Iterator[Source]:
    """Yield the files copied within the tree. Unknown code after `compose up` cannot affect them."""
    ups = [x.state for x in end.launches if x.kind == "setup" and "up" in (w.text for w in x.words)]
    state = ups[-1] if ups and end.unknown else end
    if state.unknown:
        return
    for path, file in state.files.changes.items():
        if file and file.source and (copy := state.files.provided.local(path)):
            yield evolve(file.source, name=str(copy))


def _updates_image(file: File, script: Source) -> bool:
    """Whether a script only writes its argument into the `image` lines of a file, for a release."""
    edited = [line.text for line in file.lines if line.place.file == script.file]
    return (
        not file.problem
        and bool(edited)
        and all(re.match(r"[ -]*image: *\$\{\d\}", render(text)) for text in edited)
    )


def _directory(source: Source, files: FileSystem) -> str:
    """Return the script's folder, or the one above if only there its relative paths exist."""
    start = re.split(r"\bcd ", source.text)[0]
    paths = set(re.findall(r"(?<=[\s=\"'])(?:\./)?\.?\w[\w.-]*(?:/[\w.-]+)+", start)[:50])
    above = os.path.dirname(files.directory)
    # A relative `cd` depends on the folder too.
    if re.search(r"""\bcd (?!["']?/)""", source.text) or not files.provided.local(above):
        return files.directory
    fitting = (
        f for f in (files.directory, above) if any(files.get(f"{f}/{path}") for path in paths)
    )
    return next(fitting, files.directory)


def _run(source: Source, state: State, programs: Programs) -> tuple[State, tuple[str, ...]]:
    """Run a script with the subcommands or defaults that start all its servers, if there are any.

    Return the final state, and the assumption about the arguments.
    """
    lines = from_source(source)
    end = chosen = Interpreter(programs).script(lines, evolve(state))
    pattern = r"""(?m)(?:\$\{{?1\}}?"? ==? |^\s*|\|\s*)["']?{}["']?\s*[\])|]"""
    verbs = [verb for verb in _SUBCOMMANDS if re.search(pattern.format(verb), source.text)]
    for verb in verbs:
        rest = [
            placeholder(n) for n in "23" if re.search(rf"\$(?:[{n}-9]|\{{[{n}-9]\}})", source.text)
        ]
        after = Interpreter(programs).script(lines, evolve(state, arguments=(verb, *rest)))
        # `create` and `start` may both start the servers.
        if not (
            after.aborted
            or _starts(x for x in after.launches if x not in state.launches)
            & _starts(state.launches)
        ):
            state = chosen = evolve(after, arguments=None)
    uncounted = _starts(launch for launch in end.launches if launch.condition)
    if uncounted and not verbs and re.search(r'-[zn] "?\$\{?1\b|\bgetopts |\$#', source.text):
        chosen = Interpreter(programs).script(lines, evolve(state, arguments=()))
    if chosen is end or not _covers(chosen, end, source, has_subcommands=bool(verbs)):
        return end, ()
    return chosen, (f"{source.file} is run with {', then '.join(verbs) or 'no arguments'}",)


def _covers(chosen: State, end: State, source: Source, *, has_subcommands: bool) -> bool:
    """Whether a run with chosen arguments starts all that the run `end` of the script may start."""
    started = _starts(chosen.launches)
    possible = {place for place in _starts(end.launches) if place.file == source.file}
    # Another subcommand starts them too.
    varies = has_subcommands and not _doubts(end) <= _doubts(chosen)
    # A script that starts nothing may write a manifest, which another subcommand removes.
    idle = not started and (bool(_starts(end.launches)) or not _writes_manifest(chosen))
    return started >= possible and not (varies or idle)


def _writes_manifest(end: State) -> bool:
    return any(
        file and "/kubernetes/manifests/" in path for path, file in end.files.changes.items()
    )


def _on_first_run(launch: Launch, source: Source) -> Launch:
    """Drop a condition that only tests whether the server is already running."""
    place = launch.condition
    line = source.text.split("\n")[place.line - 1] if place and place.file == source.file else ""
    running = re.match(r"\s*if .*\b(?:docker (?:ps|inspect)|pgrep|pidof|lsof) ", line)
    return evolve(launch, condition=None) if running and not re.search(r"&&|\|\|", line) else launch


def _doubts(end: State) -> set[str]:
    """Return what the unconditional launches of a script's own servers depend on, except arguments."""
    found: set[str] = set()
    for launch in end.launches:
        state = launch.state
        if (
            _starts([launch])
            and not launch.condition
            and state.place.file == end.files.provided.place.file
        ):
            lines = (line for file in state.files.changes.values() if file for line in file.lines)
            for line in (*launch.words, *lines):
                found.update(line.conditions, names(line.text))
            found.update(
                name for variable in state.variables for name in names(state.value(variable))
            )
    return {name for name in found if not name.isdecimal()}


def _starts(launches: Iterable[Launch]) -> set[Place]:
    return {launch.state.place for launch in launches if launch.kind in ("server", "container")}


def started(source: Source, end: State, workload: Workload) -> Deployment:
    """Collect the containers and processes that a host's commands started.

    A lone server may be started in the same way on any number of hosts, so it is not counted.
    """
    deployment = Deployment()
    servers = [launch.identity for launch in end.launches if launch.kind == "server"]
    conditional = {x.identity for x in end.launches if x.condition}
    # One container stands for all that a loop of unknown length starts.
    uncounted = {
        launch.words: launch
        for launch in end.launches
        if launch.condition and launch.kind == "container"
    }
    for launch in end.launches:
        if uncounted.get(launch.words, launch) is not launch:
            continue
        place = launch.state.place
        if launch.kind == "container":
            try:
                deployment.containers += (
                    evolve(
                        c, workload=evolve(c.workload, notes=workload.notes + _bridged(c, source))
                    )
                    for c in docker_run.containers(launch, workload.scope)
                )
            except LimitError:
                deployment.problems.append((source, unknown(place, "a path is too long")))
        elif launch.kind == "setup":
            deployment.commands += _command(launch)
        elif launch.kind != "input":
            count = Setting("replicas", "1", place, form="implied")
            counted = servers.count(launch.identity) > 1 and launch.identity not in conditional
            replicas = count if counted else None
            deployment.processes.append(
                processes.process(launch, evolve(workload, place=place, replicas=replicas))
            )
    if end.unparsed:
        deployment.problems.append((source, end.unparsed))
    return deployment


def _bridged(container: Container, script: Source) -> tuple[Guess, ...]:
    """Bridge networks of one name on different Docker hosts are not connected."""
    own = container.workload.private_network and not container.workload.default_bridge
    doubted = own and _DAEMONS.search(script.text) and _BRIDGE.search(script.text)
    return (
        (Guess("the containers of a bridge network run on one Docker host", "docker/one-host"),)
        if doubted
        else ()
    )


def _command(launch: Launch) -> Iterator[Command]:
    files = launch.state.files
    if folder := files.provided.local(files.directory):
        words = (word.text for word in launch.words)
        relative = (
            ospath.relpath(w, files.directory) if files.provided.local(w) else w for w in words
        )
        source = Source(
            str(folder / "command"), render(" ".join(relative)), places=(launch.state.place,)
        )
        yield Command(source, processes.environment(launch.state), bool(launch.condition))


def _written(end: State, deployment: Deployment) -> Iterator[tuple[str, File]]:
    """Yield the texts that the script produces, except those that it gives to a server."""
    given = {
        file.name
        for container in deployment.containers
        for mount in container.mounts
        for file in mount.files.values()
    }
    for launch in end.launches:
        files = launch.state.files
        if launch.kind == "server":
            values = (word.text.rpartition("=")[2] for word in launch.words[1:])
            given |= {render(files.resolve(value[:1000])) for value in values}
        elif launch.kind == "input" and (piped := files.at(STDIN)):
            origins = {line.place.file for line in piped.lines}
            if files.provided.place.file in origins:
                yield STDIN, piped
    for path, file in end.files.changes.items():
        if file and _is_own_text(path, file, end.files) and render(path) not in given:
            yield path, file


def _is_own_text(path: str, file: File, files: FileSystem) -> bool:
    """Whether a script has composed the text of a file, which is no log or device."""
    if file.source or (files.provided.local(path) and file == files.unchanged(path)):
        return False
    if re.search(r"^/dev/|\.(?:log|out|pid)$", path):
        return False
    return bool(file.lines) and not file.is_stock
