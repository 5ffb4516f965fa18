"""`consul agent`: its flags, the files that they name, and the entry points of its images."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from posixpath import basename, normpath, split, splitext

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    InputError,
    UnknownValueError,
    absent_settings,
    unknown,
)
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.downloads import versioned
from splitbrain.configuration.images import ImageSpec, split_reference, tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Guess, Setting, require_variables
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.systems.consul import bitnami, hashi_up, optional_flags, run_consul
from splitbrain.systems.consul.empty_mounts import emptied, guessed_empty, on_host
from splitbrain.systems.consul.files import (
    EXTENSIONS,
    directory,
    inline,
    is_server,
    join_targets,
    local_config,
    merged,
    read,
)
from splitbrain.systems.consul.settings import EXPECT, JOINS, OTHER_EXTENSION, switch

CLIENT = "a client agent"
#: The entry point takes `agent` for `consul agent`.
_START = r"(?:.*/)?docker-entrypoint\.sh|agent"
#: It does the same for the client commands. These cannot be mistaken for another program.
SUBCOMMANDS = (
    r"keygen|members|connect (?:proxy|envoy)|operator raft|kv (?:put|get|import)|tls (?:ca|cert)"
    r"|config write|services register|acl (?:bootstrap|policy|token)|intention create"
)
OFFICIAL = ImageSpec(
    r"(?:(?:.*/)?(?:hashicorp(?:preview|dev)?|library|amd64|i386|arm\d\dv\d)/)?consul(?:-enterprise)?",
    complete=True,
    scripts=_START,
    base=lambda release: BaseImage(
        absent=r"/consul/(?:config|data)/.+",
        inherited=r"(?:CONSUL|PRODUCT|\w*BASE)_VERSION|\w*_SERVICE_HOST",
        volumes=("/consul/data",),
    ),
)
#: Their entry point runs `consul agent -config-dir=/config`.
PROGRIUM = ImageSpec(
    "progrium/consul|gliderlabs/consul-(?:agent|server)",
    complete=True,
    version=lambda tag: tag_version(tag) or "0.5",
)
OTHER = ImageSpec(
    r".*/(?:docker-)?consul(?:-(?:server|master|leader))?", version=lambda tag: "", scripts=_START
)

_SWITCHES = re.compile(
    r"server|bootstrap|dev|ui|rejoin|syslog|log-json|read-replica|non-voting-server"
    r"|auto-reload-config|(?:enable|disable)-.*"
)
_RENAMED = {
    "advertise": "advertise_addr",
    "bind": "bind_addr",
    "client": "client_addr",
    "dc": "datacenter",
    "dev": "-dev",
    "join": "start_join",
    "node": "node_name",
    "rejoin": "rejoin_after_leave",
    "syslog": "enable_syslog",
}
_LEAVE = re.compile(r"(?m)^[^#\n]*\bconsul leave\b")
_LOCALITY = "/consul/extra-config/locality.json"
_PATHS = ("config_file", "config_dir")
#: The files that an image writes, by directory and name.
_BuiltIn = Mapping[str, Mapping[str, Source]]
_ABSENT = "Add it to the checked folder, or check a copy of it."


def launch(process: Process, workspace: Workspace) -> list[Node]:
    """Return the server that a process runs; nothing for a client agent. Raises InputError."""
    if process.program == run_consul.PROGRAM:
        return run_consul.nodes(process)
    process = hashi_up.as_agent(process) if process.program == "hashi-up" else process
    problems = process.unknown_environment
    process, image, guesses = _identify_image(process)
    empty: list[Guess] = []
    if _runs_bitnami_scripts(process, image):
        process = emptied(process, [bitnami.DIRECTORY], workspace)
        settings = bitnami.of_container(process)
    else:
        words = tuple(optional_flags.expanded(process.argv, workspace))
        flags, built_in = _command(evolve(process, argv=words), image)
        problems = problems if built_in else ()
        if _states_role(flags):
            process = emptied(process, [f.text for f in flags if f.name == "config_dir"], workspace)
            empty += (on_host(f"the variables at {p.location}") for p in problems)
            problems = ()
        if absent := [*_absent(process, flags, built_in)]:
            flags = [flag for flag in flags if flag not in absent]
            problems = (_reads(process, max(absent, key=_may_be_file)), *problems)
        settings = _settings(process, flags, built_in)
        empty += _left_empty(process, flags)
    document = merged(process.workload.place.file, (*settings, *_leaving(process)))
    if empty and not is_server(document) and all(s.form for s in document.settings.values()):
        problems = (
            *problems,
            unknown(process.workload.place, Cause.NO_ROLE, _ABSENT),
        )
    workload = versioned(process, workspace, "consul")
    node = Node(workload, document, files=process.files, process=process, unknown=problems)
    if is_server(document) or problems or process.unknown:
        return [node.assuming(*guesses, *empty)]
    return _client(process, document, [*guesses, *guessed_empty(node)])


def _identify_image(process: Process) -> tuple[Process, str, list[Guess]]:
    """Return the process with a mirror's version, the image that it behaves like, and the guesses."""
    if not process.image:
        return process, "", []
    name, tag = split_reference(process.image.text)
    # a.example/x/consul:1.15.4
    if _is_mirror(process, process.image.text):
        guess = Guess(f"{name} is a copy of the official image", "image/mirror")
        version = evolve(process.image, value=tag_version(tag))
        workload = evolve(process.workload, version=version)
        return evolve(process, workload=workload), "consul", [guess]
    # me/consul-arm, with `agent -server -bootstrap-expect=3 -data-dir=/d`
    if is_rebuild(process):
        text = f"{name} has the entry point of the official image"
        return process, "consul", [Guess(text, "image/official-entrypoint")]
    return process, name, []


