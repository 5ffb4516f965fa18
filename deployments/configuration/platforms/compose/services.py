"""Converts the services of a Compose project to containers."""

import re
from collections import defaultdict
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.container import Build, Container, Mount
from splitbrain.configuration.diagnostics import Diagnostic, InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.compose import keys
from splitbrain.configuration.platforms.compose.mounts import in_container, mounts_of
from splitbrain.configuration.platforms.compose.project import ComposeProject, ComposeService
from splitbrain.configuration.platforms.compose.syntax import environment_of
from splitbrain.configuration.platforms.declarations import (
    PLACEHOLDER,
    argument,
    collecting,
    expand_replicas,
    in_slot,
    mark_placeholders,
    not_applied,
    read_reference,
    resolved,
)
from splitbrain.configuration.platforms.dotenv import read_dotenv, read_raw, with_rewrites
from splitbrain.configuration.platforms.ports import published
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_PIECE = re.compile(
    r"""(\\.)|'([^']*)'|"((?:\\.|[^"\\])*)"|(\$\([^()]*\)|`[^`]*`|[^\s\\'";&|<>])""", re.DOTALL
)
_WORD = re.compile(rf"\s*((?:{_PIECE.pattern})+)", re.DOTALL)
_ESCAPES = {"n": "\n", "t": "\t"}
_SWARM_ONLY = {"placement", "update_config", "rollback_config", "endpoint_mode"}
_PINNED = re.compile(r"node\.(?:hostname|id|labels\.(?:\S*zone|az))\s*==\s*(\S+)")


def containers_of(project: ComposeProject, workspace: Workspace) -> dict[str, list[Container]]:
    """Return the replicas of each service, without a scope."""
    aliases = _aliases(project)
    services = frozenset(alias.lower() for names in aliases.values() for alias in names)
    awaited = {
        name
        for service in project.services.values()
        for name, dependency in service.tree.get("depends_on").entries.items()
        if dependency.get("condition").text == "service_completed_successfully"
    }
    containers = {}
    for name, service in project.services.items():
        tree = service.tree
        workload = Workload(
            tree.place,
            Platform.COMPOSE,
            printable(name),
            hostname=_hostname(tree),
            aliases=frozenset(alias.lower() for alias in aliases[name] if alias),
            host=_host(tree),
            private_network=_has_private_network(tree),
            published=published(_ports(tree)) if _has_private_network(tree) else None,
            virtual_ip=_has_virtual_ip(tree, project),
            default_bridge=_is_on_default_bridge(tree, project),
            networks=_networks(name, tree, project),
            container_name=_container_name(tree, project),
            extra_hosts=_extra_hosts(tree),
            neighbours=services,
        )
        one_shot = name in awaited or tree.get("deploy", "mode").text.endswith("-job")
        container = _fill(Container(workload, one_shot=one_shot), service, project, workspace)
        containers[name] = list(_replicas(container, service))
    prepared = {}
    for name, replicas in containers.items():
        needed = project.services[name].tree.get("depends_on").entries
        earlier = [each for other in needed for each in containers.get(other, ())]
        prepared[name] = [_with_preparers(container, earlier) for container in replicas]
    return prepared


def _with_preparers(container: Container, earlier: list[Container]) -> Container:
    """A lasting service with the same image is another server, which prepares nothing."""
    image = container.image.text if container.image else ""
    preparers = [
        other for other in earlier if other.one_shot or (other.image and other.image.text != image)
    ]
    return evolve(container, preparers=tuple(preparers))


def _fill(
    container: Container, service: ComposeService, project: ComposeProject, workspace: Workspace
) -> Container:
    tree = service.tree
    unknown = [*project.unknown, *service.unknown, *keys.DEPLOY.check(tree.get("deploy"))]
    mounts: list[Mount] = []
    with collecting(unknown):
        mounts += mounts_of(service, project)
    with collecting(unknown):
        container = evolve(container, build=_build(service))
        keys.BUILD.require(tree.get("build"))
    with collecting(unknown):
        entrypoint, command = (_words(tree.get(key), key) for key in ("entrypoint", "command"))
        command = () if entrypoint and command is None else command
        container = evolve(container, entrypoint=entrypoint, command=command)
        container = evolve(
            container,
            hooks=tuple(_hooks(tree)),
            working_directory=in_container(resolved(tree.get("working_dir"))),
        )
    environment, unread = _environment(service, project, workspace)
    storage = Storage("assumed", "the container's file system", tree.place)
    if _is_swarm_task(tree, project):
        description = "the file system of a Swarm task, which is replaced when it stops"
        storage = Storage("ephemeral", description, tree.place)
        mounts = [evolve(m, storage=storage) if _is_anonymous(m) else m for m in mounts]
    return evolve(
        container,
        image=mark_placeholders(tree.get("image").setting("image")) if tree.get("image") else None,
        environment=environment,
        mounts=tuple(mounts),
        storage=storage,
        unknown=tuple(dict.fromkeys(unknown)),
        unknown_environment=tuple(unread),
    )


