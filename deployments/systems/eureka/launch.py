"""Eureka servers that a script, a unit or a container starts.

Their packaged settings are those of the Maven or Gradle module from which they are built.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    Place,
    UnknownValueError,
    absent_settings,
    unknown,
)
from splitbrain.configuration.formats import spring
from splitbrain.configuration.formats.spring import Application, canonical
from splitbrain.configuration.images import ImageSpec, split_reference
from splitbrain.configuration.java import ANY_PROPERTY, split_command, system_properties
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings, Workspace
from splitbrain.errors import ConfigurationError
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.systems.eureka import inputs
from splitbrain.systems.eureka.servers import SERVER_NAME
from splitbrain.systems.eureka.settings import APPLICATION, PRESERVATION, SCHEMA

PROGRAMS = r"java(?: .*)? (?:-jar|\S*JarLauncher)"
IMAGES = (
    ImageSpec(
        r"(?:.*/)?(?:[\w.]+[-_])*(?:eureka(?:[-_]?(?:server|service))?\d*"
        r"|(?:discovery|naming|registry)[-_]?(?:server|service)|service[-_]?(?:registry|discovery))",
        version=lambda tag: "",
    ),
)
_RESOURCES = "src/main/resources"
#: Modules are sought this many folders above the file that starts them, and as many below that.
_DISTANCE = 3


@frozen
class SpringModule:
    """A module's folder, and the files of its resources folder."""

    folder: Path
    files: Siblings

    def is_server(self) -> bool:
        """Whether it builds a Eureka server."""
        if (enabled := inputs.enables_server(self.files)) is not None:
            return enabled
        sources = spring.folder_sources(self.files, ".")
        if sources:
            source = sources[0]
            return any(
                n.fragment != inputs.CLIENT for n in inputs.special(source, {}, self.files) or ()
            )
        return False


def _modules(folder: Path, workspace: Workspace, place: Place) -> Iterator[list[SpringModule]]:
    """Yield the modules below a folder, then those below each of its parents."""
    for up in range(_DISTANCE + 1):
        try:
            top = workspace.find(folder.joinpath(*[".."] * up), place)
        except InputError:
            return
        patterns = ["*/" * depth + _RESOURCES for depth in range(_DISTANCE)]
        found = [path for pattern in patterns for path in sorted(top.glob(pattern))] if top else []
        yield [
            SpringModule(path.parents[2], Siblings(workspace, Place(str(path / "-"), 1)))
            for path in found
        ]


def _names(process: Process) -> list[str]:
    """Return the names of its archive, that archive's module, its image and its workload."""
    names: list[str] = []
    for word in process.argv:
        if match := re.search(
            r"(?:([^/]+)/(?:target|build/libs)/)?([^/]+?)(?:-\d+\.[^/]*|-?\*)?\.[jw]ar$", word.text
        ):
            names += filter(None, match.groups())
    if process.image:
        names.append(split_reference(process.image.text)[0].rpartition("/")[2])
    return [name.lower() for name in (*names, process.workload.name) if name]


def _module(process: Process, workspace: Workspace) -> SpringModule | None:
    """Return the module with the process's name, or with its start command, or the only server."""
    place = process.workload.place
    names = _names(process)
    command = Path(ospath.abspath((process.argv[0].place if process.argv else place).file))
    for modules in _modules(Path(place.file).parent, workspace, place):
        folders = {Path(ospath.abspath(module.folder)): module for module in modules}
        by_name = [
            [m for f, m in folders.items() if canonical(f.name) == canonical(n)] for n in names
        ]
        around = []
        if process.program == "java":
            around = [folders[parent] for parent in command.parents if parent in folders][:1]
        for candidates in (*by_name, around):
            if len(candidates) == 1:
                return candidates[0]
        if any(map(SERVER_NAME.fullmatch, names)) and (
            servers := [*filter(SpringModule.is_server, modules)]
        ):
            return servers[0] if len(servers) == 1 else None
    return _beside(process, workspace, names)


def _beside(process: Process, workspace: Workspace, names: Sequence[str]) -> SpringModule | None:
    """Return the files beside the start command, if their application is named like its archive."""
    files = Siblings(workspace, process.workload.place)
    with suppress(ConfigurationError):
        parts = inputs.parts_of(spring.folder_sources(files, "."))
        settings = (part.settings.get(canonical(APPLICATION)) for part in parts)
        if any(setting and setting.text.lower() in names for setting in settings):
            return SpringModule(Path(files.place.file).parent, files)
    return None


