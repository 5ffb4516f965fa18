"""Files that no command names, and `consul join`."""

import re
from collections.abc import Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.sources import Source
from splitbrain.systems.consul.files import plain_nodes, recognise
from splitbrain.systems.consul.output import PEERS

JOIN = "consul join"
_LAUNCHERS = (".tf", ".conf", ".ini", ".j2", ".erb", ".tpl", ".tmpl", ".yml", ".yaml")
_COMMAND = re.compile(r"""(?m)^[^#\n]*(?:["' ]--?bootstrap-expect|consul agent -server)\b""")
_VALUES = re.compile(r"(?m)^connectInject:|\bbootstrapExpect:|^global:\s+name:\s+consul\b")


def special(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Read a configuration file together with its directory."""
    if recognise(source):
        return plain_nodes(source, files)
    _reject_embedded_server(source)
    if source.basename.endswith((".yml", ".yaml")) and _VALUES.search(source.text):
        load(source)  # Malformed Helm values must not be skipped as unrelated.
    return None


def join_command(process: Process) -> list[Node]:
    """Return a fragment for a `consul join` within a datacenter."""
    words = [word.text for word in process.argv[1:]]
    if words[:1] != ["join"] or {"-wan", "--wan"} & {*words}:
        return []
    place = process.argv[0].place
    targets = {w: Setting(w, w, place) for w in words[1:] if not w.startswith("-")}
    return [Node(process.workload, Document(place.file, targets), JOIN)]


def _reject_embedded_server(source: Source) -> None:
    """Report a server's command in a format that is not read, such as Terraform or supervisord."""
    if source.basename.endswith(_LAUNCHERS) and (command := _COMMAND.search(source.text)):
        place = source.place(source.text.count("\n", 0, command.start()) + 1)
        message = "this starts a Consul server, in a format that splitbrain does not read"
        raise UnknownValueError(place, message, f"Check the output of consul operator {PEERS}.")
