"""Containers that resemble a server only because they share a set of variables with one."""

import re
from collections.abc import Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import SystemSpec

_Nodes = Sequence[tuple[SystemSpec, Node]]
_SERVER_NAME = re.compile(r"(?i)broker|controller|node|member|peer|master|replica|zk|zoo|\d$")


def without_bystanders(nodes: _Nodes) -> list[tuple[SystemSpec, Node]]:
    """Drop the applications that load the ConfigMap or environment file of a known server."""
    known = {
        (system, variable.place)
        for system, node in nodes
        if node.image and node.image.complete
        for variable in _signs(system, node)
    }

    def is_bystander(system: SystemSpec, node: Node) -> bool:
        process, name, signs = node.process, node.workload.name, _signs(system, node)
        if node.image or not (node.unknown and process and process.image and signs):
            return False
        text = " ".join((name, process.image.text, *(word.text for word in process.argv)))
        alike = system.mentioned(text) or _SERVER_NAME.search(name)
        return not alike and all(
            (system, sign.place) in known and sign.place.file != node.place.file for sign in signs
        )

    return [entry for entry in nodes if not is_bystander(*entry)]


def _signs(system: SystemSpec, node: Node) -> list[Setting]:
    variables = node.process.environment.items() if node.process else ()
    return [variable for name, variable in variables if re.fullmatch(system.variables, name)]
