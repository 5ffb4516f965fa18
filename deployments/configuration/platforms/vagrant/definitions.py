"""The machines that a Vagrantfile defines."""

import posixpath
import re
from collections import ChainMap
from collections.abc import Sequence
from typing import Any

from attrs import define, evolve, field, frozen

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.platforms.expressions import certain, to_text
from splitbrain.configuration.platforms.machine import is_inert
from splitbrain.configuration.platforms.vagrant.ruby import Block, Object, Ruby
from splitbrain.configuration.platforms.vagrant.syntax import parse
from splitbrain.configuration.shell.text import limit, placeholder

#: The settings of `config` and `config.vm` that cannot affect a server.
_IRRELEVANT = re.compile(
    r"box\w*|boot_timeout|communicator|guest|disk|base_(?:mac|address)|post_up_message|allow\w+"
    r"|graceful_halt_timeout|usable_port_range|ignore_box_vagrantfile|ssh|winrm|winssh|vagrant|nfs"
    r"|smb|vbguest|hostmanager|hostsupdater|landrush|dns|cache|proxy|\w+_proxy|disksize|timezone"
    r"|omnibus|berkshelf|puppet_install|registration|notify_forwarder"
)
#: Providers whose settings describe only hardware, and the settings of that kind of any other.
_HYPERVISORS = re.compile(r"virtualbox|vmware\w*|libvirt|kvm|parallels|hyperv|qemu|utm|lxc")
_HARDWARE = re.compile(
    r"\w*(?:key|token|secret|password|region|zone|size|type|flavor|name|ami|image|tags|groups?|_id"
    r"|_ip|_url|_path|location|network\w*|memory|cpus|ssh|ports|email|plan|datacenter|ipv6)"
)
#: The commands whose triggers do not run while the cluster is brought up.
_LATER = ("destroy", "halt", "suspend", "status", "ssh", "package")


