"""The volumes, configs and secrets of a Compose service."""

import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.compose import keys
from splitbrain.configuration.platforms.compose.project import ComposeProject, ComposeService
from splitbrain.configuration.platforms.compose.syntax import anchor
from splitbrain.configuration.platforms.declarations import holds_settings, resolved
from splitbrain.configuration.process import Storage, Volume
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_CERTIFICATE = re.compile(r"(?i)\.(?:crt|key|pem|p12|jks)$|^\$\{\w*cert\w*\}$")


def mounts_of(service: ComposeService, project: ComposeProject) -> Iterator[Mount]:
    """Yield the mounts of a service. Raises InputError."""
    for target, entry in _volumes(service, project).items():
        keys.MOUNT.require(entry)
        if entry.get("target").missing and _CERTIFICATE.search(target):
            continue
        if not resolved(entry.get("target")):
            raise InputError(entry.place, "this volume has no target")
        mount = _volume(Mount(entry.place, in_container(target)), entry, service, project)
        if mount.storage and entry.get("read_only").text == "true":
            mount = evolve(mount, storage=evolve(mount.storage, read_only=True))
        yield mount
    for entry in service.tree.get("tmpfs").elements:
        yield _tmpfs(Mount(entry.place, resolved(entry).partition(":")[0]))
    for section in ("configs", "secrets"):
        for entry in service.tree.get(section).entries.values():
            keys.GRANT.require(entry)
            mount = Mount(entry.place, resolved(entry.get("target")))
            name = entry.get("source").text
            definition = project.definitions.get(section, name)
            yield _content(mount, definition, service) or evolve(
                mount, absent=f"the {section[:-1]} {printable(name)}"
            )


def in_container(path: str) -> str:
    """Make a path absolute that starts with $PWD, which is interpolated as a dot."""
    return re.sub(r"^\.(?=/|$)", "/project", path)


def _volumes(service: ComposeService, project: ComposeProject) -> dict[str, Tree]:
    volumes: dict[str, Tree] = {}
    for entry in service.tree.get("volumes_from").elements:
        other = project.services.get(entry.text.partition(":")[0])
        if other is None or other.tree.get("volumes_from") or not other.tree.get("volumes"):
            raise UnknownValueError(entry.place, "the volumes of this container are unknown")
        volumes |= other.tree.get("volumes").entries
    return {**volumes, **service.tree.get("volumes").entries}


def _tmpfs(mount: Mount) -> Mount:
    return evolve(mount, storage=Storage("ephemeral", "a tmpfs", mount.place))


def _bind(mount: Mount, source: Tree) -> Mount:
    description = f"the host path {printable(source.text)}"
    storage = Storage("persistent", description, mount.place, source=Volume("docker", source.text))
    mount = evolve(mount, storage=storage, host_path=source.text)
    if source.missing or re.match(r"~|[A-Za-z]:", source.text):
        return evolve(mount, absent=description)
    return evolve(mount, path=Path(source.text.replace("\\", "/")))


def _volume(mount: Mount, entry: Tree, service: ComposeService, project: ComposeProject) -> Mount:
    kind = entry.get("type").text
    name = entry.get("source").text
    definition = project.definitions.get("volumes", name)
    options = definition.get("driver_opts")
    if kind == "bind":
        mount = _bind(mount, entry.get("source"))
        if mount.path is None or mount.path.suffix not in ("", ".d"):
            return mount
        writers = _other_writers(entry, service, project)
        return evolve(mount, created=_only_peers(writers, service, project))
    keys.VOLUME.require(definition)
    if kind == "tmpfs" or resolved(options.get("type")) in ("tmpfs", "ramfs"):
        return _tmpfs(mount)
    if "bind" in options.get("o").text.split(","):
        return _bind(mount, anchor(options, "device", service.context.folder).get("device"))
    description = f"the volume {printable(name)}" if name else "an anonymous volume"
    source = Volume("docker", f"volume {name}") if name else Volume("anonymous")
    prefilled = (
        kind != "volume"
        or options
        or entry.get("source").missing
        or definition.get("external").data not in (None, "false")
    )
    writers = _other_writers(entry, service, project) if name else []
    return evolve(
        mount,
        absent=description
        if prefilled or writers or (name and holds_settings(mount.target))
        else "",
        created=not prefilled and _only_peers(writers, service, project),
        volume=name,
        sub_path=entry.get("volume", "subpath").text,
        storage=Storage("persistent", description, mount.place, source=source),
    )


def _other_writers(
    mounted: Tree, service: ComposeService, project: ComposeProject
) -> list[ComposeService]:
    """Return the services that may write to a volume, or to a path in or above a folder."""
    ours = Path(mounted.get("source").text).absolute().parts

    def overlaps(entry: Tree) -> bool:
        alike = entry.get("type").text == mounted.get("type").text and entry.get("source").text
        if not alike or entry.get("read_only").text == "true":
            return False
        theirs = Path(entry.get("source").text).absolute().parts
        return ours[: len(theirs)] == theirs[: len(ours)]

    return [
        other
        for other in project.services.values()
        if other is not service and any(map(overlaps, other.tree.get("volumes").entries.values()))
    ]


def _only_peers(
    others: list[ComposeService], service: ComposeService, project: ComposeProject
) -> bool:
    """Whether services run this one's image and program, with nothing that could write settings."""

    def program(tree: Tree) -> list[str]:
        return [tree.get("image").text, *(word.text for word in tree.get("command").elements[:1])]

    scripted = ("build", "entrypoint", "environment", "env_file", "post_start")
    borrowers = [
        other for other in project.services.values() if other.tree.get("volumes_from").data
    ]
    return all(
        program(other.tree) == program(service.tree)
        and not any(other.tree.get(key).data for key in scripted)
        and not program(other.tree)[-1].endswith("sh")
        for other in (*others, *borrowers)
    )


def _content(mount: Mount, definition: Tree, service: ComposeService) -> Mount | None:
    if keys.CONTENT.check(definition) or definition.get("external").data not in (None, "false"):
        return None
    if file := definition.get("file"):
        return _bind(mount, file)
    content = definition.get("content") or service.context.lookup(
        definition.get("environment").text
    )
    return evolve(mount, files={"": content.source(mount.target)}) if content else None
