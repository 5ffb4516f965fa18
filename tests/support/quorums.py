"""Small elections with a quorum, to which a test appends a subclass called Variant."""

from splitbrain.loading.registry import find
from tests.support.elections import write_variant

_HEAD = """
from attrs import evolve, frozen
from splitbrain import (
    Budget, DiskFailed, Environment, Id, Outcome, Protocol, Suspect, at_rest, durable, eventually,
    eventually_always, ids, infinitely_often, invariant, leads_to, poll, reachable, recoverable,
    request, timeout, tolerates, upon,
)

SLACK = 0

# Makes a goal like the built-in ones that need a majority, whose voters a deep check guesses.
def shipped(decorator):
    return lambda goal: evolve(decorator(holds="with-majority")(goal), is_shipped=True)

@frozen
class Node:
    id: Id
    leads: bool = False
    tries: int = 0
    is_broken: bool = False
    up: bool = True
"""
#: The lowest voter that reaches a quorum leads.
PINGS = f"""{_HEAD}
@KIND
def goal(nodes):
    return sum(node.up and node.leads for node in nodes) == 1

@frozen
class Election(Protocol[Node]):
    properties = (goal,)

    def initial(self, id):
        return Node(id)

    def is_quorum(self, count):
        return 2 * count + SLACK > self.nodes

    def votes(self, s):
        return s.id.kind != "client" and not s.is_broken

    @poll(reply=votes, when=votes)
    def ping(self, s, replies):
        voters = [s.id, *(peer for peer in replies if replies[peer])]
        return Outcome(evolve(s, leads=self.is_quorum(len(voters)) and s.id == min(voters)))
"""
#: The body of a subclass that counts its attempts without a quorum, up to a limit.
RETRIES = """\
@poll(reply=Election.votes, when=Election.votes, limit=lambda s: s.tries < 1)
def ping(self, s, replies):
    has_quorum = self.is_quorum(1 + sum(replies.values()))
    return Outcome(evolve(super().ping(s, replies).state, tries=s.tries + (not has_quorum)))
"""
HALF = "def is_quorum(self, count):\n    return 2 * count >= self.nodes\n"
ALL = "def is_quorum(self, count):\n    return count == self.nodes\n"
WITNESS = 'def processes(self):\n    return (*ids("data", 2), Id("witness", 0))\n'
CLIENTS = 'def processes(self):\n    return (*ids("server", 3), *ids("client", 4))\n'


def write_pings(folder, body="pass", above="", kind="at_rest"):
    """Write a subclass whose goal has this decorator, and return its name for the command line."""
    folder.mkdir(exist_ok=True)
    return write_variant(folder, body, above, PINGS.replace("KIND", kind))


def build_pings(*arguments, **named):
    """An instance of such a subclass."""
    return find(write_pings(*arguments, **named)).build({})
