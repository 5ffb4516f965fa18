"""Eureka servers in the configuration files of a Spring application."""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.formats import spring
from splitbrain.configuration.formats.spring import Application, Part, Settings, canonical
from splitbrain.configuration.process import Files
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Document, Note, Workload, items
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings
from splitbrain.errors import ConfigurationError
from splitbrain.host import ospath
from splitbrain.systems.eureka.servers import EurekaServer
from splitbrain.systems.eureka.settings import HOST, PORT, SCHEMA
from splitbrain.systems.eureka.topology import clusters

#: Fragments that are checked only if the user names their file.
CLIENT = "client"
INACTIVE = "inactive profile"
#: The id of a note about a server whose port or host name a later document replaces.
OVERRIDDEN = "spring/overridden"
_SETTING = re.compile(r"(?m)^[ \t]*eureka\.(?:client|server|instance)\b|^eureka:")
_PROSE = re.compile(r"(?i)^readme|\.txt$")
_SERVER_HINT = re.compile(r"(?i)self.?preservation|register.?with.?eureka\W+false|port\W+8761")
_PROFILE_FOLDER = re.compile(
    r"src/main/resources/(?!config/)([\w-]+)/application-\1\.(?:ya?ml|properties)$"
)
_MAX_CLASSES = 50
_MAX_FOLDERS = 200
_MAX_PROFILES = 100
#: The server that runs with each choice of profiles.
_Runs = dict[tuple[str, ...], EurekaServer]


def recognise(source: Source) -> bool:
    """Whether a text that cannot be parsed appears to configure a server."""
    return not _PROSE.search(source.basename) and bool(
        _SETTING.search(source.text) and _SERVER_HINT.search(source.text)
    )


def _classes(files: Files) -> Iterator[str]:
    folders = ["../java", "../kotlin", "../groovy"]
    for folder in islice(folders, _MAX_FOLDERS):
        for name in files.list(folder):
            if "." not in name:
                folders.append(f"{folder}/{name}")
            elif name.endswith((".java", ".kt", ".groovy")):
                yield f"{folder}/{name}"


def enables_server(files: Files) -> bool | None:
    """Whether the code beside a resources folder has @EnableEurekaServer; None without a main class."""
    result = None
    with suppress(InputError):
        for source in filter(None, map(files.read, islice(_classes(files), _MAX_CLASSES))):
            if re.search(r"(?m)^[^/*\n]*@[\w.]*EnableEurekaServer", source.text):
                return True
            if re.search(r"@Spring(?:Boot|Cloud)Application", source.text):
                result = False
        return result
    return None


def parts_of(sources: Sequence[Source]) -> list[Part]:
    """Parse files in their order."""
    return [part for source in sources for part in spring.read_parts(source)]


def node_of(
    application: Application, active: Sequence[str], workload: Workload, files: Files
) -> Node:
    """Return the application as it runs with these active profiles."""
    profiles = application.profiles(active)
    merged = application.merged(profiles)
    if setting := application.overridden(profiles, PORT) or application.overridden(profiles, HOST):
        text = f"{setting.name} at {setting.place} is meant to be overridden later in its file"
        workload = workload.assuming(Note(text, OVERRIDDEN))
    settings = application.resolve(merged, filter(SCHEMA.spec, merged))
    document = Document(workload.place.file, settings, workload=workload)
    return Node(workload, document, unknown=tuple(_unread(merged, files)))


def _unread(settings: Settings, files: Files) -> Iterator[Diagnostic]:
    """Report further sources of settings, which override the files."""
    fix = "Check a file with the effective settings."
    enabled = settings.get(canonical("spring.cloud.config.enabled"))
    remote = not (enabled and enabled.text == "false")
    for name in ("spring.cloud.config.uri", "spring.cloud.config.discovery.enabled"):
        if remote and (setting := settings.get(canonical(name))) and setting.text != "false":
            yield unknown(setting.place, "a configuration server may override any setting", fix)
    if setting := settings.get(canonical("spring.config.import")):
        for location in items(setting):
            if remote if "configserver:" in location else _may_configure(location, files):
                yield unknown(setting.place, "spring.config.import may override any setting", fix)


def _may_configure(location: str, files: Files) -> bool:
    match = re.fullmatch(r"(optional:)?(?:classpath:/?|file:)?([\w./\-]*\w)(?:\[.*\])?", location)
    with suppress(InputError):
        if match and (source := files.read(match[2])):
            return bool(re.search(r"(?i)eureka|port\b", source.text))
        return not (match and match[1])
    return True


def special(source: Source, environ: Mapping[str, str], files: Files) -> list[Node] | None:
    """Return one node for each profile of the application that a file belongs to."""
    name = spring.FILE_NAME.fullmatch(source.basename)
    if not name and (_PROSE.search(source.basename) or not _SETTING.search(source.text)):
        return None
    if "src/main/resources/" in source.file and not source.basename.endswith(("ml", ".properties")):
        return []  # Spring does not read it.
    in_folder = bool(name) and not (source.places or source.line)
    # src/main/resources/node1/application-node1.properties belongs to the folder above.
    if in_folder and isinstance(files, Siblings) and _PROFILE_FOLDER.search(source.file):
        files = evolve(files, place=Place(os.path.dirname(source.file), 1))
    enabled = enables_server(files) if in_folder else None
    try:
        sources = (_folder_sources(source, files) if in_folder else []) or [source]
        nodes = _profiles(source, parts_of(sources), environ, files)
    except ConfigurationError:
        if enabled or (enabled is None and recognise(source)):
            raise
        return None
    return _with_role(nodes, source, enabled=enabled)


