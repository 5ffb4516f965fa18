"""Two-phase commit refines transaction commit. [Gray and Lamport 2006]"""

from attrs import evolve, frozen

from splitbrain import Environment, Id, Outcome, Protocol, Send, ids, refines, timeout, to, upon

COORDINATOR = Id("tm", 0)


class TransactionCommit:
    def __init__(self, model):
        self.managers = ids("rm", model.nodes)

    def initial(self):
        yield dict.fromkeys(self.managers, "working")

    def steps(self, state):
        for id, phase in state.items():
            if phase == "working":
                yield f"{id} prepares", state | {id: "prepared"}
            if phase == "prepared" and {*state.values()} <= {"prepared", "committed"}:
                yield f"{id} commits", state | {id: "committed"}
            if phase in ("working", "prepared") and "committed" not in state.values():
                yield f"{id} aborts", state | {id: "aborted"}


def phases(views):
    return {view.id: view.phase for view in views if view.id != COORDINATOR}


@frozen
class Report:
    phase: str


@frozen
class Node:
    id: Id
    phase: str = "working"
    prepared: frozenset[Id] = frozenset()


@frozen
class TwoPhase(Protocol):
    #: The votes that the coordinator does not wait for. 1 breaks the protocol.
    missing: int = 0

    environment = Environment(network="set")
    properties = (refines(TransactionCommit, phases),)

    def processes(self):
        return (COORDINATOR, *ids("rm", self.nodes))

    def symmetric(self):
        return (ids("rm", self.nodes),)

    def initial(self, id):
        return Node(id)

    def view(self, s):
        return Node(s.id, s.phase)

    @timeout(when=lambda s: s.phase == "working")
    def abort(self, s):
        told = self.others(s) if s.id == COORDINATOR else ()
        return Outcome(evolve(s, phase="aborted"), to(told, Report("aborted")))

    @timeout(when=lambda s: s.phase == "working" and s.id != COORDINATOR)
    def prepare(self, s):
        return Outcome(evolve(s, phase="prepared"), Send(COORDINATOR, Report("prepared")))

    @timeout(when=lambda s: s.phase == "working" and s.id == COORDINATOR)
    def commit(self, s):
        if len(s.prepared) < self.nodes - self.missing:
            return ()
        return Outcome(evolve(s, phase="committed"), to(self.others(s), Report("committed")))

    @upon(Report)
    def receive(self, s, msg, src):
        if s.id != COORDINATOR:
            return Outcome(evolve(s, phase=msg.phase))
        return Outcome(evolve(s, prepared=s.prepared | {src})) if s.phase == "working" else ()
