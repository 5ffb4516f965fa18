"""ZAB with one rule broken: the highest id wins, which loses a committed proposal."""

from attrs import frozen
from zab import Zab


@frozen
class ById(Zab):
    def rank(self, vote):
        return vote.id