def _replicas(container: Container, service: ComposeService) -> Iterator[Container]:
    tree = service.tree
    workload = container.workload
    unknown = list(container.unknown)
    replicas = tree.get("deploy", "replicas")
    scale = tree.get("scale")
    counts: list[Setting | None] = [None]
    with collecting(unknown):
        for profile in tree.get("profiles").elements:
            resolved(profile)
        if replicas and scale and replicas.text != scale.text:
            raise InputError(scale.place, "scale and deploy.replicas differ", "Remove one of them.")
        if not resolved(tree.get("deploy", "mode")).startswith("global"):
            counts = expand_replicas(replicas or scale, tree.place)
    project = service.context.lookup("COMPOSE_PROJECT_NAME") or Tree(tree.place)
    for number, count in enumerate(counts, 1):
        names = {sign.join((project.text, workload.name, str(number))).lower() for sign in "-_"}
        aliases = workload.aliases if tree.get("container_name") else workload.aliases | names
        replica = evolve(
            container,
            workload=evolve(workload, replicas=count, aliases=aliases, replica=number),
            unknown=tuple(unknown),
        )
        counted = count and not count.missing
        yield in_slot(replica, number, tree.get("hostname").text) if counted else replica


def _hostname(tree: Tree) -> str:
    hostname = mark_placeholders(tree.get("hostname").setting("hostname"))
    return "" if hostname.missing else hostname.text


def _network_mode(service: Tree) -> str:
    return service.get("network_mode").text or service.get("net").text


def _has_private_network(service: Tree) -> bool:
    return _network_mode(service) in ("", "bridge", "default")


def _is_on_default_bridge(service: Tree, project: ComposeProject) -> bool:
    """Whether it is on Docker's default network, and nothing in the project makes names resolve."""
    resolvers = ("links", "external_links", "extra_hosts", "dns", "dns_search")
    return (
        _network_mode(service) == "bridge"
        and not _is_swarm_task(service, project)
        and not any(other.tree.get(key) for other in project.services.values() for key in resolvers)
    )


def _networks(owner: str, service: Tree, project: ComposeProject) -> frozenset[str]:
    """Return the names that Docker has for a service's networks; none if one is unknown."""
    if _network_mode(service) == "none":
        return frozenset({f"none of {owner}"})
    if _is_on_default_bridge(service, project):
        return frozenset({"bridge"})
    names = set()
    for key in service.get("networks").entries or ("default",):
        network = project.definitions.get("networks", key)
        name = network.get("name") or network.get("external", "name")
        if name.missing or _network_mode(service):
            return frozenset()
        names.add(name.text or key)
    return frozenset(names)


def _container_name(service: Tree, project: ComposeProject) -> Setting | None:
    name = service.get("container_name")
    ignored = _is_swarm_task(service, project) or name.missing or "{{" in name.text
    return name.setting("container_name") if name.text and not ignored else None


def _is_anonymous(mount: Mount) -> bool:
    return mount.storage is not None and mount.storage.source.kind == "anonymous"


def _is_swarm_task(service: Tree, project: ComposeProject) -> bool:
    """Whether a service is in a stack, or has settings that only Swarm applies."""
    deploy = service.get("deploy").entries.keys()
    return bool(
        project.is_stack or deploy & _SWARM_ONLY or (deploy and _has_overlay(service, project))
    )


def _has_overlay(service: Tree, project: ComposeProject) -> bool:
    networks = service.get("networks").entries or ("default",)
    return any(project.definitions.get("networks", n, "driver").text == "overlay" for n in networks)


def _has_virtual_ip(service: Tree, project: ComposeProject) -> bool:
    swarm = _has_overlay(service, project) or service.get("deploy", "placement")
    return bool(swarm) and service.get("deploy", "endpoint_mode").text != "dnsrr"


def _ports(service: Tree) -> Iterator[str]:
    for port in service.get("ports").elements:
        protocol = port.get("protocol").text or "tcp"
        yield port.text or f"{port.get('published').text}:{port.get('target').text}/{protocol}"


def _host(tree: Tree) -> str:
    constraints = tree.get("deploy", "placement", "constraints").elements
    matches = (_PINNED.fullmatch(item.text) for item in constraints if not item.missing)
    return next((printable(match[1]) for match in matches if match), "")


