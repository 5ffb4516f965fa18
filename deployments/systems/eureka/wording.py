"""The sentences of a Eureka check: its open values, its assumptions, and why it has no verdict."""

from collections.abc import Iterator

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.settings import Guess
from splitbrain.systems.eureka import settings as names
from splitbrain.systems.eureka.facts import EurekaFacts

ANY_MACHINE_NAME = Choice(
    "peers_found",
    {True: "true (the machine has another name)", False: "false (the machine has the listed name)"},
    f"{names.HOST} is not set, and several servers are listed on one host",
    f"{names.HOST}, or --set peers_found=...",
)
SINGLE_SERVER = "one server alone: no replica and no failover"


def assumptions(facts: EurekaFacts, *, relies_on_preservation: bool) -> Iterator[str]:
    """What the table takes for granted."""
    for address in facts.topology.guessed:
        yield f"{address} is the address of a server in the files"
    if others := facts.absent_peers:
        yield f"the servers that are not in the files ({', '.join(map(str, others))}) list all others"
        if facts.has_overridden_address:
            text = f"{others[0]} is configured elsewhere, and not by the overridden settings"
            yield Guess(text, "members/overridden")
    if relies_on_preservation:
        yield "a partition cuts off enough instances to start self-preservation"


def client_file(node: Node) -> InputError:
    fix = "Give the servers' files, or --set nodes=N if it is a server's."
    return InputError(node.place, "this looks like the file of a Eureka client", fix)
