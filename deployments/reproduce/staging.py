"""Executes a script inside the sandbox."""

from collections.abc import Iterable, Iterator, Mapping
from time import monotonic, sleep
from typing import Any, Literal

from attrs import define, field, frozen

from splitbrain.reproduce.cluster import Cluster
from splitbrain.reproduce.driver import Driver
from splitbrain.reproduce.hosts import Link
from splitbrain.reproduce.sandbox import Emit
from splitbrain.reproduce.script import Milestone, Script, Step, key_of, links_of
from splitbrain.reproduce.servers import attach
from splitbrain.reproduce.waiting import DivergedError, within

Verdict = Literal["reproduced", "diverged", "not-observed"]
EXIT_CODES: dict[Verdict, int] = {"reproduced": 12, "diverged": 20, "not-observed": 0}


@define
class Record:
    """A model step, what the servers did, and the faults that were added."""

    step: int
    model: str
    servers: list[str] = field(factory=list)
    added: list[str] = field(factory=list)
    seconds: float = 0


@frozen
class Outcome:
    """The result of staging. If it diverged, the last record has the step."""

    verdict: Verdict
    reason: str
    server: str
    records: list[Record]
    files: Mapping[str, bytes] = field(repr=False)


@frozen
class Job:
    """A control continues after a missed milestone, because its change may prevent that step."""

    driver: Driver[Any]
    script: Script
    control: bool = False
    skipped: frozenset[int] = frozenset()

    def run(self, program: str, emit: Emit) -> Outcome:
        """Stage the script, and emit each record when it is complete."""
        server = attach(self.driver, program)
        stage = _Stage(self, emit)
        verdict: Verdict
        try:
            stage.play(server)
            evidence = self.driver.symptoms[self.script.property](stage.client)
            verdict = "reproduced" if evidence else "not-observed"
            reason = evidence.text
        except DivergedError as error:
            verdict = "diverged"
            reason = str(error)
        stage.finish_record()
        return Outcome(verdict, reason, server, stage.records, self.driver.hosts.files())


