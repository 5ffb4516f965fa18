from attrs import frozen
from splitbrain.models.raft.model import Raft


@frozen
class AnyLog(Raft):
    def up_to_date(self, s, msg):
        return True
