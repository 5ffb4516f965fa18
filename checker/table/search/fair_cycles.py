"""Liveness properties over the states of a breadth-first search: see
`splitbrain.search.progress.fair_cycles`.

An edge takes 6 bytes and a state 13, besides the index by which the edges are found.
"""

from collections.abc import Sequence
from itertools import accumulate, chain

from splitbrain.errors import CallError
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.progress.fair_lassos import Demand, Edge, fair_lasso, undecided
from splitbrain.semantics.fair_steps import Fairness, FairnessLabel, delivers_from
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property
from splitbrain.table.encoding.schema import HALF
from splitbrain.table.kernels import evaluate as look
from splitbrain.table.kernels import fair_cycles as k
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.indexed import SPAN, IndexedStates, resolve_misses

#: Edges are numbered in 32 bits.
MOST_EDGES = 2**31 - 1
#: Labels are numbered in 16 bits.
MOST_LABELS = 2**15


class CycleSearch(IndexedStates):
    """Decides one property. See `FairGraph`."""

    def __init__(self, search: TableBreadthFirst, prop: Property, is_complete: bool) -> None:
        """prop: a liveness property or, only for `region`, its form `NAME_stays_reachable`."""
        super().__init__(search)
        workspace = self._workspace
        self._prop = prop
        self._kind = prop.declared.kind
        self.system = workspace.system
        self.fairness = Fairness(self.system.model_cache)
        self.key = workspace.run_finder.key
        self.run_to = workspace.run_finder.run_to
        has_limits = any(handler.limit for handler in self.system.model_cache.table)
        # Memory that is never touched costs nothing.
        room = min(workspace.counts.transitions + self._size, MOST_EDGES)
        self._graph = k.EdgeLists(
            marks=self._met.marks,
            begins=Block("int32", self._size + 1),
            targets=Block("int32", room),
            labels=Block("int16", room),
            has_limits=int(has_limits),
            tests_all=int(self._kind != "eventually" and bool(has_limits or self.system.bounds)),
            is_partial=int(not is_complete),
        )
        self._stacks = k.Stacks(
            low=Block("int32", self._size),
            states=Block("int32", self._size),
            frames=Block("int32", self._size, 3),
        )

    def state(self, at: int) -> ClusterState:
        """The state with this number."""
        return self._workspace.tables.decode(self._workspace.store.rows.row(at))

    def edges(self, at: int) -> Sequence[Edge]:
        """See `FairGraph`."""
        graph = self._graph
        labels = self._labels
        edges = slice(graph.begins.flat[at], graph.begins.flat[at + 1])
        named = [None if x < 0 else labels[x] for x in graph.labels.flat[edges]]
        return list(zip(graph.targets.flat[edges], named, strict=True))

    def demand(self, at: int) -> Demand:
        """See `FairGraph`."""
        edges = self.edges(at)
        enabled = [label for target, label in edges if target != k.WAITING]
        return Demand.of(self.fairness, enabled, [label for _, label in edges])

    def are_connected(self, first: int, second: int) -> bool:
        """Whether a state is in the fair component of the first."""
        return bool(self._stacks.low.flat[first] == self._stacks.low.flat[second])

    @property
    def _labels(self) -> list[FairnessLabel]:
        return self._workspace.tables.interners.names.items

    def region(self) -> bytes:
        """For each state, whether it owes the goal. Raises MemoryError if the edges do not fit."""
        self._mark()
        if not self._write_edges():
            raise MemoryError
        k.walk_region(self._graph, self._stacks, 0)
        is_inside = bytes(bool(marks & k.REGION) for marks in range(256))
        return bytes(self._graph.marks.flat).translate(is_inside)

    def find(self) -> ProgressResult | None:
        """Decide the property. None if the steps have too many labels."""
        self._mark()
        fits = self._write_edges()
        if len(self._labels) > MOST_LABELS:
            return None
        if not fits:
            return ProgressResult(stopped=StopReason("memory"))
        del self._met
        graph = self._graph
        stacks = self._stacks
        conditions = self._conditions()
        passes = 1
        k.walk_region(graph, stacks, 0)
        self._toggle_repeats()
        while k.decompose(graph, conditions, stacks, passes):
            self._look()
            passes += 1
        self._toggle_repeats()
        self._unmark_excused()
        if self._first_with(k.FAIR | k.LACKS) < 0:
            held = self._first_with(k.HELD | (k.REGION if self._kind == "eventually" else 0))
            return undecided(self.system, None if held < 0 else self.state(held))
        path = [k.walk_region(graph, stacks, k.FAIR | k.LACKS)]
        while (parent := stacks.frames.flat[3 * path[-1]]) >= 0:
            path.append(parent)
        return ProgressResult(True, True, lasso=fair_lasso(self, self._prop, path[::-1]))

    def _toggle_repeats(self) -> None:
        """A run may deliver the message of a silenced node on its way to a cycle, but not in it."""
        ids = self.system.ids
        worlds = self._workspace.tables.interners.worlds.items
        silenced = [self.system.outages.silenced(world) for world in worlds]
        if not any(silenced):
            return
        flags = [id in nodes for nodes in silenced for id in ids]
        senders = [ids.index(x.other) if delivers_from(x, ids) else -1 for x in self._labels]
        k.toggle_repeats(
            self._tables,
            self._workspace.store.rows,
            self._graph,
            Block.from_values("int32", flags, len(worlds), len(ids)),
            Block.from_values("int32", senders),
        )

    def _unmark_excused(self) -> None:
        """No violation may enter its cycle in an excused state."""
        marks = self._graph.marks.flat
        entries = (at for at in range(self._size) if marks[at] & k.FAIR and marks[at] & k.LACKS)
        for at in self._excused_among(self._prop, entries):
            marks[at] &= ~k.FAIR

    def _first_with(self, marks: int) -> int:
        """The first state that has these marks, or -1."""
        has = bytes(x & marks == marks for x in range(256))
        return bytes(self._graph.marks.flat).translate(has).find(1)

    def _mark(self) -> None:
        workspace = self._workspace
        prop = self._prop
        cause = 1 << HALF + workspace.monitor.properties.index(prop) if prop.about else 0
        kinds = self._kind == "eventually", self._kind == "eventually_always"
        bits = Block.from_values("int64", (workspace.evaluation.bit_of(prop), cause, *kinds), 1, 4)
        self._over_states(
            lambda tables, worker, begin, end: k.mark_states(
                tables, worker.scratch, self._met, begin, end, bits
            ),
            lambda worker, at: workspace.evaluation.respond(look.UNSEEN, worker, at, at + 1),
        )

    def _write_edges(self) -> bool:
        """Returns whether they fit."""
        worker = self._workspace.workers[0]
        at = 0
        while at < self._size:
            self._look()
            end = min(at + SPAN, self._size)
            keys = self._keys(worker)
            answer = k.write_edges(
                self._tables, worker.scratch, self._met, keys, self._graph, at, end
            )
            at = end if answer == k.DONE else worker.found.flat[0]
            if answer == k.CROWDED and not self._grow():
                return False
            try:
                resolve_misses(self._workspace)
            except CallError:
                # The model fails beyond a limit, or in a state that the search did not expand.
                worker.clear()
                self._graph.marks.flat[at] |= k.HELD
                at += 1
            self._fit()
        return True

    def _grow(self) -> bool:
        graph = self._graph
        room = min(2 * len(graph.targets) + SPAN, MOST_EDGES)
        self._graph = graph.replace(
            targets=graph.targets.copy_to(Block("int32", room)),
            labels=graph.labels.copy_to(Block("int16", room)),
        )
        return room > len(graph.targets)

    def _conditions(self) -> k.Conditions:
        numbers = [self.fairness.conditions(label) for label in self._labels]
        return k.Conditions(
            begins=Block.from_values("int32", accumulate(map(len, numbers), initial=0)),
            numbers=Block.from_values("int32", chain(*numbers)),
            is_strong=Block.from_values("int8", self.fairness.is_strong),
            tally=Block("int64", len(self.fairness.is_strong), 4),
        )
