"""Container Linux and Butane configs: the section `etcd`, and drop-ins of etcd-member.service."""

import re

from attrs import evolve

from splitbrain.configuration import foreign
from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.pods import version_of
from splitbrain.configuration.settings import Document, Guess, Setting, Workload
from splitbrain.configuration.shell.mounts import below
from splitbrain.configuration.sources import Source
from splitbrain.systems.etcd.settings import ENVIRONMENT_FILE, FLAG, from_variables

#: The placeholders that the transpiler replaces on each machine.
_DYNAMIC = re.compile(r"\{(HOSTNAME|(?:PRIVATE|PUBLIC)_IPV[46])\}")
_UNIT = "etcd-member.service"
_VARIABLE = re.compile(r"""Environment=("?)(?!ETCD_OPTS|ETCD_CONFIG_FILE)(\w+)=([^\s"'%\\]*)\1""")
_INERT = re.compile(
    r"(?:[#;\[]|(?:After|Before|Requires|Wants|Restart\w*|Timeout\w+|Limit\w+)=).*|"
)


def member(source: Source) -> Node | None:
    """Return the member of a config, unless it is a template or configures etcd in several ways."""
    text = re.sub(r"(?m)^#.*", "", source.text)
    if foreign.template(text) or "${" in text:
        return None
    if re.search(r"(?m)^etcd:", text):
        plain = _DYNAMIC.search(text) and not re.search(r"etcd-member|ETCD_", text)
        return _section(load(source)[0].get("etcd")) if plain else None
    if re.search(r"(?m)^systemd:", text) and _UNIT in text:
        roots = load(source)
        return _drop_ins(roots[0]) if len(roots) == 1 else None
    return None


def _section(section: Tree) -> Node:
    """The keys become flags."""
    settings = {}
    for key, tree in section.entries.items():
        setting = tree.setting(key.replace("_", "-"))
        value = _DYNAMIC.sub(r"${\1}", tree.text)
        missing = tuple(_DYNAMIC.findall(tree.text))
        settings[setting.name] = evolve(setting, value=value, missing=missing, form=FLAG)
    workload = Workload(section.place, version=version_of(section.get("version")))
    return Node(workload, Document(section.place.file, settings, FLAG))


def _drop_ins(root: Tree) -> Node | None:
    """Read drop-ins that only set variables, if nothing else in the config may change the unit."""
    units = [u for u in root.get("systemd", "units").elements if u.get("name").text == _UNIT]
    others = str(root.get("storage").unlocated())
    if (
        len(units) != 1
        or units[0].get("contents")
        or root.get("ignition")
        or "etcd-member" in others
    ):
        return None
    variables = {}
    for drop_in in sorted(units[0].get("dropins").elements, key=lambda x: x.get("name").text):
        if not drop_in.get("contents"):
            return None
        source = drop_in.get("contents").source("")
        for number, line in enumerate(map(str.strip, source.text.split("\n")), 1):
            if match := _VARIABLE.fullmatch(line):
                variables[match[2]] = Setting(match[2], match[3], source.place(number))
            elif not _INERT.fullmatch(line):
                return None
    tag = variables.pop("ETCD_IMAGE_TAG", None)
    place = units[0].place
    variables.pop("ETCD_SSL_DIR", None)
    settings = from_variables(variables.values())
    workload = Workload(place, version=version_of(Tree(tag.place, tag.text)) if tag else None)
    if _may_interfere(root, settings.get("data-dir")):
        guess = Guess(
            "no other unit or file of this config changes etcd or its data", "files/unread-units"
        )
        workload = evolve(workload, notes=(guess,))
    listed = "initial-cluster" in settings
    return Node(workload, Document(place.file, settings, ENVIRONMENT_FILE)) if listed else None


def _may_interfere(root: Tree, directory: Setting | None) -> bool:
    """Whether the rest of a config copies unseen files, or names the data directory or a member."""
    units = (u for u in root.get("systemd", "units").elements if u.get("name").text != _UNIT)
    text = str([tree.unlocated() for tree in (root.get("storage"), *units)])
    path = directory.text.rstrip("/") if directory else "/var/lib/etcd"
    mounts = re.findall(r"Where=(/[\w./-]+)", text)
    mounts += (disk.get("path").text for disk in root.get("storage", "filesystems").elements)
    mounted = any(below(path, mount) is not None for mount in mounts if mount.strip("/"))
    named = path in text or re.search(r"(?i)initial.cluster|force.new.cluster", text)
    return bool(mounted or named or root.get("storage", "trees"))
