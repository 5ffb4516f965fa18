"""Single events give the same steps as `System.successors`."""

from collections import Counter
from pathlib import Path

import pytest

from splitbrain import Simulation
from splitbrain.runs.events import Events

TRACES = sorted((Path(__file__).parents[2] / "models").rglob("*.trace"))


@pytest.mark.parametrize("file", TRACES[::8], ids=lambda file: file.stem)
def test_the_events_together_have_all_successors(file):
    simulation = Simulation.from_trace(file)
    system = simulation.system
    events = Events(system)
    for _, state in simulation.run:
        moves = events.moves(state, lambda event: True)
        assert Counter(moves) == Counter(system.successors(state, ()))
