"""Containers from `docker run`, `docker create` and `docker service create`, or Podman's."""

import re
from collections.abc import Iterator
from posixpath import normpath

from attrs import evolve

from splitbrain.configuration.container import MAX_REPLICAS, Container, Mount
from splitbrain.configuration.diagnostics import Diagnostic, unknown
from splitbrain.configuration.platforms.declarations import in_slot
from splitbrain.configuration.platforms.ports import published
from splitbrain.configuration.process import Storage, Volume
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.shell import processes
from splitbrain.configuration.shell.filesystem import File, FileSystem
from splitbrain.configuration.shell.mounts import below
from splitbrain.configuration.shell.state import Launch, State
from splitbrain.configuration.shell.text import (
    UNKNOWN,
    Line,
    is_known,
    render,
    to_setting,
    to_source,
)
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_FLAGS = re.compile(
    r"-[ditPq]+|--(?:detach|interactive|tty|rm|init|privileged|publish-all|read-only|quiet"
    r"|no-healthcheck|oom-kill-disable|sig-proxy|no-resolve-image|with-registry-auth|replace)"
)
_LONG = {"e": "env", "v": "volume", "h": "hostname", "w": "workdir", "net-alias": "network-alias"}
_Options = dict[str, list[Line]]


def containers(launch: Launch, scope: str) -> list[Container]:
    """Return the replicas that a command starts."""
    state = launch.state
    options, words = _parse(launch)
    if "name" not in options and re.fullmatch(
        r"(?:/bin/)?(?:ba)?sh", " ".join(w.text for w in words[1:])
    ):
        return []  # An interactive shell.
    last = {name: to_setting(name, *values[-1]) for name, values in options.items()}
    environment, unread = _environment(options, state)
    problems = tuple(
        unknown(word.place, "these options may add any variable or mount, and cannot be resolved")
        for name in ("", "volumes-from")
        for word in options.get(name, ())
    )
    entrypoint = last.get("entrypoint")
    container = Container(
        _workload(launch, options, scope),
        to_setting("image", *words[0]) if words else None,
        entrypoint=None if entrypoint is None else (entrypoint,) if entrypoint.value else (),
        command=processes.settings(tuple(words[1:])) or None,
        environment=environment,
        working_directory=options["workdir"][-1].text if "workdir" in options else "",
        mounts=tuple(_mounts(options, state.files)),
        unknown=problems,
        unknown_environment=unread,
    )
    count = last.get("replicas")
    workload = container.workload
    if not count or not workload.replicas:
        return [container]
    if (
        count.missing
        or not re.fullmatch("[0-9]{1,9}", count.text)
        or int(count.text) > MAX_REPLICAS
    ):
        problem = unknown(count.place, f"the replica count is unknown or above {MAX_REPLICAS}")
        return [evolve(container, workload=evolve(workload, replicas=None), unknown=(problem,))]
    workload = evolve(workload, replicas=evolve(count, value="1"))
    hostname = last["hostname"].text if "hostname" in last else ""
    container = evolve(container, workload=workload)
    return [in_slot(container, slot + 1, hostname) for slot in range(int(count.text))]


def _parse(launch: Launch) -> tuple[_Options, list[Line]]:
    """Return the options by long name ("" for unknown words), and the image with its command."""
    words = list(launch.words[2 if launch.words[1].text in ("run", "create") else 3 :])
    options: _Options = {}
    while words and (
        words[0].text.startswith("-") or (UNKNOWN.fullmatch(words[0].text) and words[1:])
    ):
        word = words.pop(0)
        if _FLAGS.fullmatch(word.text.partition("=")[0]):
            continue
        name = ""
        if match := re.fullmatch(r"(?s)(?:--([\w-]+)|-[ditPq]*(\w))(=?)(.*)", word.text):
            name = match[1] or match[2]
            word = (
                word._replace(text=match[4]) if match[3] or match[4] or not words else words.pop(0)
            )
        options.setdefault(_LONG.get(name, name), []).append(word)
    return options, words


def _workload(launch: Launch, options: _Options, scope: str) -> Workload:
    place = launch.state.place
    last = {name: values[-1].text for name, values in options.items()}
    hostname = last.get("hostname", "")
    name = last.get("name", hostname)
    network = "host" if "pod" in last else last.get("network", last.get("net", ""))
    counted = not launch.condition and is_known(name) and last.get("mode") != "global"
    aliases = (
        word.text
        for key in ("name", "hostname", "network-alias", "ip")
        for word in options.get(key, ())
    )
    private = is_known(network) and not re.fullmatch("host|container:.*", network)
    ports = (word.text for key in ("p", "publish", "") for word in options.get(key, ()))
    added = [re.split("[:=]", word.text)[0] for word in options.get("add-host", ())]
    added += (word.text.rpartition(":")[2] for word in options.get("link", ()))
    return Workload(
        place,
        Platform.DOCKER,
        printable(render(name)),
        replicas=Setting("replicas", "1", place, form="implied") if counted else None,
        scope=scope,
        hostname=hostname if is_known(hostname) and "{{" not in hostname else "",
        aliases=frozenset(filter(is_known, aliases)),
        private_network=private,
        published=published(ports) if private else None,
        default_bridge=network in ("", "bridge")
        and launch.words[1].text != "service"
        and options.keys().isdisjoint(("", "link", "add-host", "dns")),
        extra_hosts=frozenset(map(str.lower, added)),
    )


