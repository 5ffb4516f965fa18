"""Finds the nodes on machines that Ansible, Vagrant or Terraform has provisioned."""

import os
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from itertools import product

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Deployment
from splitbrain.configuration.diagnostics import INVALID, Cause, Diagnostic, InputError, unknown
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.relevance import concerns, is_deployment
from splitbrain.configuration.discovery.resolution import is_loaded
from splitbrain.configuration.discovery.search import Discovery
from splitbrain.configuration.images import tag_version
from splitbrain.configuration.platforms import compose, scripts, systemd, upstart
from splitbrain.configuration.platforms.declarations import path_of
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.platforms.vagrant import puppet
from splitbrain.configuration.settings import DEFINITIONS, Guess, Platform
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.mounts import below
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import from_source, to_source
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec

_SUPERVISOR = "/etc/supervisor"
_STARTERS = (_SUPERVISOR, "/etc/init/")
#: A machine that receives Ansible roles runs them on others.
ROLE = re.compile(r"(?:^|/)roles/[^/]+/(?:templates|files|tasks|defaults|vars|handlers)/")
#: Unapplied constructs, each with the text that shows which systems it concerns; None for any.
Problems = dict[Diagnostic, str | None]


def search(hosts: Sequence[Machine], problems: Problems, discovery: Discovery) -> Found:
    """An unapplied construct on any host makes all nodes of its system unknown."""
    servers, guesses = _servers(hosts, problems, discovery)
    found = Found(problems=servers.problems)
    for system in discovery.systems:
        reasons = [p for p, text in problems.items() if text is None or system.mentioned(text)]
        if _has_puppet_class(system, hosts):
            reasons = [reason for reason in reasons if reason.cause is not Cause.UNREAD_PUPPET]
            guesses[system].append(puppet.GUESS)
        for owner, node in servers.nodes:
            if owner is system:
                doubted = evolve(node, unknown=(*reasons, *node.unknown))
                found.nodes.append((system, doubted.assuming(*dict.fromkeys(guesses[system]))))
        found.problems += (p for p in reasons if problems[p] and (p.rule == INVALID or not hosts))
    return found


def _servers(
    hosts: Sequence[Machine], problems: Problems, discovery: Discovery
) -> tuple[Found, dict[SystemSpec, list[Guess]]]:
    """Return what the hosts run, and the guesses that the others are clients. Extends `problems`."""
    found = Found()
    guesses: dict[SystemSpec, list[Guess]] = defaultdict(list)
    results = [(host, *_running(host, discovery)) for host in hosts]
    serving = any(not (node.unknown or node.fragment) for _, r, _ in results for _, node in r.nodes)
    for host, started, own_problems in results:
        if serving and (guess := _as_client(host, started, discovery)):
            concerned = discovery.systems if started.problems else [s for s, _ in started.nodes]
            for system in concerned:
                guesses[system].append(guess)
            started = Found()
        else:
            problems |= own_problems
        found.nodes += [(s, _on_host(s, node, host)) for s, node in _once(started.nodes)]
        found.problems += started.problems
        _assign_problems(host, started, problems, discovery.systems)
    return found, guesses


def _assign_problems(
    host: Machine, started: Found, problems: Problems, systems: Sequence[SystemSpec]
) -> None:
    """Note in `problems` which systems those of a host concern."""
    for problem in started.problems:
        titles = (system.title for system in systems if system.is_subject_of(problem))
        problems.setdefault(problem, " ".join(titles) or None)
    # A step that was not applied may be the one that starts this host's server.
    steps = dict.fromkeys(host.unapplied, "") | host.doubts
    for system in {*systems} - {system for system, _ in started.nodes}:
        for problem, text in steps.items():
            if system.is_name(host.workload.name) or system.is_started_by(text):
                problems[problem] = system.title


def _has_puppet_class(system: SystemSpec, hosts: Sequence[Machine]) -> bool:
    called = {call.kind for host in hosts for call in host.calls}
    return any(kind.startswith(puppet.CLASS) and kind in called for kind in system.kinds)


def _running(host: Machine, discovery: Discovery) -> tuple[Found, Problems]:
    """Return the nodes of a host, and its settings that could not be read."""
    deployment = _started(host)
    problems = Problems()
    deployment.resources += (
        evolve(
            call, workload=evolve(host.workload, place=call.tree.place, notes=call.workload.notes)
        )
        for call in host.calls
        if any(call.kind in system.kinds for system in discovery.systems)
    )
    started = _resolve(deployment, host, discovery)
    started.add(_configured(host, problems, started, discovery))
    return started, problems


