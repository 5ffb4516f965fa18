"""Every command and output describes the same scope, and a verdict states its assumptions."""

import attrs
import pytest

from splitbrain import Budget, Environment
from tests.support.verdicts import table_of

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Ping: ...

@frozen
class Node:
    id: Id
    sent: bool = False
    got: bool = False

@frozen
class Lock:
    id: Id

@invariant()
def silent(nodes):
    "No node sends."
    return not any(getattr(node, "sent", False) for node in nodes)

@eventually()
def arrives(nodes):
    "A ping arrives."
    return any(getattr(node, "got", False) for node in nodes)

@frozen
class Pinger(Protocol):
    nodes: int = 2
    properties = (silent, arrives)

    def promises(self): return (silent,)
    def initial(self, id): return Node(id)
    @shared()
    def lock(self, id) -> Lock: return Lock(id)
    @timeout(when=lambda s: not s.sent)
    def send(self, s: Node): return Outcome(evolve(s, sent=True), to(self.others(s), Ping()))
    @upon(Ping)
    def receive(self, s: Node, msg): return Outcome(evolve(s, got=True))
    @request()
    def ask(self, s: Node): return ()
    @upon(Suspect)
    def suspect(self, s: Node, peer): return ()
    @upon(DiskDamaged, ReadinessProbe)
    def ignore(self, s: Node): return ()
    @upon(Expire)
    def expire(self, s: Lock, peer): return ()
    @upon(Drift)
    def drift(self, s: Lock): return ()

@frozen
class Terms:
    id: Id
    term: Epoch = Epoch()

@invariant()
def close(nodes):
    "Terms are less than three apart."
    return max(n.term for n in nodes) < min(n.term for n in nodes).next().next().next()

@frozen
class Drifting(Protocol):
    spread: Count = epoch_spread(1)
    properties = (close,)

    def initial(self, id): return Terms(id)
    @timeout()
    def campaign(self, s): return Outcome(evolve(s, term=s.term.next()))
"""
REBOOT = "--crashes 1 --restarts 1"
#: A value of each option, and the options without which it has no effect.
OPTIONS = dict.fromkeys(attrs.fields_dict(Budget), ("1", "")) | {
    "restarts": ("1", "--crashes 1"),
    "lost_disks": ("1", REBOOT),
    "damaged_disks": ("1", REBOOT),
    "suspicions": ("1", "--detector eventually-perfect"),
    "timing": ("synchronous", ""),
    "detector": ("perfect", ""),
    "network": ("fifo", ""),
    "links": ("lossy", "--partitions 1"),
    "crash_mode": ("abrupt", "--crashes 1"),
    "storage": ("write-back", REBOOT),
    "cuts": ("one-way", "--partitions 1"),
    "heal": ("never", "--partitions 1"),
    "gate": ("rejoined", "--rollouts 1"),
}


@pytest.fixture
def file(tmp_path):
    (tmp_path / "scoped.py").write_text(MODEL)
    return tmp_path / "scoped.py"


@pytest.mark.release
@pytest.mark.parametrize(
    "name", [f.name for c in (Budget, Environment) for f in attrs.fields(c) if f.name != "budget"]
)
def test_every_command_names_each_fault_option(name, file, command):
    def scope(*args):
        assert command("check", model, *args) == 12, command.err
        table = table_of(command.out)
        rows = command.json("check", model, *args)["conditions"]
        texts = [row["text"] for row in rows if row["kind"] in ("scope", "assumes")]
        assert all(text in table for text in texts)
        return texts

    model, plain, changed = f"{file}:Pinger", file.with_name("a.trace"), file.with_name("b.trace")
    option, base = (f"--{name.replace('_', '-')}", OPTIONS[name][0]), OPTIONS[name][1].split()
    text = scope(*base, *option, "--out", changed)
    assert text != scope(*base, "--out", plain)
    assert text == scope("--from", plain, *option) == scope("--from", changed, "--nodes", 2)
    grid = file.with_name("grid.csv")
    assert command("sweep", model, "--over", "nodes=2", *base, *option, "--out", grid) == 0
    # A sweep has them in one line, with other punctuation.
    for part in ", ".join(text).split(", "):
        assert part in " ".join(command.out.split()) and part in grid.read_text()


@pytest.mark.parametrize("search", ["hunt", "random"])
def test_walks_do_not_claim_the_spread(search, file, command):
    assert command("check", f"{file}:Drifting") == 0
    assert "at most 1 round apart" in command.out
    assert command("check", f"{file}:Drifting", "--search", search, "--walks", 20) == 12
    assert "any number of rounds apart" in command.out and "at most 1 round" not in command.out


@pytest.mark.release
@pytest.mark.parametrize("requests", [0, 1])
def test_a_verdict_states_fairness_and_absent_clients(requests, file, command):
    options = "--property", "arrives", "--network", "set", "--requests", requests
    assert command("check", f"{file}:Pinger", *options) == 0
    table = table_of(command.out)
    assert "weak fairness" in table and "messages lost between running" in table
    assert ("client requests --requests 1" in table) == (not requests)
