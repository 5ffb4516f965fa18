"""Every kind of proof refuses a model that sends a message to a process without a handler."""

import pytest

from splitbrain.proofs import RefusedError, attempt, prove
from splitbrain.proofs.trusted.encoding import encode
from tests.proofs.support import load

MODEL = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Command:
    pass

@frozen
class Pin(Command):
    pass

@frozen
class Server:
    id: Id
    leads: bool = False
    pinned: bool = False

@frozen
class Client:
    id: Id
    leads: bool = False

@invariant()
def no_leader(nodes):
    "No node leads."
    return not any(node.leads for node in nodes)

@frozen
class Base(Protocol):
    properties = (no_leader,)
    pins: bool = False

    def processes(self):
        return (Id("c", 1), *ids("n", self.nodes))

    def initial(self, id):
        return Client(id) if id.kind == "c" else Server(id)

    @timeout()
    def start(self, s: Server):
        return Outcome(evolve(s, pinned=True))

    @upon(Command)
    def obey(self, s: Server, msg, src):
        return Outcome(s, REPLY)

    @request()
    def operate(self, s: Client):
        return Outcome(s, SENDS)

@frozen
class Model(Base):
    MEMBER
"""
TO_SERVER = "Send(Id('n', 1), Command())"
INITIAL = """def clusters(self):
        states = [self.initial(id) for id in self.processes()]
        return [Cluster(states, [Envelope(Id("n", 1), Id("c", 1), MESSAGE)])]
    def boot(self, id): return self.initial(id)"""
NO_HANDLER = r"Pin is sent, but has no handler.*@upon\(Pin\)"
WRONG_ROLE = r"Command is sent to a Client.*@upon\(Command\) and s: Client"


@pytest.fixture(autouse=True)
def few_runs(monkeypatch):
    monkeypatch.setattr(attempt, "TEST_STEPS", {2: 60})
    monkeypatch.setattr(attempt, "SAMPLE_STEPS", {2: 10})


@pytest.fixture
def build(tmp_path):
    def built(sends=TO_SERVER, reply="()", member="pass"):
        text = MODEL.replace("SENDS", sends).replace("REPLY", reply).replace("MEMBER", member)
        return load(tmp_path, text).Model(nodes=2)

    return built


@pytest.fixture(params=["inferred", "written"])
def translate(request):
    """The translation alone, which no search or sample precedes."""

    def translated(model):
        (invariant,) = model.properties
        return encode(model, invariant, write_back=False, is_extended=request.param == "written")

    return translated


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"sends": "Send(Id('n', 1), Pin())"}, NO_HANDLER),
        ({"reply": "Send(src, Pin())"}, NO_HANDLER),
        ({"member": INITIAL.replace("MESSAGE", "Pin()")}, NO_HANDLER),
        ({"sends": "Send(s.id, Command())"}, WRONG_ROLE),
        ({"sends": "to(self.processes(), Command())"}, WRONG_ROLE),
        ({"member": INITIAL.replace("MESSAGE", "Command()")}, WRONG_ROLE),
    ],
    ids=["subclass", "reply", "initial", "role", "broadcast", "initial role"],
)
def test_the_translation_refuses_a_message_without_a_handler(build, translate, changes, error):
    with pytest.raises(RefusedError, match=error):
        translate(build(**changes))


def test_a_message_that_a_parameter_turns_off_needs_no_handler(build, translate):
    assert translate(build(f"Send(s.id, Pin()) if self.pins else {TO_SERVER}"))


def test_a_real_run_finds_a_reply_to_a_role_without_a_handler(build):
    with pytest.raises(RefusedError, match=WRONG_ROLE):
        prove(build(reply="Send(src, Command())"))


@pytest.mark.ci
def test_a_proof_with_several_roles_states_what_it_assumes(build):
    report = prove(build())
    assert (report.verdict, bool(report.proof)) == ("proved", True)
    assert "a role without a handler" in "".join(report.scope.excludes)
