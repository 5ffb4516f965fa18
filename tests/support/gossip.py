"""A model in ordinary Python, with ids inside dataclasses and mappings."""

from dataclasses import dataclass, field, replace

from attrs import frozen

from splitbrain import DURABLE, FrozenDict, Id, Outcome, Protocol, invariant, timeout, to, upon


@dataclass(frozen=True)
class Hello:
    origin: Id


@dataclass(frozen=True)
class Peer:
    id: Id
    heard: FrozenDict[Id, Hello] = field(default_factory=FrozenDict)
    spoke: bool = field(default=False, metadata=DURABLE)


@invariant
def truthful(peers):
    return all(src == hello.origin for peer in peers for src, hello in peer.heard.items())


@invariant(fields=["spoke"])
def hears_one(peers):
    return all(len(peer.heard) < 2 for peer in peers)


@frozen
class Gossip(Protocol):
    properties = (truthful, hears_one)

    def initial(self, id):
        return Peer(id)

    def symmetric(self):
        return [list(self.processes())]

    @timeout
    def speak(self, s: Peer):
        if s.spoke:
            return []
        return Outcome(replace(s, spoke=True), [to(self.others(s), Hello(s.id))])

    @upon
    def hear(self, s: Peer, msg: Hello, src):
        return Outcome(replace(s, heard=s.heard | {src: msg}))