class _Stage:
    def __init__(self, job: Job, emit: Emit) -> None:
        self.job = job
        self.driver = job.driver
        self.emit = emit
        self.cluster = Cluster(job.driver)
        self.client = self.cluster.client
        #: The server that plays each process of the model.
        self.cast = {node: node for node in job.driver.nodes()}
        self.records = [Record(0, "initial state")]
        self.begun = monotonic()
        self.patience = job.driver.patience
        self.holding = True
        #: The silenced links of the current step, and those that a control has given up.
        self.silenced: frozenset[Link] = frozenset()
        self.released: frozenset[Link] = frozenset()
        self.exited: Mapping[str, str] = {}

    def note(self, text: str) -> None:
        self.records[-1].servers.append(text)

    def finish_record(self) -> None:
        known = self.exited
        self.exited = self.driver.hosts.exits()
        for node in sorted(self.exited.keys() - known.keys()):
            self.note(f"{node} has exited; its log ends: {self.exited[node][:200]}")
        self.records[-1].seconds = round(monotonic() - self.begun, 1)
        self.emit(self.records[-1])

    def next_record(self, text: str) -> None:
        self.finish_record()
        self.records.append(Record(len(self.records), text))

    def play(self, server: str) -> None:
        script = self.job.script
        self.note(f"{server}: {', '.join(self.cast)}")
        self.cluster.form(script.leader.node if script.leader else None)
        if script.leader:
            self.wait_for(script.leader)
        for step in script.steps:
            self.next_record(step.text)
            self.play_step(step)
        self.next_record(f"violates {script.property}")
        self.restrain(frozenset(), frozenset(self.cast[node] for node in script.isolated))
        for node in script.restarts:
            self.note(self.cluster.inject("restart", self.cast[node], frozenset()))
        self.note("probed by the client")

    def play_step(self, step: Step) -> None:
        self.silenced = step.silenced
        self.restrain(self.cluster.held | self.held(step), self.idle(step))
        for node in step.starts:
            self.note(self.cluster.inject("restart", self.cast[node], frozenset()))
        if step.number in self.job.skipped:
            self.note("skipped")
        elif step.input:
            self.note(self.apply(step, self.cast.get(str(step.action.process), "")))
        self.restrain(self.held(step), self.idle(step))
        for milestone in step.milestones:
            self.wait_for(milestone)
        if step.delay:
            sleep(step.delay)
            self.note(f"waited {step.delay:g} s for timeouts")

    def links(self, links: Iterable[Link]) -> frozenset[Link]:
        return frozenset((self.cast[a], self.cast[b]) for a, b in links)

    def held(self, step: Step) -> frozenset[Link]:
        return self.links((step.silenced - self.released).union(step.held if self.holding else ()))

    def idle(self, step: Step) -> frozenset[str]:
        return frozenset(self.cast[node] for node in step.idle)

    def restrain(self, held: frozenset[Link], idle: frozenset[str]) -> None:
        self.records[-1].added += _changes(self.cluster, held, idle, self.links(self.silenced))
        self.cluster.restrain(held, idle)

    def apply(self, step: Step, node: str) -> str:
        match step.input:
            case "write":
                return self.write(node, key_of(step.number))
            case "read":
                missed = self.client.read(node)
                result = f"misses {', '.join(missed)}" if missed else "is current"
                return f"the read from {node} {'fails' if missed is None else result}"
            case "command":
                return self.driver.command(node, step.action)
        return self.cluster.inject(step.input, node, self.links(links_of(step.action.pairs)))

    def write(self, node: str, key: str) -> str:
        acknowledged = self.client.write(node, key)
        if not acknowledged and self.job.control and self.cluster.held:
            # A control without an acknowledged write would show nothing.
            self.note(f"{node} does not acknowledge {key} while replication is blocked")
            self.holding = False
            self.released = self.released | self.silenced
            self.restrain(frozenset(), self.cluster.idle)
            acknowledged = within(self.driver.settle, lambda: self.client.write(node, key))
        return f"{node} {'acknowledges' if acknowledged else 'does not acknowledge'} {key}"

    def wait_for(self, milestone: Milestone) -> None:
        if milestone.change == "stores" and milestone.value not in self.client.acknowledged:
            return  # An uncommitted copy is not visible to clients.
        reached = within(self.patience, lambda: self.reached(milestone))
        value = " ".join(self.cast.get(word, word) for word in milestone.value.split())
        text = f"{self.cast[milestone.node]} {milestone.change} {value}".rstrip()
        self.note(text if reached else f"not seen: {text}")
        if not reached and not self.job.control:
            leaders = ", ".join(self.client.leaders()) or "none"
            raise DivergedError(f"not within {self.patience:g} s: {text} (leaders: {leaders})")
        if not reached:
            self.patience = 2

    def reached(self, milestone: Milestone) -> bool:
        node = self.cast[milestone.node]
        match milestone.change:
            case "leads":
                return self.elected(milestone)
            case "steps down":
                return not self.driver.leads(node)
            case "follows":
                return self.driver.follows(node) == self.cast[milestone.value]
            case "has the voters":
                voters = frozenset(self.cast[voter] for voter in milestone.value.split())
                return self.driver.listed_voters(node) == voters
            case "is in sync":
                return node in (self.driver.in_sync() or ())
            case "is out of sync":
                return self.dropped(node)
        return bool(self.driver.stores(node, milestone.value))

    def dropped(self, node: str) -> bool:
        replicas = self.driver.in_sync()
        if replicas is not None and node not in replicas:
            return True
        self.driver.expose_lag()
        return False

    def elected(self, milestone: Milestone) -> bool:
        cast = self.cast
        node = milestone.node
        leaders = self.client.leaders()
        if cast[node] in leaders:
            return True
        for rival in milestone.rivals:
            if cast[rival] in leaders:
                cast[node], cast[rival] = cast[rival], cast[node]
                self.note(f"{cast[node]} and {cast[rival]} are equivalent and swap roles")
                return True
        self.driver.favour(cast[node])
        return False


def _changes(
    cluster: Cluster, held: frozenset[Link], idle: frozenset[str], silenced: frozenset[Link]
) -> Iterator[str]:
    new = held - cluster.held
    changes = {
        "blocked {} to delay replication": [f"{a} → {b}" for a, b in new - silenced],
        f"blocked {{}} {cluster.driver.silence_purpose}": [f"{a} → {b}" for a, b in new & silenced],
        "unblocked {}": [f"{a} → {b}" for a, b in cluster.held - held],
        "isolated {}, which exchanges no further message in the trace": [*idle - cluster.idle],
        "reconnected {}": [*cluster.idle - idle],
    }
    return (text.format(", ".join(sorted(items))) for text, items in changes.items() if items)