@define(eq=False)
class Provisioner(Object):
    """A provisioner in a Vagrantfile."""

    ruby: Ruby
    #: Such as `shell`.
    kind: str
    place: Place
    options: dict[str, Any]
    #: The location of a run-time condition that encloses it.
    condition: Place | None
    calls: list[tuple[str, Sequence[Any], Place]] = field(factory=list)
    #: A later provisioner with the same label overrides it.
    label: str = ""

    def call(self, name: str, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
        """Set or get an option, or record a call such as the Docker provisioner's `run`."""
        if name.endswith("="):
            decided = self.ruby.undecided == self.condition
            self.options[name[:-1]] = arguments[0] if decided else placeholder(name[:-1])
        elif arguments or block:
            decided = self.ruby.undecided == self.condition and not block
            self.calls.append((name if decided else "", arguments, place))
        return self.options.get(name, placeholder(name))


@define(eq=False)
class _Provider(Object):
    """The settings of a provider that may also run commands, such as `aws` or `docker`."""

    owner: Definition

    def call(self, name: str, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
        if not _HARDWARE.fullmatch(name.removesuffix("=")):
            self.owner.unapplied[place] = "this setting of the provider is not applied"
        return Object().call(name, arguments, block, place)


@define(eq=False)
class _Triggers(Object):
    """`config.trigger`. A script that runs on the guest after `up` is its last provisioner."""

    owner: Definition

    def call(self, name: str, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
        ruby = self.owner.ruby
        given = [x for x in arguments if not isinstance(x, dict)]
        options = {k: v for x in arguments if isinstance(x, dict) for k, v in x.items()}
        trigger = Provisioner(ruby, "trigger", place, options, ruby.undecided)
        if block:
            block(trigger)
        commands = []
        for item in given:
            if isinstance(item, list):
                commands += item
            else:
                commands.append(item)
        if commands and all(command in _LATER for command in commands):
            return None
        for key in ("name", "info", "warn", "on_error", "exit_codes"):
            options.pop(key, None)
        local = options.get("run")
        if isinstance(local, dict) and is_inert(to_text(local.get("inline", "?")), ruby.workspace):
            del options["run"]
        if (name, commands, [*options]) == ("after", ["up"], ["run_remote"]):
            script = dict(options.pop("run_remote"))
            self.owner.triggers.append(Provisioner(ruby, "shell", place, script, ruby.undecided))
        if options or trigger.calls:
            self.owner.unapplied[place] = "this trigger is not applied"
        return None


@frozen
class Folder:
    """A synced folder."""

    #: On the host; None if it is disabled.
    path: str | None
    #: Writes reach the host.
    shared: bool = True


@define(eq=False)
class Definition(Object):
    """`config`, or the parameter of a `define` block."""

    ruby: Ruby
    name: str
    place: Place
    hostname: str = ""
    addresses: list[str] = field(factory=list)
    #: By their path on the guest.
    folders: dict[str, Folder] = field(factory=dict)
    triggers: list[Provisioner] = field(factory=list)
    #: Constructs that may affect a server in an unknown way.
    unapplied: dict[Place, str] = field(factory=dict)
    #: The machines that `vagrant up` may not start.
    manual: dict[str, Place] = field(factory=dict)
    provisioners: list[Provisioner] = field(factory=list)
    machines: dict[str, list[tuple[Block, Place]]] = field(factory=dict)

    def call(self, name: str, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
        """Apply a method of `config` or `config.vm`."""
        options = arguments[-1] if arguments and isinstance(arguments[-1], dict) else {}
        if name == "define":
            if self.ruby.undecided:
                raise UnknownValueError(place, "the machines are only known at run time")
            blocks = self.machines.setdefault(to_text(certain(arguments[0])), [])
            if block:
                blocks.append((block, place))
            if options.get("autostart", True) is not True:
                self.manual[arguments[0]] = place
            limit(len(self.machines), MAX_REPLICAS)
        elif name == "provision":
            kind = certain(options.get("type") or arguments[0])
            step = Provisioner(self.ruby, kind, place, dict(options), self.ruby.undecided)
            step.label = certain(arguments[0]) if "type" in options else ""
            self.provisioners.append(step)
            if block:
                block(step)
        elif name == "provider":
            provider = Object() if _HYPERVISORS.fullmatch(arguments[0]) else _Provider(self)
            with self.ruby.possibly(place):
                if block:
                    block(provider, self)
        elif name in ("hostname=", "host_name="):
            self.hostname = (
                placeholder("hostname") if self.ruby.undecided else to_text(arguments[0])
            )
        elif name == "network":
            if "ip" in options:
                self.addresses.append(to_text(options["ip"]))
        elif name == "synced_folder":
            self._sync(arguments[0], certain(arguments[1]), options)
        elif name in ("hostname", "host_name"):
            return self.hostname or placeholder("hostname")
        elif name in ("vm", "trigger"):
            return self if name == "vm" else _Triggers(self)
        elif not _IRRELEVANT.fullmatch(name.removesuffix("=")):
            self.unapplied[place] = f"{name.removesuffix('=')} is not applied"
        return Object()

    def _sync(self, path: str, target: str, options: dict[str, Any]) -> None:
        target = posixpath.normpath(target)
        disabled = options.get("disabled") is True
        old = self.folders.get(target, Folder("." if target == "/vagrant" else None))
        # Without its folder a script fails, so one that may be disabled counts as present.
        if not self.ruby.undecided:
            self.folders[target] = Folder(
                None if disabled else path, options.get("type") != "rsync"
            )
        elif not disabled:
            same = posixpath.normpath(old.path or path) == posixpath.normpath(path)
            self.folders[target] = Folder(path if same else placeholder("folder"))


def _overridden(steps: Sequence[Provisioner]) -> list[Provisioner]:
    """Merge the provisioners that have the same label."""
    kept: list[Provisioner] = []
    for step in steps:
        old = next((old for old in kept if step.label and old.label == step.label), None)
        if old is None:
            kept.append(step)
            continue
        if step.condition:
            raise UnknownValueError(step.place, "this may override an earlier provisioner")
        at = kept.index(old) if step.options.get("preserve_order") else len(kept)
        kept.remove(old)
        kept.insert(at, evolve(step, options=old.options | step.options))
    return kept


def definitions(ruby: Ruby) -> list[Definition]:
    """Evaluate a Vagrantfile. Raises InputError, LimitError and the errors of `FAILURES`."""
    root = ruby.constants["config"] = Definition(ruby, "default", ruby.source.place())
    ruby.value(parse(ruby.source), ChainMap())
    for block in ruby.configurations:
        block(root)
    machines = []
    # As in Vagrant, a machine's blocks run after the whole file, and its provisioners run last.
    for name, blocks in list(root.machines.items()):
        own = Definition(ruby, name, blocks[0][1] if blocks else root.place)
        for block, _ in blocks:
            block(own)
        own.hostname = own.hostname or root.hostname
        own.folders = root.folders | own.folders
        own.provisioners[:0] = root.provisioners
        own.triggers[:0] = root.triggers
        own.unapplied |= root.unapplied
        if name in root.manual:
            own.unapplied[root.manual[name]] = "this machine runs only if it is started by name"
        machines.append(own)
    for machine in machines or [root]:
        machine.provisioners = _overridden(machine.provisioners)
    return machines or [root]