def _runs_bitnami_scripts(process: Process, image: str) -> bool:
    scripts = (re.fullmatch(bitnami.IMAGE.scripts, word.text) for word in process.argv)
    return bitnami.IMAGE.matches(image) and all(scripts)


def _leaving(process: Process) -> Iterator[Setting]:
    """A hook that runs `consul leave` has the effect of leave_on_terminate."""
    if _LEAVE.search(" ".join(word.text for word in process.before_stop)):
        yield Setting("leave_on_terminate", "true", process.before_stop[-1].place, form="preStop")


def _client(process: Process, document: Document, guesses: Sequence[str]) -> list[Node]:
    """A fragment carries a client's guess, and keeps its start script from a check of its own."""
    place = process.workload.place
    scripts = {word.place.file for word in process.argv[:1]} - {place.file}
    if not (guesses or (process.image and any(splitext(s)[1] in ("", ".sh") for s in scripts))):
        return []
    hosts = (Setting(host, host, place) for host in sorted(join_targets(document)) if guesses)
    return [Node(process.workload, merged(place.file, hosts), CLIENT).assuming(*guesses)]


def _is_mirror(process: Process, reference: str) -> bool:
    """Whether another registry's consul:VERSION is given the arguments of the official image."""
    name, tag = split_reference(reference)
    if _is_known_image(name):
        return False
    mirrored = re.fullmatch(r"[^/]*[.:].*/consul", name) and tag_version(tag)
    return bool(mirrored) and _starts_as_official(process)


def is_rebuild(process: Process) -> bool:
    """Whether another image of Consul is given `agent` with a server's flags and its directory."""
    name = split_reference(process.image.text)[0] if process.image else ""
    if "consul" not in name or _is_known_image(name):
        return False
    flags = {word.text.lstrip("-").partition("=")[0] for word in process.argv}
    return _starts_as_official(process) and {"bootstrap-expect", "data-dir"} <= flags


