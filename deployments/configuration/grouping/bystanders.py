"""Containers that resemble a server only because they share a set of variables with one."""

import re
from collections import defaultdict
from collections.abc import Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.system import SystemSpec

_Nodes = Sequence[tuple[SystemSpec, Node]]
_SERVER_NAME = r"(?i)broker|controller|node|member|peer|master|replica|\d$"


def without_bystanders(nodes: _Nodes) -> list[tuple[SystemSpec, Node]]:
    """Guess that containers which only load a known server's variables are applications."""
    known = defaultdict(list)
    for system, node in nodes:
        if not node.image or not node.image.complete:
            continue
        for variable in _signs(system, node):
            known[system, variable.place].append(node)

    def is_bystander(system: SystemSpec, node: Node) -> bool:
        process = node.process
        name = node.workload.name
        signs = _signs(system, node)
        if node.image or not (node.unknown and process and process.image and signs):
            return False
        text = " ".join((name, process.image.text, *(word.text for word in process.argv)))
        alike = system.mentioned(text) or re.search(
            f"{_SERVER_NAME}|{system.vocabulary.abbreviations}", name
        )
        return not alike and all(
            (system, sign.place) in known and sign.place.file != node.place.file for sign in signs
        )

    bystanders = {node: system for system, node in nodes if is_bystander(system, node)}
    names: dict[Node, dict[str, None]] = defaultdict(dict)
    for node, system in bystanders.items():
        for server in known[system, _signs(system, node)[0].place]:
            names[server][node.workload.name] = None
    guesses = {
        n: Guess(f"no server runs in {', '.join(others)}", "members/no-server")
        for n, others in names.items()
    }
    rest = ((system, node) for system, node in nodes if node not in bystanders)
    return [(system, n.assuming(guesses[n]) if n in guesses else n) for system, n in rest]


def _signs(system: SystemSpec, node: Node) -> list[Setting]:
    variables = node.process.environment.items() if node.process else ()
    return [variable for name, variable in variables if re.fullmatch(system.variables, name)]
