"""Property tables: the values of properties, memoised by the views and histories that they see."""

from collections.abc import Sequence
from time import monotonic
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Exact
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.interning import TableLimitError
from splitbrain.table.encoding.offsets import history_field, visible_fields
from splitbrain.table.encoding.schema import HALF
from splitbrain.table.kernels.evaluate import list_unasked
from splitbrain.table.native.buffer import Block
from splitbrain.table.tabulate.groups import LONG, GroupTables, Question
from splitbrain.table.tabulate.local_properties import LocalTables
from splitbrain.table.tabulate.sights import footprint_of
from splitbrain.table.tabulate.tables import SystemTables

#: The most states in one batch of speculative evaluation.
MOST_AHEAD = 1 << 10


class PropertyTables:
    """The results of a monitor's undecided properties, as words of bits.

    A state's word has a bit for each property that it may decide, or whose progress goal it meets. Bits
    from `HALF` up mark the properties that it makes non-vacuous. A transition's word has a bit for each
    violated step property. Plain, local and grouped properties are cached separately.
    """

    def __init__(self, tables: SystemTables, monitor: Monitor, keep: bool) -> None:
        """keep: record every call, for the symmetry check after the search."""
        if len(monitor.properties) > HALF:
            raise TableLimitError(
                f"the table engine checks at most {HALF} properties at once: name fewer, or choose"
                " --engine reference"
            )
        self.tables = tables
        self._interners = tables.interners
        self._monitor = monitor
        self._arena = tables.storage.arena
        self._combinations = tables.storage.combinations
        self._state_properties = [p for p in monitor.properties if p.kind != "step"]
        self._step_properties = [p for p in monitor.properties if p.kind == "step"]
        #: The current batch size of speculative evaluation.
        self._ahead = 1
        questions = self._questions()
        is_local = tables.system.merged_views.is_local
        local = [q for q in questions if q.asked and is_local(q.asked)]
        questions = [q for q in questions if q not in local]
        self._classify_step_properties()
        self.local = LocalTables(tables, monitor, local + self._local_steps)
        self._plain = [q for q in questions if q.asked is None or not q.asked.words]
        others = [q for q in questions if q.asked is not None and q.asked.words]
        self.groups = GroupTables(tables, monitor, others, keep)
        self._sights = tables.storage.sights
        self._seen = tables.sights
        self._arena.update(plain=self._flags(), step_footprint=self._step_footprint)

    def _classify_step_properties(self) -> None:
        """Each is local, reads the views of the whole cluster, or reads more than views."""
        is_local = self.tables.system.merged_views.is_local
        self._local_steps = [
            Question(1 << bit, p, False)
            for bit, p in enumerate(self._step_properties)
            if is_local(p)
        ]
        whole_steps = [p for p in self._step_properties if not is_local(p)]
        self._plain_steps = [p for p in whole_steps if not (p.words or p.folds)]
        self._other_steps = [p for p in whole_steps if p.words or p.folds]
        #: The combined inputs of the step properties that read more than views.
        self._step_footprint = 0
        for prop in self._other_steps:
            self._step_footprint |= footprint_of(prop)

    def _flags(self) -> int:
        """The kinds of property that the kernels must evaluate."""
        flags = 0
        if self._plain:
            flags |= a.PLAIN_STATES
        if self._plain_steps:
            flags |= a.PLAIN_STEPS
        if self._local_steps:
            flags |= a.LOCAL_STEPS
        return flags

    def _questions(self) -> list[Question]:
        questions = [
            Question(1 << bit, prop, prop.kind == "reachable" or prop.is_progress)
            for bit, prop in enumerate(self._state_properties)
        ]
        questions += [
            Question(1 << a.HALF + bit, prop.about, True)
            for bit, prop in enumerate(self._monitor.properties)
            if prop.may_be_silent
        ]
        return questions

    def _fields(self, row: Sequence[int], footprint: int) -> list[int]:
        """Unpack a row, including its channels only if the footprint has messages."""
        count = None if footprint & a.SEES_MESSAGES else visible_fields(self._interners.n)
        return self.tables.layout.unpack(row, count)

    def evaluate_states(self, rows: Block, begin: int, end: int) -> None:
        """Tabulate state `begin`, and speculatively some up to `end`."""
        is_open = self._open_bits_of_states()
        self.local.fill_states(rows, begin, end)
        if self._plain:
            projections = self.tables.projections
            version = None
            with projections.watched():
                # Reading a new view field invalidates the earlier entries.
                while version != projections.version:
                    version = projections.version
                    self._evaluate_ahead(rows, begin, end, is_open)
        elif not self._arena.get("known", world := self._fields(rows.row(begin), 0)[-2]):
            self.tables.resolve((a.WORLD, world, 0, 0, 0))
        self.groups.fill(rows, begin, end, is_open)

    def _evaluate_ahead(self, rows: Block, begin: int, end: int, is_open: int) -> None:
        """Run `_evaluate_plain` on state `begin`, and on an adaptive number of later states."""
        self._evaluate_plain(rows.row(begin), is_open)
        if end == begin + 1:
            return
        found = Block("int64", self._ahead)
        tables = self.tables.storage.arrays
        until = monotonic() + LONG
        count = list_unasked(tables, rows, begin + 1, end, found)
        new = 0
        for at in found.flat[:count].tolist():
            try:
                if self._evaluate_plain(rows.row(at), is_open):
                    new += 1
            except ModelError:
                # The search may never reach this state.
                break
            if monotonic() > until:
                break
        self._ahead = min(2 * self._ahead, MOST_AHEAD) if 2 * new > count else 1 + self._ahead // 2

    def _evaluate_plain(self, row: Sequence[int], is_open: int) -> bool:
        """Tabulate properties that read only views and histories. Returns whether the entry is new."""
        fields = self._fields(row, 0)
        number = self._seen.intern_views(fields)
        history = fields[history_field(self._interners.n)]
        if self._combinations.get(a.MEMO_WORD, number, history) >= 0:
            return False
        word = 0
        views = self._seen.view_tuples[number]
        for bit, asked, wanted in self._plain:
            if bit & is_open and (
                asked is None or (self._ask(asked, views, fields) is True) == wanted
            ):
                word |= bit
        self._combinations.put(a.MEMO_WORD, number, history, word)
        return True

    def _ask(self, prop: Property, views: tuple[Any, ...], fields: Sequence[int]) -> bool | str:
        """Evaluate a property without the monitor's cache, so that its reads are recorded."""
        arguments = tuple(self._seen.arguments(prop, views, fields))
        value: bool | str = self.tables.projections.ask(self._monitor.ask, prop, *arguments)
        self._monitor.values.setdefault(prop, {})[Exact(arguments)] = value
        return value

    def _open_bits_of_states(self) -> int:
        """The state bits of undecided properties."""
        bits = 0
        for bit, prop in enumerate(self._state_properties):
            if prop.name not in self._monitor.decided:
                bits |= 1 << bit
        for bit, prop in enumerate(self._monitor.properties):
            # The cause of a liveness property is needed in every state.
            if prop.name not in self._monitor.non_vacuous or prop.is_liveness:
                bits |= 1 << a.HALF + bit
        return bits

    def evaluate_transitions(
        self, before: Sequence[int], after: Sequence[tuple[Sequence[int], int]]
    ) -> None:
        """Tabulate the words of the transitions from a row to others, each given with its action."""
        if self._local_steps:
            for row, _ in after:
                self.local.fill_step(before, row)
        if not (self._plain_steps or self._other_steps):
            return
        fields = self._fields(before, self._step_footprint)
        old = self._seen.intern_views(fields)
        sight = self._seen.intern(fields, old, self._step_footprint) if self._other_steps else 0
        for row, action in after:
            new = self._seen.intern_views(later := self._fields(row, 0))
            if self._plain_steps:
                self._evaluate_plain_step(old, new)
            if self._other_steps:
                number = self._step_number(sight, later, new)
                if self._sights.get(a.SIGHT_STEP, number, action) < 0:
                    word = self._word_of_step(fields, later, old, new, action)
                    self._sights.put(a.SIGHT_STEP, number, action, word)

    def _step_number(self, sight: int, later: Sequence[int], views: int) -> int:
        """Number the inputs of a step.

        Args:
            later, views: The fields and the views of its successor.
        """
        if self._step_footprint & a.SEES_NEXT_HISTORY:
            views = self._seen.intern(later, views, a.SEES_VIEWS | a.SEES_HISTORY)
        return self._seen.number(a.SIGHT_AFTER, sight, views)

    def _evaluate_plain_step(self, old: int, new: int) -> None:
        """Tabulate the word of a transition between states with these tuples of views."""
        if old == new or self._combinations.get(a.MEMO_STEP, old, new) >= 0:
            return
        views = (self._seen.view_tuples[old], self._seen.view_tuples[new])
        word = 0
        for bit, prop in enumerate(self._step_properties):
            if (
                prop in self._plain_steps
                and prop.name not in self._monitor.decided
                and self._monitor.evaluate(prop, *views) is not True
            ):
                word |= 1 << bit
        self._combinations.put(a.MEMO_STEP, old, new, word)

    def _word_of_step(
        self, fields: list[int], later: list[int], old: int, new: int, action: int
    ) -> int:
        """The result bits of the step properties that read more than views."""
        word = 0
        event = self._interners.names.items[action]
        for bit, prop in enumerate(self._step_properties):
            if prop not in self._other_steps or prop.name in self._monitor.decided:
                continue
            if old == new and not prop.words:
                continue
            views, *others = self._seen.arguments(prop, self._seen.view_tuples[old], fields)
            if prop.histories > len(prop.folds):
                others += [*self._seen.arguments(prop, (), later)][1:]
            if "action" in prop.words:
                others.insert(len(prop.folds) + prop.words.index("action"), event)
            if (
                self._monitor.evaluate(prop, views, self._seen.view_tuples[new], *others)
                is not True
            ):
                word |= 1 << bit
        return word

    def bit_of(self, prop: Property) -> int:
        """The bit that is set if a state decides this property, or meets its goal."""
        return 1 << self._state_properties.index(prop)

    def open_bits(self) -> tuple[int, int, int, int]:
        """The masks of undecided properties, in the order NOW, RESTING, HEALED, STEPS."""
        always = resting = healed = steps = 0

        def add(prop: Property, bit: int) -> None:
            nonlocal always, resting, healed
            if prop.kind != "at_rest":
                always |= bit
            else:
                resting |= bit
                healed |= bit if prop.healed else 0

        for at, prop in enumerate(self._state_properties):
            if prop.is_progress:
                # No single state decides it, but its goal must be evaluated in every state.
                always |= a.NO_BIT
            elif prop.name not in self._monitor.decided:
                add(prop, 1 << at)
        for at, prop in enumerate(self._monitor.properties):
            if prop.about is not None and prop.name not in self._monitor.non_vacuous:
                add(prop, 1 << HALF + at)
        for at, prop in enumerate(self._step_properties):
            if prop.name not in self._monitor.decided:
                steps |= 1 << at
        self.local.restrict(self._open_bits_of_states(), steps)
        return always, resting, healed, steps

    def open_bits_of_rest(self) -> tuple[int, int, int, int]:
        """`open_bits` for the properties that still need a quiescent state to be non-vacuous."""
        resting = healed = 0
        known = self._monitor.non_vacuous | self._monitor.decided.keys()
        for at, prop in enumerate(self._monitor.properties):
            if prop.kind == "at_rest" and prop.about is None and prop.name not in known:
                resting |= 1 << HALF + at
                healed |= 1 << HALF + at if prop.healed else 0
        return 0, resting, healed, 0
