"""Keeps one position for each cell, and restarts from the cells that have rarely been used."""

from collections.abc import Callable, Hashable
from operator import attrgetter
from random import Random

import attrs

from splitbrain.search.episodes.divisions import Division
from splitbrain.search.episodes.position import Position
from splitbrain.search.episodes.settings import Settings


@attrs.define
class _Cell:
    position: Position
    #: How many positions with as few episodes it has been offered.
    rivals: int = 1
    restarts: int = 0


class Archive:
    """The positions of one round."""

    def __init__(
        self,
        division: Division,
        history_shape: Callable[[int], int],
        settings: Settings,
        random: Random,
    ) -> None:
        """history_shape: given the number of a history, returns a further part of each key."""
        self._division = division
        self._history_shape = history_shape
        self._tournament = settings.tournament
        tie_breakers = ["position.episodes"] if settings.prefers_short_runs else []
        self._rank = attrgetter("restarts", *tie_breakers)
        self._random = random
        self._by_key: dict[Hashable, _Cell] = {}
        self._cells: list[_Cell] = []

    def __len__(self) -> int:
        return len(self._cells)

    def offer(self, position: Position) -> None:
        """A cell keeps a random one of its positions with the fewest episodes, because those have
        the most terms and requests left."""
        history = self._history_shape(position.history)
        episodes = position.episodes
        for key in self._division.keys(position):
            cell = self._by_key.get((key, history))
            if cell is None:
                cell = _Cell(position)
                self._by_key[key, history] = cell
                self._cells.append(cell)
            elif episodes < cell.position.episodes:
                cell.position = position
                cell.rivals = 1
            elif episodes == cell.position.episodes:
                cell.rivals += 1
                if self._random.random() * cell.rivals < 1:
                    cell.position = position

    def pick(self) -> Position:
        """The position of the least used among some random cells."""
        cell = min(self._random.choices(self._cells, k=self._tournament), key=self._rank)
        cell.restarts += 1
        return cell.position
