"""Static inventories in INI, YAML and JSON, host patterns, and the precedence of their variables."""

import ast
import re
import shlex
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import partial
from itertools import islice
from typing import Any

from attrs import define, evolve, field

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    Place,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.ansible.project import Project, mapping
from splitbrain.configuration.shell.text import limit
from splitbrain.configuration.sources import Source
from splitbrain.host.ospath import Path

_NAME = re.compile(
    r"(?i).*(?:host|inventor).*|inv|targets|clusters|env\w*|prod\w*|stag\w*|dev\w*|.*\.(?:ini|inv)"
    r"(?:\.sample|\.example|\.dist)?"
)
_EXAMPLES = re.compile(r"examples?|samples?|conf(?:igs?)?")
_SAMPLE = re.compile(
    r"(?:.*(?:[._-](?:sample|example)|\.dist)|(?:sample|example)(?:[._-](?:hosts|inventory))?)"
    r"(?:\.ini|\.ya?ml)?"
)
_EXCLUDED = re.compile(
    r"(?:group|host)_vars|roles|\.(?!hosts$).*|.*\.j2\..*|.*\.(?:j2|tm?pl|tftpl|md|py|sh|tf|bak|orig|retry|png|ORIG)|(?!(?:hosts|inventory)\.json).*\.json"
    r"|(?:ec2|gce|azure_rm|digital_ocean)\.ini"  # These configure inventory scripts.
)
_START = re.compile(r"(?:(?:#.*|---)?\n)*(?:\[[\w:-]+\] *\n|all:\n +(?:hosts|children|vars):)")
#: A placeholder that the user is meant to replace with a host's name or address.
_UNFILLED = re.compile(r"[A-Z_-]+|(?i:[\dx.]*\bx+\b[\dx.]*|[a-z_-]*[_-]ip)|<.*>|[\d.]*\*[\d.*]*")
_BRACKETED = re.compile(r"(?:^|(?<==))<[\w .-]+>")
_MAX_ELSEWHERE = 20
_SECTION = re.compile(r"\[([\w.=-]+)(?::(vars|children))?\]\s*(?:#.*)?")


@define
class HostGroup:
    """The direct members and variables of a group."""

    hosts: list[str] = field(factory=list)
    children: list[str] = field(factory=list)
    variables: dict[str, Any] = field(factory=dict)


@define
class Inventory:
    """Hosts with their own variables, in the order of the file."""

    path: Path
    hosts: dict[str, dict[str, Any]] = field(factory=dict)
    groups: dict[str, HostGroup] = field(factory=lambda: {"all": HostGroup()})
    #: The hosts that were written as `<text>`.
    placeholders: list[str] = field(factory=list)
    #: It is used only because the playbook has no other.
    is_example: bool = False
    #: The Terraform resource that writes it.
    writer: Place | None = None

    def add(self, pattern: str, group: str, variables: dict[str, Any], place: Place) -> None:
        """Add a host, or a range such as `node[01:03]`. Raises InputError."""
        if span := re.fullmatch(r"(.*?)\[(\d{1,4}):(\d{1,4})\](.*)", pattern):
            for number in range(int(span[2]), int(span[3]) + 1):
                name = f"{span[1]}{number:0{len(span[2])}}{span[4]}"
                self.add(name, group, variables, place)
            return
        if not (host := re.fullmatch(r"(?!.*\.\.)([\w.@-]+)(?::\d+)?", pattern)):
            raise UnknownValueError(
                place, "this inventory entry is not a host name or numeric range"
            )
        for key in ("ansible_host", "ansible_ssh_host"):
            if _UNFILLED.fullmatch(str(variables.get(key, ""))):
                variables = {**variables, key: f"address-of-{host[1]}"}
        self.hosts.setdefault(host[1], {}).update(variables)
        self.groups.setdefault(group, HostGroup()).hosts.append(host[1])
        limit(len(self.hosts), MAX_REPLICAS)

    def members(self, name: str) -> list[str]:
        """Return the hosts of a group and of its descendants."""
        names = [name, *(g for g in self.groups if name == "all" and self._depth(g) == 1)]
        for parent in names:
            names += [c for c in self.groups.get(parent, HostGroup()).children if c not in names]
        return list(dict.fromkeys(h for n in names for h in self.groups.get(n, HostGroup()).hosts))

    def select(self, pattern: str) -> list[str]:
        """Return the hosts of a play."""
        chosen: list[str] = []
        terms = re.findall(r"([!&]?)([^\s,:\[]+)(?:\[(-?\d*)(:?)(\d*)\])?", pattern)
        for sign, name, start, colon, stop in sorted(terms, key=lambda term: term[0]):
            hosts = [h for g in self.groups if fnmatchcase(g, name) for h in self.members(g)]
            hosts = hosts or [host for host in self.hosts if fnmatchcase(host, name)]
            hosts = hosts[int(start or 0) : int(stop) + 1 if stop else None]
            hosts = hosts[:1] if start and not colon else hosts
            chosen = (
                [h for h in chosen if (h in hosts) == (sign == "&")] if sign else chosen + hosts
            )
        return list(dict.fromkeys(chosen))

    def _depth(self, name: str) -> int:
        parents = (parent for parent, group in self.groups.items() if name in group.children)
        return 0 if name == "all" else 1 + max(map(self._depth, parents), default=0)

    def variables(self, host: str, project: Project, folder: Path | None = None) -> dict[str, Any]:
        """Merge a host's variables: parent groups, child groups, then its own.

        folder: that of the play's file, if it is not the playbook's.
        """
        own = [name for name in self.groups if name != "all" and host in self.members(name)]
        own.sort(
            key=lambda n: (
                self._depth(n),
                self.groups[n].variables.get("ansible_group_priority", 1),
                n,
            )
        )
        base = self.path if self.path.is_dir() else self.path.parent
        folders = dict.fromkeys((base, folder or Path(project.place.file).parent))
        layers = [self.groups[name].variables for name in ("all", *own)]
        for names in (["all"], own):
            layers += (project.variables(f / "group_vars" / n) for f in folders for n in names)
        layers.append(self.hosts.get(host, {}))
        layers += (project.variables(f / "host_vars" / host) for f in folders)
        layers.append({"group_names": sorted(own), "inventory_dir": str(base.absolute())})
        return project.layered(*layers)


