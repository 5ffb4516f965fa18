"""The searches of etcd's failure table.

Safety is searched under any timing, and availability without premature timeouts. Up to three members
are searched as configured. For more, these comparisons are computed on the real membership, and two or
three members with the same outcomes are searched:

- Do the bootstrap flags give no cluster, one, or several?
- Can a member restart as a cluster of its own, and do the others then keep a quorum?
- Can two quorums overlap only in members that lose data?
- Can the failure leave no quorum?

A star-shaped partition can prevent elections from four voters on, so it is searched with four.
`--deep` then searches four or five members as configured, except in the rows of `_TOO_LARGE` and
for safety at startup.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    DEEP_ROWS,
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    at_real_size,
    one_each,
    rollout,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.models.etcd.layout import Layout, Numbers, layout_of, selected

Properties = Mapping[Question, tuple[str, ...]]
SAFETY: Properties = {
    "split-brain": ("one_leader_can_commit",),
    "data-loss": ("acknowledged_writes_survive",),
}
AVAILABILITY: Properties = {"availability": ("writes_can_resume",)}
REJOINS = "every_member_can_vote"
#: ephemeral: the members that restart empty. shared_hosts: members by host, as in 1,2/3,4.
#: buffered_wal: with unsafe-no-fsync, even a process crash loses entries (3.4.10 to 3.4.15).
#: replaced: an operator replaces a failed member with a new one, and never restarts it.
#: remove_on_stop: a member's stop hook removes it from the cluster.
#: formed: the cluster already runs, although all its members would restart empty.
FACTS = {
    "ephemeral": "false",
    "shared_hosts": "",
    "buffered_wal": False,
    "replaced": False,
    "gate": "rejoined",
    "remove_on_stop": False,
    "formed": False,
}
SWITCHES = ("existing", "force_new_cluster", "unsafe_no_fsync", "ephemeral")
LARGEST_SEARCHED = 3

_TOPOLOGY = ("nodes", "initial_cluster", "tokens", "existing")
_PARAMETERS = (*_TOPOLOGY, "force_new_cluster", "unsafe_no_fsync", "atomic_apply")
_RESTART = {"crashes": 1, "restarts": 1}
_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "host-down": {},
    "two-failovers": {"crashes": 2, "restarts": 1},
    "power-loss": _RESTART,
    "restart-all": _RESTART,
    TWO_DOWN: {"crashes": 2},
    ROLLING_RESTART: {},
    DISK_STALL: {"failed_disks": 1},
    PARTIAL_PARTITION: PARTIAL_CUT,
}
_TIMELY = "availability and rolling-restart assume that no timeout is premature"
_TOO_LARGE = ("two-failovers", ROLLING_RESTART, PARTIAL_PARTITION)


@frozen
class EtcdRow:
    """A scenario on a cluster."""

    scenario: str
    values: Values
    #: The members that fail in `host-down`.
    host: Numbers = frozenset()

    @property
    def layout(self) -> Layout:
        """The members' bootstrap flags."""
        return layout_of(*(self.values[name] for name in _TOPOLOGY))

    def having(self, switch: str) -> Numbers:
        """Return the running members for which a switch is on."""
        return selected(self.values[switch], self.values["nodes"]) & self.layout.running

    @property
    def forms(self) -> bool:
        """Whether a quorum can start. Members without data cannot all join an existing cluster."""
        layout = self.layout
        has_origin = layout.founded or layout.running - self.having("ephemeral")
        return bool(layout.viable() and (has_origin or self.values["formed"]))

    @property
    def soloists(self) -> Numbers:
        """The members that restart empty and then bootstrap a cluster of one."""
        founders = self.having("ephemeral") - self.layout.existing
        return frozenset(n for n in founders if len(self.layout.lists[n - 1]) == 1)

    @property
    def restarts_all(self) -> bool:
        """Whether every member restarts in this scenario."""
        return self.scenario in ("restart-all", ROLLING_RESTART)

    def canonical(self) -> EtcdRow:
        """Reset the settings that have no effect in this scenario, so that searches are shared."""
        values = dict(self.values)
        restarts = "restarts" in _FAULTS[self.scenario]
        if not (restarts and (self.scenario == "power-loss" or values["buffered_wal"])):
            values["unsafe_no_fsync"] = "false"
        if self.scenario == ROLLING_RESTART:
            values["atomic_apply"] = True  # An orderly stop finishes applying an entry.
        elif not restarts:
            values |= {"ephemeral": "false", "atomic_apply": True}
            if not (self.scenario == "startup" and self.layout.grown):
                values["force_new_cluster"] = "false"
        return evolve(self, values=values)

    def reduced(self, nodes: int, **changes: Any) -> EtcdRow:
        """Return this scenario on a small, regular cluster in which one member stays down."""
        regular = {"initial_cluster": "", "tokens": "", **dict.fromkeys(SWITCHES, "false")}
        regular["existing"] = "true" if self.layout.grown else "false"
        values = {**self.values, **regular, "nodes": nodes, **changes}
        return EtcdRow(self.scenario, values, frozenset({nodes} if self.host else ()))

    def faults(self) -> dict[str, Any]:
        """Return the fault budgets, with one client write."""
        faults: dict[str, Any] = {**_FAULTS[self.scenario], "requests": 1}
        if self.scenario == ROLLING_RESTART:
            faults |= rollout(self.values)
        if self.host:
            faults["crashes"] = one_each(self.host)
        if self.scenario == TWO_DOWN and self.values["nodes"] < FIVE_VOTERS:
            faults["crashes"] = 1
        if self.scenario == "restart-all":
            running = self.layout.running
            # A shared budget allows the same runs and more, and keeps the members interchangeable.
            shared = len(running) > LARGEST_SEARCHED and not self.having("ephemeral")
            faults["crashes"] = faults["restarts"] = len(running) if shared else one_each(running)
        if self.scenario == "power-loss" or self.having("unsafe_no_fsync"):
            faults["storage"] = "write-back"
        if lost := self.having("ephemeral"):
            any_one = lost == self.layout.running and not self.restarts_all
            faults["lost_disks"] = 1 if any_one else one_each(lost)
        return faults

    def search(self, properties: Properties, note: str = "", **bounds: Any) -> Search:
        """Return one search of this cluster."""
        values = self.values
        start = "running"
        if self.scenario == "startup":
            start = "stopped" if self.layout.grown else "empty"
        alike = {values[name] for name in SWITCHES} <= {"true", "false"}
        alike = alike and not (values["initial_cluster"] or values["tokens"] or self.host)
        terms = max(values["terms"], 3 if self.scenario == "two-failovers" else 2)
        available = properties is AVAILABILITY or self.scenario == ROLLING_RESTART
        parameters = {
            **{name: values[name] for name in _PARAMETERS},
            "start": start,
            "first_leader": int(alike and start == "running"),
            "terms": terms - (available and start == "empty"),
            "timers": "detector" if available else "free",
        }
        faults = self.faults()
        if available and "restarts" in faults:
            faults["restarts"] = faults["crashes"]
            properties = {"availability": ("writes_resume_after_restart",)}
        return Search(self.scenario, properties, faults, parameters | bounds, note)


