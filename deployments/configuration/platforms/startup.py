"""From a container to its processes: image build, mounts, init containers and start command."""

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Container, Mount, Programs
from splitbrain.configuration.diagnostics import InputError, Place, unknown
from splitbrain.configuration.platforms import dockerfile
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.shell import external, processes, supervisor
from splitbrain.configuration.shell.filesystem import IMAGE_DIRECTORY, File, FileSystem
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.mounts import Provided, below
from splitbrain.configuration.shell.state import Launch, State, exported
from splitbrain.configuration.shell.text import LimitError
from splitbrain.configuration.workspace import Workspace

_DATA = re.compile(r"(?:/bitnami(?:/[\w-]+)?|(?:/[\w-]+)*/data)/?")
#: The changes that init containers made, by `/VOLUME/PATH`. A path with `*` is partly unknown.
_Volumes = dict[str, File | None]
_INIT = re.compile(r"(?:^|[ /])(?:systemctl|systemd|sbin/init)$")
#: Distinguishes a hook that may write from a probe that merely names a file.
_WRITES = re.compile(r">(?!&| ?/dev/)|\b(?:sed|tee|cp|mv|ln|perl)\s|\.sh$")


def start(container: Container, workspace: Workspace, programs: Programs) -> list[Process]:
    """Return the servers and tools that a container runs."""
    place = container.workload.place
    empty = FileSystem(Provided(workspace, place), "/")
    try:
        volumes: _Volumes = {}
        _initialise_all(container, workspace, programs, volumes)
        started = _run(*_prepare(container, workspace, programs, volumes), programs)
        return processes.restartable(started, partial(_start_again, container), empty, programs)
    except LimitError, RecursionError:
        problem = unknown(place, "the container's files or commands exceed the size limits")
        return [Process(container.workload, empty, container.image, unknown=(problem,))]


def _start_again(container: Container, left: FileSystem, programs: Programs) -> list[Process]:
    """Start a new container on the persistent mounts of an earlier one. Probes are no part of that."""
    workspace = left.provided.workspace
    volumes: _Volumes = {}
    unshared = {}
    container = _with_shared_host_paths(container)
    preparers = map(_with_shared_host_paths, container.preparers)
    writers = [each for each in preparers if _may_write_mounts_of(each, container)]
    container = evolve(container, init=(*writers, *container.init))
    for path, file in left.changes.items():
        mount = left.provided.mount(path)
        if mount is None or left.provided.storage(path).kind == "ephemeral":
            continue
        mount = _as_volume(mount)
        if mount.volume:
            volumes[_root(mount) + path[len(mount.target) :]] = file
        else:
            unshared[path] = file
    ends = _initialise_all(container, workspace, programs, volumes)
    calls = (call for end in ends for call in end.launches if call.kind == "tool")
    tools = [processes.process(call, container.workload) for call in calls]
    if any(
        init.one_shot and end.is_held_up for init, end in zip(container.init, ends, strict=True)
    ):
        return tools
    container, state = _prepare(container, workspace, programs, volumes)
    state.files = evolve(state.files, changes={**state.files.changes, **unshared})
    return [*tools, *_run(evolve(container, hooks=()), state, programs)]


def _as_volume(mount: Mount) -> Mount:
    """Name a bind mount after its source, so that containers see each other's changes of it."""
    if mount.volume or not mount.path:
        return mount
    return evolve(mount, volume=f"host/{mount.path.absolute().as_posix()}")


def _with_shared_host_paths(container: Container) -> Container:
    return evolve(container, mounts=tuple(map(_as_volume, container.mounts)))


def _may_write_mounts_of(writer: Container, container: Container) -> bool:
    roots = [_root(mount) for mount in container.mounts if mount.volume]
    for mount in writer.mounts:
        if not mount.volume or (mount.storage and mount.storage.read_only):
            continue
        for root in roots:
            if below(root, _root(mount)) is not None or below(_root(mount), root) is not None:
                return True
    return False


def _initialise_all(
    container: Container, workspace: Workspace, programs: Programs, volumes: _Volumes
) -> list[State]:
    """Run the init containers, and return their final states."""
    ends = []
    for init in container.init:
        workload = evolve(init.workload, hostname=container.workload.hostname)
        ends.append(_initialise(evolve(init, workload=workload), workspace, programs, volumes))
    return ends


def _argv(container: Container) -> tuple[Setting, ...]:
    return (*(container.entrypoint or ()), *(container.command or ()))


def _interpreter(container: Container, programs: Programs) -> Interpreter:
    return Interpreter(programs, container.image.text if container.image else "")