def inventories(project: Project) -> list[Inventory]:
    """Return the inventory of ansible.cfg, and the others that are nearest to the playbook.

    Those in a folder such as `examples`, or named like `hosts.sample`, serve only if there is no other.
    """
    configured = [*filter(None, map(project.find, project.option("inventory")))]
    default = list(_readable(configured, project))
    for folder in project.folders():
        named = (path for path in project.children(folder) if _is_candidate(path, project))
        files = (file for path in named for file in _files(path, project))
        others = (file for file in files if not any(map(file.is_relative_to, configured)))
        if found := list(_readable(others, project)):
            real = default + [i for i in found if not _SAMPLE.fullmatch(i.path.name)]
            return real or [evolve(sample, is_example=True) for sample in found]
    return default or _examples(project)


def _examples(project: Project) -> list[Inventory]:
    """Return the inventories in folders such as `examples`."""
    examples = (
        file
        for folder in project.folders()
        for path in project.children(folder)
        if _EXAMPLES.fullmatch(path.name)
        for file in _files(path, project)
        if _is_candidate(file, project)
    )
    return [evolve(found, is_example=True) for found in _readable(examples, project)]


def elsewhere(project: Project) -> list[Inventory]:
    """Return the inventories of other folders that have a group which the playbook names."""
    text = project.read(Path(project.place.file)).text
    groups = set(re.findall(r"[\w-]+", " ".join(re.findall(r"(?m)^[- ]+hosts:(.*)", text))))
    paths = (
        path
        for path in project.workspace.walked
        if re.fullmatch(r"(?:hosts|inventory)(?:\.ini|\.ya?ml)?", path.name)
        if not {"roles", "tests", "molecule"} & {*path.parts}
    )
    found: list[Inventory] = []
    for path in islice(paths, _MAX_ELSEWHERE):
        with suppress(InputError):
            found += _readable(filter(None, [project.find(path)]), project)
    return [evolve(i, is_example=True) for i in found if any(map(i.members, groups - {"all"}))]


def require_static(project: Project) -> None:
    """Raise InputError if the inventory of ansible.cfg is a plug-in or a program."""
    for path in project.option("inventory"):
        for source in map(project.read, project.walk(path)):
            if re.search(r"\A#!|(?m:^plugin:)", source.text):
                reason = f"the inventory {source.file} lists its hosts at run time"
                message = f"this playbook is not evaluated: {reason}"
                raise unknown(project.place, message, cause=Cause.UNREAD_DEPLOYMENT).error()