def scenarios(values: Values, largest: int = LARGEST_SEARCHED) -> Iterator[Search | NotSearched]:
    """Yield the searches of all scenarios. Clusters above `largest` members are reduced."""
    yield from _rows(values, largest)
    if EtcdRow("partition", values).forms:
        yield _stable_leader(values)
    if largest < (voters := values["nodes"]):
        for search in at_real_size(_rows(values, voters), _TOO_LARGE, voters):
            # Five empty members with premature timeouts have too many first elections.
            is_large = (search.scenario, search.properties) == ("startup", SAFETY)
            yield evolve(search, hunt_only=search.hunt_only or is_large)


def _rows(values: Values, largest: int) -> Iterator[Search | NotSearched]:
    for scenario in DEEP_ROWS:
        row = EtcdRow(scenario, values)
        if not row.forms:
            yield from _never_forms(row, largest)
        elif scenario == TWO_DOWN and values["nodes"] < FIVE_VOTERS:
            yield too_few_for_two_down(values["nodes"])
        elif values["replaced"] and scenario in ("restart", "power-loss", ROLLING_RESTART):
            yield NotSearched(scenario, "the operator never restarts a member; see node-down")
        elif values["replaced"] and "restarts" in _FAULTS[scenario]:
            reason = "the operator's replacement of members is not modelled"
            yield NotSearched(scenario, reason, verdict="undetermined")
        elif scenario == "pause":
            yield from _cells(row.canonical(), largest)
            yield from _lasting_pause(values, largest)
        elif scenario != "host-down":
            yield from _cells(row.canonical(), largest)
            if row.restarts_all and values["remove_on_stop"]:
                yield _stop_hook(row)
        else:
            for text in filter(None, values["shared_hosts"].split("/")):
                host = selected(text, values["nodes"])
                if len(host) == values["nodes"]:
                    yield NotSearched(scenario, "all members run on one host")
                else:
                    yield from _cells(evolve(row.canonical(), host=host), largest)