def _root(mount: Mount) -> str:
    return posixpath.normpath(f"/{mount.volume}/{mount.sub_path}")


def _with_empty_data(container: Container, workspace: Workspace) -> Container:
    """Assume that a bind-mounted data directory that is not among the files starts empty."""
    mounts = []
    notes = container.workload.notes
    for mount in container.mounts:
        source = mount.path.name if mount.path else posixpath.basename(mount.host_path.rstrip("/"))
        if (
            source
            and _DATA.fullmatch(mount.target)
            and "conf" not in source.lower()
            and not _is_provided(mount, workspace)
        ):
            notes += (f"the folder mounted at {mount.target} starts empty",)
            mount = evolve(mount, path=None, absent="")
        mounts.append(mount)
    return evolve(container, mounts=tuple(mounts), workload=evolve(container.workload, notes=notes))


def _is_provided(mount: Mount, workspace: Workspace) -> bool:
    with suppress(InputError):
        if mount.path:
            return bool(
                workspace.generated_entry(mount.path) or workspace.find(mount.path, mount.place)
            )
    return False


def _prepare(
    container: Container, workspace: Workspace, programs: Programs, volumes: _Volumes
) -> tuple[Container, State]:
    """Return the container with its Dockerfile applied, and the state in which it starts."""
    place = container.workload.place
    files = FileSystem(Provided(workspace, place), IMAGE_DIRECTORY)
    container = _with_empty_data(container, workspace)
    if container.build:
        container, files = dockerfile.apply(container, container.build, files, programs)
    elif container.image:
        files = processes.image_files(files, programs.base_image(container.image.text))
    # The runtime follows the image's symbolic links to each mount point.
    root = evolve(files, directory="/")
    mounts = tuple(evolve(mount, target=root.resolve(mount.target)) for mount in container.mounts)
    if container.build:  # A new volume gets what the build has put there.
        mounts = tuple(m if m.path else evolve(m, created=False) for m in mounts)
    provided = evolve(
        files.provided,
        mounts=mounts,
        default_storage=container.storage,
        build_problems=frozenset(files.strays.values()),
    )
    files = _mounted(files, provided, volumes, container.working_directory or files.directory)
    container = _with_replaced_entrypoint(container, files)
    argv = _argv(container)
    return container, State(
        files,
        argv[0].place if argv else place,
        exported({**processes.image_environment(files), **container.environment}),
        hostname=container.workload.hostname,
        unknown=container.unknown,
        unknown_environment=container.unknown_environment,
    )


def _mounted(
    files: FileSystem, provided: Provided, volumes: _Volumes, directory: str
) -> FileSystem:
    """Return an image's files under the mounts, with what init containers left on the volumes."""
    # Docker fills an empty volume from the image; any other mount hides the image's files.
    changes = {
        path: file
        for path, file in files.changes.items()
        if not ((mount := provided.mount(path)) and (mount.path or mount.files or mount.absent))
    }
    strays = dict(files.strays)
    for mount in provided.mounts:
        if not mount.volume:
            continue
        for path, file in volumes.items():
            if (relative := below(path, _root(mount))) is not None:
                target = posixpath.normpath(f"{mount.target}/{relative}")
                if "*" in target and file and file.problem:
                    strays[target] = file.problem
                elif provided.mount(target) is mount:
                    changes[target] = file
            elif file and file.problem and below(_root(mount), path):
                changes.setdefault(mount.target, file)
    return FileSystem(provided, directory, changes, strays)


def _with_replaced_entrypoint(container: Container, files: FileSystem) -> Container:
    """Name the image's entry point if the deployment provides its own script at that path."""
    image = files.provided.image
    place = container.workload.place
    script = files.at(image.entrypoint) if image.entrypoint else None
    if container.entrypoint is not None or not script or script.problem:
        return container
    entrypoint, *command = (
        Setting("command", word, place) for word in (image.entrypoint, *image.command.split())
    )
    return evolve(container, entrypoint=(entrypoint,), command=container.command or tuple(command))


def _initialise(
    container: Container, workspace: Workspace, programs: Programs, volumes: _Volumes
) -> State:
    """Run an init container, record its changes in `volumes`, and return its final state."""
    container, state = _prepare(container, workspace, programs, volumes)
    words = processes.arguments(_argv(container), workspace)
    if words and (
        container.entrypoint or posixpath.basename(words[0]) in (*external.SHELLS, "cp", "chown")
    ):
        state = _interpreter(container, programs).command(words, state)
    else:
        state.give_up(
            "this init container runs its image's entry point, which may change any file on its volumes"
        )
    files = state.files
    for mount in files.provided.mounts:
        if not mount.volume or mount.files:
            continue
        strays = [
            problem
            for pattern, problem in files.strays.items()
            if mount.target.startswith(pattern.partition("*")[0])
            and problem not in files.provided.build_problems
        ]
        for problem in (*state.unknown, *strays):
            files = files.spoil(mount.target, problem)
        for path in [path for path in volumes if below(path, _root(mount))]:
            del volumes[path]
        patterns = {pattern: File(problem=problem) for pattern, problem in files.strays.items()}
        for path, file in {**files.changes, **patterns}.items():
            if files.provided.mount(path) is mount:
                volumes[_root(mount) + path[len(mount.target) :]] = file
    return state