def _environment(
    options: _Options, state: State
) -> tuple[dict[str, Setting], tuple[Diagnostic, ...]]:
    lines: list[Line] = []
    problems = []
    environment = {}
    for word in options.get("env-file", ()):
        file = state.files.get(word.text)
        if not file or file.problem or word.conditions:
            problems.append(unknown(word.place, "the content of this --env-file is unknown"))
            continue
        lines += [line._replace(text=line.text.lstrip().removesuffix("\n")) for line in file.lines]
        state.files.provided.workspace.used.update([file.source.file] if file.source else [])
    for line in (*lines, *options.get("env", ())):
        name, equals, value = line.text.partition("=")
        if not name or name.startswith("#"):
            continue
        if is_known(name):
            value = value if equals else state.value(name)
            environment[name] = to_setting(name, value, line.place, line.conditions)
        else:
            problems.append(unknown(line.place, "the name of this variable is unknown"))
    return environment, tuple(problems)


def _mounts(options: _Options, files: FileSystem) -> Iterator[Mount]:
    for word in options.get("volume", ()):
        source, target, *modes = word.text.split(":") if ":" in word.text else ("", word.text)
        yield from _mount(word, source, target, files, "ro" in ",".join(modes).split(","))
    for word in options.get("tmpfs", ()):
        yield _tmpfs(word, word.text.partition(":")[0])
    for option, folder in (("mount", "/"), ("config", "/"), ("secret", "/run/secrets/")):
        for word in options.get(option, ()):
            keys = dict(part.partition("=")[::2] for part in word.text.split(","))
            source = keys.get("source") or keys.get("src", "")
            target = (
                keys.get("target")
                or keys.get("destination")
                or keys.get("dst")
                or source
                or word.text
            )
            target = target if target.startswith("/") else folder + target
            if option != "mount":
                yield Mount(word.place, target, absent=f"a Swarm {option}")
            elif keys.get("type") == "tmpfs":
                yield _tmpfs(word, target)
            else:
                locked = keys.get("readonly", keys.get("ro")) in ("", "true", "1")
                yield from _mount(word, source, target, files, locked)


def _tmpfs(word: Line, target: str) -> Mount:
    return Mount(word.place, target, storage=Storage("ephemeral", "a tmpfs", word.place))


def _storage(word: Line, source: str, files: FileSystem, read_only: bool) -> Storage:
    if not source:
        return Storage(
            "persistent", "an anonymous volume", word.place, read_only, Volume("anonymous")
        )
    local = "/" in source and is_known(source) and files.provided.local(files.resolve(source))
    name = printable(render(str(local or source)))
    return Storage(
        "persistent", f"the mount of {name}", word.place, read_only, Volume("docker", name)
    )


def _mount(
    word: Line, source: str, target: str, files: FileSystem, read_only: bool
) -> Iterator[Mount]:
    """Yield a mount, and over it one for each file in it that the script has changed."""
    mount = Mount(word.place, target, storage=_storage(word, source, files, read_only))
    if word.conditions or not is_known(target):
        folder = target if is_known(target) else UNKNOWN.split(target)[0].rpartition("/")[0] or "/"
        yield evolve(mount, target=folder, absent="a volume that is chosen at run time")
        return
    if is_known(source) and "/" not in source and source != ".":
        yield evolve(mount, absent=f"the volume {source}" if source else "")
        return
    yield _bind_mount(mount, source, files)
    yield from _changed_files(mount, files.resolve(source), files)


def _bind_mount(mount: Mount, source: str, files: FileSystem) -> Mount:
    """Return the mount of a host's path, which is absent unless the files or the script provide it."""
    path = files.resolve(source)
    local = files.provided.local(path)
    root = files.at(path)
    generated = local in files.provided.workspace.generated
    if root and root.source and path not in files.changes and not generated:
        local = Path(root.source.file)
    if not root or root.problem:
        return evolve(
            mount,
            absent=render(str(local or source)),
            host_path="" if root or local else render(source),
        )
    if not local and not any(below(name, path) is not None for name in files.changes):
        return evolve(mount, absent=render(source), host_path=render(source))
    return evolve(mount, path=local if local and (generated or local.exists()) else None)


def _changed_files(mount: Mount, path: str, files: FileSystem) -> Iterator[Mount]:
    """Yield a mount for each file that the script has changed under the host's `path`."""
    for name, file in files.changes.items():
        if (relative := below(name, path)) is None or file == File(directory=True):
            continue
        inner = evolve(mount, target=normpath(f"{mount.target}/{relative}"))
        if file and not file.defect and not file.link:
            yield evolve(inner, files={"": to_source(file.lines, name, mount.place)})
        else:
            yield evolve(inner, absent="a file that the script changes at run time")