def _as_client(host: Machine, started: Found, discovery: Discovery) -> Guess | None:
    """Return a guess if a host runs no server, unless unknown code has rewritten its files."""
    causes = {*started.problems, *(p for _, node in started.nodes for p in node.unknown)}
    if not causes or not all(problem.cause is Cause.UNREAD_CODE for problem in causes):
        return None
    files = host.state.files
    changes = {
        path: evolve(file, problem=None) if file and file.lines and file.problem in causes else file
        for path, file in files.changes.items()
    }
    before = evolve(host, state=evolve(host.state, files=evolve(files, changes=changes)))
    if any(_running(before, discovery)):
        return None
    return Guess(
        f"the command at {min(str(c.location) for c in causes)} makes no client a server",
        "script/client-stays",
    )


def _once(nodes: Sequence[tuple[SystemSpec, Node]]) -> list[tuple[SystemSpec, Node]]:
    """A host runs one server from one set of lines, however often it is started."""
    first: dict[object, tuple[SystemSpec, Node]] = {}
    for system, node in nodes:
        lines = tuple((s.name, s.text, s.place) for s in node.document.settings.values())
        own = node.fragment or node.volume or (node.process and node.process.image) or not lines
        first.setdefault(node if own else (system, lines, node.unknown), (system, node))
    contained = (n for _, n in first.values() if n.workload.platform is Platform.DOCKER)
    names = Counter(node.workload.name for node in contained if node.count)
    message = "another container of this host has the same name, so only one of them runs"
    return [
        (system, evolve(node, unknown=(*node.unknown, unknown(node.place, message))))
        if node.workload.name and names[node.workload.name] > 1
        else (system, node)
        for system, node in first.values()
    ]


def rendered(state: State, systems: Sequence[SystemSpec]) -> Iterator[str]:
    """Yield the origins of a host's settings files. They are accounted for even if it is a client."""
    for text in written(state):
        try:
            if not any(s.mentioned(text.name) and s.recognise(text) for s in systems):
                continue
            state.files.read(text.name)
        except InputError:
            continue  # Its origins are then read, and reported, on their own.
        yield from (place.file for place in text.places)


def without_partial(variants: Sequence[Sequence[Node]]) -> Iterator[Node]:
    """Skip a variant that deploys only nodes that another does, such as a playbook for upgrades."""
    kept: list[set[object]] = []
    for nodes in sorted(variants, key=len, reverse=True):
        key: set[object] = {
            (n.workload.aliases, *n.document.settings.values(), n.unknown) for n in nodes
        }
        if not any(key <= other for other in kept):
            kept.append(key)
            yield from nodes


def written(state: State) -> Iterator[Source]:
    """Yield the files that provisioning has written."""
    for path, file in state.files.changes.items():
        if (
            file
            and (file.lines or file.problem)
            and not (file.directory or _is_role_file(path, file))
        ):
            yield to_source(file.lines, path, state.place)


def _is_role_file(path: str, file: File | None) -> bool:
    """Whether it is an unedited copy of a file of a role."""
    origins = {line.place.file for line in file.lines} if file and ROLE.search(path) else {""}
    return all(map(ROLE.search, origins))


def _started(host: Machine) -> Deployment:
    """Return what the host's tasks, init scripts, units and Compose files start."""
    workload = host.workload
    state = host.state
    texts = list(written(host.state))
    for text in texts:
        if not re.search(r"/init\.d/|^/etc/init/", text.name):
            continue
        start = evolve(state, script=text.name, arguments=("start",), unknown=())
        lines = from_source(text) if "/init.d/" in text.name else upstart.script(from_source(text))
        state = Interpreter(host.programs).script(lines, start)
    if any(text.name.startswith(_SUPERVISOR) for text in texts):
        supervised = Interpreter(host.programs).command(["supervisord"], evolve(state, unknown=()))
        state = evolve(state, launches=supervised.launches)
    # An init script runs one server, with the settings of its last start.
    launches = {
        x.words[0].text if "/init.d/" in x.words[0].text else x.words: x for x in state.launches
    }
    state = evolve(state, launches=tuple(launches.values()), unparsed=None)
    deployment = scripts.started(Source(workload.place.file, ""), state, workload)
    changes = {p: file for p, file in state.files.changes.items() if not _is_role_file(p, file)}
    units = systemd.installed(evolve(state.files, changes=changes), workload, host.programs)
    deployment.containers += units.containers
    deployment.processes += units.processes
    deployment.problems += units.problems
    deployment.texts += ((text, workload) for text in texts if is_deployment(text))
    return deployment