def _lasting_pause(values: Values, largest: int) -> Iterator[Search]:
    """Recoverability is checked after a pause ends. Until then the member is as good as down."""
    for search in _cells(EtcdRow("node-down", values).canonical(), largest):
        if isinstance(search, Search) and search.properties == AVAILABILITY:
            yield evolve(search, scenario="pause")


def _stable_leader(values: Values) -> Search:
    """A follower loses its link to the leader, and regains it."""
    small = (
        EtcdRow("partition", values).canonical().reduced(min(values["nodes"], 3), existing="false")
    )
    faults = {"partitions": 1, "cuts": "intersecting"}
    return stable_leader("partition", faults, small.search(AVAILABILITY).parameters)


def _stop_hook(row: EtcdRow) -> Search:
    """One hook is enough to lose a member. The other search covers hooks that change nothing."""
    nodes = min(row.values["nodes"], 3)
    faults = {**rollout(row.values), "rollouts": one_each([nodes]), "requests": 1}
    parameters = {"nodes": nodes, "members": nodes, "changes": "", "timers": "detector"}
    return Search(
        row.scenario,
        {**SAFETY, "availability": (REJOINS,)},
        faults,
        {**parameters, "remove_on_stop": True},
        f"the stop hook is searched for one follower of {nodes} voters, with the model etcd-membership",
        model="etcd-membership",
    )


def _note(row: EtcdRow, small: EtcdRow, fact: str) -> str:
    sizes = f"{small.values['nodes']} of {row.values['nodes']}"
    return f"searched with {sizes} voters; in the real cluster {fact}"


def _never_forms(row: EtcdRow, largest: int) -> Iterator[Search | NotSearched]:
    if row.scenario != "startup":
        yield NotSearched(row.scenario, "the cluster never forms")
        return
    small = row
    note = ""
    if row.values["nodes"] > largest:
        small = row.reduced(3, initial_cluster="1,2,3//")
        note = _note(row, small, "no quorum starts")
    # Without PreVote the same members would lose elections forever, and never become quiescent.
    search = small.search(AVAILABILITY, note, start="empty", pre_vote=True)
    yield evolve(search, properties={"availability": ("cluster_forms",)}, faults={})
    yield NotSearched(row.scenario, "the cluster never forms", tuple(SAFETY))


def _cells(row: EtcdRow, largest: int) -> Iterator[Search | NotSearched]:
    if len(row.layout.viable()) > 1 and row.scenario != "startup":
        yield NotSearched(row.scenario, "the members form separate clusters at startup")
    elif row.scenario == ROLLING_RESTART:
        yield from _rollout(row, largest)
    elif row.values["nodes"] <= largest:
        yield row.search(SAFETY)
        yield _availability(row, row, _TIMELY)
    else:
        split = _split_instance(row)
        small, fact = split or _overlap_instance(row)
        yield small.search(SAFETY, _note(row, small, fact))
        if row.scenario == PARTIAL_PARTITION:
            yield _star(row)
            return
        small, fact = split if split and row.scenario == "startup" else _quorum_instance(row)
        yield _availability(row, small, _note(row, small, fact))


def _rollout(row: EtcdRow, largest: int) -> Iterator[Search]:
    """Yield one search for all columns, or two if they need different instances."""
    safe = live = row
    notes = [_TIMELY] * 2
    if row.values["nodes"] > largest:
        split = _split_instance(row)
        safe, first = split or _overlap_instance(row)
        live, second = _quorum_instance(row)
        if split:
            live, second = split
        elif row.having("ephemeral"):
            live = evolve(live, values={**live.values, "ephemeral": "true"})
        notes = [_note(row, safe, first), _note(row, live, second)]
    search = _availability(row, live, notes[1])
    asked: Properties = {"availability": (*AVAILABILITY["availability"], REJOINS)}
    if safe == live and "pre_vote" not in search.parameters:
        yield evolve(search, properties={**SAFETY, **asked})
    else:
        yield from (safe.search(SAFETY, notes[0]), evolve(search, properties=asked))


