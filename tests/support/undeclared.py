"""Small faulty models whose goals have no `holds=`."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Id, Outcome, Send, durable, to

N1, N2 = sb.ids("n", 2)
CLIENT = Id("client", 0)


@frozen
class Data:
    is_forwarded: bool = False


@frozen
class Ack: ...


# -- Broadcast -----------------------------------------------------------------------------


@frozen
class Listener:
    id: Id
    up: bool = True
    knows: bool = False


@sb.at_rest
def all_or_none(nodes):
    running = [node.knows for node in nodes if node.up]
    return all(running) or not any(running)


@frozen
class Announcement(sb.Protocol):
    """Faulty: nobody takes over if n1 crashes halfway through its messages."""

    properties = (all_or_none,)

    def initial(self, id):
        return Listener(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.knows)
    def announce(self, s):
        return Outcome(evolve(s, knows=True), to(self.others(s), Data()))

    @sb.upon(Data)
    def hear(self, s, msg):
        return Outcome(evolve(s, knows=True))


@frozen
class OneHop(Announcement):
    """Faulty: a forwarded copy is not forwarded, which two crashes among four nodes show."""

    def hear(self, s, msg):
        peers = [] if msg.is_forwarded else [id for id in self.others(s) if id != N1]
        return Outcome(evolve(s, knows=True), to(peers, Data(is_forwarded=True)))


# -- Storage -------------------------------------------------------------------------------


@frozen
class Peer:
    id: Id
    is_confirmed: bool = durable(False)
    is_buffered: bool = False
    is_saved: bool = durable(False)


@sb.at_rest
def confirmed_is_saved(nodes):
    sender, receiver = nodes
    return receiver.is_saved or not sender.is_confirmed


@frozen
class ConfirmsFirst(sb.Protocol):
    """Faulty: n2 confirms the data before it saves them."""

    nodes: int = 2

    environment = sb.Environment(network="set")
    properties = (confirmed_is_saved,)

    def initial(self, id):
        return Peer(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.is_confirmed)
    def upload(self, s):
        return Outcome(s, [Send(N2, Data())])

    @sb.upon(Data)
    def buffer(self, s, msg):
        return Outcome(evolve(s, is_buffered=not s.is_saved), [Send(N1, Ack())])

    @sb.upon(Ack)
    def confirm(self, s, msg):
        return Outcome(evolve(s, is_confirmed=True))

    @sb.timeout(when=lambda s: s.is_buffered)
    def save(self, s):
        return Outcome(evolve(s, is_buffered=False, is_saved=True))


@frozen
class Cache:
    id: Id
    has_copy: bool = False
    has_sent: bool = durable(False)
    is_committed: bool = durable(False)


@sb.invariant
def commit_has_a_copy(nodes):
    return any(node.has_copy for node in nodes) or not nodes[0].is_committed


@frozen
class VolatileCopies(sb.Protocol):
    """Faulty: a commit has two copies in memory, which two crashes in turn erase."""

    properties = (commit_has_a_copy,)

    def initial(self, id):
        return Cache(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.has_sent)
    def replicate(self, s):
        return Outcome(evolve(s, has_copy=True, has_sent=True), to(self.others(s), Data()))

    @sb.upon(Data)
    def copy(self, s, msg):
        return Outcome(evolve(s, has_copy=True), [Send(N1, Ack())])

    @sb.upon(Ack)
    def commit(self, s, msg):
        return Outcome(evolve(s, is_committed=s.is_committed or s.has_copy))


@frozen
class Uploader:
    id: Id
    attempts: int = durable(0)
    is_done: bool = durable(False)


@sb.at_rest(healed=True)
def upload_ends(nodes, world):
    return nodes[0].is_done or bool(world.down)


@sb.tolerates(bounds={"nodes": ()})
@frozen
class AcksOnce(sb.Protocol):
    """Faulty: n2 ignores a repeated upload, so no retry makes up for a lost Ack."""

    nodes: int = 2

    properties = (upload_ends,)

    def initial(self, id):
        return Uploader(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.is_done, limit=lambda s: s.attempts < 2)
    def upload(self, s):
        return Outcome(evolve(s, attempts=s.attempts + 1), [Send(N2, Data())])

    @sb.upon(Data)
    def save(self, s, msg):
        return Outcome(evolve(s, is_done=True), [] if s.is_done else [Send(N1, Ack())])

    @sb.upon(Ack)
    def finish(self, s, msg):
        return Outcome(evolve(s, is_done=True))


# -- Elections -----------------------------------------------------------------------------


@frozen
class Member:
    id: Id
    up: bool = True
    leads: bool = False
    silent: frozenset[Id] = frozenset()
    misses: int = 0


@sb.at_rest
def one_leader(nodes):
    return sum(node.leads for node in nodes if node.up) == 1


@sb.at_rest
def no_two_leaders(nodes):
    return sum(node.leads for node in nodes) <= 1


@frozen
class HalfIsEnough(sb.Protocol):
    """Faulty: each side of an even split has a leader."""

    nodes: int = 4

    environment = sb.Environment(detector="perfect")
    properties = (one_leader,)

    def initial(self, id):
        return Member(id, leads=id == N1)

    def noticing(self, s, silent):
        if silent == s.silent:
            return ()
        heard = set(self.processes()) - silent
        leads = 2 * len(heard) >= self.nodes and s.id == min(heard)
        return Outcome(evolve(s, silent=silent, leads=leads))

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return self.noticing(s, s.silent | {peer})

    @sb.upon(sb.Trust)
    def trust(self, s, peer):
        return self.noticing(s, s.silent - {peer})


@frozen
class StaleLeader(sb.Protocol):
    """Faulty: a leader that is cut off keeps leading."""

    properties = (one_leader,)

    def initial(self, id):
        return Member(id)

    def without_majority(self, s):
        return s

    @sb.poll(reply=lambda s: True)
    def ping(self, s, replies):
        if 2 * (1 + len(replies)) <= self.nodes:
            return Outcome(self.without_majority(s))
        return Outcome(Member(s.id, leads=all(s.id < peer for peer in replies)))


@frozen
class CountsMisses(StaleLeader):
    """Faulty: that leader also counts its failed rounds in a cycle, so it is never quiescent."""

    properties = (no_two_leaders,)

    def without_majority(self, s):
        return evolve(s, misses=(s.misses + 1) % 2) if s.leads else s


@sb.at_rest(healed=True)
def no_two_leaders_after_healing(nodes):
    return sum(node.leads for node in nodes) <= 1


@frozen
class LeadsAlone(StaleLeader):
    """Faulty: without a majority every node leads, such as both survivors of two crashes."""

    nodes: int = 4

    properties = (no_two_leaders_after_healing,)

    def without_majority(self, s):
        return evolve(s, leads=True)


@sb.at_rest
def a_survivor_leads(nodes):
    running = [node.leads for node in nodes if node.up]
    return any(running) or not running


@frozen
class OneFailover(sb.Protocol):
    """Faulty: it needs no majority, but only n2 stands by for n1."""

    properties = (a_survivor_leads,)

    def initial(self, id):
        return Member(id)

    @sb.poll(reply=lambda s: True)
    def watch(self, s, replies):
        takes_over = s.id == N2 and N1 not in replies
        return Outcome(evolve(s, leads=s.id == N1 or takes_over))


# -- Correct models in which some nodes miss the goal, and their faulty twins --------------


@frozen
class Party:
    id: Id
    has_asked: bool = durable(False)
    has_answer: bool = durable(False)


@sb.at_rest
def requests_are_answered(nodes):
    return all(node.has_answer for node in nodes if node.has_asked)


@sb.tolerates("crash-stop", max_crashes=1, voters=["server"])
@frozen
class AsksAll(sb.Protocol):
    """Correct, but a client that crashes never gets its answer."""

    environment = sb.Environment(links="reliable")
    properties = (requests_are_answered,)

    def processes(self):
        return (*self.servers(), CLIENT)

    def servers(self):
        return sb.ids("server", self.nodes)

    def initial(self, id):
        return Party(id)

    def asked(self):
        return self.servers()

    @sb.timeout(when=lambda s: s.id == CLIENT and not s.has_asked)
    def ask(self, s):
        return Outcome(evolve(s, has_asked=True), to(self.asked(), Data()))

    @sb.upon(Data)
    def answer(self, s, msg):
        return Outcome(s, [Send(CLIENT, Ack())])

    @sb.upon(Ack)
    def finish(self, s, msg):
        return Outcome(evolve(s, has_answer=True))


@frozen
class AsksOne(AsksAll):
    """Faulty: the crash of one server leaves a running client without an answer."""

    def asked(self):
        return self.servers()[:1]


@sb.at_rest
def all_decide(nodes):
    return all(node.knows for node in nodes if node.up)


@frozen
class MajorityDecides(sb.Protocol):
    """Correct, but a minority that is cut off never decides."""

    properties = (all_decide,)

    def initial(self, id):
        return Listener(id)

    def is_quorum(self, count):
        return 2 * count > self.nodes

    @sb.poll(reply=lambda s: True, when=lambda s: not s.knows)
    def decide(self, s, replies):
        return Outcome(evolve(s, knows=self.is_quorum(1 + len(replies))))


@frozen
class AllDecide(MajorityDecides):
    """Faulty: the majority waits for the minority."""

    def is_quorum(self, count):
        return count == self.nodes


# -- Bugs that an exemption hides ----------------------------------------------------------


@frozen
class Replica:
    id: Id
    has_value: bool = durable(False)
    is_confirmed: bool = durable(False)


@sb.at_rest
def confirmed_is_on_a_majority(nodes):
    copies = sum(node.has_value for node in nodes)
    return 2 * copies > len(nodes) or not any(node.is_confirmed for node in nodes)


@sb.tolerates(bounds={"nodes": ()})
@frozen
class ConfirmsOnHalf(sb.Protocol):
    """Faulty: n1 confirms a write that only its side of an even split has."""

    nodes: int = 4

    properties = (confirmed_is_on_a_majority,)

    def initial(self, id):
        return Replica(id, has_value=id == N1)

    @sb.poll(reply=lambda s: s.has_value, when=lambda s: not s.is_confirmed)
    def copy(self, s, replies):
        is_confirmed = s.id == N1 and 2 * (1 + sum(replies.values())) >= self.nodes
        has_value = s.has_value or any(replies.values())
        return Outcome(evolve(s, has_value=has_value, is_confirmed=is_confirmed))


@frozen
class Participant:
    id: Id
    decision: str | None = durable(None)


@sb.at_rest
def all_commit(nodes):
    return all(node.decision == "commit" for node in nodes)


@frozen
class AbortsFirst(sb.Protocol):
    """Faulty: n1 stores an abort before it changes its mind, and may crash in between."""

    properties = (all_commit,)

    def initial(self, id):
        return Participant(id)

    @sb.timeout(when=lambda s: s.decision != "commit")
    def decide(self, s):
        is_hasty = s.id == N1 and s.decision is None
        return Outcome(evolve(s, decision="abort" if is_hasty else "commit"))
