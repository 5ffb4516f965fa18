"""Decides which system a process runs, and assembles its effective settings."""

import fnmatch
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from posixpath import basename, dirname, splitext

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Programs
from splitbrain.configuration.declared import DECLARED
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    absent_settings,
    diagnose,
    unknown,
)
from splitbrain.configuration.discovery.documents import parse_settings
from splitbrain.configuration.distributions import RELEASE_FILE, BaseImage, general_image
from splitbrain.configuration.images import ImageSpec, split_reference
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CommandLine, SystemSpec
from splitbrain.configuration.workspace import Workspace
from splitbrain.errors import ConfigurationError
from splitbrain.spec.releases import release_of

#: Programs that start no server, in any image.
_IDLE = re.compile(
    r"(?:ba|da|a|z)?sh|sleep|tail|cat|echo|true|false|curl|wget|ls|cp|chown|chmod|mkdir|sysctl|nc"
    r"|keytool|openssl"
)
#: Base images of applications, which may be given a copy of a server's variables.
_RUNTIMES = ("python", "node", "php", "ruby", "golang")
_ROLES = "master|replica|slave|node|broker|server|cluster"
_COMPANION = re.compile(r"exporter|proxy|manager|operator|commander|insight|connect|\bui\b")
_CLIENT = re.compile(r"(?:.*[-_])?(?:client|cli|tools|producer|consumer|benchmark)")


@frozen
class Assembler:
    """Turns processes into nodes of the given systems."""

    systems: Sequence[SystemSpec]
    workspace: Workspace

    @property
    def programs(self) -> Programs:
        """The systems' knowledge of executables, for the script interpreter."""
        return Programs(
            lambda words, image: (
                any(_matches(system.programs, words) for system in self.systems)
                or self._is_start_script(words, image)
            ),
            lambda words: any(_matches(system.tools, words) for system in self.systems),
            lambda path, image: any(re.fullmatch(i.libraries, path) for i in self._images(image)),
            self._base_image,
            self._release_files,
            is_service=lambda name: any(system.is_name(name) for system in self.systems),
            spares=lambda text: any(s.spared and s.mentioned(text) for s in self.systems),
            mentions=lambda text: any(system.mentioned(text) for system in self.systems),
        )

    def _base_image(self, reference: str) -> BaseImage:
        for image in self._images(reference):
            return image.base(release_of(image.version(split_reference(reference)[1])))
        return general_image(reference)

    def _release_files(self, name: str) -> Mapping[str, str]:
        known = (
            system.distribution.contents(name) for system in self.systems if system.distribution
        )
        return next(filter(None, known), {})

    def nodes(self, process: Process, one_shot: bool = False) -> list[tuple[SystemSpec, Node]]:
        """Return the node that a process is, or the fragments that a client command gives."""
        image = process.image.text if process.image else ""
        words = tuple(word.text for word in process.argv)
        scripted = self._is_start_script(words, image)
        arguments = words[1:] if scripted else words
        candidates = sorted(self.systems, key=lambda system: system.image(image) is None)
        for system in candidates:
            if _matches(system.programs, words) or _matches(system.programs, arguments):
                return self._server(system, process)
        for system in candidates:
            if _matches(system.tools, words) or _matches(system.tools, arguments):
                return _tool(system, process)
        if not any(spec.dedicated for spec in self._images(image)):
            return self._lookalike(process)
        system = candidates[0]
        if self._starts_default(system, arguments, image):
            return self._server(system, process)
        client = _CLIENT.fullmatch(process.workload.name) and not process.environment
        if one_shot or client or (_IDLE.fullmatch(basename(arguments[0])) and not process.unknown):
            return []
        problem = unknown(
            process.argv[0].place,
            f"{process.workload.name} runs {basename(arguments[0])}, which is not in the files and may"
            f" start {system.title} with any settings",
        )
        return self._server(system, evolve(process, unknown=process.unknown or (problem,)))

    def _images(self, image: str) -> Iterator[ImageSpec]:
        return filter(None, (system.image(image) for system in self.systems if image))

    def _is_start_script(self, words: Sequence[str], image: str) -> bool:
        patterns = [spec.scripts for spec in self._images(image)]
        # A declared image may keep its entry point elsewhere than the one that it behaves like.
        if any(alias.image.text == image for alias in self.workspace.declared.images.values()):
            patterns.append(r"(?:.*/)?(?:docker-)?entrypoint\.sh")
        return bool(words) and any(re.fullmatch(pattern, words[0]) for pattern in patterns)

    def _starts_default(self, system: SystemSpec, arguments: Sequence[str], image: str) -> bool:
        """Whether an image's entry point starts its server when it gets these arguments."""
        if not arguments or arguments[0].startswith("-") or self._is_start_script(arguments, image):
            return True
        return splitext(arguments[0])[1] == splitext(system.files[0])[1]

    def _lookalike(self, process: Process) -> list[tuple[SystemSpec, Node]]:
        """Report a container of an unknown image that appears to run a supported system."""
        image = process.image
        name = process.workload.name
        for system in self.systems:
            configured = _has_server_variables(system, process)
            client = re.search("connect|client|mirror|consumer|producer", name)
            has_file = process.unknown and not client and process.files.find(system.files[0])
            if image and (wrapper := _wrapper_of(system, process)):
                message = (
                    f"this command is not in the files, and may change how {system.title} starts"
                )
                problems = process.unknown or (unknown(wrapper.place, message),)
                return self._server(system, evolve(process, unknown=problems))
            recognised = _is_named_like_server(system, process)
            if recognised or (system.launch is None and (configured or has_file)):
                return self._server(system, process)
            if image and (presumed := system.presumed(process)):
                return self._server(system, presumed)
        return []

    def _is_wrapper(self, system: SystemSpec, process: Process) -> bool:
        """Whether a script's input chooses among settings files, which are checked on their own."""
        with suppress(ConfigurationError):
            if not system.launch and (paths := system.command_line(process).files):
                path = paths[0]
                pattern = re.sub(r"\$\{\d\}", "*", basename(path.text))
                chosen = "*" in pattern or (path.missing and not process.files.read(path.text))
                if chosen and not (process.unknown or system.command_line(process).settings):
                    names = fnmatch.filter(self.workspace.by_name, f"{pattern}*")
                    return any(fnmatch.filter(names, usual) for usual in system.files)
        return False

    def _server(self, system: SystemSpec, process: Process) -> list[tuple[SystemSpec, Node]]:
        if not process.image and self._is_wrapper(system, process):
            return []
        image = system.image(process.image.text) if process.image else None
        if image and process.image:
            version = image.version(split_reference(process.image.text)[1])
            setting = Setting(process.image.text, version, process.image.place) if version else None
            process = evolve(process, workload=evolve(process.workload, version=setting))
        elif unpacked := _unpacked_version(system, process):
            process = evolve(process, workload=evolve(process.workload, version=unpacked))
        problems = list(process.unknown)
        if image and not process.overrides_entrypoint:
            problems += _replaced_entrypoint(process)
        if system.reads_environment or (image and image.reads_environment(process)):
            problems += process.unknown_environment
        workload = process.workload
        empty = Document(workload.place.file, {}, workload=workload)
        node = Node(workload, empty, files=process.files, process=process, image=image)
        try:
            if system.launch:
                nodes = list(system.launch(process, self.workspace))
            else:
                nodes = [evolve(node, document=_settings(system, process, image, problems))]
        except ConfigurationError as error:
            nodes = [evolve(node, unknown=(diagnose(error, workload.place),))]
        for guess in system.guesses(process):
            nodes = [node.assuming(guess) for node in nodes]
        return [(system, evolve(node, unknown=(*problems, *node.unknown))) for node in nodes]


