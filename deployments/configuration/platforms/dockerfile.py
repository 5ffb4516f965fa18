"""Dockerfiles: the base image, and the variables, files and command on top of it."""

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from attrs import define, evolve, field

from splitbrain.configuration.container import (
    Build,
    Container,
    Deployment,
    Mount,
    Programs,
)
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.platforms.dockerfile_syntax import (
    Instruction,
    expander,
    instructions,
)
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.shell import archives, processes
from splitbrain.configuration.shell.expansion import glob
from splitbrain.configuration.shell.file_commands import copy, is_directory
from splitbrain.configuration.shell.filesystem import PROVIDE, File, FileSystem
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.mounts import Provided, below
from splitbrain.configuration.shell.parser import Parser
from splitbrain.configuration.shell.state import State, exported
from splitbrain.configuration.shell.text import (
    Argument,
    LimitError,
    Line,
    UndecidableError,
    flatten,
    is_known,
    placeholder,
    split_lines,
    to_setting,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_FROM = re.compile(r"(?im)^[ \t]*FROM[ \t]+(?:--\S+[ \t]+)?\S+(?:[ \t]+AS[ \t]+\S+)?[ \t]*$")
_IRRELEVANT = ("LABEL", "MAINTAINER", "EXPOSE", "USER", "STOPSIGNAL", "HEALTHCHECK")


def is_dockerfile(source: Source) -> bool:
    """Whether a text is a Dockerfile."""
    begins = re.match(r"(?i)(?:\s|#[^\r\n]*)*+(?:FROM|ARG) ", source.text)
    return bool(begins and _FROM.search(source.text))


_REQUIRED = re.compile(
    r"""-z "?\$\{?(\w+)(?::?-)?\}?"? \]\]? *(?:[;\n]\s*then|&& \{)"""
    r"""\s+(?:echo\b[^;\n]*[;\n]\s*){0,5}exit [1-9]"""
)


def load(source: Source, workspace: Workspace, programs: Programs) -> Deployment:
    """Describe a container that runs the image unchanged. The number of replicas is unknown."""
    folder = Path(source.file).parent
    place = source.place()
    workload = Workload(place, Platform.DOCKERFILE, printable(folder.absolute().name))
    build = Build(place, context_of(source, workspace), source)
    required = _required_variables(source, build.context, workspace)
    return Deployment([Container(workload, build=build, environment=dict(required))])


def _required_variables(
    source: Source, context: Path, workspace: Workspace
) -> Iterator[tuple[str, Setting]]:
    """Yield the variables without which a copied script exits. The user of the image must set them."""
    for name in re.findall(r"(?mi)^(?:COPY|ADD) +(?:--\S+ +)*([\w./-]+\.sh) ", source.text):
        try:
            path = workspace.find(context / name, source.place())
            if not path:
                continue
            script = evolve(workspace, used=set()).read(path)
        except InputError:
            continue  # It is reported if the container runs it.
        for match in _REQUIRED.finditer(script.text):
            if not re.search(rf"(?m)^(?:ENV |[ \t]).*\b{match[1]}[ =]", source.text):
                place = script.place_at(match.start())
                variable = match[1]
                yield variable, Setting(variable, f"${{{variable}}}", place, (variable,))


def context_of(source: Source, workspace: Workspace) -> Path:
    """Return the nearest folder, at or above the Dockerfile, with a file that it copies."""
    folders = Path(source.file).parents
    copied = re.findall(
        r"(?mi)^(?:COPY|ADD) +(?:--ch\S+ +)*(?:\.{0,2}/)*(\w[\w./-]*) ", source.text
    )
    with suppress(InputError):
        for folder in folders:
            if any(workspace.find(folder / name, source.place()) for name in copied):
                return folder
    return folders[0]


@define
class _BuildStage:
    image: Setting
    instructions: list[Instruction]


def _stages(
    build: Build, workspace: Workspace
) -> tuple[dict[str, _BuildStage], dict[str, Setting]]:
    """Return the stages by name and number ("" is the last), and the build arguments."""
    source = build.dockerfile
    if isinstance(source, Path) and isinstance(
        generated := workspace.generated_entry(source), Source
    ):
        source = generated
    if isinstance(source, Path):
        path = workspace.find(source, build.place)
        if not path and source.name == "Dockerfile":
            path = workspace.find(source.with_name("dockerfile"), build.place)
        if not path:
            message = f"{printable(str(source))} is not among the files"
            raise unknown(
                build.place, message, cause=Cause.ABSENT_FILE, subject=str(source)
            ).error()
        source = workspace.read(path)
    state = State(FileSystem(Provided(workspace, build.place), "/"), build.place)
    stages: dict[str, _BuildStage] = {}
    count = 0
    for instruction in instructions(source):
        state.place = instruction.place
        if instruction.name == "FROM" and (words := instruction.words(state)):
            parent = stages.get(words[0].text.lower()) or _BuildStage(
                to_setting("image", *words[0]), []
            )
            stage = _BuildStage(parent.image, [*parent.instructions, instruction])
            stages |= dict.fromkeys(
                ("", str(count), *(word.text.lower() for word in words[2:])), stage
            )
            count += 1
        elif stages:
            stages[""].instructions.append(instruction)
        elif instruction.name == "ARG":
            state.restore(exported(_arguments(instruction, state, build.arguments, {})))
    if build.target.lower() not in stages:
        raise InputError(build.place, "the Dockerfile does not have the stage to build")
    return stages, processes.environment(state)


def _arguments(
    instruction: Instruction,
    state: State,
    given: Mapping[str, Setting],
    outer: Mapping[str, Setting],
) -> dict[str, Setting]:
    found = {}
    for word in instruction.words(state):
        name, equals, value = word.text.partition("=")
        default = to_setting(name, value, word.place) if equals else outer.get(name)
        if setting := given.get(name, default):
            found[name] = setting
    return found


def base_image(build: Build, workspace: Workspace) -> Setting | None:
    """Return the image that a build starts from, or None if its Dockerfile cannot be read."""
    try:
        return _stages(build, workspace)[0][build.target.lower()].image
    except InputError, LimitError, RecursionError:
        return None


def apply(
    container: Container, build: Build, files: FileSystem, programs: Programs
) -> tuple[Container, FileSystem]:
    """Return a container with the defaults of its built image, and the image's files."""
    workspace = files.provided.workspace
    try:
        image = _built(build, files, programs)
    except InputError as error:
        base = base_image(build, workspace) or container.image
        return evolve(container, image=base, unknown=(*container.unknown, error.diagnostic)), files
    if container.entrypoint is None:
        command = image.command if container.command is None else container.command
        container = evolve(container, entrypoint=image.entrypoint, command=command)
    environment = {**image.environment, **container.environment}
    problems = container.unknown + image.state.unknown
    return evolve(
        container, image=image.base, environment=environment, unknown=problems
    ), image.state.files


@define
class _Image:
    """inherited: `command` comes from an earlier stage, so ENTRYPOINT resets it."""

    base: Setting
    state: State
    environment: dict[str, Setting] = field(factory=dict)
    arguments: dict[str, Setting] = field(factory=dict)
    shell: list[str] = field(factory=lambda: ["/bin/sh", "-c"])
    entrypoint: tuple[Setting, ...] | None = None
    command: tuple[Setting, ...] | None = None
    inherited: bool = False

    def argv(self, instruction: Instruction) -> list[str]:
        if (words := instruction.exec_form) is not None:
            return words
        text = instruction.text
        places = instruction.places
        document = instruction.document
        if document and re.fullmatch(r"<<\S+", text):
            return [
                *self.shell,
                Argument(flatten(document[:-1]), [line.place for line in document]),
            ]
        # Docker joins continuation lines even in single quotes. The shell joins all the others.
        text = re.sub(
            r"""(?s)\\.|"(?:\\.|[^"\\])*"|('[^']*')""",
            lambda match: match[1].replace("\\\n", "'\\\n'") if match[1] else match[0],
            text,
        )
        script = f"{text}\n{flatten(document)}" if document else text
        return [*self.shell, Argument(script, [*places, *(line.place for line in document)])]


def _built(build: Build, files: FileSystem, programs: Programs) -> _Image:
    stages, arguments = _stages(build, files.provided.workspace)
    return _ImageBuilder(build, files, programs, stages, arguments).image(build.target.lower())


@define
class _ImageBuilder:
    build: Build
    empty: FileSystem
    programs: Programs
    stages: dict[str, _BuildStage]
    arguments: dict[str, Setting]
    built: dict[str, _Image] = field(factory=dict)

    def image(self, name: str) -> _Image:
        if name not in self.built:
            stage = self.stages[name]
            image = self.built[name] = self._base(stage)
            inherited = processes.image_environment(image.state.files)
            interpreter = Interpreter(self.programs, image.base.text)
            for instruction in stage.instructions:
                image.state.place = instruction.place
                image.state.variables = exported(inherited | image.arguments | image.environment)
                self._apply(instruction, image, interpreter)
        return self.built[name]

    def _base(self, stage: _BuildStage) -> _Image:
        if self.build.parent and stage.image == self.stages[self.build.target.lower()].image:
            return evolve(_built(self.build.parent, self.empty, self.programs), arguments={})
        files = processes.image_files(self.empty, self.programs.base_image(stage.image.text))
        return _Image(stage.image, State(files, self.build.place))

    def _apply(self, instruction: Instruction, image: _Image, interpreter: Interpreter) -> None:
        state = image.state
        name = instruction.name
        if name == "FROM":
            image.inherited = True
        elif name == "ARG":
            image.arguments |= _arguments(instruction, state, self.build.arguments, self.arguments)
        elif name == "ENV":
            image.environment |= _environment(instruction, state)
        elif name == "WORKDIR":
            path = " ".join(word.text for word in instruction.words(state))
            state.files = evolve(state.files, directory=state.files.resolve(path))
        elif name == "VOLUME":
            state.files = _with_volumes(state.files, instruction.words(state))
        elif name == "SHELL":
            image.shell = instruction.exec_form or image.shell
        elif name == "RUN":
            _run(image, interpreter, instruction)
        elif name in ("COPY", "ADD"):
            self._copy(instruction, state)
        elif name in ("CMD", "ENTRYPOINT"):
            words = tuple(
                Setting(name, str(word), instruction.place) for word in image.argv(instruction)
            )
            if name == "CMD":
                image.command = words
                image.inherited = False
            else:
                image.entrypoint = words
                image.command = None if image.inherited else image.command
        elif name not in _IRRELEVANT:
            state.give_up("this Dockerfile instruction is not supported")

    def _origin(self, instruction: Instruction) -> FileSystem:
        stage = instruction.options.get("from", "").lower()
        if stage and stage in self.stages:
            return evolve(self.image(stage).state.files, directory="/")
        mounts = () if stage else (Mount(instruction.place, "/", self.build.context),)
        return FileSystem(evolve(self.empty.provided, mounts=mounts), "/")

    def _copy(self, instruction: Instruction, state: State) -> None:
        words = [word.text for word in instruction.words(state)]
        place = instruction.place
        if len(words) < 2 or instruction.options.keys() & {"parents", "exclude"}:
            raise UnknownValueError(place, f"this form of {instruction.name} is not supported")
        *sources, target = words
        if instruction.document:
            state.files = state.files.put(target, _here_document(instruction, state), place)
            return
        origin = self._origin(instruction)
        problem = unknown(place, "the copied file is not among the checked files", PROVIDE)
        for source in (path for pattern in sources for path in _matches(pattern, origin)):
            file = origin.get(source)
            name = posixpath.basename(source)
            inside = len(sources) > 1 or is_directory(state.files, target, source)
            path = f"{target}/{name.replace('*', placeholder('files'))}" if inside else target
            archive = instruction.name == "ADD" and re.search(r"\.(?:tar(?:\.\w+)?|tgz)$", name)
            release = archives.release_folder(name)
            if release and (not archive or "://" in source):
                state.files = state.files.put(path, archives.archive_file(name, place), place)
            elif release:
                folder = f"{target}/{release}"
                if state.files.get(folder):  # otherwise it is like the files of the base image
                    state.files = state.files.spoil(folder, problem)
                state.files = archives.unpack(release, folder, state.files, self.programs, place)
            elif archive or not file:
                state.files = state.files.spoil(
                    target if archive or "." not in name else path, problem
                )
            elif file.directory and "from" not in instruction.options:
                state.files = self._layer(origin, source, state, state.files.resolve(target))
            else:
                state.files = copy(
                    origin, source, state.files, target if file.directory else path, place
                )

    def _layer(self, origin: FileSystem, source: str, state: State, target: str) -> FileSystem:
        """Copy a folder of the build context, if possible without reading its files."""
        files = state.files
        if (
            not is_known(target)
            or files.strays
            or any(
                below(path, target) is not None or below(target, path)
                for path, file in files.changes.items()
                if file != File(directory=True)
            )
        ):
            return copy(origin, source, files, target, state.place)
        layer = Mount(state.place, target, self.build.context / origin.resolve(source).lstrip("/"))
        return evolve(
            files, provided=evolve(files.provided, layers=(*files.provided.layers, layer))
        )


def _with_volumes(files: FileSystem, paths: Iterable[Line]) -> FileSystem:
    image = files.provided.image
    declared = (files.resolve(path.text) for path in paths)
    image = evolve(image, volumes=(*image.volumes, *declared))
    return evolve(files, provided=evolve(files.provided, image=image))


def _matches(pattern: str, files: FileSystem) -> list[str]:
    try:
        return glob(pattern, files) or [pattern]
    except UndecidableError:
        return [pattern]


def _run(image: _Image, interpreter: Interpreter, instruction: Instruction) -> None:
    """Apply RUN. Code that cannot be followed makes the files so far unknown, but not later ones."""
    end = interpreter.command(image.argv(instruction) or [":"], evolve(image.state, unknown=()))
    image.state.files = end.files.spoil("/", end.unknown[0]) if end.unknown else end.files


def _environment(instruction: Instruction, state: State) -> dict[str, Setting]:
    words = instruction.words(state)
    if words and "=" not in words[0].text:
        words = [words[0]._replace(text=f"{words[0].text}={' '.join(w.text for w in words[1:])}")]
    pairs = ((*word.text.partition("="), word.place) for word in words)
    return {name: to_setting(name, value, place) for name, _, value, place in pairs}


def _here_document(instruction: Instruction, state: State) -> File:
    lines = instruction.document[:-1]
    if instruction.text.startswith("<<-"):
        lines = tuple(line._replace(text=line.text.lstrip("\t")) for line in lines)
    if re.match(r"<<-?['\"]", instruction.text):
        return File(lines)
    words = Parser(flatten(lines), [line.place for line in lines]).document()
    texts = (split_lines(expander(state).string(word.parts) + "\n", word.places) for word in words)
    return File(tuple(line for text in texts for line in text))
