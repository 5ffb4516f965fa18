"""Collects the ops of a strategy, and has the compound ones that several strategies need."""

from collections.abc import Callable, Sequence
from random import Random
from typing import Any, Protocol

from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.ops import Events, Nodes, Op, Until
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.view_fields import latest_leader

#: The most deliveries of one exchange for each node, because a pair can exchange messages forever.
MAX_DELIVERIES_PER_NODE = 16
#: The probability that a former leader steps down by a restart instead of a message.
STEP_DOWN_BY_REBOOT_PROBABILITY = 0.2
#: The probability that background work is done promptly. Such a timer may instead be the timeout of
#: a call, which would then never succeed.
PROMPT_PROBABILITY = 0.85
#: The probability that a reboot loses the disk, if the scope has lost disks.
WIPE_PROBABILITY = 0.5
#: The probability that all operations use one key. Operations on different keys cannot conflict.
ONE_KEY_PROBABILITY = 0.8
#: A walk draws one of these as the percentage of its messages that are duplicated, if the scope allows.
DUPLICATE_PERCENTAGES = (0, 2, 10)


class Runner(Protocol):
    """The interpreter, or a driver that has one."""

    @property
    def views(self) -> Sequence[Any]:
        """The views at the latest look."""

    def run(self, plan: Sequence[Op]) -> None:
        """Run ops. Raises WalkEndedError if no further step is possible."""


class PlanBuilder:
    """Reading the views runs the ops so far, which costs a driver as much as about twenty steps.

    A step beyond the scope is skipped without an error.
    """

    def __init__(self, runner: Runner, roles: EventRoles, random: Random) -> None:
        self._runner = runner
        self.roles = roles
        self.system = roles.system
        self.random = random
        self.nodes = list(range(len(roles.system.ids)))
        #: The options of `ops.deliver` that apply to every exchange.
        self.network: dict[str, int] = {}
        environment = self.system.environment
        if environment.budget.duplicates or environment.network == "set":
            self.network["duplicate"] = random.choice(DUPLICATE_PERCENTAGES)
        self._key = None
        if roles.keys and self.chance(ONE_KEY_PROBABILITY):
            self._key = random.choice(roles.keys)
        self._prompt_events = [e for e in roles.background if self.chance(PROMPT_PROBABILITY)]
        #: The background work that each slow node does not do.
        self._withheld: dict[int, int] = {}
        self._unsent: list[Op] = []
        self._has_current_views = False

    def chance(self, probability: float) -> bool:
        """Return True with this probability."""
        return self.random.random() < probability

    def others(self, *excluded: int | None) -> list[int]:
        """All nodes but these."""
        return [node for node in self.nodes if node not in excluded]

    def on_own_key(self, operations: list[int]) -> list[int]:
        """The operations on the key of this walk, if it has one."""
        return self.roles.preferring(operations, self._key)

    def add(self, *new: Op) -> None:
        """Append ops to the plan."""
        self._unsent += new
        self._has_current_views = False

    def as_one_op(self, add_ops: Callable[[], None]) -> Op:
        """The ops that a function would add. It must not read the views."""
        start = len(self._unsent)
        add_ops()
        added = self._unsent[start:]
        del self._unsent[start:]
        return ops.repeat(added)

    def views(self) -> Sequence[Any]:
        """Run the plan so far, and return the views after it."""
        if not self._has_current_views:
            plan = [*self._unsent, ops.look()]
            self._unsent = []
            self._runner.run(plan)
            self._has_current_views = True
        return self._runner.views

    def view(self, node: int) -> Any:
        """One of `views`."""
        return self.views()[node]

    def leader(self) -> int | None:
        """The leader of the latest term in `views`, if any node leads."""
        return latest_leader(self.views(), self.nodes)

    # -- messages --------------------------------------------------------------------------

    def delivery(
        self, senders: Nodes, receivers: Nodes, until: Until | None = None, **options: int
    ) -> Op:
        """`ops.deliver` in this walk's network. Without `count`, it ends when no message is left."""
        count = options.pop("count", MAX_DELIVERIES_PER_NODE * max(len(senders), len(receivers)))
        given = {name: value for name, value in (self.network | options).items() if value}
        return ops.deliver(senders, receivers, count, until, **given)

    def exchange(self, group: Nodes, until: Until | None = None, **options: int) -> None:
        """Deliver the messages within a group, and the replies to them."""
        self.add(self.delivery(group, group, until, **options))

    def hold_all(self) -> None:
        """Make all messages in flight late. They are lost unless an op asks for them."""
        self.add(ops.hold(self.nodes, self.nodes))

    def release_all(self) -> None:
        """Let later exchanges deliver the late messages too."""
        self.add(ops.release(self.nodes, self.nodes))

    # -- events ----------------------------------------------------------------------------

    def fire(self, events: Events, *nodes: int) -> None:
        """Take one of these events at one of these nodes."""
        self.add(ops.fire(events, nodes))

    def tick(self, node: int) -> None:
        """Fire the periodic timers of a node, such as a leader's heartbeat."""
        timers = [event for event in self.roles.periodic if event != self._withheld.get(node)]
        self.add(ops.fire_all(timers, [node]))

    def reboot(self, node: int) -> None:
        """Crash and restart a node."""
        self.add(ops.reboot([node], wipes=self.chance(WIPE_PROBABILITY)))

    def slow_down(self, node: int) -> None:
        """Withhold one kind of work at a node, as if its disk or one of its threads were slow."""
        if self._prompt_events:
            withheld = self.random.choice(self._prompt_events)
            self._withheld[node] = withheld
            self.add(ops.prompt([e for e in self._prompt_events if e != withheld], [node]))

    def work_promptly(self) -> None:
        """From now on, every node does its background work after each input."""
        self._withheld.clear()
        if self._prompt_events:
            self.add(ops.prompt(self._prompt_events, self.nodes))

    # -- elections -------------------------------------------------------------------------

    def elect(self, candidate: int, group: Nodes) -> None:
        """Let a node campaign in a group, and stop at the step in which it wins, if it does.

        The messages in flight become late, so their age counts the elections that they have missed.
        """
        self.hold_all()
        self.campaign(candidate, group)

    def campaign(self, candidate: int, group: Nodes) -> None:
        """Like `elect`, but the messages in flight take part."""
        wins = Until("leads", [candidate])
        voters = [node for node in group if node != candidate]
        timeout = ops.fire(self.roles.elections, [candidate])
        # The first term may be taken.
        attempts = ops.repeat([timeout, self.delivery(group, group, wins)], 2, wins)
        # A voter that still follows a leader may refuse to vote until its own timer expires.
        expiry = [ops.fire_all(self.roles.elections, voters), ops.hold(voters, self.nodes)]
        self.add(ops.repeat([attempts, *expiry, attempts], until=wins))

    def depose(self, node: int, successors: Nodes) -> None:
        """End a node's leadership, and change its log as little as possible."""
        follows = Until("follows", [node])
        ways = [ops.reboot([node])]
        if not self.chance(STEP_DOWN_BY_REBOOT_PROBABILITY):
            # The first message from a later term is usually a request for a vote.
            recent = self.delivery(successors, [node], follows, reorder=0)
            late = self.delivery(successors, [node], follows, reorder=0, age=1)
            ways = [recent, late, *ways]
        self.add(ops.repeat(ways, until=follows))