def _is_known_image(name: str) -> bool:
    return any(image.matches(name) for image in (OFFICIAL, bitnami.IMAGE, PROGRIUM))


def _starts_as_official(process: Process) -> bool:
    words = [basename(word.text) for word in process.argv[:2]]
    given = words[:1] == ["agent"] and not process.overrides_entrypoint
    return given or words == ["docker-entrypoint.sh", "agent"]


def _states_role(flags: Sequence[Setting]) -> bool:
    """Whether a command needs no file to bootstrap or to join."""
    return any(flag.name in ("-dev", "bootstrap", EXPECT, *JOINS) for flag in flags)


def _command(process: Process, image: str) -> tuple[list[Setting], dict[str, dict[str, Source]]]:
    """Return the agent's flags, and the directories and files that its image provides."""
    words = [basename(word.text) for word in process.argv]
    place = process.workload.place
    scripted = not process.overrides_entrypoint or process.program == "docker-entrypoint.sh"
    direct = "consul" in words[:2]
    official = OFFICIAL.matches(image)
    if scripted and PROGRIUM.matches(image):
        paths = Setting("config_dir", "/config", place), Setting("data_dir", "/data", place)
        role = [Setting("server", "true", place)] if image.endswith("-server") else []
        return [*paths, *role, *parse_flags(process.argv)], {"/config": {}}
    if not ((direct and "agent" in words) or (official and scripted)):
        raise UnknownValueError(
            place,
            f"the start script of {image or process.workload.name} may set any Consul option",
            "Check the server's configuration directory instead.",
        )
    flags = _agent_flags(process)
    if not (official and scripted):
        return flags, {"/consul/config": {}} if official else {}
    folder = _variable(process, "CONSUL_CONFIG_DIR", "config_dir", "/consul/config")
    if not direct:
        flags[:0] = folder, _variable(process, "CONSUL_DATA_DIR", "data_dir", "/consul/data")
    files = local_config(process.environment.get("CONSUL_LOCAL_CONFIG"))
    return flags, _chart_files(process, flags) | {normpath(folder.text): files}


def _agent_flags(process: Process) -> list[Setting]:
    """Return the flags after `agent`. Without that word, the image runs a development agent."""
    words = [basename(word.text) for word in process.argv]
    if "agent" in words:
        return list(parse_flags(process.argv[words.index("agent") + 1 :]))
    if words and words[0].startswith("-"):
        raise InputError(process.argv[0].place, "the command should start with agent")
    return [Setting("-dev", "true", process.workload.place, form="image")]


def _chart_files(process: Process, flags: Sequence[Setting]) -> dict[str, dict[str, Source]]:
    """An init container of the chart writes the region, which has no part in elections."""
    if not any(flag.text == _LOCALITY for flag in flags):
        return {}
    with suppress(InputError):
        if process.files.read(_LOCALITY):
            return {}
    return {"/consul/extra-config": {"locality.json": Source(process.workload.place.file, "{}")}}


def _variable(process: Process, variable: str, name: str, default: str) -> Setting:
    if given := process.variable(variable):
        return evolve(given, name=name)
    return Setting(name, default, process.workload.place, form="image")


def parse_flags(arguments: Sequence[Setting]) -> Iterator[Setting]:
    """Parse Go-style flags into settings."""
    words = iter(arguments)
    for word in words:
        match = re.fullmatch(r"--?(\w[\w-]*)(?:=(.*))?", str(word.value), re.DOTALL)
        if not match:
            require_variables([evolve(word, name="an argument of consul agent")])
            raise InputError(word.place, "consul agent refuses an argument that is not a flag")
        flag, value = match.groups()
        if value is None and not _SWITCHES.fullmatch(flag):
            following = next(words, None)
            if following is None:
                raise InputError(word.place, f"flag needs an argument: -{flag}")
            value = following.value
            missing = word.missing + following.missing
        else:
            value = "true" if value is None else value
            missing = word.missing
        name = _RENAMED.get(flag) or re.sub(r"(.*)_port", r"ports.\1", flag.replace("-", "_"))
        yield Setting(name, value, word.place, missing, f"-{flag}")