def is_companion(name: str, image: str) -> bool:
    """Whether a workload or its image is named like a client or a tool of a server."""
    label = basename(split_reference(image)[0])
    return any(_COMPANION.search(text) or _CLIENT.fullmatch(text) for text in (name, label))


def _repository(process: Process) -> str:
    return split_reference(process.image.text)[0] if process.image else "-"


def _has_server_variables(system: SystemSpec, process: Process) -> bool:
    """Whether the environment has several deciding settings, or a variable of the system's images."""
    specs = (system.schema.spec(key) for key in process.environment if "." in key)
    if sum(not spec.ignored for spec in specs if spec) > 1:
        return True
    return _repository(process) not in _RUNTIMES and any(
        re.fullmatch(system.variables, key) for key in process.environment
    )


def _is_named_like_server(system: SystemSpec, process: Process) -> bool:
    """Judge by the name of the image, or by that of the workload if the image is unresolved."""
    name = process.workload.name
    unresolved = process.image.missing if process.image else process.unknown
    label = re.sub(r"^\$\{\w+\}-", "", name) if unresolved else basename(_repository(process))
    named = system.is_name(label) and re.match(
        f"(?:my)?(?:{system.keywords})", label, re.IGNORECASE
    )
    # A workload such as kafka, of an image such as kafka-kraft-mode.
    role = rf"(?:[-_]?(?:{_ROLES}|{system.vocabulary.roles}))?[-_]?\d*"
    products = f"{re.escape(system.title)}|{system.vocabulary.forks}"
    server = re.fullmatch(f"(?i)({products}){role}", name)
    alike = server and server[1].lower() in label and not _COMPANION.search(label)
    return bool((named and name) or (alike and not process.argv))


def _wrapper_of(system: SystemSpec, process: Process) -> Setting | None:
    """Return a command whose first argument is the path of a server that is given flags."""
    words = [word.text for word in process.argv[1:]]
    started = re.match(r"\S*bin/\S+ --", " ".join(words)) and _matches(system.programs, words)
    return process.argv[0] if started else None


