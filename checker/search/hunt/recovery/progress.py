"""The stages of a recovery, and the test of how far a phase has come."""

from collections.abc import Iterator
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.search.hunt.recovery.membership import Membership
from splitbrain.search.hunt.recovery.requests import RETRY_ROUNDS, RetriedRequest
from splitbrain.search.hunt.recovery.rounds import Rounds
from splitbrain.search.hunt.view_fields import is_member, reported
from splitbrain.semantics.calls.invoke import call, place
from splitbrain.spec.real_code.recovery import needs_leader

# Each stage completes the sentence "n1 and n2 did not ...".
LEADER = "agree on a leader"
CATCH_UP = "catch up on every node without a new write"
ACCEPT = "accept a new write"
COMMIT = "commit a new write"
APPLY = "apply a new write on every node"
ANSWER = "answer a new write"
GOAL = "reach the adapter's goal"
READ = "answer a new read"
#: The goal precedes the read, because a read may append an entry that the goal does not expect.
STAGES = (LEADER, CATCH_UP, ACCEPT, COMMIT, APPLY, ANSWER, GOAL, READ)


class Progress:
    """Acts as the client of one phase."""

    def __init__(self, rounds: Rounds, membership: Membership) -> None:
        self.rounds = rounds
        self.walk = rounds.walk
        self.recovery = rounds.timers
        self.membership = membership
        #: The nodes that hold up the missing stage, if it concerns single nodes.
        self.lagging: list[int] = []
        #: The string that the adapter's goal last returned, if any.
        self.goal_reason = ""
        self._round = 0
        self._has_caught_up = "catch_up" in self.recovery.waive
        self._has_met_goal = False
        #: The leader and its term. The following attributes begin anew with each leadership.
        self._leadership: tuple[int, int] | None = None
        self._idle_versions: list[int] = []
        self._write: _Write | None = None
        self._reads: dict[int, RetriedRequest] = {}

    def missing_stage(self, round: int) -> str:
        """The first stage that is not reached, or "". Submits the requests that are due."""
        self._round = round
        self.lagging = []
        if not needs_leader(self.recovery):
            return self._check_goal()
        leader = self.agreed_leader()
        if leader is None:
            return LEADER
        if not self.recovery.write:
            return self._check_goal()
        self._follow_leadership(leader)
        members = self._members(leader)
        return (
            self._check_catch_up(leader, members)
            or self._check_write(leader, members)
            or self._check_goal()
            or self._check_reads(leader, members)
        )

    def agreed_leader(self) -> int | None:
        """The leader that all voters of the core follow, if there is one."""
        required_field(self.rounds, self.rounds.group[0], "leads")
        leaders = self.rounds.leaders()
        if not leaders:
            return None
        # A removed node may never learn of its removal, so the latest leader says who votes.
        leader = max(leaders, key=lambda node: (self.term(node), node))
        for node in self.membership.voters(leader).intersection(self.rounds.group) - {leader}:
            if node in leaders or not self.rounds.follows(node, leader):
                return None
        return leader

    def term(self, node: int) -> int:
        """The term of a node, or 0 if its view has none."""
        return reported(self.walk.view(node), "term") or 0

    def core_views(self) -> tuple[Any, ...]:
        """The argument of the adapter's goal."""
        return tuple(self.walk.view(node) for node in self.rounds.group)

    def _follow_leadership(self, leader: int) -> None:
        leadership = (leader, self.term(leader))
        if leadership != self._leadership:
            self._leadership = leadership
            self._idle_versions = []
            self._write = None
            self._reads = {}

    def _members(self, leader: int) -> list[int]:
        """The nodes of the core that owe progress. A removed node owes none."""
        learners = self.membership.declared_learners(leader)
        if learners is None:
            # A leader keeps sending to a learner, but not to a removed node.
            learners = {
                node
                for node in self.rounds.group
                if is_member(self.walk.view(node))
                and self.rounds.follows(node, leader)
                and self.rounds.gets_heartbeats(node)
            }
        members = {leader, *self.membership.voters(leader), *learners}
        return [node for node in self.rounds.group if node in members]

    def _check_catch_up(self, leader: int, members: list[int]) -> str:
        """This precedes the write, which would repair a follower that heartbeats leave behind."""
        if self._has_caught_up:
            return ""
        self._idle_versions.append(version(self.rounds, leader))
        target = self._idle_versions[-1]
        if len(self._idle_versions) > RETRY_ROUNDS:
            # A leader that commits entries of its own is always ahead of its followers.
            target = self._idle_versions[len(self._idle_versions) // 2]
        self.lagging = [node for node in members if version(self.rounds, node) < target]
        if self.lagging:
            return CATCH_UP
        self._has_caught_up = True
        return ""

    def _check_write(self, leader: int, members: list[int]) -> str:
        if "write" in self.recovery.waive:
            return ""
        if self._write is None:
            self._write = _Write(self.rounds, leader)
        stage = self._write.missing_stage(members, self._round)
        if stage == APPLY:
            self.lagging = self._write.lacking(members)
        return stage

    def _check_goal(self) -> str:
        goal = self.recovery.goal
        if goal is None or self._has_met_goal:
            return ""
        result = call(goal, self.core_views())
        if callable(result) or isinstance(result, Iterator):
            raise ModelError(
                f"{place(goal)}, given as `goal`, returned {result!r}, which is always true: return"
                " True or False"
            )
        # As in a property, a string is the reason why the condition is false.
        self._has_met_goal = bool(result) and not isinstance(result, str)
        self.goal_reason = result if isinstance(result, str) else ""
        return "" if self._has_met_goal else GOAL

    def _check_reads(self, leader: int, members: list[int]) -> str:
        service = self.walk.system.subject.clients
        if service is None or "read" in self.recovery.waive:
            return ""
        names = [self.recovery.read] if self.recovery.read else service.reads
        for node in members:
            if node not in self._reads:
                self._reads[node] = RetriedRequest(self.rounds, names, node)
            read = self._reads[node]
            # A follower may redirect its clients.
            sufficient = {"done"} if node == leader else {"done", "refused"}
            if sufficient.isdisjoint(read.outcomes()):
                read.submit_if_due(self._round)
            if read.is_operation and sufficient.isdisjoint(read.outcomes()):
                self.lagging.append(node)
        return READ if self.lagging else ""


class _Write:
    """Follows one write at one leader. Other entries, such as empty ones, also raise `version`."""

    def __init__(self, rounds: Rounds, leader: int) -> None:
        self._rounds = rounds
        self._leader = leader
        self._request = RetriedRequest(rounds, [rounds.timers.write], leader)
        #: The greatest index that is known not to contain the write.
        self._base_index = 0
        self._is_committed = False
        self._is_answered = False
        self._next_comparison_round = 0

    def missing_stage(self, members: list[int], round: int) -> str:
        request = self._request
        if not request.steps:
            self._base_index = last_index(self._rounds, self._leader, members)
        else:
            self._observe(members, round)
        if not self._is_committed or (self._awaits_answer() and not self.lacking(members)):
            request.submit_if_due(round)
            self._observe(members, round)
        if not request.steps:
            return ACCEPT
        if not self._is_committed:
            return COMMIT
        if self.lacking(members):
            return APPLY
        return ANSWER if self._awaits_answer() else ""

    def lacking(self, members: list[int]) -> list[int]:
        """The members that have not applied the write."""
        return [node for node in members if version(self._rounds, node) <= self._base_index]

    def _awaits_answer(self) -> bool:
        is_waived = "answer" in self._rounds.timers.waive
        return self._request.is_operation and not (is_waived or self._is_answered)

    def _observe(self, members: list[int], round: int) -> None:
        if not self._is_answered and "done" in self._request.outcomes():
            self._is_answered = True
            # The leader applies a write when it answers it, or later.
            self._base_index = max(self._base_index, version(self._rounds, self._leader) - 1)
        if self._is_committed or not self._request.steps or self.lacking(members) == members:
            return
        if self._is_answered:
            self._is_committed = True
        elif round >= self._next_comparison_round:
            self._is_committed = self._request.has_changed_log()
            if not self._is_committed:
                self._base_index = last_index(self._rounds, self._leader, members)
                # Each comparison repeats the phase so far.
                self._next_comparison_round = round + 1 + round // 2


def version(rounds: Rounds, node: int) -> Any:
    """The number of entries that a node has applied."""
    return required_field(rounds, node, "version")


def last_index(rounds: Rounds, leader: int, members: list[int]) -> Any:
    """The index of the newest entry that the leader has appended or a member has applied."""
    log = reported(rounds.walk.view(leader), "log") or ()
    return max(len(log), *(version(rounds, node) for node in members))


def required_field(rounds: Rounds, node: int, name: str) -> Any:
    """A field of a node's view. Raises ModelError if it is absent."""
    value = reported(rounds.walk.view(node), name)
    if value is None:
        adapter = type(rounds.walk.system.protocol)
        raise ModelError(
            f"{place(adapter)}.recovery needs `{name}` in every view: report"
            " it, as in a LogView, or declare only periodic timers and a goal"
        )
    return value