def _overrides(process: Process) -> list[Setting]:
    """Return variables, system properties, inline JSON and arguments, lowest precedence first."""
    settings = [
        evolve(value, name=name, form="variable") for name, value in process.environment.items()
    ]
    if hostname := process.workload.hostname:
        settings.insert(0, Setting("HOSTNAME", hostname, process.workload.place))
    settings += system_properties(process, ("JAVA_OPTS",))
    arguments = []
    for word in split_command(process)[1]:
        name, _, value = word.text.partition("=")
        if word.missing and (not name.startswith("-") or "$" in name):
            arguments.append(evolve(word, name=ANY_PROPERTY))
        elif name.startswith("--"):
            arguments.append(evolve(word, name=name[2:], value=value, form="--"))
    inline = [s for s in (*settings, *arguments) if canonical(s.name) == "springapplicationjson"][
        -1:
    ]
    require_variables(inline)
    for setting in inline:
        source = Source(
            setting.place.file, str(setting.value), setting.place.line, name="inline.yml"
        )
        settings += [s for part in spring.read_parts(source) for s in part.settings.values()]
    return settings + arguments


def _external(
    process: Process, module: SpringModule | None, locations: Sequence[str]
) -> Iterator[Source]:
    """Yield the files of `spring.config.location` or of `additional-location`."""
    for location in locations:
        path = re.sub(r"^(?:optional:)?(?:file:(?://)?)?", "", location)
        files = process.files
        if module and path.startswith("classpath:"):
            path = "./" + path.removeprefix("classpath:").lstrip("/")
            files = module.files
        found = spring.folder_sources(files, path) if path.endswith("/") else [files.read(path)]
        if not any(found) and not location.startswith("optional:"):
            raise absent_settings(process.workload.place, "the server", path).error()
        for source in filter(None, found):
            # A file that is named explicitly applies whatever profile its name has.
            yield source if path.endswith("/") else evolve(source, name=f"named-{source.basename}")


def _application(
    process: Process, module: SpringModule | None, overrides: list[Setting]
) -> Application:
    options = Application([], overrides)
    place = process.workload.place
    if options.names("spring.config.name") not in ((), ("application",)):
        raise UnknownValueError(
            place, "a spring.config.name other than application is not supported"
        )
    if replaced := options.names("spring.config.location"):
        layers = [[*_external(process, module, replaced)]]
    elif module:
        layers = [
            spring.folder_sources(module.files, "."),
            spring.folder_sources(process.files, "."),
        ]
    else:
        message = (
            "the server runs with the application.yml in its image or archive, which is not here"
        )
        fix = "Check the folder that also holds its source."
        raise unknown(place, message, fix, cause=Cause.ABSENT_SETTINGS).error()
    layers.append([*_external(process, module, options.names("spring.config.additional-location"))])
    return Application([inputs.parts_of(layer) for layer in layers], overrides)


def _placeholders(application: Application) -> set[str]:
    """Return the names to which the files' Eureka settings refer."""
    parts = (part for layer in application.layers for part in layer)
    texts = (s.text for part in parts for key, s in part.settings.items() if SCHEMA.spec(key))
    return {canonical(name) for text in texts for name in re.findall(r"\$\{([^:${}]+)", text)}


def _runs_server(process: Process, module: SpringModule | None) -> bool:
    if module:
        return module.is_server()
    with suppress(ConfigurationError):
        if any(
            canonical(setting.name) == canonical(PRESERVATION) for setting in _overrides(process)
        ):
            return True
    return any("eureka" in name and SERVER_NAME.fullmatch(name) for name in _names(process))


def launch(process: Process, workspace: Workspace) -> list[Node]:
    """Return the server that a process is; nothing for any other Java program."""
    # Looking at a module must not mark its files as used.
    module = _module(process, evolve(workspace, used=set()))
    if not _runs_server(process, module):
        return []
    overrides = _overrides(process)
    workload = process.workload
    application = _application(process, module, overrides)
    chosen = [s for s in overrides if canonical(s.name) == canonical(spring.ACTIVE) and s.missing]
    referenced = _placeholders(application)
    configured = any(
        SCHEMA.spec(s.name)
        or canonical(s.name).startswith("spring")
        or canonical(s.name) in referenced
        for s in overrides
        if s not in chosen
    )
    if module and not (
        configured
        or workload.aliases
        or workload.scope.startswith("kubernetes")
        or any(application.layers[1:])
    ):
        return []  # A bare `java -jar` adds nothing to the module, which is checked by profile.
    if module:
        workspace.used.update(source.file for source in spring.folder_sources(module.files, "."))
        note = f"the packaged settings are those in {Path(module.files.place.file).parent}"
        workload = workload.assuming(note)
    files = module.files if module else process.files
    node = inputs.node_of(application, application.names(spring.ACTIVE), workload, files)
    problems = [
        unknown(setting.place, f"{setting.missing[0]} is unresolved and may override any setting")
        for setting in overrides
        if setting.name == ANY_PROPERTY
    ]
    return [evolve(node, files=process.files, process=process, unknown=(*node.unknown, *problems))]