def _aliases(project: ComposeProject) -> dict[str, set[str]]:
    aliases: dict[str, set[str]] = defaultdict(set)
    by_address: dict[str, set[str]] = defaultdict(set)
    for name, service in project.services.items():
        tree = service.tree
        aliases[name] |= {name, f"tasks.{name}", tree.get("container_name").text, _hostname(tree)}
        if _hostname(tree) and tree.get("domainname"):
            aliases[name].add(f"{_hostname(tree)}.{tree.get('domainname').text}")
        for network in tree.get("networks").entries.values():
            for key in ("aliases", "ipv4_address", "ipv6_address"):
                aliases[name].update(scalar.text for scalar in network.get(key).scalars())
        for link in tree.get("links").elements:
            target, _, alias = link.text.partition(":")
            aliases[target].add(alias)
        for host, address in tree.get("extra_hosts").texts.items():
            by_address[address].add(host)
            if address == "0.0.0.0":  # This lets a server bind the name of its machine.
                aliases[name].add(host)
    for name, service in project.services.items():
        aliases[name].update(*(by_address[alias] for alias in aliases[name] if alias))
        mode, _, target = service.tree.get("network_mode").text.partition(":")
        if mode == "service":
            aliases[name] |= aliases[target]
    return aliases


def _extra_hosts(service: Tree) -> frozenset[str]:
    links = (link.text.rpartition(":")[2] for link in service.get("external_links").elements)
    return frozenset(map(str.lower, (*service.get("extra_hosts").entries, *links)))


def _environment(
    service: ComposeService, project: ComposeProject, workspace: Workspace
) -> tuple[dict[str, Setting], list[Diagnostic]]:
    explicit = environment_of(service.tree)
    variables: dict[str, Tree] = {}
    unread: list[Diagnostic] = []
    files = {entry.get("path").text: entry for entry in service.tree.get("env_file").elements}
    for entry in files.values():
        with collecting(unread):
            keys.ENV_FILE.require(entry)
            path = entry.get("path")
            file = Path(resolved(path))
            is_present = workspace.generated_entry(file) or workspace.find(file, path.place)
            if is_present or entry.get("required").text != "false":
                source = read_reference(path, Path(), workspace)
                if entry.get("format").text == "raw":
                    variables |= read_raw(source)
                else:
                    variables = read_dotenv(
                        source,
                        lambda name: project.context.lookup(name) or explicit.get(name),
                        variables,
                    )
            rewrites = workspace.unapplied(file)
            unread += (not_applied(r, file) for r in rewrites if r.values is None)
            variables = with_rewrites(variables, (r for r in rewrites if r.values is not None))
    variables |= explicit
    return {
        name: mark_placeholders(value.setting(printable(name))) for name, value in variables.items()
    }, unread


def _build(service: ComposeService) -> Build | None:
    tree = service.tree.get("build")
    if not tree:
        return None
    context = resolved(tree.get("context"))
    if re.match(r"\w+://|git@", context):
        raise UnknownValueError(tree.place, "a remote build context is not fetched")
    folder = Path(context) if context else service.context.folder
    name = resolved(tree.get("dockerfile") or service.tree.get("dockerfile")) or "Dockerfile"
    inline = tree.get("dockerfile_inline")
    return Build(
        tree.place,
        folder,
        inline.source("Dockerfile") if inline else folder / name,
        {key: value.setting(key) for key, value in tree.get("args").entries.items()},
        resolved(tree.get("target")),
    )


def _hooks(tree: Tree) -> Iterator[tuple[Setting, ...]]:
    test = tree.get("healthcheck", "test")
    kind, *words = test.elements or (Tree(test.place, "CMD-SHELL"), test)
    if test and kind.text != "NONE" and tree.get("healthcheck", "disable").text != "true":
        shell = [Tree(test.place, word) for word in ("sh", "-c") if kind.text == "CMD-SHELL"]
        yield tuple(word.setting("healthcheck") for word in (*shell, *words))
    for hook in tree.get("post_start").elements:
        yield _words(hook.get("command"), "post_start") or ()


def _words(tree: Tree, name: str) -> tuple[Setting, ...] | None:
    if not tree:
        return None
    return tuple(argument(word, name) for word in tree.elements or _split(tree))


def _split(command: Tree) -> Iterator[Tree]:
    """Split a command as Compose does. No shell is involved: an unquoted operator ends it."""
    text = command.text
    position = 0
    line = command.place.line + command.literal
    while match := _WORD.match(text, position):
        word = _PIECE.sub(_unquote, match[1])
        if word[:1].isdigit() and text.startswith(">", match.end()):
            return
        if command.literal:
            line += text.count("\n", position, match.start(1))
        missing = (*command.missing_in(word), *([PLACEHOLDER] if word.endswith("{{") else []))
        yield Tree(evolve(command.place, line=line), word, missing=missing)
        if command.literal:
            line += match[1].count("\n")
        position = match.end()
    if text[position:].lstrip().startswith(("'", '"', "\\")):
        raise InputError(command.place, "the command has an unterminated quote or escape")


def _unquote(piece: re.Match[str]) -> str:
    if escaped := piece[1] or piece[3]:
        return re.sub(r"(?s)\\(.)", lambda match: _ESCAPES.get(match[1], match[1]), escaped)
    return piece[2] or piece[4] or ""
