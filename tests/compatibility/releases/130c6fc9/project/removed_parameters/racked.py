from attrs import frozen

from splitbrain.models.raft.model import Raft


@frozen
class Racked(Raft):
    racks: int = 2
