"""The settings of a round. No one value suits all protocols, so each round draws its own.

The values were tried on the tuning set of `benchmarks.errata`. Most differences there were noise, so
judge a change on several seeds.
"""

from random import Random
from typing import NamedTuple

from splitbrain.search.episodes import divisions
from splitbrain.search.episodes.shapes import Detail

#: With their relative frequencies.
DIVISIONS: dict[type[divisions.Division], int] = {
    divisions.SomeFields: 6,
    divisions.EachField: 1,
    divisions.KindsOfCluster: 2,
    divisions.KindsOfNode: 1,
    divisions.LatestOfNode: 1,
    divisions.LastOfEachNode: 1,
}


class Settings(NamedTuple):
    """Each float is a probability."""

    division: type[divisions.Division]
    detail: Detail
    #: Whether the history variables are part of each cell.
    sees_histories: bool
    #: The number of cells among which a restart takes the least used.
    tournament: int
    #: Whether that is the one with the fewest episodes if several are equally used.
    prefers_short_runs: bool
    #: That an episode continues the previous one, instead of a restart.
    chaining: float
    #: That it begins with a wave that was put off.
    resuming: float
    #: That a message is put off although its turn has come.
    skipping: float
    #: That the rest of a wave is put off once its sender has had its quorum.
    cutting: float
    #: That the next phase of an episode has another quorum.
    new_quorum: float
    #: That a crash is followed at once by its restart.
    rebooting: float


def draw_settings(random: Random) -> Settings:
    """The settings of one round."""
    (division,) = random.choices([*DIVISIONS], [*DIVISIONS.values()])
    detail = Detail(
        nested_fields=random.choice((0.5, 0.5, 1)),
        has_numbers=random.choice((True, True, False)),
    )
    return Settings(
        division=division,
        detail=detail,
        sees_histories=random.choice((True, False)),
        tournament=random.choice((4, 32)),
        prefers_short_runs=random.choice((True, False)),
        chaining=random.choice((0.55, 0.65)),
        resuming=random.choice((0.15, 0.3, 0.4)),
        skipping=random.choice((0, 0, 0, 0, 0.08)),
        cutting=random.choice((0.6, 1)),
        new_quorum=random.choice((0.15, 0.4)),
        rebooting=random.choice((0.7, 1)),
    )
