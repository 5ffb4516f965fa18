"""The present state of a running cluster, as its command output shows it.

A reader returns observations in a `Reply`, from which `symptoms.py` derives further facts. A system's
`checks` turn them into the `Health` of each check, which `failures/damage.py` applies to the table.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from attrs import evolve, field, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.observations import (
    INSPECT,
    VOTERS,
    Cause,
    Count,
    Down,
    Fact,
    Notice,
    Observation,
    Outage,
    Version,
)
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.symptoms import with_symptoms
from splitbrain.spec.releases import release_of
from splitbrain.traces.wording.scope import amount

MEMBER_DOWN = "health/member-down"


@frozen(eq=False, kw_only=True)
class Reply(Node):
    """Command output about the state of a cluster. It is in `Cluster.replies`, not among its nodes."""

    facts: tuple[Observation, ...]


def reply(place: Place, facts: Iterable[Observation], settings: Iterable[Setting] = ()) -> Reply:
    """Return a reply. `settings` are values in force that override the files."""
    document = Document(place.file, {setting.name: setting for setting in settings})
    return Reply(Workload(place), document, "reply", facts=tuple(facts))


def observations_of(cluster: Cluster) -> list[Observation]:
    """Return all that the replies about a cluster say."""
    return [fact for node in cluster.replies if isinstance(node, Reply) for fact in node.facts]


def with_reported_version(cluster: Cluster) -> Cluster:
    """Give the nodes without a version the oldest one that a reply shows."""
    versions = [seen for seen in observations_of(cluster) if isinstance(seen, Version)]
    if not versions or cluster.nodes == cluster.replies:
        return cluster
    oldest = min(versions, key=lambda version: release_of(version.text))
    setting = Setting("version", oldest.text, oldest.place)
    nodes = (
        evolve(node, workload=evolve(node.workload, version=node.workload.version or setting))
        for node in cluster.nodes
    )
    return evolve(cluster, nodes=tuple(nodes))


def facts_of(cluster: Cluster) -> list[Fact]:
    """Return the facts of all replies about a cluster, with the symptoms that they show together."""
    return with_symptoms(observations_of(cluster))


@frozen
class Health:
    """The damage that concerns one check."""

    outages: tuple[Outage, ...] = ()
    #: A sentence on each role that lacks members.
    losses: tuple[Diagnostic, ...] = ()
    #: The values for `--set` that give a cluster with the thresholds of the damaged one.
    changes: Mapping[str, Any] = field(factory=dict, hash=False)
    #: Further symptoms, which change no search.
    notices: tuple[Diagnostic, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.outages or self.losses or self.notices)

    def __or__(self, other: Health) -> Health:
        outages = tuple(dict.fromkeys((*self.outages, *other.outages)))
        notices = tuple(dict.fromkeys((*self.notices, *other.notices)))
        losses = (*self.losses, *other.losses)
        changes = {**self.changes, **other.changes}
        return Health(outages, losses, changes, notices)

    @property
    def is_split(self) -> bool:
        """Whether the output shows a split brain."""
        return any(outage.cause is Cause.SPLIT_BRAIN for outage in self.outages)

    @property
    def state(self) -> str:
        """A short description of the current outage; empty without one."""
        return (
            "split brain now"
            if self.is_split
            else ("writes are refused now" if self.outages else "")
        )

    @property
    def doubts(self) -> list[Diagnostic]:
        """The findings after which no search may report "holds"."""
        return [*self.errors, *(notice for notice in self.notices if notice.severity == "error")]

    @property
    def errors(self) -> Iterator[Diagnostic]:
        """One finding for each cause of an outage, a split brain first."""
        causes = dict.fromkeys(outage.cause for outage in self.outages)
        for cause in sorted(causes, key=lambda cause: cause is not Cause.SPLIT_BRAIN):
            same = [outage for outage in self.outages if outage.cause is cause]
            message = f"{Health(tuple(same)).state}: {_listed(outage.problem for outage in same)}"
            fix = same[0].fix or (self.losses[0].fix if self.losses else INSPECT)
            yield Diagnostic(str(cause), "error", same[0].place, message, fix)


def outages(facts: Iterable[Observation]) -> Health:
    """Return the outages and the notices among these facts."""
    found = [*facts]
    notices = tuple(fact.diagnostic for fact in found if isinstance(fact, Notice))
    return Health(tuple(fact for fact in found if isinstance(fact, Outage)), notices=notices)


def census(facts: Sequence[Fact], total: int, role: str = VOTERS) -> tuple[int, Health]:
    """Return how many of a role's members are working, and the damage without any `changes`.

    total: 0 if it is unknown.
    """
    down = {f.name: f for f in reversed(facts) if isinstance(f, Down) and f.role == role}
    counts = [f for f in facts if isinstance(f, Count) and f.role == role]
    lowest = min(counts, key=lambda count: count.number, default=None)
    working = min(total, lowest.number) if lowest else max(0, total - len(down))
    named = sorted(down.values(), key=lambda member: member.name)
    first = named[0] if named else lowest if working < total else None
    if first is None:
        return working, outages(facts)
    count = f"the output shows {working} of {total} {role} working" if total else ""
    states = _listed(f"{member.name} {member.state}" for member in named)
    message = ": ".join(filter(None, (count, states)))
    fixes = dict.fromkeys(member.fix or f"Restore the {role} that are down." for member in named)
    loss = Diagnostic(MEMBER_DOWN, "warning", first.place, message, " ".join(fixes) or INSPECT)
    return working, evolve(outages(facts), losses=(loss,))


def of_majority(facts: Sequence[Fact], voters: int, plain: bool = True) -> Health:
    """Return the health of a cluster that needs a majority of its voters.

    plain: false for weights or groups, with which every working voter is taken to be needed.
    """
    working, health = census(facts, voters)
    needed = voters // 2 + 1
    # A reply that merely omits voters may concern only some of them.
    possible, _ = census([fact for fact in facts if isinstance(fact, Down)], voters)
    if plain and max(working, possible) < needed:
        problem = f"a quorum needs {needed} of the {amount(voters, 'voters')}"
        return health | outages([Outage(health.losses[0].location, Cause.NO_QUORUM, problem)])
    spare = working - needed if plain else 0
    return health | Health(changes={"nodes": like(spare)} if working < voters else {})


def like(spare: int) -> int:
    """Return the size of an intact cluster that tolerates as many failures as a damaged one.

    It is even, because a partition can leave no majority on either side once any voter is down.
    """
    return 2 * (max(spare, 0) + 1)


def _listed(texts: Iterable[str], most: int = 5) -> str:
    distinct = list(dict.fromkeys(texts))
    more = f"; and {len(distinct) - most:,} more" if len(distinct) > most else ""
    return "; ".join(distinct[:most]) + more
