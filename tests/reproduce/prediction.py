"""The outcomes that a model allows if the cluster becomes quiescent after every input."""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from functools import cache
from itertools import permutations
from typing import Any, NamedTuple

import networkx as nx

from splitbrain.reproduce.driver import Driver
from splitbrain.reproduce.hosts import Link
from splitbrain.reproduce.script import input_of, project
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System

#: For each server that accepts writes, the acknowledged keys that it stores.
Observation = Mapping[str, list[str]]


class Input(NamedTuple):
    """A fault, repair or write, with the names of the real servers."""

    kind: str
    node: str = ""
    links: tuple[Link, ...] = ()

    def __str__(self) -> str:
        return " ".join(filter(None, (self.kind, self.node, *map(">".join, self.links))))


class _Candidate(NamedTuple):
    """A model state that explains all observations so far.

    cast: the server that plays each data node. keys: the key of each write in the model.
    """

    state: ClusterState
    cast: tuple[tuple[str, str], ...]
    keys: tuple[tuple[Hashable, str], ...] = ()

    def server(self, process: object) -> str:
        return dict(self.cast).get(str(process), str(process))


class Prediction:
    """Tracks every model state that is consistent with the inputs and observations.

    leaderless: every data node is observed, and `Expected.writes` has the keys themselves.
    """

    def __init__(self, system: System, driver: Driver[Any], leaderless: bool = False) -> None:
        self._system, self._driver, self._leaderless = system, driver, leaderless
        self._next = cache(lambda state: [after for _, after in system.fault_free_steps(state)])
        self._moves = cache(system.successors)
        self._ends = cache(self._final_states)
        nodes = driver.data_nodes()
        # A model may break ties by name, where the servers use random ids or timers.
        casts = [
            tuple(zip(nodes, order, strict=True))
            for order in permutations(nodes)
            if [*map(driver.profile, order)] == [*map(driver.profile, nodes)]
        ]
        self._settle(_Candidate(state, cast) for state in system.initial_states() for cast in casts)

    def _final_states(self, start: ClusterState) -> list[ClusterState]:
        """Return the bottom strongly connected components of the steps that need no input."""
        graph: nx.DiGraph[int] = nx.DiGraph()
        states, numbers = [start], {start: 0}
        for number, state in enumerate(states):
            graph.add_node(number)
            for after in self._next(state):
                if (target := numbers.setdefault(after, len(states))) == len(states):
                    states.append(after)
                graph.add_edge(number, target)
        return [states[n] for component in nx.attracting_components(graph) for n in component]

    def _settle(self, starts: Iterable[_Candidate]) -> None:
        ends = {c._replace(state=state) for c in starts for state in self._ends(c.state)}
        # A run that has merely used up its terms would explain any outage.
        unbounded = cache(lambda state: len(self._system.fault_free_steps(state, limited=False)))
        finished = {c for c in ends if unbounded(c.state) == len(self._next(c.state))}
        self._candidates = finished or ends

    def _input(self, candidate: _Candidate, action: Action) -> Input:
        kind, server = input_of(self._driver, action), candidate.server
        links = sorted((server(a), server(b)) for a, b in action.pairs if kind == "cut")
        return Input(kind, server(action.process or ""), tuple(links))

    def inputs(self) -> list[Input]:
        """Return the inputs that the fault budget allows next."""
        found = {self._input(c, a) for c in self._candidates for a, _ in self._moves(c.state)}
        return sorted(input for input in found if input.kind)

    def can_track(self, write: Input) -> bool:
        """Whether a write is enabled and gets a new id. A model may reuse the id of a lost write."""
        grown = {
            len(after.keys) > len(candidate.keys)
            for candidate in self._candidates
            for after in self._after(candidate, write, "")
        }
        return grown == {True}

    def apply(self, input: Input, key: str = "") -> None:
        """Apply an input, and let the model run to quiescence. key: that of a write."""
        self._settle([after for c in self._candidates for after in self._after(c, input, key)])

    def _after(self, candidate: _Candidate, input: Input, key: str) -> Iterator[_Candidate]:
        for action, state in self._moves(candidate.state):
            if self._input(candidate, action) == input:
                keys = dict(candidate.keys)
                if input.kind == "write":
                    node = str(action.process)
                    old, new = (project(self._driver, s)[node] for s in (candidate.state, state))
                    keys |= dict.fromkeys(new.writes - old.writes, key)
                yield _Candidate(state, candidate.cast, tuple(keys.items()))

    def _observation(self, candidate: _Candidate, acknowledged: list[str]) -> Observation:
        world, found = candidate.state.world, {}
        locals_ = dict(zip(self._system.ids, map(memory, candidate.state.locals), strict=True))
        for id, peers in world.reach(self._driver.model.processes()).heard:
            expected = self._driver.expected(locals_[id])
            if self._leaderless and str(id) in self._driver.data_nodes():
                found[candidate.server(id)] = [k for k in acknowledged if k in expected.writes]
            elif expected.leads and self._driver.acknowledges(id, peers, locals_):
                keys = {key for write, key in candidate.keys if write in expected.writes}
                found[candidate.server(id)] = [key for key in acknowledged if key in keys]
        return dict(sorted(found.items()))

    def allowed(self, acknowledged: list[str]) -> list[Observation]:
        """Return the distinct observations that the model allows now."""
        found = {str(o): o for o in (self._observation(c, acknowledged) for c in self._candidates)}
        return [found[text] for text in sorted(found)]

    def narrow(self, observed: Observation, acknowledged: list[str]) -> None:
        """Keep the states that explain an observation."""
        self._candidates = {
            c for c in self._candidates if self._observation(c, acknowledged) == observed
        }
