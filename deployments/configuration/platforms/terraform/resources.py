"""The machines that the resources of a root module create and provision."""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from graphlib import TopologicalSorter
from typing import Any

from attrs import define, field

from splitbrain.configuration.container import MAX_REPLICAS, Programs
from splitbrain.configuration.diagnostics import Cause, Diagnostic, InputError, Place, unknown
from splitbrain.configuration.platforms.cloud_init import boot
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    certain,
    is_unknown,
    to_text,
)
from splitbrain.configuration.platforms.machine import Machine, is_inert, writes_input
from splitbrain.configuration.platforms.terraform.containers import docker_hosts
from splitbrain.configuration.platforms.terraform.evaluation import (
    Instance,
)
from splitbrain.configuration.platforms.terraform.functions import ENCODED, collection
from splitbrain.configuration.platforms.terraform.root import declared
from splitbrain.configuration.platforms.terraform.syntax import Body
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.shell.text import (
    Argument,
    from_source,
    limit,
    origin,
    placeholder,
    render,
    split_lines,
    to_setting,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_USER_DATA = ("user_data", "user_data_base64", "userdata", "custom_data")
_METADATA = ("user-data", "user_data")
#: The names of arguments, blocks and metadata that pass code to a machine.
_CODE = re.compile(
    r"(?i).*(?:user.?data|custom_?data|startup.?script|cloud.?(?:init|config)|ignition"
    r"|container.declaration)(?!_replace_on_change).*|extension|cicustom"
)
_MACHINES = re.compile(
    r".*(?:instance|machine|server|droplet|domain|device|_vm|vm_qemu)(?:_v\d|_request)?"
)
#: Resources that run code on machines that others create.
_AGENTS = re.compile(
    r".*(?:(?:machine|scale_set)_extension|ssm_association|run_command|os_config_\w+)"
    r"|ansible_playbook|ssh_\w+|remote_file"
)
_PLAYBOOK = re.compile(r"(?:\w+=\S* +)*ansible-playbook (?:\\\n|[^\n;&|`()>])*")
#: Options that give a playbook variables or a list of hosts.
_OWN_INPUT = re.compile(r" -e|--extra| (?:-i|--inventory\S*?)[ =]*\S*,")
_COMMAND = "this command may change the machines"
#: Programs that reach a machine or edit a file.
_REMOTE = re.compile(
    r"\b(?:ssh|scp|rsync|ssm|ansible\S*|salt\S*|knife|bolt|docker|make|sed|tee|cp|mv)\b(?!-)"
)
#: Code that is not shown.
_CALL = re.compile(r"(?m)\b\w*sh\b(?!-)|(?:^|[;&|])\s*(?:[\w.~-]*/|[^\s\0-\x7f])|\.(?:py|rb|ps1)\b")
_SCRIPT = re.compile(r"(?:\b(?:ba)?sh +)?([\w./-]+\.sh)\b")
LOCAL_FILES = ("local_file", "local_sensitive_file")
_ABSTRACT = ("null_resource", "terraform_data")
#: Resources that stand for any number of machines, and the arguments that give the number.
_GROUPS = re.compile(r"module|.*(?:launch_configuration|_template|scale_set|cloudinit_disk)")
_SIZES = ("desired_capacity", "target_size", "instances", "cluster_size", "min_size")


def machines(
    source: Source, variant: Path | None, workspace: Workspace, programs: Programs
) -> list[Machine]:
    """Return the machines after `terraform apply`. Raises InputError and LimitError."""
    resources = declared(source, variant, workspace)
    site = _Site(resources, f"{source.file} {variant}", programs)
    for instance in resources:
        _boot(instance, site)
    suspects = _run_provisioners(site, workspace)
    found = [machine for group in site.machines.values() for machine in group]
    found += docker_hosts(resources, site.scope, programs)
    for instance in resources:
        if _changes_machines(instance, workspace):
            site.unapplied[instance.block.place] = "this resource may change the machines"
    for machine in found:
        machine.suspects += suspects.values()
        for place, message in site.unapplied.items():
            machine.distrust(place, message)
    created = (m for key, group in site.machines.items() if _is_machine(key) for m in group)
    for machine in created:
        for place in site.strays:
            machine.distrust(place, "it is not known to which machine this provisioner connects")
    return found


def _run_provisioners(site: _Site, workspace: Workspace) -> dict[Place, Diagnostic]:
    """Apply the provisioners. Return the local commands that are guessed to change no machine."""
    suspects: dict[Place, Diagnostic] = {}
    for instance in _ordered(site.resources):
        for step in instance.block.named("provisioner"):
            if re.search(r'(?m)^\s*when\s*=\s*"?destroy', step.text):
                continue
            if step.labels[1:] != ("local-exec",):
                for machine in site.target(instance, step):
                    _provision(machine, instance, step, site)
            elif not is_inert(command := to_text(instance.argument("command", step)), workspace):
                rest = _PLAYBOOK.sub("", command)
                only_playbooks = is_inert(rest, workspace) and not _OWN_INPUT.search(command)
                folder = instance.module.configuration.folder
                if only_playbooks:
                    site.unapplied[step.place] = Cause.UNREAD_PLAYBOOK
                elif _may_reach(command, folder, step.place, workspace):
                    site.unapplied[step.place] = _COMMAND
                else:
                    suspects[step.place] = unknown(step.place, _COMMAND)
    return suspects


def _may_reach(command: str, folder: Path, place: Place, workspace: Workspace) -> bool:
    """Whether a local command, or a shell script that it runs, may change a machine or its input."""
    texts = [_SCRIPT.sub("", command)]
    try:
        for name in _SCRIPT.findall(command):
            texts.append(read_file(workspace.find(folder / name, place) or Path()).text)
    except InputError:
        return True
    code = re.sub(r"(?m)^\s*#.*", "", "\n".join(texts))
    return bool(_REMOTE.search(code) or _CALL.search(code)) or writes_input(code, workspace)


def _is_machine(key: Instance | str) -> bool:
    return isinstance(key, Instance) and bool(
        _MACHINES.fullmatch(key.kind) or _GROUPS.fullmatch(key.kind)
    )


def _changes_machines(instance: Instance, workspace: Workspace) -> bool:
    if instance.kind in LOCAL_FILES:
        path = instance.module.configuration.folder / to_text(instance.argument("filename"))
        same = os.path.basename if is_unknown(str(path)) else ospath.abspath
        return same(path) in map(same, workspace.used)
    if "project_metadata" in instance.kind:
        return bool(_CODE.search(instance.block.text))
    return bool(_AGENTS.fullmatch(instance.kind))


def _refers(instance: Instance, other: Instance) -> bool:
    name = re.escape(".".join(other.block.labels[-2:]))
    return instance.module is other.module and bool(
        re.search(rf"\b{name}(?![\w-])", instance.block.text)
    )


def _ordered(resources: Sequence[Instance]) -> Iterator[Instance]:
    """Order the resources that have provisioners: machines first, and each after those it names."""
    own = [instance for instance in resources if instance.block.named("provisioner")]
    yield from (instance for instance in own if instance.kind not in _ABSTRACT)
    rest = [instance for instance in own if instance.kind in _ABSTRACT]
    order = TopologicalSorter[Instance](dict.fromkeys(rest, ()))
    for instance in rest:
        order.add(
            instance, *(x for x in rest if x.block is not instance.block and _refers(instance, x))
        )
    yield from order.static_order()


def _code(block: Body, path: str = "") -> Iterator[tuple[str, Place]]:
    """Yield the dotted names of the arguments and blocks that pass code to a machine."""
    yield from ((path + k, v.place) for k, v in block.attributes.items() if _CODE.fullmatch(k))
    for inner in block.blocks:
        # Proxmox has a block for the drive that holds cloud-init's data.
        if _CODE.fullmatch(inner.labels[-1]) and not path.startswith("disks."):
            yield path + inner.labels[-1], inner.place
        yield from _code(inner, f"{path}{inner.labels[0]}.")


def _boot_code(instance: Instance) -> tuple[dict[str, Any], list[tuple[str, Place]]]:
    """Return user data and start-up scripts by name, and the other arguments that pass code."""
    block = instance.block
    metadata = instance.argument("metadata", *block.named("preserved_state")[:1])
    given = {name: instance.argument(name) for name in (*_USER_DATA, "metadata_startup_script")}
    if isinstance(metadata, dict):
        given |= {f"metadata.{name}": metadata.get(name) for name in (*_METADATA, "startup-script")}
    for inner in block.named("os_profile"):
        given["os_profile.custom_data"] = instance.argument("custom_data", inner)
    others = [*_code(block)]
    if isinstance(metadata, dict):
        others += ((f"metadata.{name}", block.place) for name in metadata if _CODE.fullmatch(name))
    elif metadata and instance.kind.startswith("google_"):
        others.append(("metadata", block.place))
    return given, [(name, place) for name, place in others if name not in given]


def _boot(instance: Instance, site: _Site) -> None:
    """Apply user data and start-up scripts."""
    block = instance.block
    given, unapplied = _boot_code(instance)
    if not (any(given.values()) or (block.named("provisioner") and _is_machine(instance))):
        return
    for machine in site.of(instance):
        for name, place in unapplied:
            machine.distrust(place, f"{name} is not applied")
        # A start-up script runs after cloud-init, and needs no `#!`.
        for name, value in sorted(given.items(), key=lambda item: "startup" in item[0]):
            parts = value.items() if isinstance(value, dict) else [("", value)]
            texts = [(key, _decoded(to_text(text), block.place)) for key, text in parts]
            if "startup" in name:
                machine.run(split_lines(texts[0][1], texts[0][1].places))
            elif value:
                boot(machine, texts, block.place)


def _decoded(text: str, place: Place) -> Argument:
    return Argument(text.removeprefix(ENCODED), origin(text, place))


@define
class _Site:
    """The machines of a root module."""

    resources: Sequence[Instance]
    scope: str
    programs: Programs
    #: By the instance that creates them, or by their address.
    machines: dict[Instance | str, list[Machine]] = field(factory=dict)
    #: Constructs that may change any machine.
    unapplied: dict[Place, str] = field(factory=dict)
    #: The provisioners whose machine is not identified.
    strays: dict[Place, None] = field(factory=dict)

    def of(self, instance: Instance, address: str = "") -> list[Machine]:
        if (key := address or instance) not in self.machines:
            size = self._size(instance) if _GROUPS.fullmatch(instance.kind) else 1
            counted = instance.counted and size is not None and not is_unknown(address)
            names = (
                [f"{instance.name}[{n}]" for n in range(size or 0)]
                if size != 1
                else [instance.name]
            )
            names = names if counted else [instance.name]
            self.machines[key] = [self._create(instance, name, address, counted) for name in names]
            limit(len(self.machines), 10 * MAX_REPLICAS)
        return self.machines[key]

    def _size(self, template: Instance) -> int | None:
        """Return the initial size of the only group that uses a template."""
        groups = [
            group
            for group in self.resources
            if group.module is template.module and group.block.attributes.keys() & {*_SIZES}
            if group is template or _refers(group, template)
        ]
        with suppress(*FAILURES):
            (group,) = groups
            size = int(next(s for s in (*map(group.argument, _SIZES), "") if s is not None))
            limit(size, MAX_REPLICAS)
            return size if group.counted else None
        return None

    def _create(self, instance: Instance, name: str, address: str, counted: bool) -> Machine:
        place = instance.block.place
        given = (address, *map(instance.argument, ("name", "hostname", "private_ip")))
        workload = Workload(
            place,
            Platform.TERRAFORM,
            render(name),
            replicas=Setting("count", "1", place)
            if counted
            else to_setting("count", placeholder("the number of machines"), place),
            scope=self.scope,
            aliases=frozenset(
                n.lower() for n in given if n and isinstance(n, str) and not is_unknown(n)
            ),
            notes=("Terraform's variables have the values in its files",),
        )
        return Machine.create(workload, self.programs, instance.module.configuration.workspace)

    def local_file(self, path: str) -> str | None:
        """Return what a `local_file` writes at a path. Raises one of `FAILURES` if that is unknown."""
        contents = [
            file.argument("content")
            for file in self.resources
            if file.kind in LOCAL_FILES
            and ospath.normpath(to_text(file.argument("filename"))) == ospath.normpath(path)
        ]
        if contents and (contents[1:] or contents[0] is None or is_unknown(path)):
            raise KeyError(path)
        return to_text(contents[0]) if contents else None

    def target(self, instance: Instance, step: Body) -> list[Machine]:
        """Return the machine to which a provisioner connects."""
        connections = (*step.named("connection"), *instance.block.named("connection"))
        address = to_text(instance.argument("host", connections[0])) if connections else ""
        owner = instance.module.configuration.owners.get(address)
        if owner and owner.kind != "module" and _is_machine(owner):
            return self.of(owner)
        if _is_machine(instance):
            return self.of(instance)
        known = [
            m for group in self.machines.values() for m in group if address in m.workload.aliases
        ]
        if not known:
            self.strays[step.place] = None
        if owner and owner.kind != "module":
            return self.of(owner)
        return known or self.of(instance, address if instance.kind in _ABSTRACT else "")


def _provision(machine: Machine, instance: Instance, step: Body, site: _Site) -> None:
    given: dict[str, Any] = {name: instance.argument(name, step) for name in step.attributes}
    configuration = instance.module.configuration
    place = step.place
    try:
        if step.labels[1] not in ("file", "remote-exec"):
            raise KeyError(step.labels[1])
        if "content" in given:
            machine.write(given["destination"], given["content"], place)
        elif "source" in given and (content := site.local_file(given["source"])) is not None:
            machine.write(given["destination"], content, place)
        elif "source" in given:
            source = given["source"]
            _upload(machine, configuration.folder, source, given["destination"], site, place)
        elif "inline" in given:
            lines = (split_lines(f"{x}\n", origin(x, place)) for x in collection(given["inline"]))
            machine.run(tuple(line for text in lines for line in text))
        else:
            for name in certain(given.get("scripts") or [given["script"]]):
                if (content := site.local_file(name)) is not None:
                    machine.run(split_lines(content, origin(content, place)))
                else:
                    _script(machine, configuration.folder / name, configuration.workspace, place)
    except (InputError, *FAILURES):
        machine.skip(place, "this provisioner is not applied", str(given))


def _upload(
    machine: Machine, folder: Path, source: str, target: str, site: _Site, place: Place
) -> None:
    """Copy `source` from a folder to a machine, with the files that Terraform writes below it."""
    path = folder / source
    if not source.endswith("/") and os.path.isdir(path):
        target = f"{target}/{path.name}"
    machine.upload(path, target, place)
    for file in site.resources:
        if file.kind not in LOCAL_FILES:
            continue
        name = to_text(file.argument("filename"))
        rest = ospath.relpath(name or ".", source)
        if rest.partition("/")[0] not in (".", ".."):
            machine.write(f"{target}/{rest}", site.local_file(name) or "", place)


def _script(machine: Machine, path: Path, workspace: Workspace, place: Place) -> None:
    if not (found := workspace.find(path, place)):
        raise KeyError(path)
    machine.run(from_source(workspace.read(found)))
