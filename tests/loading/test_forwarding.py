"""`show` lists the messages that a handler passes on."""

import pytest

from splitbrain.loading.events import describe_events
from splitbrain.loading.registry import find

MODEL = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, Send, to, upon

@frozen
class Note:
    pass

@frozen
class Token:
    hops: int = 0
    note: Note | None = None

    def hop(self):
        return evolve(self, hops=self.hops + 1)

@frozen
class Node:
    id: Id
    queue: tuple[Note, ...] = ()

def wrap(dst, what):
    return [Send(dst, what)]

@frozen
class Relay(Protocol[Node]):
    def initial(self, id):
        return Node(id)

    def older(self, token):
        return evolve(token, hops=token.hops + 1)

    def relay(self, s, what):
        return self.relay(s, what) if s.queue else to(self.others(s), what)

    @upon(Note)
    def noted(self, s, msg):
        return Outcome(evolve(s, queue=(*s.queue, msg)))

    @upon(Token)
    def forward(self, s, token):
        alias = token
        return Outcome(s, {sends})
"""


@pytest.mark.parametrize(
    ("sends", "names"),
    [
        ("[Send(s.id, token)]", "Token"),
        ("[Send(dst=s.id, message=alias)]", "Token"),
        ("to(self.others(s), evolve(token, hops=1))", "Token"),
        ("[Send(s.id, token.hop())]", "Token"),
        ("[Send(s.id, type(token)(2))]", "Token"),
        ("[Send(s.id, token.__class__(2))]", "Token"),
        ("[Send(s.id, self.older(token))]", "Token"),
        ("self.relay(s, token)", "Token"),
        ("wrap(s.id, what=token)", "Token"),
        ("[Send(s.id, token.note)]", "Note"),
        ("[Send(s.id, held) for held in s.queue]", "Note"),
        ("[Send(s.id, s.queue[0] if s.queue else token)]", "Note Token"),
        ("[Send(s.id, Note())] * token.hops", "Note"),
        ("[] if self.older(token) == alias else ()", ""),
    ],
)
def test_a_message_that_is_passed_on_is_listed(tmp_path, sends, names):
    (tmp_path / "relay.py").write_text(MODEL.format(sends=sends))
    noted, forward = describe_events(find(str(tmp_path / "relay.py")).protocol)
    assert (noted.sends, forward.sends) == ((), tuple(names.split()))
