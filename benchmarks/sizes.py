"""The benchmark cases: protocols in several sizes, with their known state counts.

The counts of Raft and two-phase commit are those on which TLC, SPIN and the reference explorer agree;
the tests compare the last of these. Those of Paxos are equal in its Promela twin, and those of
Elasticsearch, which has no twin, stand in its catalogue.

Orbits (states that differ in names counted once) of Raft come from TLC with `SYMMETRY`. Those of
two-phase commit with n resource managers are counted by hand: a resource manager is in one of 4, 2 or
6 situations while nothing is decided, after a commit, and after an abort, which makes
4^n + 2^n + 6^n states, and C(n+3, 3) + (n+1) + C(n+5, 5) orbits.
"""

from math import comb
from pathlib import Path

from attrs import frozen

MODELS = Path(__file__).resolve().parent / "models"


@frozen
class Size:
    """One protocol in one size, as each tool is told of it."""

    name: str
    title: str
    #: The arguments of `splitbrain check`: the model and its options.
    model: str
    options: tuple[str, ...]
    distinct: int
    transitions: int
    #: None where nobody else has counted them.
    orbits: int | None = None
    #: For SPIN: the file below benchmarks/peers and its definitions, if there is one.
    promela: str = ""
    defines: tuple[str, ...] = ()
    #: For TLC: the module below benchmarks/peers, its constants, its invariant, if there is one.
    module: str = ""
    constants: tuple[str, ...] = ()
    invariant: str = ""
    #: Of progress: for splitbrain, that from every state some run leads to the goal. TLC cannot state
    #: that; the nearest is that every fair run comes to the goal: "" where that is not true.
    recoverable: str = ""
    eventually: str = ""


#: (servers, terms): distinct states, transitions, orbits.
RAFT = {
    (3, 1): (123, 294, None),
    (3, 2): (2_855, 10_137, 505),
    (3, 3): (47_005, 186_633, 7_924),
    (3, 4): (705_171, 2_906_394, 117_781),
    (3, 5): (10_311_203, 43_023_585, None),  # SPIN alone
    (4, 2): (82_093, 387_172, 3_810),
    (4, 3): (5_935_621, 31_118_408, None),  # SPIN alone
    (5, 2): (4_144_275, 25_028_915, 39_352),
}

#: Ballots: distinct states, transitions.
PAXOS = {2: (17_593, 62_797), 3: (743_257, 2_705_877)}

#: Resource managers: transitions.
TWO_PHASE = {3: 761, 7: 1_735_809, 8: 11_657_217}


def raft(servers: int, terms: int) -> Size:
    """Raft's leader election without a log."""
    distinct, transitions, orbits = RAFT[servers, terms]
    names = ", ".join(f"s{number}" for number in range(1, servers + 1))
    property = "--property", "election_safety"
    return Size(
        name=f"raft-{servers}-{terms}",
        title=f"Raft election, {servers} servers, {terms} term{'s' * (terms > 1)}",
        model=f"{MODELS / 'raft_election.py'}:RaftElection",
        options=("--nodes", str(servers), "--set", f"max_term={terms}", *property),
        promela="raft.pml",
        defines=(f"-DN={servers}", f"-DT={terms}"),
        module="RaftElection",
        constants=(
            f"Server = {{{names}}}",
            f"MaxTerm = {terms}",
            "Nobody = nobody",
            "Broken = FALSE",
        ),
        invariant="ElectionSafety",
        # Votes may be split for ever, so nothing is true of every fair run.
        recoverable="a_leader_can_be_elected",
        distinct=distinct,
        transitions=transitions,
        orbits=orbits,
    )


def two_phase(managers: int) -> Size:
    """Two-phase commit."""
    names = ", ".join(f"r{number}" for number in range(1, managers + 1))
    return Size(
        name=f"two-phase-{managers}",
        title=f"two-phase commit, {managers} resource managers",
        model=f"{MODELS / 'two_phase.py'}:TwoPhase",
        options=("--nodes", str(managers), "--property", "consistent"),
        promela="twopc.pml",
        defines=(f"-DN={managers}",),
        module="TwoPC",
        constants=(f"Manager = {{{names}}}", "Broken = FALSE"),
        invariant="Consistent",
        recoverable="everybody_can_decide",
        eventually="EverybodyDecides",
        distinct=4**managers + 2**managers + 6**managers,
        transitions=TWO_PHASE.get(managers, 0),
        orbits=comb(managers + 3, 3) + managers + 1 + comb(managers + 5, 5),
    )


def paxos(ballots: int) -> Size:
    """Paxos with three acceptors and two proposers: the installed model."""
    distinct, transitions = PAXOS[ballots]
    return Size(
        name=f"paxos-{ballots}",
        title=f"Paxos, 3 acceptors, {ballots} ballots",
        model="paxos",
        options=("--set", f"ballots={ballots}", "--property", "agreement"),
        promela="paxos.pml",
        defines=("-DN=3", f"-DB={ballots}"),
        distinct=distinct,
        transitions=transitions,
    )


#: A typical first check of Elasticsearch: three nodes, a correct quorum and the default properties.
ELASTICSEARCH = Size(
    name="elasticsearch",
    title="Elasticsearch, 3 nodes, minimum_master_nodes 2",
    model="elasticsearch",
    options=("--set", "discovery.zen.minimum_master_nodes=2"),
    distinct=63_880,
    transitions=143_434,
)

LARGE = (raft(5, 2), raft(3, 4), raft(3, 5), two_phase(8), paxos(3), ELASTICSEARCH)
BRIEF = (raft(5, 2), two_phase(8), raft(3, 4))
#: Too large without symmetry.
SYMMETRIC_ONLY = two_phase(12)
QUICK = (raft(4, 2), two_phase(7), paxos(2))