def _star(row: EtcdRow) -> Search:
    """If only the hub of a star reaches a majority, its log may be too old to win an election."""
    small = row.reduced(4)
    note = _note(row, small, "the hub of a star and one other member are no majority")
    search = small.search(AVAILABILITY, note if row.values["nodes"] > 4 else "", pre_vote=True)
    return evolve(search, faults={**search.faults, "cuts": "star"})


def _availability(row: EtcdRow, searched: EtcdRow, note: str) -> Search:
    """Without PreVote, members that lack a quorum raise their terms beyond any bound.

    PreVote removes only those lost elections, so a search with it shows the violation.
    """
    returning = row.having("ephemeral") & row.layout.existing | row.having("unsafe_no_fsync")
    regular = not (returning or row.soloists or row.having("force_new_cluster"))
    if row.values["pre_vote"] or not regular or _keeps_quorum(row):
        return searched.search(AVAILABILITY, note)
    note += "; without a quorum PreVote changes no outcome, and is searched as on"
    return searched.search(AVAILABILITY, note, pre_vote=True)


def _split_instance(row: EtcdRow) -> tuple[EtcdRow, str] | None:
    (members, voters), *others = row.layout.viable()
    if others:
        return row.reduced(3, initial_cluster="1/2,3/2,3"), "several clusters form"
    forced = row.having("force_new_cluster")
    if not (forced or row.soloists):
        return None
    rest = max(len(members - {member}) for member in forced | row.soloists)
    nodes = 3 if 2 * rest > len(voters) or row.scenario in ("startup", "restart-all") else 2
    fact = "a member restarts as a cluster of its own"
    if forced:
        return row.reduced(nodes, force_new_cluster="true"), fact
    lists, existing = ("1/1,2,3/1,2,3", "2,3") if nodes == 3 else ("1/1,2", "2")
    return row.reduced(nodes, initial_cluster=lists, existing=existing, ephemeral="1"), fact


def _forgetful(row: EtcdRow, members: Numbers) -> int:
    """Return how many of the members can lose data in the scenario."""
    count = len(members & (row.having("ephemeral") | row.having("unsafe_no_fsync")))
    gated = row.scenario == ROLLING_RESTART and row.values["gate"] == "rejoined"
    return count if row.restarts_all and not gated else min(count, 1)


def _overlap_instance(row: EtcdRow) -> tuple[EtcdRow, str]:
    members, voters = row.layout.viable()[0]
    lost = _forgetful(row, members)
    causes = [switch for switch in ("ephemeral", "unsafe_no_fsync") if row.having(switch)]
    if not lost:
        return row.reduced(3), "any two quorums intersect"
    founders = row.having("ephemeral") - row.layout.existing
    refounded = any(
        2 * min(lost, len(founders)) > len(row.layout.lists[member - 1]) for member in founders
    )
    if refounded or 2 * (len(voters) // 2 + 1) - len(members) <= lost:
        small = row.reduced(3, **dict.fromkeys(causes, "true"))
        return small, "two quorums can share only members that lose data"
    small = row.reduced(2, **dict.fromkeys(causes, "2"))
    return small, "any two quorums share a member that keeps its data"


def _keeps_quorum(row: EtcdRow) -> bool:
    members, voters = row.layout.viable()[0]
    one_down = row.scenario in ("node-down", ROLLING_RESTART, DISK_STALL, PARTIAL_PARTITION)
    down = 2 if row.scenario == TWO_DOWN else int(one_down)
    left = len(members - row.host) - _forgetful(row, members) - down
    if row.scenario.startswith("partition"):
        left -= left // 2
    return 2 * left > len(voters)


def _quorum_instance(row: EtcdRow) -> tuple[EtcdRow, str]:
    if _keeps_quorum(row):
        return row.reduced(3), "a quorum remains"
    lost = _forgetful(row, row.layout.viable()[0][0])
    return row.reduced(2, ephemeral="true" if lost else "false"), "the failure can leave no quorum"