def _unpacked_version(system: SystemSpec, process: Process) -> Setting | None:
    """Return the version of the system's release archive, if the deployment unpacks one."""
    with suppress(ConfigurationError):
        for source in filter(None, map(process.files.read, process.files.find(RELEASE_FILE))):
            if system.distribution and (version := system.distribution.version(source.text)):
                return Setting(source.text, version, source.place())
    return None


def _replaced_entrypoint(process: Process) -> Iterator[Diagnostic]:
    """Report a deployment that edits or replaces the script whose effect an ImageSpec describes."""
    for path in process.files.find("docker-entrypoint.sh"):
        if dirname(path) in ("/", "/usr/local/bin"):
            message = f"{path} differs from the image's own, and may change any setting"
            yield unknown(process.workload.place, message, "Name it as the entry point.")


def _matches(pattern: str, words: Sequence[str]) -> bool:
    if not pattern or not words:
        return False
    return bool(re.match(rf"(?:{pattern})(?= |$)", " ".join((basename(words[0]), *words[1:]))))


def _tool(system: SystemSpec, process: Process) -> list[tuple[SystemSpec, Node]]:
    try:
        return [(system, node) for node in system.tool(process)]
    except ConfigurationError as error:
        workload = process.workload
        problem = diagnose(error, workload.place)
        document = Document(workload.place.file, {})
        return [(system, Node(workload, document, "command", unknown=(problem,)))]


def _settings(
    system: SystemSpec, process: Process, image: ImageSpec | None, problems: list[Diagnostic]
) -> Document:
    """Layer file, image and command line. If the file is unknown, the rest still serves grouping."""
    workload = process.workload
    command = system.command_line(process)
    provided = None
    try:
        for source in _files(system, process, image, command):
            parsed = parse_settings(source, system, process.variables, process.files)
            settings = parsed.directives or parsed.settings.values()
            provided = overlay(provided, settings) if provided else parsed
    except ConfigurationError as error:
        problems.append(diagnose(error, workload.place))
    kind = system.format if isinstance(system.format, str) else "yaml"
    document = provided or Document(workload.place.file, {}, kind)
    if image and image.settings:
        document = overlay(document, image.settings(process, provided))
    elif provided and process.image and not image:
        specs = ((k, v, system.schema.spec(k)) for k, v in process.environment.items() if "." in k)
        deciding = [(k, v) for k, v, spec in specs if spec and not spec.ignored]
        if deciding:
            key, variable = deciding[0]
            message = f"{key} applies only if the unknown image {process.image.text} passes it on"
            problems.append(unknown(variable.place, message, "Set it in the settings file."))
    return evolve(overlay(document, command.settings), workload=workload)


def _files(
    system: SystemSpec, process: Process, image: ImageSpec | None, command: CommandLine
) -> Iterator[Source]:
    """Yield the settings files that the server reads. Raises InputError if one is unknown."""
    name = process.workload.name or "the server"
    built_in = bool(image and image.complete)
    for path in command.files:
        if source := process.files.read(path.text):
            yield source
        elif not (built_in and image and path.text in image.files):
            require_variables([path])
            raise absent_settings(path.place, name, path.text).error()
    if command.files or command.complete:
        return
    paths = _default_paths(system, process, image)
    if source := next(filter(None, map(process.files.read, paths)), None):
        yield source
    elif not built_in:
        inside = f" of the image {process.image.text}" if process.image else ""
        raise unknown(
            process.workload.place,
            f"{name} runs with the {system.files[0]}{inside}, which is not here",
            "Mount the file, or check a copy of it.",
            cause=Cause.ABSENT_SETTINGS,
            subject=system.files[0],
        ).error()


def _default_paths(system: SystemSpec, process: Process, image: ImageSpec | None) -> Sequence[str]:
    """Return where to look, in order, for the settings of a server whose command names no file."""
    built_in = bool(image and image.complete)
    usual = [path for other in system.images for path in other.files]
    paths = image.files if image and (image.files or built_in) else (*usual, system.files[0])
    if not built_in and len(provided := process.files.find(system.files[0])) == 1:
        paths = (*paths, *provided)
    elif process.image and process.image.form == DECLARED:
        # A declared image may keep the file elsewhere than the one that it behaves like.
        names = dict.fromkeys(map(basename, (*paths, system.files[0])))
        provided = [path for name in names for path in process.files.find(name)]
        paths = (*provided, *paths) if len(provided) == 1 else paths
    return paths


def overlay(document: Document, settings: Iterable[Setting]) -> Document:
    """Return the document with further settings, which take precedence."""
    added = tuple(settings)
    merged = dict(document.settings)
    for setting in added:
        merged.pop(setting.name, None)
        merged[setting.name] = setting
    ordered = document.format == "directives" or document.directives
    directives = (*document.directives, *added) if ordered else ()
    return evolve(document, settings=merged, directives=directives)
