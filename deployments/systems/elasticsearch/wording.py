"""The sentences of an Elasticsearch check: its open values, its assumptions, and its refusals."""

from collections.abc import Iterable, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import (
    ContradictionError,
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.settings import Setting
from splitbrain.systems.elasticsearch.facts import ElasticsearchFacts, Zen2Facts, ZenFacts
from splitbrain.systems.elasticsearch.names import INITIAL, MINIMUM
from splitbrain.systems.elasticsearch.voters import VOTER
from splitbrain.traces.characters import printable

SINGLE = "one master-eligible node: no second master, and no failover"
ZEN_ASSUMPTIONS = (
    "every node discovers the others, no timeout fires early, and a ping round is atomic",
    "a write is a cluster state update, such as creating an index template",
)
ZEN2_ASSUMPTIONS = (
    "no timeout fires early, and no voting exclusion is in force",
    "indices have the default settings: one replica, and an fsync for each request",
)
ONE_COPY = "a fault leaves one of the two copies of each shard with the master"
STOCK_FILE = "the script edits the stock file"
NO_LIST_IN_OUTPUT = "the nodes have persistent storage and no bootstrap list"
FORMED_EARLIER = f"the cluster formed before {INITIAL} was removed"
LARGER_SIZES_SPLIT = "with more nodes, each side of a partition can also elect a master"
_NO_VOTE = "this is a node without a vote"
_GIVE_A_VOTER = "Give the file of a master-eligible node."


def any_size(sizes: Iterable[int], why: str, beyond: str = "") -> Choice:
    """The number of voters as an open value. `beyond` says how larger clusters behave."""
    return Choice("nodes", {size: str(size) for size in sizes}, why, "--nodes", VOTER, beyond)


def too_few_seeds(seeds: int, quorum: int) -> str:
    hosts = "seed host is only one" if seeds == 1 else f"{seeds} seed hosts are only some"
    return f"the {hosts} of the nodes: an election needs {quorum}"


def joins_no_other(alone: Setting) -> str:
    """The sentence that replaces the table of a node in single-node or local mode."""
    return f"{alone.name} is {alone.text}, so the node joins no other"


def guessed_lists(zen2: Zen2Facts, setting: Setting, guessed_entries: Sequence[str]) -> str:
    """What the bootstrap lists take for granted about nodes without a name or a file."""
    claims = []
    if guessed_entries:
        claims.append(f"{printable(', '.join(guessed_entries))} can be master")
    if zen2.has_absent_voters:
        claims.append(f"all nodes have the same {setting.name}")
    return ", and ".join(claims)


def minimum_of_a_non_voter(zen: ZenFacts) -> Diagnostic:
    message = f"{_NO_VOTE}; the master-eligible nodes are assumed to have the same {MINIMUM}"
    return Diagnostic("elasticsearch/no-vote", "warning", zen.role_line, message, _GIVE_A_VOTER)


def no_zen_voter(zen: ZenFacts) -> UnknownValueError:
    return UnknownValueError(zen.role_line, _NO_VOTE, _GIVE_A_VOTER)


def no_zen2_voter(facts: ElasticsearchFacts) -> UnknownValueError:
    several = "none of these nodes has the master role, so they cannot elect a master"
    message = several if len(facts.nodes) > 1 else _NO_VOTE
    fix = "Give the files of the master-eligible nodes."
    return UnknownValueError(facts.nodes[0].place, message, fix)


def output_lacks_minimum(zen: ZenFacts) -> UnknownValueError:
    fix = "Also give a node's file, or the output of GET _cluster/settings?include_defaults."
    return UnknownValueError(zen.nodes[0].place, f"this output does not show {MINIMUM}", fix)


def minimums_differ(place: Place, minimums: str) -> ContradictionError:
    message = f"{MINIMUM} differs between nodes ({minimums}), and there is not one file per node"
    return ContradictionError(message, place)


def too_many_voters(place: Place, size: int) -> InputError:
    return InputError(place, f"no cluster has {size:,} master-eligible nodes")


def not_alone(alone: Setting, size: int) -> InputError:
    return InputError(alone.place, f"{joins_no_other(alone)}, but {size} nodes were given")


def too_old_for_zen2(node: Node) -> InputError:
    message = "this node is older than version 7, and cannot be checked as part of a Zen2 cluster"
    return InputError(node.place, message, "Check each version on its own.")
