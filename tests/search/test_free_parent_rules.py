"""A state settles if a state that the search has found from it does, but not through a fault."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.table.search import expansion


@frozen
class Spinner:
    id: sb.Id
    up: bool = True
    phase: int = 0


@sb.at_rest()
def ends_down(nodes):
    return not nodes[0].up


@frozen
class Spins(sb.Protocol):
    """Only a crash leads to a quiescent state."""

    nodes: int = 1
    properties = (ends_down,)

    def initial(self, id):
        return Spinner(id)

    @sb.timeout()
    def spin(self, s):
        return sb.Outcome(evolve(s, phase=1 - s.phase))


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_crash_frees_no_state_before_it(monkeypatch, engine):
    # A parent is then in another chunk than its child.
    monkeypatch.setattr(expansion.ChunkExpansion, "chunk_size", 1)
    assert sb.check(Spins(), crashes=1, engine=engine).verdict == "violated"