def _run(container: Container, state: State, programs: Programs) -> list[Process]:
    workspace = state.files.provided.workspace
    interpreter = _interpreter(container, programs)
    plain = Process(
        container.workload,
        state.files,
        container.image,
        _argv(container),
        container.entrypoint is not None,
        container.environment,
        container.unknown,
        container.unknown_environment,
    )
    words = processes.arguments(plain.argv, workspace)
    found = [plain]
    if words and _needs_interpretation(words, interpreter, state):
        state = interpreter.command(words, state)
        serves = any(launch.kind == "server" for launch in state.launches)
        _report_idle_script(words[0], state)
        found = (
            [evolve(plain, files=state.files, unknown=state.unknown)]
            if state.unknown and not serves
            else []
        )
    launches = [launch for launch in state.launches if launch.kind in ("server", "tool")]
    if not launches and _INIT.search(" ".join(words)):
        found += _of_units(plain, state.files, programs)
    tools, edited = _run_hooks(container, state, programs)
    launches += tools
    found += [
        evolve(
            processes.process(launch, container.workload),
            image=plain.image,
            overrides_entrypoint=plain.overrides_entrypoint,
        )
        for launch in launches
    ]
    return [_with_hook_edits(evolve(p, before_stop=container.before_stop), edited) for p in found]


def _report_idle_script(program: str, state: State) -> None:
    """Give up on a start script that launches nothing, if it fails or replaces the entry point."""
    if state.launches or state.is_held_up:
        return
    if state.aborted:
        state.give_up("with the given variables and files, the start script exits with an error")
    elif program == state.files.provided.image.entrypoint:
        state.give_up("this script replaces the image's entry point, and starts no known server")


def _run_hooks(
    container: Container, state: State, programs: Programs
) -> tuple[list[Launch], dict[str, Place]]:
    """Return the tools that a container's hooks run, and each edited path with its hook."""
    workspace = state.files.provided.workspace
    launches: list[Launch] = []
    edited: dict[str, Place] = {}
    for hook in filter(None, container.hooks):
        before = evolve(state, launches=(), place=hook[0].place)
        after = _interpreter(container, programs).command(
            processes.arguments(hook, workspace), before
        )
        launches += [launch for launch in after.launches if launch.kind == "tool"]
        if _WRITES.search(" ".join(word.text for word in hook)):
            changes = after.files.changes.items()
            edited |= {
                p: hook[0].place for p, file in changes if file != state.files.changes.get(p)
            }
    return launches, edited


def _of_units(init: Process, files: FileSystem, programs: Programs) -> Iterator[Process]:
    """Yield a server with unknown settings for each of its units in a container that runs systemd."""
    problem = unknown(init.argv[0].place, "the units that systemd starts here are not applied")
    try:
        units = files.list("/etc/systemd/system")
    except InputError:
        return
    for name, kind in map(posixpath.splitext, units):
        if kind == ".service" and programs.is_service(name):
            with suppress(InputError):  # Reading only marks the unit as used.
                files.read(f"/etc/systemd/system/{name}{kind}")
            yield evolve(init, argv=(evolve(init.argv[0], value=name),), unknown=(problem,))


def _with_hook_edits(process: Process, edited: dict[str, Place]) -> Process:
    """Make the files that hooks edit unknown: the server may read them before or after the edit."""
    files = process.files
    assert isinstance(files, FileSystem)
    for path, place in edited.items():
        files = files.spoil(
            path, unknown(place, "this hook edits the file while the server starts")
        )
    return evolve(process, files=files)


def _needs_interpretation(words: list[str], interpreter: Interpreter, state: State) -> bool:
    return not (words[0].startswith("-") or words[0].endswith(".conf")) and bool(
        posixpath.basename(words[0]) in (*external.SHELLS, *supervisor.NAMES)
        or external.unwrap(words)
        or interpreter.dispatcher.script(words[0], state) is not None
        or (external.is_script(words[:1]) and ("/" in words[0] or words[0].endswith(".sh")))
    )
