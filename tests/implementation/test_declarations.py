"""The guards of an adapter, and the location in the errors for its mistakes."""

from dataclasses import dataclass

import pytest

from splitbrain import Recovery, Simulation, request, timeout
from splitbrain.errors import ModelError
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.leaders import LeaderView
from tests.implementation.echoes import Echo
from tests.implementation.voters import Voter


class UndecoratedView(LeaderView):
    votes: int = 0


@dataclass
class MutableView:
    votes: int = 0


def subclass(base, **members):
    class Adapter(base):
        name: str = "text"

    for name, value in members.items():
        setattr(Adapter, name, value)
    return Adapter


def targeted(**options):
    return timeout(**options)(lambda self, target: None)


@pytest.mark.parametrize(
    ("guard", "targets"),
    [
        (lambda self, target: target == "n2", ["n2"]),
        (lambda self, peer: peer == "n2", ["n2"]),
        (lambda self, target=None: target == "n2", ["n2"]),
        (lambda self, leader="n1": self.id == leader, ["n1", "n2", "n3"]),
        (lambda self: self.votes, []),
    ],
)
def test_a_guard_receives_the_target_only_if_it_declares_one(guard, targets):
    simulation = Simulation(subclass(Voter, move=targeted(when=guard)).model())
    enabled = {step.handler for step in simulation.enabled("timeout", "n1")}
    assert enabled == {"stand", *(f"move({target})" for target in targets)}


@pytest.mark.parametrize(
    ("base", "members", "message"),
    [
        (Voter, {"move": targeted(when=lambda target, self: True)}, r"write \(self, target\)"),
        (Voter, {"move": targeted(when=lambda self, *, target=None: True)}, "is called with"),
        (Voter, {"move": targeted(when=True)}, "write a function"),
        (Voter, {"move": targeted(when=lambda self: iter(()))}, "always true"),
        (Voter, {"move": targeted(limit=lambda self: self.view)}, "always true"),
        (Voter, {"move": targeted(times="name")}, "is not a number"),
        (Voter, {"put": request()(lambda self, operation: None)}, "declare the object"),
        (Voter, {"clients": KeyValue}, "is a class"),
        (Voter, {"clients": KeyValue()}, "no operation"),
        (Voter, {"recover": Recovery()}, "name it recovery"),
        (Voter, {"properties": set(Voter.properties)}, "must be tuples"),
        (Voter, {"ignore": None}, "write ignore"),
        (Voter, {"receive": None}, "write a method"),
        (Echo, {"command": "./driver"}, "write command"),
        (Echo, {"view_class": dict}, "name the class"),
        (Echo, {"view_class": UndecoratedView}, "UndecoratedView .* with @attrs.frozen"),
        (Echo, {"view_class": MutableView}, "MutableView .*frozen=True"),
        (Echo, {"reply_timeout": None}, "positive number"),
        (Echo, {"move": targeted(when=lambda self: self.view.term)}, "guard .* AttributeError"),
    ],
)
def test_a_mistake_is_reported_with_its_file_and_line(base, members, message):
    with pytest.raises(ModelError, match=rf"test_declarations.py:\d+: .*{message}"):
        Simulation(subclass(base, **members).model())
