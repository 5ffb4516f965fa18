"""Ruby's global functions and standard library, as far as a Vagrantfile uses them."""

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from attrs import define, field

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.platforms.expressions import FAILURES, certain, plain
from splitbrain.configuration.platforms.machine import is_inert
from splitbrain.configuration.platforms.vagrant.methods import formatted, printed
from splitbrain.configuration.shell.text import placeholder
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_NO_EFFECT = re.compile(r"puts|print|p|warn|raise|fail|abort|exit|sleep|rand|\w+\?|[A-Z][\w:]*")
_LIBRARIES = re.compile(
    r"yaml|json|fileutils|ipaddr|pathname|socket|rbconfig|securerandom|base64|erb|etc|set|time|date"
    r"|open-uri|uri|net/http|tempfile|ostruct|digest\S*|log4r|pp|rubygems|vagrant[\w/-]*"
)
#: Classes whose `new` changes nothing.
_VALUES = (
    *("IPAddr", "Pathname", "Time", "Gem::Version"),
    *("Vagrant::UI::Colored", "Vagrant::Plugin::Manager"),
)


@define
class Library:
    """The global functions and classes that a Vagrantfile can call."""

    #: The Vagrantfile.
    source: Source
    workspace: Workspace
    #: The assumptions made.
    notes: dict[str, None]
    #: `ENV`.
    environment: dict[str, Any] = field(factory=dict)

    def function(self, name: str, arguments: Sequence[Any], place: Place) -> Any:
        """Call a function, or read a name that was not assigned. Raises UnknownValueError."""
        if name in ("format", "sprintf"):
            with suppress(*FAILURES):
                return formatted(*arguments)
            return placeholder(name)
        if name == "Integer" and re.fullmatch(r"0|[1-9]\d*", printed(arguments[0])):
            return int(*arguments)
        if name == "ENV":
            self.notes["no environment variable overrides a default of the Vagrantfile"] = None
            return self.environment
        if name == "__FILE__":
            return ospath.relpath(place.file, Path(self.source.file).parent)
        if name == "__dir__":
            return ospath.relpath(Path(place.file).parent, Path(self.source.file).parent)
        if name[0] in "$@":
            return placeholder(name[1:]) if re.match(r"\$(?:std|[\W\d])", name) else None
        if name == "exec" and printed(arguments[0]).startswith("vagrant "):
            return placeholder(name)  # It starts again, after installing a plug-in.
        command = " ".join(map(printed, arguments)) if name in ("system", "exec") else None
        if not (is_inert(command, self.workspace) if command else _NO_EFFECT.fullmatch(name)):
            raise UnknownValueError(place, f"{name} is not evaluated")
        return placeholder(name)

    def locate(self, method: str, name: str, place: Place) -> Path | None:
        """Return the file that `load` or `require` reads; None for a harmless library."""
        if method == "require" and _LIBRARIES.fullmatch(name):
            return None
        folder = Path(place.file if method == "require_relative" else self.source.file).parent
        for path in (self.workspace.find(folder / (name + end), place) for end in ("", ".rb")):
            if path and path.is_file():
                return path
        raise UnknownValueError(place, "the file that this loads is not among the checked files")

    def call(self, module: str, name: str, arguments: Sequence[Any], place: Place) -> Any:
        """Call a method of `File`, `YAML` or `JSON`. Raises one of `FAILURES` for any other."""
        first, *rest = certain(arguments)
        if module in map(placeholder, ("YAML", "JSON")):
            if rest or name not in ("load", "safe_load", "load_file", "parse"):
                raise KeyError(name)
            text = (
                self.call(placeholder("File"), "read", [first], place) if "file" in name else first
            )
            if re.search(r"(?m)(?:^|\s):\w", text):  # A symbol.
                raise ValueError(text)
            return plain(load(Source(place.file, text, place.line))[0])
        if module not in map(placeholder, ("File", "IO")):
            raise KeyError(name)
        if name in ("dirname", "join", "expand_path"):
            parts = {"dirname": [first, ".."], "join": arguments}.get(name, [*rest, first])
            return ospath.normpath(ospath.join(*parts))
        if first.startswith(("/", "~")):
            raise KeyError(first)
        path = self.workspace.find(Path(self.source.file).parent / first, place)
        if name in ("exist?", "exists?", "file?"):
            if not path:
                self.notes[f"the Vagrantfile finds no {first}"] = None
            return bool(path)
        if name != "read" or path is None:
            raise KeyError(name)
        return self.workspace.read(path).text


def created(kind: Any, arguments: Sequence[Any], place: Place) -> Any:
    """Return the result of `new` without a block; None if it may have an effect."""
    if kind in map(placeholder, ("Array", "Hash")) and not arguments:
        return [] if kind == placeholder("Array") else {}
    return placeholder(f"line_{place.line}") if kind in map(placeholder, _VALUES) else None
