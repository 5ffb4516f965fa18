"""The sentences of a Consul check: its open values, its assumptions, and why it has no verdict."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.rules.quorum import Member
from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.systems.consul.facts import ConsulFacts
from splitbrain.systems.consul.servers import joins, storage, unmatched_joins
from splitbrain.systems.consul.settings import EXPECT
from splitbrain.traces.wording.scope import amount

ANY_JOINED = Choice(
    "joined",
    {True: "servers joined by consul join", False: "servers never joined"},
    "the files do not show that retry_join connects all servers",
    "--set joined=true",
)
SINGLE_SERVER = "a single server: it has no failover and no replica"
DEFAULT_SETTINGS = "default settings and persistent storage"
RUNS_ENTERPRISE = Guess(
    "read replicas run Consul Enterprise; state the edition with --set enterprise=BOOL",
    "image/enterprise",
)
LISTS_OTHERS = Guess("a join list names only the other servers, so 3 run", "members/lists-others")


def expected_servers_run(size: int) -> str:
    running = "1 server runs" if size == 1 else f"{size} servers run"
    return f"{running}, as {EXPECT} says"


def assumptions(facts: ConsulFacts, size: Value) -> Iterator[str]:
    """What the table takes for granted."""
    yield from _about_members(facts, size.value)
    yield from _about_servers(facts)
    if isinstance(size.origin.text, Guess):
        yield size.origin.text
    if facts.enterprise is None:
        yield RUNS_ENTERPRISE
    if facts.has_unconfirmed_autopilot:
        yield (
            "the files had these autopilot settings at the first bootstrap; later, only"
            " `consul operator autopilot set-config` changes them, and `get-config` shows them"
        )


def _about_members(facts: ConsulFacts, size: int) -> Iterator[str]:
    servers = facts.servers
    if 0 < len(facts.voters) < size:
        yield "the servers that are not in the files have the same settings"
    if facts.has_join_command or unmatched_joins(servers) or not facts.are_voters_deployed:
        yield "the servers join each other"
    if not all(map(joins, servers)) and any(len(joins(node)) > 1 for node in servers):
        yield "a server without retry_join starts first: the others stop at their first success"


def _about_servers(facts: ConsulFacts) -> Iterator[str]:
    voters = facts.voters
    if not any(node.workload.version for node in voters or facts.cluster.nodes):
        yield "Consul 1.20 or later; for an older version, use --set pre_vote=false"
    if any(node.workload.version and node.workload.release < (0, 7) for node in voters):
        yield "servers are not stopped with SIGINT, on which they leave before Consul 0.7"
    if len(facts.servers) > len(voters):
        yield "read replicas are left out of the search, because they do not vote"
    if any(storage(node).kind == "assumed" for node in voters):
        yield "data_dir survives a restart"


def only_read_replicas(place: Place) -> UnknownValueError:
    return UnknownValueError(place, "these are read replicas; the voters are not here")


def too_few_live_voters(live: Sequence[Member], known: int) -> InputError:
    message = f"{len(live)} of the {amount(known, 'servers')} in the files are voters"
    return InputError(live[0].location, f"{message}; the others may be a separate cluster")


def size_out_of_range(place: Place) -> InputError:
    return InputError(place, f"expected 1 to {MAX_REPLICAS} servers")


def unknown_size(place: Place, *, is_bootstrap_known: bool) -> UnknownValueError:
    problem = "the files do not show how many servers there are"
    if not is_bootstrap_known:
        problem += ", or which one bootstraps"
    fix = "Add the output of consul operator raft list-peers, or use check consul --nodes N."
    return UnknownValueError(place, problem, fix)


def guess_prevents_bootstrap(node: Node, guess: str) -> UnknownValueError:
    message = f"the servers cannot bootstrap if {guess}"
    return UnknownValueError(node.place, message, "Add it to the checked folder.")


def absent_command(node: Node) -> UnknownValueError:
    message = "no file sets bootstrap_expect, and the agent's command was not found"
    return UnknownValueError(node.place, message, "Add its unit to the checked folder.")


def unmodelled_leaves(version: Setting) -> UnknownValueError:
    message = f"Consul {version.text} changes membership by rules that are not modelled"
    return UnknownValueError(version.place, message)