def _is_candidate(path: Path, project: Project) -> bool:
    """Whether the name, or else the start of the text, is that of an inventory."""
    if _NAME.fullmatch(path.name):
        return True
    with suppress(InputError):
        if path.is_file() and path.suffix in ("", ".yml", ".yaml", ".txt"):
            return bool(_START.match(project.read(path).text))
    return False


def _readable(paths: Iterable[Path], project: Project) -> Iterator[Inventory]:
    for path in paths:
        try:
            inventory = read(path, project)
        except InputError:
            if "template" in path.name:
                continue  # An inventory is made from it.
            if (
                path.is_file()
                and not project.workspace.text(path)
                and not _NAME.fullmatch(path.name)
            ):
                continue  # A binary file in a folder of such a name.
            # Other files have such names too, as /etc/hosts does.
            if path.is_dir() or re.search(r"(?m)^all:|\bansible_host\b", project.read(path).text):
                raise
        else:
            if inventory.hosts:
                yield inventory


def _files(path: Path, project: Project) -> Iterator[Path]:
    for file in project.walk(path):
        if not any(map(_EXCLUDED.fullmatch, file.relative_to(path.parent).parts)):
            yield file


def read(path: Path, project: Project) -> Inventory:
    """Read an inventory's file or folder. Raises InputError."""
    inventory = Inventory(path)
    for file in _files(path, project):
        extend(inventory, project.read(file), partial(project.tree, file))
    return inventory


def extend(inventory: Inventory, source: Source, parsed: Callable[[], Tree]) -> None:
    """Add the hosts and groups of a text. `parsed` returns it as YAML. Raises InputError."""
    if re.search(r"(?m)^- ", source.text):
        return  # A playbook may have an inventory's name.
    if source.file.endswith(".json") or re.search(r'(?m)^"?[\w-]+"?:\s*$|\A\{"', source.text):
        for name, tree in parsed().entries.items():
            _yaml_group(inventory, name, tree)
    else:
        _ini(inventory, source)


def _yaml_group(inventory: Inventory, name: str, tree: Tree) -> None:
    group = inventory.groups.setdefault(name, HostGroup())
    group.variables |= mapping(tree.get("vars"))
    for host, variables in tree.get("hosts").entries.items():
        # A name that is a template stands for one host, whatever it evaluates to.
        host = re.sub(r"\{\{.*?\}\}", lambda m: "-".join(re.findall(r"\w+", m[0])), host)
        inventory.add(host, name, mapping(variables), variables.place)
    for child, subtree in tree.get("children").entries.items():
        group.children.append(child)
        _yaml_group(inventory, child, subtree)


def _ini(inventory: Inventory, source: Source) -> None:
    name = "all"
    kind = None
    for number, line in enumerate(map(str.strip, source.text.split("\n")), 1):
        if not line or line[0] in "#;":
            continue
        try:
            if section := _SECTION.fullmatch(line):
                name, kind = section.groups()
                inventory.groups.setdefault(name, HostGroup())
            elif kind == "vars":
                inventory.groups[name].variables.update([_assignment(line)])
            elif kind == "children":
                inventory.groups[name].children.append(line.split()[0])
            else:
                host, *words = shlex.split(_BRACKETED.sub(r"'\g<0>'", line), comments=True)
                variables = dict(map(_assignment, words))
                bracketed = host[:1] == "<"
                host = _filled(host, inventory.groups[name].hosts)
                if bracketed:
                    inventory.placeholders.append(host)
                inventory.add(host, name, variables, source.place(number))
        except ValueError:
            raise InputError(source.place(number), "expected NAME=value in the inventory") from None


def _filled(host: str, earlier: list[str]) -> str:
    """Each repetition of a placeholder in a group stands for another host."""
    if not _UNFILLED.fullmatch(host):
        return host
    host = host.strip("<>").replace(" ", "-")
    return f"{host}-{len(earlier) + 1}" if host in earlier else host


def _assignment(text: str) -> tuple[str, Any]:
    name, value = map(str.strip, text.split("=", 1))
    if re.fullmatch(r"""True|False|-?[\d.]+|["'\[{][^\\]*""", value):
        with suppress(ValueError, SyntaxError, TypeError):
            return name, ast.literal_eval(value)
    return name, value
