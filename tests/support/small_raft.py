"""A correct Raft with a register, whose rules are small methods that tests can override."""

from random import Random

from splitbrain import Implementation, Recovery, bound, request, timeout
from splitbrain.checks.kinds import Hunt
from splitbrain.checks.planner import requested_plan
from splitbrain.loading.registry import Model
from splitbrain.properties.objects import Register
from splitbrain.properties.standard import RAFT
from splitbrain.properties.views.logs import LogView
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.interpreter import PlanInterpreter
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.walk import Walk
from splitbrain.search.request import SearchRequest


class SmallRaft(Implementation):
    campaigns: int = bound(1)
    beats: int = bound(1)

    properties = RAFT
    clients = Register()
    recovery = Recovery(periodic="heartbeat", election="campaign", write="write", rounds=25)

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.transport = send
        self.disk = disk
        self.log = disk.setdefault("log", [])
        self.commit = 0
        self.become_follower(disk.get("term", 0), disk.get("vote"))

    def become_follower(self, term, vote):
        self.term = self.disk["term"] = term
        self.vote = self.disk["vote"] = vote
        self.leader = None
        self.votes = set()
        self.waiting = {}

    def leads(self):
        return self.leader == self.id

    def is_quorum(self, count):
        return 2 * count > len(self.peers) + 1

    def term_at(self, index):
        return self.log[index - 1][0] if index else 0

    def position(self):
        return self.term_at(len(self.log)), len(self.log)

    def value_at(self, index):
        return next((value for _, value in reversed(self.log[:index]) if value), 0)

    def send(self, peer, kind, *fields):
        self.transport(peer, (kind, self.term, *fields))

    @timeout(when=lambda self: not self.leads(), times="campaigns")
    def campaign(self):
        self.become_follower(self.term + 1, self.id)
        self.votes = {self.id}
        for peer in self.peers:
            self.send(peer, "request_vote", self.position())

    @timeout(when=leads, times="beats")
    def heartbeat(self):
        self.beat()

    @request(when=leads)
    def write(self, operation):
        self.propose(operation["value"], operation["id"])

    @request(when=leads)
    def read(self, operation):
        self.serve_read(operation["id"])

    def serve_read(self, id):
        self.propose(None, id)

    def beat(self):
        for peer in self.peers:
            self.replicate(peer)

    def propose(self, value, id):
        self.log.append((self.term, value))
        self.waiting[len(self.log)] = id
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer):
        """A message has at most one entry."""
        index = self.match[peer]
        self.send(peer, "append", index, self.log[index : index + 1], self.commit)

    def receive(self, src, message):
        kind, term, *fields = message
        if term > self.term:
            self.become_follower(term, None)
        if term == self.term:
            getattr(self, f"on_{kind}")(src, *fields)

    def may_vote_for(self, candidate, position):
        return self.vote in (None, candidate) and position >= self.position()

    def on_request_vote(self, src, position):
        if self.may_vote_for(src, position):
            self.vote = self.disk["vote"] = src
            self.send(src, "vote")

    def on_vote(self, src):
        if self.votes and not self.leader:
            self.votes.add(src)
            if self.is_quorum(len(self.votes)):
                self.leader = self.id
                self.match = dict.fromkeys(self.peers, 0)
                self.propose(None, None)

    def on_append(self, src, index, entries, commit):
        self.leader = src
        end = index + len(entries)
        if self.log[index:end] != entries:
            self.log[index:] = entries
        self.commit = max(self.commit, min(commit, end))
        self.send(src, "appended", end)

    def may_commit(self, index):
        return self.term_at(index) == self.term

    def on_appended(self, src, index):
        if not self.leads() or index <= self.match[src]:
            return
        self.match[src] = index
        copies = 1 + sum(match >= index for match in self.match.values())
        if self.is_quorum(copies) and self.may_commit(index):
            self.commit = max(self.commit, index)
            if id := self.waiting.pop(index, None):
                self.answer(id, True if self.log[index - 1][1] else self.value_at(index))
        if index < len(self.log):
            self.replicate(src)

    def view(self):
        return LogView(
            id=self.id,
            leads=self.leads(),
            term=self.term,
            follows=self.leader,
            log=self.log,
            committed=set(enumerate(self.log[: self.commit], 1)),
            version=self.commit,
        )


def hunt_plan(model, **rules):
    """The plan of a default hunt."""
    found = Model("adapter", type(model))
    request = SearchRequest(search="hunt")
    return Hunt().prepare(requested_plan(found, model, request, rules, (), False))


def new_scheduler(model, seed=0, **rules):
    """A scheduler at the start of a walk, in the scope of a default hunt."""
    system = hunt_plan(model, **rules).system()
    walk = Walk(system, next(system.initial_states()), Random(seed), 1000, lambda *step: None)
    return Scheduler(walk, EventTable(system), Scale())


def builder_for(scheduler):
    """A plan builder that takes over the messages of a new scheduler's walk."""
    walk = scheduler.walk
    interpreter = PlanInterpreter(walk, scheduler.table, Scale(), seed=0)
    return PlanBuilder(interpreter, EventRoles(walk.system, scheduler.table), walk.random)


def elects(plan, candidate, group):
    plan.elect(candidate, group)
    return plan.view(candidate).leads
