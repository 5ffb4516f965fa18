"""A strategy for stale reads and lost writes in real code that declares `clients`."""

from splitbrain.search.hunt.background import BackgroundWork
from splitbrain.search.hunt.rounds import ELECTION_TIMEOUT_ROUNDS, MAX_HOPS, Rounds
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.base import Strategy
from splitbrain.semantics.event_names import family_of
from splitbrain.spec.recovery import Recovery

#: The shares of messages that are late, so that old replies can be mistaken for new ones.
HOLD_PROBABILITIES = (0, 0.1, 0.2, 0.3, 0.4, 0.4)
#: The probability that all operations use one key. Operations on different keys cannot conflict.
ONE_KEY_PROBABILITY = 0.8
#: The probabilities that an admin event, such as a leadership transfer, precedes an operation.
ADMIN_EVENT_PROBABILITIES = (0, 0, 0.2, 0.5)
#: The probability that the node which misses a write is the leader.
PAUSE_LEADER_PROBABILITY = 0.7
#: The probability that a node restarts before a read, and so may reuse the id of an earlier request.
REBOOT_BEFORE_READ_PROBABILITY = 0.15
#: The probability that one node stops some background work, such as applying entries.
SLOW_NODE_PROBABILITY = 0.5
#: How often periodic timers fire while an operation has no answer.
MAX_RETRANSMISSIONS = 2
#: The most operations with late messages that precede a scenario.
MAX_DELAYED_OPERATIONS = 5
MAX_WRITE_ATTEMPTS = 2