def _with_role(nodes: list[Node], source: Source, *, enabled: bool | None) -> list[Node] | None:
    """Return the nodes as servers or as clients; None for an application without Eureka.

    enabled: The result of `enables_server`, which outweighs the settings.
    """
    if not enabled and not any(_mentions_eureka(node) for node in nodes):
        return None
    if enabled is None:
        # Test settings of clients switch off registration, as those of a lone server do.
        enabled = "src/test/" not in source.file and any(
            EurekaServer(n).looks_like_server() for n in nodes
        )
    return nodes if enabled else [evolve(node, fragment=CLIENT, unknown=()) for node in nodes]


def _folder_sources(source: Source, files: Files) -> list[Source]:
    """Return an application's files, with those that a build copies from a folder per profile."""
    sources = spring.folder_sources(files, ".")
    if "src/main/resources/" in source.file:
        for folder in files.list("."):
            if "." in folder:
                continue
            for name in files.list(folder):
                found = _PROFILE_FOLDER.search(f"src/main/resources/{folder}/{name}")
                if found:
                    sources += filter(None, [files.read(f"{folder}/{name}")])
    return sources


def _mentions_eureka(node: Node) -> bool:
    settings = node.document.settings
    return any(
        key.startswith("eureka") or "eureka" in s.text.lower() for key, s in settings.items()
    )


def _profiles(
    source: Source, parts: Sequence[Part], environ: Mapping[str, str], files: Files
) -> list[Node]:
    """Return the clusters of the active profiles, or of every profile if none is chosen."""
    application = Application([parts], environ=environ)
    active = tuple(re.findall(r"[^,\s]+", environ.get("SPRING_PROFILES_ACTIVE", "")))
    with suppress(UnknownValueError):
        active = active or application.names(spring.ACTIVE)
    runs = _runs(application, active, source, files)
    groups = clusters(list(dict.fromkeys(runs.values())))
    chosen = [group for group in groups if not active or runs[active] in group]
    unchecked = [s.node.workload.name for group in groups if group not in chosen for s in group]
    note = f"the active profile is {','.join(active)}; not checked: {', '.join(unchecked)}"
    name = spring.FILE_NAME.fullmatch(source.basename)
    own = (
        runs.get((name[2],))
        if name and name[2] and name[2] not in application.profiles(active)
        else None
    )
    nodes = []
    wanted = chosen
    if own:
        wanted = [group for group in groups if own in group]
    for group in wanted:
        first = group[0].node
        scope = f"{ospath.abspath(first.place.file)}:{first.place.line} {first.workload.name}"
        for server in group:
            notes = (
                *server.node.workload.notes,
                *([note] if unchecked and group in chosen else []),
            )
            node = evolve(
                server.node, workload=evolve(server.node.workload, scope=scope, notes=notes)
            )
            nodes.append(node if group in chosen else evolve(node, fragment=INACTIVE))
    return nodes


def _runs(application: Application, active: tuple[str, ...], source: Source, files: Files) -> _Runs:
    """Return a server for each choice of profiles. Choices with equal settings share one."""
    parts = [part for part in application.layers[0] if part.settings]
    starts = {run: part for part in parts for run in part.activations()}
    if len(starts) > _MAX_PROFILES:
        raise InputError(source.place(), f"more than {_MAX_PROFILES} profiles are not supported")
    common = [part for part in parts if part.applies(application.profiles(active))]
    relevant = [part for part in common if any(key.startswith("eureka") for key in part.settings)]
    stands_alone = any(map(_stands_alone, relevant))
    runs: _Runs = {}
    distinct: dict[object, EurekaServer] = {}
    choices = [*starts]
    if active or stands_alone or not starts:
        choices.insert(0, active)
    for run in dict.fromkeys(choices):
        start = starts.get(run) or next(iter(relevant or parts), None)
        place = next(iter(start.settings.values())).place if start else source.place()
        node = node_of(application, run, Workload(place, name=",".join(run)), files)
        values = frozenset((key, s.value, s.missing) for key, s in node.document.settings.items())
        runs[run] = distinct.setdefault((values, node.unknown), EurekaServer(node))
    return runs if active else _without_shared_part(runs)


def _stands_alone(part: Part) -> bool:
    """Whether a document describes a server. Settings for all profiles may be incomplete."""
    if part.condition or any(key.startswith("eurekaclientserviceurl") for key in part.settings):
        return True
    register = part.settings.get("eurekaclientregisterwitheureka")
    return "serverport" in part.settings and register is not None and register.text == "false"


def _without_shared_part(runs: _Runs) -> _Runs:
    """Drop the run without a profile if it is no server.

    For example, the first document lists p1, p2 and p3, and a profile sets each of these host names.
    """
    shared = runs.get(())
    if not shared or not _is_shared_part(shared, [*runs.values()]):
        return runs
    # A profile that changes neither address nor peers, such as one for logging, is no server either.
    listed = {address.host for address in shared.listed()}
    return {
        run: server
        for run, server in runs.items()
        if any(server.find(name) != shared.find(name) for name in (HOST, PORT))
        or server.lists() != shared.lists()
        or server.hosts & listed
    }


def _is_shared_part(server: EurekaServer, servers: Sequence[EurekaServer]) -> bool:
    """Whether it only gives its list to other profiles, which are all the servers on that list."""
    if not is_local(server.address.host or "localhost") or not server.known_peers():
        return False
    heirs = [other for other in servers if other is not server and other.lists() == server.lists()]
    listed = server.listed()
    if any(is_local(address.host) and address.port == server.address.port for address in listed):
        return False
    return len(listed) > 1 and all(
        any(heir.is_at(address, server) for heir in heirs) for address in listed
    )