def _resolve(deployment: Deployment, host: Machine, discovery: Discovery) -> Found:
    """The relative paths of a host's Compose files lead to the files of that host."""
    texts = list(written(host.state))
    workspace = discovery.workspace
    outer = workspace.generated
    workspace.generated = dict(workspace.generated)
    for project, text in product(filter(compose.is_compose, texts), texts):
        relative = below(text.name, os.path.dirname(project.name))
        if relative and not _is_spoiled(text, host):
            workspace.generate(path_of(project).parent / relative, text)
    try:
        return discovery.resolve(deployment)
    finally:
        workspace.generated = outer


def _is_spoiled(text: Source, host: Machine) -> bool:
    file = host.state.files.get(text.name)
    return not file or bool(file.defect)


def _is_unpacked(text: Source, host: Machine) -> bool:
    """Whether it is an unedited file of a release archive, which no package's service loads."""
    file = host.state.files.get(text.name)
    return bool(file and not file.problem and file.is_stock) and not text.name.startswith("/etc/")


def _configured(host: Machine, problems: Problems, started: Found, discovery: Discovery) -> Found:
    """Read the settings files that no command names, which a package's own service loads."""
    found = Found()
    files = host.state.files
    executed = set(files.provided.workspace.used)
    for text in _unclaimed_files(host, started):
        systems = [
            s for s in discovery.systems if s.mentioned(f"{text.file} {text.name} {text.text}")
        ]
        try:
            files.read(text.name)
        except InputError as error:
            for system in systems:
                if concerns(system, text):
                    problems[error.diagnostic] = system.title
                    found.problems.append(error.diagnostic)
            continue
        if scripts.is_script(text):
            # A script that no task runs may be what starts the server, with any flags.
            for system in {*systems} - {system for system, _ in started.nodes}:
                if system.launch and text.file not in executed and system.is_started_by(text.text):
                    message = "no task or unit runs this script, which may start the server"
                    problems[unknown(text.place(), message)] = system.title
        elif not (is_deployment(text) or (text.name.startswith(_STARTERS) and started.nodes)):
            result = discovery.settings(
                text, systems, evolve(host.workload, place=text.place()), files
            )
            known = [node.document.settings for _, node in found.nodes]
            result.nodes = [(s, n) for s, n in result.nodes if n.document.settings not in known]
            found.add(result)
    return found


def _unclaimed_files(host: Machine, started: Found) -> list[Source]:
    """Return the written files that belong to no started server and to no release archive."""
    processes = (node.process for _, node in started.nodes if node.process)
    given = {variable.place for process in processes for variable in process.environment.values()}
    projects = filter(compose.is_compose, written(host.state) if started.nodes else ())
    compose_variables = {f"{os.path.dirname(project.name)}/.env" for project in projects}

    def supplies_variables(text: Source) -> bool:
        # A unit may pass the variables of its environment file as flags.
        if len({*text.places}) > 1 and given & {*text.places}:
            return True
        return text.name in compose_variables and not _is_spoiled(text, host)

    return [
        text
        for text in written(host.state)
        if not (is_loaded(text, started) or supplies_variables(text) or _is_unpacked(text, host))
    ]


def _on_host(system: SystemSpec, node: Node, host: Machine) -> Node:
    """Give a node the host's network identity, and the version that the variables name."""
    machine = host.workload
    node = evolve(node, unknown=(*host.unapplied, *node.unknown))
    own = node.workload
    version = host.versions.get(system.title.lower())
    guesses = (
        Guess(f"the command at {p.location} changes no server", "script/unread-command")
        for p in host.suspects
    )
    notes = (*machine.notes, *own.notes, *guesses)
    if node.volume or own.platform is Platform.KUBERNETES:
        return evolve(node, workload=evolve(own, notes=notes))
    version = evolve(version, value=tag_version(version.text)) if version else None
    contained = bool(node.process and node.process.image)
    # A fragment's name is that of what it describes, such as a topic.
    name = (node.fragment and own.name) or machine.name
    outer = own if contained and machine.platform not in DEFINITIONS else machine
    workload = evolve(
        own if contained else evolve(machine, place=own.place, name=name),
        version=own.version or (version if version and version.value else None),
        wrapping=outer.wrapping,
        platform=outer.platform,
        replicas=machine.replicas and (own.replicas or machine.replicas),
        scope=machine.scope,
        machine=machine.name,
        aliases=own.aliases | machine.aliases,
        notes=notes,
    )
    return evolve(node, workload=workload)
