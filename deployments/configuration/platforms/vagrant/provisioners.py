"""Applies the provisioners of a Vagrantfile to its machines."""

import posixpath
import re
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from attrs import define, evolve

from splitbrain.configuration.container import Mount, Programs
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    Place,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.platforms.ansible.inventory import HostGroup, Inventory, read
from splitbrain.configuration.platforms.ansible.playbook import Run
from splitbrain.configuration.platforms.ansible.project import Project
from splitbrain.configuration.platforms.ansible.scope import Host
from splitbrain.configuration.platforms.ansible.values import Budget
from splitbrain.configuration.platforms.cloud_init import boot
from splitbrain.configuration.platforms.expressions import FAILURES, certain, to_text
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.platforms.vagrant import puppet
from splitbrain.configuration.platforms.vagrant.definitions import (
    Definition,
    Folder,
    Provisioner,
    definitions,
)
from splitbrain.configuration.platforms.vagrant.ruby import Ruby
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.merging import join
from splitbrain.configuration.shell.mounts import below
from splitbrain.configuration.shell.text import (
    Argument,
    Text,
    flatten,
    from_source,
    is_known,
    origin,
    placeholder,
    split_lines,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_HOME = "/home/vagrant"
#: Plug-ins that change no settings file.
_HARMLESS = ("hosts", "hostmanager", "hostsupdater", "reload")
#: For each provisioner, the options that are applied or cannot affect a server.
_COMMON = "name|type|run|preserve_order|communicator_required"
_ANSIBLE = (
    r"playbook|groups|host_vars|extra_vars|limit|become\w*|sudo\w*|verbose|compatibility_mode"
    r"|install\w*|version|pip_\w+|galaxy_\w+|ask_\w+|host_key_checking|raw_ssh_args"
    r"|force_remote_user|vault_password_file|tmp_path|inventory_path"
)
_OPTIONS = {
    "shell": r"inline|path|args|env|privileged|keep_color|binary|upload_path|sensitive|reboot|reset"
    r"|md5|sha\d+",
    "file": "source|destination",
    "cloud_init": "user_data|meta_data|wait|path|inline|content_type",
    "docker": "images|version",
    "ansible": _ANSIBLE,
    "ansible_local": _ANSIBLE,
}


def machines(source: Source, workspace: Workspace, programs: Programs) -> list[Machine]:
    """Return the machines after `vagrant up`. Raises what `definitions` raises."""
    ruby = Ruby(source, workspace)
    folder = Path(source.file).parent
    defined = {_machine(own, folder, programs): own for own in definitions(ruby)}
    pending = {machine: _steps(own) for machine, own in defined.items()}
    # A playbook runs once, when all its machines have reached it.
    while any(pending.values()):
        for machine, steps in pending.items():
            while steps and not _is_playbook(steps[0]):
                before = machine.state.files
                _apply(step := steps.pop(0), machine, folder)
                _share(machine, before, defined, step.place)
        waiting = {machine: steps.pop(0) for machine, steps in pending.items() if steps}
        earlier = {machine: machine.state.files for machine in waiting}
        for name in dict.fromkeys(to_text(step.options["playbook"]) for step in waiting.values()):
            chosen = {m: step for m, step in waiting.items() if step.options["playbook"] == name}
            _play(chosen, list(pending), folder / name.removeprefix("/vagrant/"), workspace)
        for machine, step in waiting.items():
            _share(machine, earlier[machine], defined, step.place)
    return list(pending)


def _folders(definition: Definition) -> dict[str, Folder]:
    return {"/vagrant": Folder(".")} | definition.folders


def _share(
    writer: Machine, before: FileSystem, defined: dict[Machine, Definition], place: Place
) -> None:
    """Make a file of a synced folder unknown on the machines that expect another content."""
    problem = unknown(
        place,
        "this step changes a file in a synced folder, which other machines share",
        "Give each machine its own folder.",
    )

    def shared(machine: Machine) -> dict[str, str]:
        folders = _folders(defined[machine]).items()
        return {t: ospath.rooted(f.path) for t, f in folders if f.path and f.shared}

    files = writer.state.files
    for path, file in files.changes.items():
        mount = files.provided.mount(path)
        if not mount or mount.target not in shared(writer) or (file and file.directory):
            continue
        if before.changes.get(path, False) is file:
            continue
        on_host = shared(writer)[mount.target] + path.removeprefix(mount.target)
        for other in defined.keys() - {writer}:
            paths = ((below(on_host, source), t) for t, source in shared(other).items())
            if views := [(len(rest), f"{target}/{rest}") for rest, target in paths if rest]:
                other.expect(min(views)[1], file, problem)


def _steps(definition: Definition) -> list[Provisioner]:
    """Return the provisioners that run by themselves, or else those that are run by name."""
    steps = definition.provisioners
    automatic = [step for step in steps if step.options.get("run") != "never"]
    return [*(automatic or steps), *definition.triggers]


def _machine(definition: Definition, folder: Path, programs: Programs) -> Machine:
    ruby = definition.ruby
    place = definition.place
    hostname = definition.hostname if is_known(definition.hostname) else ""
    names = (definition.name, hostname, *definition.addresses)
    workload = Workload(
        place,
        Platform.VAGRANT,
        definition.name,
        replicas=Setting("machines", "1", place),
        scope=ruby.source.file,
        hostname=hostname,
        aliases=frozenset(name.lower() for name in names if name and is_known(name)),
        notes=tuple(ruby.notes),
    )
    mounts = [
        Mount(place, target, _local(folder, synced.path))
        for target, synced in _folders(definition).items()
        if synced.path
    ]
    machine = Machine.create(workload, programs, ruby.workspace, mounts)
    machine.state.files = evolve(machine.state.files, directory=_HOME)
    for location, message in definition.unapplied.items():
        machine.distrust(location, message)
    for step in definition.provisioners:
        if step.options.keys() & {"before", "after"} or not is_known(
            to_text(step.options.get("run"))
        ):
            machine.distrust(step.place, "it is not known when this provisioner runs")
    return machine


def _local(folder: Path, path: str) -> Path:
    return folder / path.replace("\\", "/")


def _is_playbook(step: Provisioner) -> bool:
    plain = _is_understood(step) and not step.condition
    return step.kind in ("ansible", "ansible_local") and "playbook" in step.options and plain


def _is_understood(step: Provisioner) -> bool:
    pattern = f"{_COMMON}|{_OPTIONS.get(step.kind, '.*')}"
    return all(re.fullmatch(pattern, name) for name in step.options)


def _apply(step: Provisioner, machine: Machine, folder: Path) -> None:
    before = evolve(machine.state, place=step.condition or step.place)
    options = step.options
    try:
        if not _is_understood(step):
            raise UnknownValueError(step.place, "this provisioner is not applied")
        if step.kind == "shell":
            _shell(step, machine, folder)
        elif step.kind == "file":
            target = posixpath.join(
                _HOME, re.sub(r"^(?:~|\$HOME|\$\{HOME\})/", "", options["destination"])
            )
            machine.upload(_local(folder, options["source"]), target, step.place)
        elif step.kind == "cloud_init":
            lines = _content(step, options.get("user_data") or options.get("path"), folder)
            boot(machine, [("", Argument(flatten(lines), [x.place for x in lines]))], step.place)
        elif step.kind == "docker":
            for name, arguments, place in step.calls:
                machine.run(split_lines(_docker(name, arguments), (place,)))
        elif step.kind == "puppet" and not step.condition:
            hostname = machine.workload.hostname
            workspace = step.ruby.workspace
            machine.calls += puppet.classes(options, hostname, folder, workspace, step.place)
            machine.skip(step.place, Cause.UNREAD_PUPPET, str(options))
        elif step.kind not in _HARMLESS:
            raise UnknownValueError(step.place, "this provisioner is not applied")
    except (InputError, *FAILURES):
        machine.skip(step.place, "this provisioner is not applied", f"{options} {step.calls}")
    if step.condition:
        machine.state = join([evolve(machine.state, place=before.place), before])


def _content(step: Provisioner, name: str | None, folder: Path) -> Text:
    """Return a file of the project, or else the step's `inline` text."""
    options = step.options
    workspace = step.ruby.workspace
    if not name:
        return split_lines(options["inline"], origin(options["inline"], step.place))
    if not (path := workspace.find(_local(folder, certain(name)), step.place)):
        raise KeyError(name)
    return from_source(workspace.read(path))


def _shell(step: Provisioner, machine: Machine, folder: Path) -> None:
    options = step.options
    lines = _content(step, options.get("path"), folder)
    given = options.get("args")
    if isinstance(given, list):
        # Vagrant uses double quotes, so the guest's shell expands what is between them.
        given = " ".join('"' + to_text(word).replace('"', '"\\""') + '"' for word in given)
    environment = {
        name: placeholder(name) if re.search(r"[$`\\]", to_text(value)) else to_text(value)
        for name, value in options.get("env", {}).items()
    }
    machine.run(lines, split_lines(to_text(given), (step.place,)), environment)


def _docker(method: str, arguments: Sequence[Any]) -> str:
    name = arguments[0]
    options = arguments[1] if len(arguments) > 1 else {}
    if method == "pull_images":
        return ""
    known = {"image", "cmd", "args", "daemonize", "restart", "auto_assign_name"}
    if method != "run" or options.keys() - known:
        raise KeyError(method)
    words = options.get("args", ""), options.get("image", name), options.get("cmd", "")
    return f"docker run --name {name.replace('/', '-')} {' '.join(words)}"


@define
class _Generated(Inventory):
    """Vagrant's inventory. Plays run only on the hosts in `limit`."""

    limit: Sequence[str] = ()

    def select(self, pattern: str) -> list[str]:
        return [host for host in super().select(pattern) if host in self.limit]


def _groups(groups: dict[str, Any], step: Provisioner, inventory: Inventory) -> Iterator[str]:
    """Fill the groups of an inventory, and yield the hosts that they name."""
    for key, members in groups.items():
        name, _, part = key.partition(":")
        group = inventory.groups.setdefault(name, HostGroup())
        if part == "vars":
            group.variables |= members
        elif part == "children":
            group.children += certain(members)
        else:
            patterns = [members] if isinstance(members, str) else members
            for pattern in certain(patterns):
                inventory.add(pattern, name, {}, step.place)
            yield from group.hosts


def _inventory(
    steps: dict[Machine, Provisioner], names: Collection[str], project: Project
) -> _Generated:
    """Return the inventory that `inventory_path` names, or else the one that Vagrant writes."""
    step = next(iter(steps.values()))
    (given,) = {certain(own.options.get("inventory_path")) for own in steps.values()}
    if given:
        path = project.find(
            _local(Path(step.ruby.source.file).parent, given.removeprefix("/vagrant/"))
        )
        if path is None:
            raise KeyError(given)
        static = read(path, project)
        project.workspace.used.add(str(path))
        return _Generated(path, static.hosts, static.groups)
    inventory = _Generated(Path(step.place.file))
    for name in names:
        inventory.add(name, "all", {}, step.place)
    for own in steps.values():
        if not {*_groups(own.options.get("groups", {}), own, inventory)} <= {*names}:
            raise UnknownValueError(own.place, "a group has a host that is not a machine")
        for name, variables in own.options.get("host_vars", {}).items():
            inventory.hosts[name] |= variables
    return inventory


def _machine_of(host: str, inventory: Inventory, everyone: Sequence[Machine]) -> Machine:
    """Return the machine with a host's name or address. Raises ValueError unless there is one."""
    addresses = map(inventory.hosts[host].get, ("ansible_host", "ansible_ssh_host"))
    names = {str(name).lower() for name in (host, *addresses) if name}
    named = [machine for machine in everyone if machine.workload.name == host]
    (machine,) = named or (machine for machine in everyone if names & machine.workload.aliases)
    return machine


def _play(
    steps: dict[Machine, Provisioner], everyone: Sequence[Machine], path: Path, workspace: Workspace
) -> None:
    first, step = next(iter(steps.items()))
    by_name = {machine.workload.name: machine for machine in everyone}
    try:
        if not workspace.find(path, step.place):
            raise KeyError(path)
        project = Project(workspace, workspace.read(path).place(), Budget())
        inventory = _inventory(steps, by_name, project)
        by_name = {name: _machine_of(name, inventory, everyone) for name in inventory.hosts}
        if len({*by_name.values()}) < len(by_name):
            raise KeyError(inventory.path)
        inventory.limit = list(by_name)
        limits = (certain(s.options.get("limit")) or m.workload.name for m, s in steps.items())
        inventory.limit = inventory.select(",".join(limits))
        run = Run(project, inventory, first.programs)
        for name, machine in by_name.items():
            extra = dict(steps.get(machine, step).options.get("extra_vars", {}))
            run.hosts[name] = Host(
                name, inventory.variables(name, project), machine.state, facts=extra
            )
        run.playbook(path)
    except (InputError, *FAILURES):
        for machine in steps:
            machine.skip(step.place, "this playbook cannot be evaluated from the files", str(path))
        return
    for name, machine in by_name.items():
        machine.state = run.hosts[name].state
        workload = machine.workload
        machine.workload = workload.assuming(*project.notes)
        machine.problems |= run.problems
        machine.versions |= run.hosts[name].versions
    workspace.used.update(project.read(file).file for file in project.parsed)