def _settings(process: Process, flags: Sequence[Setting], written: _BuiltIn) -> Iterator[Setting]:
    """Yield, lowest precedence first: -dev, files in the order given, flags, -hcl fragments."""
    last = {flag.name: flag for flag in flags}
    format = last["config_format"].text if "config_format" in last else ""
    if "-dev" in last and switch(last["-dev"]):
        yield evolve(last["-dev"], name="server")
    for path in flags:
        if path.name not in _PATHS:
            continue
        for source in _sources(process, path, bool(format), written):
            if not (format or source.name.endswith(EXTENSIONS)):
                yield evolve(path, name=OTHER_EXTENSION)
            yield from read(source, format)
    yield from (flag for flag in flags if flag.name not in (*_PATHS, "config_format", "hcl"))
    for fragment in flags:
        if fragment.name == "hcl":
            yield from read(inline(fragment, "flags.hcl"))


def _absent(process: Process, flags: Sequence[Setting], built_in: _BuiltIn) -> Iterator[Setting]:
    """Yield the flags that name a file or directory which the deployment does not provide."""
    files = process.files
    # All that is written to a new machine or container is known, so an empty directory stays so.
    # A playbook's host has no workspace, because it starts without files.
    given = files.provided if isinstance(files, FileSystem) else None
    new = given and (given.guest or not given.host or given.workspace.root is None)
    for path in flags:
        if path.name not in _PATHS:
            continue
        created = new and isinstance(files, FileSystem) and files.get(path.text)
        if path.missing or not (
            normpath(path.text) in built_in
            or _built_in_file(path, built_in)
            or created
            or (_may_be_file(path) and files.read(path.text))
            or files.list(path.text)
        ):
            yield path


def _reads(process: Process, path: Setting) -> Diagnostic:
    name = process.workload.name or "the agent"
    kind = "" if _may_be_file(path) else "the folder "
    problem = absent_settings(path.place, name, kind + path.text, _ABSENT)
    return evolve(problem, subject=path.text + ("/" if kind else ""))


def absent_folder(node: Node) -> str:
    """Return the folder of settings that a node lacks, if nothing else about it is unknown."""
    path = node.unknown[0].subject if len(node.unknown) == 1 else ""
    return path[:-1] if path.endswith("/") else ""


def _left_empty(process: Process, flags: Sequence[Setting]) -> Iterator[Guess]:
    """Something else may fill a directory that gets no settings on a host that is not new."""
    files = process.files
    if isinstance(files, FileSystem) and files.provided.host and not files.provided.guest:
        config_dirs = [flag.text for flag in flags if flag.name == "config_dir"]
        for path in config_dirs:
            inside = (files.get(f"{path}/{name}") for name in files.list(path))
            if not any(file and file.lines for file in (files.get(path), *inside)):
                yield Guess(f"nothing else puts settings into {path}", "files/empty-folder")


def _built_in_file(path: Setting, built_in: _BuiltIn) -> Source | None:
    folder, name = split(normpath(path.text))
    return built_in.get(folder, {}).get(name)


def _may_be_file(path: Setting) -> bool:
    return path.text.endswith(EXTENSIONS) or path.name == "config_file"


def _sources(process: Process, path: Setting, any_name: bool, built_in: _BuiltIn) -> list[Source]:
    """Return the files at a path. Either flag accepts a file or a directory."""
    if _may_be_file(path) and (
        source := _built_in_file(path, built_in) or process.files.read(path.text)
    ):
        return [evolve(source, name=basename(path.text))]
    found = {
        **directory(process.files, path.text, any_name),
        **built_in.get(normpath(path.text), {}),
    }
    return [evolve(found[name], name=name) for name in sorted(found)]
