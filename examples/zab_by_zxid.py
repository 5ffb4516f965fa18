"""ZAB with one rule broken: the vote ignores the epoch, which revives a skipped proposal."""

from attrs import frozen
from zab import Zab


@frozen
class ByZxid(Zab):
    def rank(self, vote):
        return vote.zxid, vote.id
