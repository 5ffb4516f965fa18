"""The rules that turn the members and views in command output into findings, for every system."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations

from splitbrain.configuration.diagnostics import Diagnostic, Place, Severity
from splitbrain.configuration.observations import (
    Cause,
    Claim,
    Fact,
    Member,
    Notice,
    Observation,
    Outage,
    Role,
    View,
)
from splitbrain.traces.characters import printable

SEVERAL_LEADERS = "health/several-leaders"
DISAGREEMENT = "health/members-disagree"
TERMS_DIFFER = "health/terms-differ"
BEHIND = "health/replica-behind"
STALLED = "health/stalled"
STOP_WRITES = "Stop the clients, back up each side, and rejoin one, which discards its writes."
_FAILED = (Role.FAILED_LEADER, Role.FAILED)
_MAX_NAMES = 5


def with_symptoms(observations: Sequence[Observation]) -> list[Fact]:
    """Return the facts among the observations, and those that follow from the others."""
    members: dict[str, list[Member]] = defaultdict(list)
    views: dict[str, list[View]] = defaultdict(list)
    claims: dict[tuple[str, str], dict[str, Place]] = defaultdict(dict)
    facts: list[Fact] = []
    for seen in observations:
        if isinstance(seen, Member):
            members[seen.subject].append(seen)
        elif isinstance(seen, View):
            views[seen.subject].append(seen)
        elif isinstance(seen, Claim):
            claims[seen.subject, seen.topic][seen.value] = seen.place
        elif isinstance(seen, Fact):
            facts.append(seen)
    for group in members.values():
        for rule in (_several_leaders, _disputed_leader, _no_leader, _no_replica, _terms, _behind):
            facts += rule(group)
    is_split = any(isinstance(f, Outage) and f.cause is Cause.SPLIT_BRAIN for f in facts)
    if not is_split:
        for (subject, topic), values in claims.items():
            for place in [*values.values()][1:2]:
                problem = f"the replies disagree on {topic}: {_joined(values)}"
                facts.append(contradiction(place, problem, subject))
    return [*facts, *(fact for group in views.values() for fact in _disagreements(group))]


def contradiction(place: Place, problem: str, subject: str = "") -> Notice:
    """Return the finding for replies that cannot all be of one intact cluster."""
    fix = "If the replies are of one moment, the members do not form one cluster."
    return Notice(Diagnostic(DISAGREEMENT, "error", place, printable(problem), fix), subject)


def roles_shown(observations: Iterable[Observation]) -> str:
    """Count the leaders and the other members, as in "1 master and 2 other instances"; or ""."""
    members = [seen for seen in observations if isinstance(seen, Member)]
    if not members:
        return ""
    leaders = len(_having(members, Role.LEADER))
    terms = members[0].terms
    others = len({member.id for member in members}) - leaders
    counts = ((leaders, terms.leader), (others, ("other " if leaders else "") + terms.member))
    phrases = []
    for number, noun in counts:
        if number:
            phrases.append(f"{number} {noun}s" if number > 1 else f"{number} {noun}")
    return " and ".join(phrases)


def _several_leaders(members: Sequence[Member]) -> Iterator[Fact]:
    if len(leaders := _having(members, Role.LEADER)) < 2:
        return
    names = _joined(m.name if m.term is None else f"{m.name} (term {m.term})" for m in leaders)
    second = leaders[1]
    terms = leaders[1].terms
    problem = f"{len(leaders)} {terms.member}s act as the {terms.leader}: {names}"
    pairs = [pair for pair in combinations(leaders[:100], 2) if not _may_be_one(*pair)]
    if not pairs:
        problem = f"{len(leaders)} replies that cannot be told apart show a {terms.leader}: {names}"
        fix = f"If they are of different {terms.member}s, this is a split brain."
        yield _notice(SEVERAL_LEADERS, "error", second, problem, fix)
    elif any(_belong_together(*pair) for pair in pairs):
        yield Outage(second.place, Cause.SPLIT_BRAIN, problem, STOP_WRITES, second.subject)
    else:
        fix = "If they should hold the same data, this is a split brain."
        yield _notice(SEVERAL_LEADERS, "error", second, problem, fix)


def _disputed_leader(members: Sequence[Member]) -> Iterator[Fact]:
    leaders = [leader.id for leader in _having(members, Role.LEADER)]
    doubters = [m for m in members if [m.id] == leaders and m.role is not Role.LEADER]
    if doubters:
        other = doubters[0]
        problem = f"the replies disagree on whether {other.name} is a working {other.terms.leader}"
        yield contradiction(other.place, problem, other.subject)


def _may_be_one(first: Member, second: Member) -> bool:
    return first.mode == second.mode and (first.is_anonymous or second.is_anonymous)


def _belong_together(first: Member, second: Member) -> bool:
    return first.history is None or second.history is None or bool(first.history & second.history)


def _no_leader(members: Sequence[Member]) -> Iterator[Fact]:
    running = [member for member in members if member.role not in _FAILED]
    roles = Counter(member.role for member in running)
    if not running or roles[Role.LEADER] or roles[Role.FOLLOWER]:
        return
    first = running[0]
    if roles[Role.LEADERLESS]:
        problem = f"no {first.terms.member} is the {first.terms.leader}"
        yield Outage(first.place, Cause.NO_LEADER, problem, subject=first.subject)
    else:
        problem = f"the cluster was never initiated on {_joined(m.name for m in running)}"
        fix = "Initiate it once. If it has run before, look for its data first."
        yield Outage(first.place, Cause.NOT_INITIATED, problem, fix, first.subject)


def _no_replica(members: Sequence[Member]) -> Iterator[Fact]:
    replicas = _having(members, Role.FOLLOWER, Role.FAILED)
    able = [m for m in replicas if m.role is Role.FOLLOWER and m.electable and not m.lag]
    if able or _having(members, Role.LEADER):
        return
    for failed in members:
        counted = failed.replicas is not None and failed.replicas <= len(replicas)
        if failed.role is Role.FAILED_LEADER and counted:
            which = "that can be elected" if replicas else "to take over"
            problem = f"the failed {failed.terms.leader} {failed.name} has no replica {which}"
            fix = f"Restart that {failed.terms.leader} with its data, then give it a replica."
            yield Outage(failed.place, Cause.NO_REPLICA, problem, fix, failed.subject)


def _terms(members: Sequence[Member]) -> Iterator[Fact]:
    known = [member for member in _having(members, *Role) if member.term is not None]
    if len({member.term for member in known}) > 1 and len(_having(members, Role.LEADER)) < 2:
        problem = "the members disagree on the term: "
        problem += _joined(f"{member.name} has {member.term}" for member in known)
        fix = "Ask again. If they still differ, check the network between them."
        yield _notice(TERMS_DIFFER, "warning", known[0], problem, fix)


def _behind(members: Sequence[Member]) -> Iterator[Fact]:
    for member in _having(members, Role.FOLLOWER):
        if member.lag:
            problem = f"{member.name} is too far behind to be elected: {member.lag}"
            yield _notice(BEHIND, "warning", member, problem, "Repair its replication.")


def _disagreements(views: Sequence[View]) -> Iterator[Fact]:
    ids = {view.cluster: view for view in views if view.cluster}
    if len(ids) > 1:
        last = [*ids.values()][-1]
        problem = f"the members report {len(ids)} cluster ids ({_joined(ids)})"
        yield Outage(last.place, Cause.SPLIT_BRAIN, problem, STOP_WRITES, last.subject)
    lists = {view.members: view for view in views if view.members}
    if len(lists) > 1:
        disputed = sorted(frozenset.union(*lists) - frozenset.intersection(*lists))
        problem = f"the replies disagree on the membership: only some list {_joined(disputed)}"
        fix = "Unless a member is being added or removed, these are separate clusters."
        yield _notice(DISAGREEMENT, "error", [*lists.values()][-1], problem, fix)


def _having(members: Sequence[Member], *roles: Role) -> list[Member]:
    """Return each member once that some reply shows in one of these roles."""
    return [*{member.id: member for member in members if member.role in roles}.values()]


def _notice(rule: str, severity: Severity, seen: Member | View, problem: str, fix: str) -> Notice:
    return Notice(Diagnostic(rule, severity, seen.place, problem, fix), seen.subject)


def _joined(texts: Iterable[str]) -> str:
    distinct = [*dict.fromkeys(texts)]
    more = f" and {len(distinct) - _MAX_NAMES:,} more" if len(distinct) > _MAX_NAMES else ""
    return ", ".join(distinct[:_MAX_NAMES]) + more
