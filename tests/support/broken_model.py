"""The source of a model whose only timer fails the third time it fires."""

BROKEN = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, invariant, timeout

@frozen
class Node:
    id: Id
    count: int = 0

@invariant()
def anything(views):
    '''Always true.'''
    return True

@frozen
class Broken(Protocol):
    properties = (anything,)

    def initial(self, id):
        return Node(id)

    @timeout()
    def tick(self, s):
        assert s.count < 2
        return Outcome(evolve(s, count=s.count + 1))
"""