class Clients(Strategy):
    """Runs operations, and then reads at a node whose data is likely to be stale."""

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        system = self.walk.system
        service = system.subject.clients
        assert service
        timeouts = [handler.name for handler in system.model_cache.of("timeout")]
        self._timers = system.subject.recovery or Recovery(periodic=timeouts, election=timeouts)
        self._rounds = Rounds(self.walk, self._timers, self.walk.nodes, obeys_limits=True)
        self._background = BackgroundWork(self.walk)
        self._rounds.after_input = self._background.finish

        requests = list(dict.fromkeys(event.family for event in self.table.requests))
        operations = [name for name in requests if hasattr(service, name)]
        argument = ""
        if service.keys and self.walk.chance(ONE_KEY_PROBABILITY):
            argument = f"({self.random.choice(service.keys)})"
        self._writes = [name + argument for name in operations if name not in service.reads]
        reads = [name + argument for name in operations if name in service.reads]
        self._reads = reads or self._writes

        routine = {*operations, *self._timers.periodic, *self._timers.election}
        self._admin_events = [n for n in (*timeouts, *requests) if family_of(n) not in routine]
        self._admin_probability = self.random.choice(ADMIN_EVENT_PROBABILITIES)

    def run(self) -> None:
        rounds = self._rounds
        choice = self.random.choice
        # Another strategy may have left faults and messages behind.
        rounds.fault("heal", None)
        for node in self.walk.nodes:
            rounds.fault("restart", node)
            rounds.fault("resume", node)
        if choice((True, False)):
            rounds.hold(self.walk.in_flight)

        scenarios = [self.read_at_paused_node] * 3 + [
            self.read_at_new_leader,
            self.read_after_reboot,
        ]
        for _ in range(choice((1, 1, 2))):
            self.complete_write()
            self._background.end_slowness()
            if self.walk.chance(SLOW_NODE_PROBABILITY):
                self._background.slow_down(choice(self.walk.nodes))
            rounds.hold_probability = choice(HOLD_PROBABILITIES)
            for _ in range(self.random.randint(0, MAX_DELAYED_OPERATIONS)):
                self._operate(choice((self._writes, self._reads, self._reads)), self.walk.nodes)
            rounds.hold_probability = 0
            run_scenario = choice(scenarios)
            run_scenario()
            rounds.group = self.walk.nodes
            rounds.release()
            rounds.deliver()

    def read_at_paused_node(self) -> None:
        """A node misses a write. It then takes a read, and only after that its old messages."""
        walk = self.walk
        rounds = self._rounds
        choice = self.random.choice
        leaders = rounds.leaders() if walk.chance(PAUSE_LEADER_PROBABILITY) else []
        paused = choice(leaders or walk.nodes)
        rounds.group = [node for node in walk.nodes if node != paused]
        self.complete_write()
        if walk.chance(REBOOT_BEFORE_READ_PROBABILITY) and rounds.fault("crash", paused):
            rounds.fault("restart", paused)
            # A restarted node may accept reads only after it has heard of a leader.
            rounds.fire_one(self._timers.periodic, rounds.leaders())
            rounds.group = walk.nodes
            rounds.deliver(hops=1)
        old_messages = [message for message in walk.in_flight if message.receiver == paused]
        rounds.fire_one(self._reads, [paused])
        if choice((True, True, True, False)):
            rounds.release()
            rounds.deliver_each(old_messages)
        else:
            # The read overtakes the old messages, or reaches only some of the other nodes.
            rounds.hold(old_messages)
            rounds.group = [node for node in walk.nodes if node == paused or choice((True, False))]
            rounds.deliver()

    def read_at_new_leader(self) -> None:
        """A leader disappears as it answers a write, and its successor takes a read at once."""
        rounds = self._rounds
        old_leaders = rounds.leaders()
        self._operate(self._writes, old_leaders, settles=False)
        rounds.group = [node for node in self.walk.nodes if node not in old_leaders]
        self._elect()
        if self.random.choice((True, False)):
            rounds.hold(self.walk.in_flight)
        self._operate(self._reads, rounds.leaders() or rounds.group)

    def read_after_reboot(self) -> None:
        """Nodes restart directly after a write, which must still be there."""
        nodes = self.walk.nodes
        self._operate(self._writes, nodes, settles=False)
        for node in self.random.sample(nodes, self.random.randint(1, len(nodes))):
            self._rounds.fault("crash", node)
            self._rounds.fault("restart", node)
        self._elect()
        self._operate(self._reads, nodes)

    def complete_write(self) -> None:
        """Complete a write in the group, after an election if that is necessary."""
        rounds = self._rounds
        for _ in range(MAX_WRITE_ATTEMPTS):
            self._elect()
            rounds.deliver()
            if self._operate(self._writes, rounds.leaders() or rounds.group):
                return
            # The supposed leader may be from an old term.
            rounds.fire_one(self._timers.election, rounds.group)
            rounds.deliver()

    def _elect(self) -> None:
        """Run until the group has a leader, and no longer."""
        rounds = self._rounds
        for attempt in range(ELECTION_TIMEOUT_ROUNDS):
            if attempt and not rounds.leaders():
                # A lease may have to expire first.
                rounds.run_round()
            if rounds.leaders():
                return
            rounds.fire_one(self._timers.election, rounds.group)
            for _ in range(MAX_HOPS):
                if rounds.leaders():
                    return
                rounds.deliver(hops=1)

    def _operate(self, names: list[str], nodes: list[int], settles: bool = True) -> bool:
        """Call one of these operations at one of these nodes. Returns whether it succeeded.

        settles: whether the remaining messages are delivered after the answer.
        """
        rounds = self._rounds
        if self.walk.chance(self._admin_probability):
            rounds.fire_one(self._admin_events, rounds.group)
            rounds.deliver(hops=self.random.randrange(MAX_HOPS))
        node = rounds.fire_one(names, nodes)
        if node is None:
            return False
        for hop in range(1, MAX_HOPS * (MAX_RETRANSMISSIONS + 1)):
            outcome = self._latest_outcome(node)
            if outcome != "called":
                if settles:
                    rounds.deliver()
                return outcome == "done"
            if hop % MAX_HOPS == 0:
                rounds.fire_one(self._timers.periodic, [node, *rounds.leaders()])
            rounds.deliver(hops=1)
        return False

    def _latest_outcome(self, node: int) -> str:
        """The outcome of the newest operation at a node; "called" if it has no answer."""
        events = self.walk.system.subject.client_events(self.walk.state.locals[node])
        latest = max(reversed(events), key=lambda event: event.number, default=None)
        return str(latest.outcome) if latest else "called"
