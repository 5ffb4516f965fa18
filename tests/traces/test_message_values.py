"""A message may be any value, not only a record."""

from enum import Enum
from typing import Any, NamedTuple

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.runs.comparisons.following import Follower
from splitbrain.traces.formats import itf
from splitbrain.traces.messages import flights
from splitbrain.traces.render import render
from splitbrain.traces.wording.contrast import contrast

N1, N2 = sb.ids("n", 2)


class Ping(NamedTuple):
    number: int


class Pong(NamedTuple):
    number: int


class Empty(NamedTuple):
    pass


class Typed(NamedTuple):
    type: str
    ping: Ping


class Signal(Enum):
    GO = 1


MESSAGES = {
    "named": Ping(1),
    "empty": Empty(),
    "nested": Typed("a", Ping(1)),
    "tuple": ("ping", 1),
    "mapping": sb.FrozenDict({"a": 1}),
    "integer": 0,
    "large": 2**60,
    "boolean": False,
    "string": "ping",
    "enum": Signal.GO,
    "id": N1,
}


@frozen
class Node:
    id: sb.Id
    has_sent: bool = False
    heard: str = ""


@sb.invariant()
def hears_nothing(nodes):
    return not nodes[1].heard


@frozen
class Sender(sb.Protocol):
    message: str = "named"

    properties = (hears_nothing,)

    def initial(self, id):
        return Node(id)

    def messages(self) -> list[Any]:
        return [MESSAGES[self.message]]

    @sb.timeout(when=lambda s: s.id == N1 and not s.has_sent)
    def send(self, s):
        return sb.Outcome(evolve(s, has_sent=True), [sb.Send(N2, m) for m in self.messages()])

    @sb.upon(Pong, *dict.fromkeys(map(type, MESSAGES.values())))
    def hear(self, s, msg, src):
        return sb.Outcome(evolve(s, heard=type(msg).__name__))


@frozen
class Silent(Sender):
    def messages(self):
        return []


@frozen
class Renumbered(Sender):
    def messages(self):
        return [Pong(1), Ping(2)]


@frozen
class Twins(Sender):
    def messages(self):
        return [Ping(1), Pong(1)]


def delivery(model):
    simulation = sb.Simulation(model)
    simulation.timeout(N1)
    simulation.deliver()
    return simulation


def write(trace, folder, suffix):
    file = folder / f"run{suffix}"
    render(trace, file)
    return file


@pytest.mark.release
@pytest.mark.parametrize("suffix", [".json", ".trace"])
@pytest.mark.parametrize("name", MESSAGES)
def test_a_message_is_stored_and_replayed(name, suffix, tmp_path, command):
    trace = sb.check(Sender(nodes=2, message=name)).traces["hears_nothing"]
    file = write(trace, tmp_path, suffix)
    assert sb.Simulation.from_trace(file, Sender).violations.keys() == {"hears_nothing"}
    pictures = [f"--out={tmp_path}/again.{each}" for each in ("svg", "html", "mmd", "dot", "txt")]
    model = f"{__file__}:Sender"
    assert command("replay", file, "--model", model, *pictures) == 0, command.err
    assert (tmp_path / "again.txt").read_bytes() == write(trace, tmp_path, ".txt").read_bytes()


@pytest.mark.parametrize("name", MESSAGES)
def test_an_itf_file_keeps_the_message(name):
    trace = delivery(Sender(nodes=2, message=name)).trace()
    assert itf.load(itf.dump(trace)).steps == trace.steps


@pytest.mark.release
@pytest.mark.parametrize("suffix", [".json", ".trace"])
@pytest.mark.parametrize(("lost", "delivered"), [(Ping, Pong), (Pong, Ping)])
def test_named_tuples_with_equal_items_stay_apart(lost, delivered, suffix, tmp_path, command):
    simulation = sb.Simulation(Twins(nodes=2), drops=1)
    simulation.timeout(N1)
    simulation.step(kind="drop", message=lost)
    simulation.deliver(delivered)
    trace = simulation.trace()
    fates = {flight.envelope.class_name: flight.fate for flight in flights(trace.steps)}
    assert fates == {lost.__name__: "lost", delivered.__name__: "delivered"}
    file = write(trace, tmp_path, suffix)
    assert command("replay", file, "--model", f"{__file__}:Twins") == 0, command.out
    assert sb.Simulation.from_trace(file, Twins).state == simulation.state


def on_control(model, control):
    """The follower of a delivery, and the run that it takes on a control."""
    simulation = delivery(model)
    follower = Follower(simulation.system, simulation.run, sb.Simulation(control).system)
    return follower, follower.follow(((None, follower.start),))


@pytest.mark.parametrize(("name", "text"), [("named", "Ping"), ("integer", "0")])
def test_a_comparison_names_a_message_that_is_not_sent(name, text):
    follower, run = on_control(Sender(nodes=2, message=name), Silent(nodes=2))
    _, fixed = contrast(follower.original(1), follower.transition(run[0][1], run[1]))
    assert fixed == f"does not send {text} to n2"


def test_a_control_receives_the_message_of_the_same_class():
    _, run = on_control(Sender(nodes=2), Renumbered(nodes=2))
    action, _ = run[-1]
    assert repr(action.envelope.message) == "Ping(number=2)"
