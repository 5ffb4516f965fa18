"""Applies user data to a machine, as cloud-init does."""

import re
from collections.abc import Sequence

from attrs import define, field

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.expressions import spliced
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.shell.text import (
    Argument,
    Text,
    origin,
    placeholder,
    split_lines,
    to_source,
)

#: The keys that are applied, and those that cannot affect a server.
_KEYS = re.compile(
    r"bootcmd|write[_-]files|runcmd|coreos"
    r"|packages|package_\w+|repo_\w+|apt\w*|yum_repos|zypper|users?|groups|ssh\w*|password|chpasswd"
    r"|disable_root|\w*hostname|fqdn|manage_\w+|resolv_conf|timezone|locale|keyboard|ntp|ca.certs"
    r"|final_message|output|power_state|phone_home|growpart|resize_rootfs|swap|disk_setup|fs_setup"
    r"|mounts|rsyslog|rh_subscription|system_info"
)
_FILE_KEYS = {"path", "content", "append", "defer", "encoding", "owner", "permissions"}
_COREOS_KEYS = {"units", "update", "locksmith", "fleet", "flannel", "oem"}


def boot(machine: Machine, parts: Sequence[tuple[str, str]], place: Place) -> None:
    """Apply scripts and cloud-config files, each with its file name.

    A key of a later cloud-config file replaces that of an earlier one. Scripts run in the order of
    their names, after all files are written.
    """
    config = _Config(machine)
    scripts = []
    for name, text in (inner for part in parts for inner in _unpacked(*part, place)):
        lines = split_lines(text, origin(text, place))
        if re.match(r"\s*#cloud-config(?![\w-])", text):
            config.read(lines, place)
        elif text.strip():
            if not text.lstrip().startswith("#!"):
                machine.distrust(lines[0].place, "this kind of user data is not applied")
            scripts.append((name, lines))
    machine.run(config.commands("bootcmd"))
    config.write()
    for _, lines in sorted([*scripts, ("runcmd", config.commands("runcmd"))], key=lambda x: x[0]):
        machine.run(lines)


def _unpacked(name: str, text: str, place: Place) -> list[tuple[str, str]]:
    """Split a MIME archive. One with a part that is no plain script or cloud-config stays whole."""
    header = re.match(
        r'(?i)(?:MIME.*\n)?Content-Type: multipart/mixed; *boundary="?([^"\s]+)', text
    )
    if not header:
        return [(name, text)]
    parts: list[tuple[str, str]] = []
    places = origin(text, place)
    mark = re.escape(f"--{header[1]}")
    for part in re.finditer(rf"(?m)^{mark}\n((?:.+\n)*)\n((?s:.*?))(?=^{mark}|\Z)", text):
        kind = re.search(r"text/(?:cloud-config|x-shellscript)(?![\w-])", part[1])
        if not kind or re.search("(?i)base64|quoted|merge", part[1]):
            return [(name, text)]
        own = re.search(r'filename="?([^"\s]+)', part[1])
        rest = places[text.count("\n", 0, part.start(2)) :] or places
        parts.append((own[1] if own else f"part-{len(parts) + 1:03}", Argument(part[2], rest)))
    return parts or [(name, text)]


def _is_true(tree: Tree) -> bool:
    return tree.text.lower() in ("true", "yes", "on", "1")


@define
class _Config:
    """missing: the names of the unknown values in its text."""

    machine: Machine
    keys: dict[str, Tree] = field(factory=dict)
    missing: set[str] = field(factory=set)

    def read(self, lines: Text, place: Place) -> None:
        source = to_source(lines, "user-data", place)
        self.missing.update(*source.missing.values())
        try:
            root = next(iter(load(source)), Tree(place))
        except InputError as error:
            self.machine.distrust(error.diagnostic.location, error.diagnostic.message)
            return
        for key, tree in self._entries(root).items():
            self.keys[key.replace("-", "_")] = tree
            reruns = key == "cloud_final_modules" and re.search(
                "scripts.user", str(tree.unlocated())
            )
            if not (_KEYS.fullmatch(key) or reruns):
                self.machine.distrust(tree.place, f"the cloud-config key {key} is not applied")

    def _entries(self, tree: Tree) -> dict[str, Tree]:
        if isinstance(tree.data, dict):
            return tree.data
        if tree.data:
            self.machine.distrust(tree.place, "this is not a mapping")
        return {}

    def _elements(self, key: str, *path: str) -> Sequence[Tree]:
        tree = self.keys[key].get(*path) if key in self.keys else None
        if tree and tree.data and not tree.elements:
            self.machine.distrust(tree.place, "this is not a list")
        return tree.elements if tree else ()

    def _text(self, tree: Tree) -> str:
        if isinstance(tree.data, dict | tuple):
            return placeholder("text")
        value = spliced([Argument(tree.text, tree.source("").places or [tree.place])], tree.place)
        text = re.sub(
            r"\$\{(\w+)\}", lambda m: placeholder(m[1]) if m[1] in self.missing else m[0], value
        )
        return Argument(text, value.places)

    def commands(self, key: str) -> Text:
        lines: Text = ()
        for item in self._elements(key):
            words = ("'" + self._text(x).replace("'", "'\\''") + "'" for x in item.elements)
            script = " ".join(words) or self._text(item)
            lines += split_lines(f"{script}\n", origin(script, item.place))
        return lines

    def write(self) -> None:
        machine = self.machine
        for file in sorted(self._elements("write_files"), key=lambda x: _is_true(x.get("defer"))):
            path = self._text(file.get("path"))
            content = self._text(file.get("content"))
            encoded = file.get("encoding").text not in ("", "text/plain")
            flags = self._text(file.get("append")) + self._text(file.get("defer"))
            if encoded or self._entries(file).keys() - _FILE_KEYS or not flags.isascii():
                content = placeholder("content")
            if _is_true(file.get("append")):
                lines = split_lines(content, origin(content, file.place))
                machine.state.files = machine.state.files.append(path, lines, file.place)
            else:
                machine.write(path, content, file.place)
        if "coreos" in self.keys:
            for key, tree in self._entries(self.keys["coreos"]).items():
                if key not in _COREOS_KEYS:
                    machine.distrust(
                        tree.place, f"the cloud-config key coreos.{key} is not applied"
                    )
        for unit in self._elements("coreos", "units"):
            path = f"/etc/systemd/system/{self._text(unit.get('name'))}"
            extras = {f"{path}.d/{x.get('name').text}": x for x in unit.get("drop-ins").elements}
            for name, file in ({path: unit} | extras).items():
                if file.get("content").text and not _is_true(unit.get("mask")):
                    machine.write(name, self._text(file.get("content")), file.place)
