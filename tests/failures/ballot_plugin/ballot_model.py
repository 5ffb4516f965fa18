from attrs import frozen
from ballot_settings import READER

from examples.majority_vote import MajorityVote


@frozen
class Ballot(MajorityVote):
    reader = staticmethod(lambda: READER)
