"""Tables of the properties with declared locality: see splitbrain.table.kernels.local_properties."""

from collections.abc import Sequence
from contextlib import suppress
from time import monotonic
from typing import Any, NamedTuple

from splitbrain.errors import ModelError
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.process_views import UNSEEN
from splitbrain.spec.locality import Fields
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.capacities import NORMAL
from splitbrain.table.encoding.interning import IdentityInterner
from splitbrain.table.encoding.storage import Combinations
from splitbrain.table.kernels import local_properties as k
from splitbrain.table.native.buffer import Block
from splitbrain.table.tabulate.groups import LONG, Question
from splitbrain.table.tabulate.tables import SystemTables

#: How many states after a miss are searched for the next one.
LOOKAHEAD = 64
_STATE_FORMS = {"process": k.PROCESS, "pair": k.PAIR, "cluster": k.CLUSTER}
_STEP_FORMS = {"process": k.PROCESS_STEP, "cluster": k.CLUSTER_STEP}
#: Stands for the view of the class `k.UNCHANGED`.
_UNCHANGED = object()


class Group(NamedTuple):
    """The key of a property group."""

    form: int
    fields: Fields
    #: Indices into the history of a state.
    folds: tuple[int, ...]


class TrieNode(NamedTuple):
    """An inner node of the trie, with the arguments on the path to it."""

    group: int
    histories: tuple[Any, ...]
    views: tuple[Any, ...]


class LocalTables:
    """Evaluates local properties for the arguments that the kernels report as missing."""

    def __init__(
        self, tables: SystemTables, monitor: Monitor, questions: Sequence[Question]
    ) -> None:
        self._tables = tables
        self._monitor = monitor
        self._arena = tables.storage.arena
        self._merged_views = tables.system.merged_views
        sees_changes = self._merged_views.sees_changes
        groups: dict[Group, list[Question]] = {}
        for question in questions:
            prop = question.asked
            assert prop is not None
            form = (_STEP_FORMS if prop.kind == "step" else _STATE_FORMS)[prop.over]
            if form == k.CLUSTER_STEP and sees_changes(prop):
                form = k.CLUSTER_CHANGE
            fields = self._merged_views.fields(prop)
            if fields:
                self._merged_views.is_relied_on = True
            folds = tuple(map(tables.system.folds.index, prop.folds))
            groups.setdefault(Group(form, fields, folds), []).append(question)
        self._groups = list(groups)
        self._questions = list(groups.values())
        columns = list(dict.fromkeys(group.fields for group in groups))
        if None not in columns and any(q.asked and sees_changes(q.asked) for q in questions):
            columns.append(None)  # Column 0 must then distinguish all views.
        self._representatives = [*map(self._merged_views.representatives, columns)]
        n = self._n = tables.interners.n
        self._arity = {
            k.PROCESS: 1,
            k.PAIR: 2,
            k.CLUSTER: n,
            k.PROCESS_STEP: 2,
            k.CLUSTER_STEP: 2 * n,
            k.CLUSTER_CHANGE: 2 * n,
        }
        # In `classes` and `roots`, 0 means "not known".
        self._classes = IdentityInterner()
        self._classes(_UNCHANGED)
        self._nodes = [TrieNode(0, (), ())]
        self._roots: dict[tuple[int, ...], int] = {}
        self._class_rows: dict[int, list[int]] = {}
        self._joint_classes: dict[tuple[int, ...], int] = {}
        self._trie = Combinations(NORMAL)
        #: The number of classified local states of each process.
        self._classified = [0] * n
        #: The number of classified histories.
        self._histories = 0
        self._open = (-1, -1)
        #: How many misses were resolved.
        self.resolved = 0
        self._places = Block("int64", 2 * n)
        self._cursor = Block("int64", 1)
        rows = [x for group in groups for x in (group.form, 1 + columns.index(group.fields), -1)]
        self._arena.update(
            local_groups=Block.from_values("int64", rows, len(groups), 3),
            classes=Block("int32", 0, 1 + len(columns)),
            roots=Block("int32", 0, len(groups)),
            trie=self._trie.block,
            class_width=min(a.HALF, 63 // ((n + 1) // 2)),
        )

    def restrict(self, states: int, steps: int) -> None:
        """Evaluate only these bits from now on: the other properties are decided."""
        if (states, steps) != self._open:
            self._open = states, steps
            for at, group in enumerate(self._groups):
                bits = sum(question.bit for question in self._questions[at])
                bits &= steps if group.form >= k.PROCESS_STEP else states
                self._arena.tables.local_groups.flat[3 * at + k.OPEN] = bits

    def fill_states(self, rows: Block, begin: int, end: int) -> None:
        """Resolve the misses of the state `begin`, and for a while those of the states up to `end`."""
        cursor = self._cursor.flat
        until = monotonic() + LONG
        cursor[0] = begin
        while self._groups and (cursor[0] == begin or monotonic() < until):
            last = min(end, cursor[0] + LOOKAHEAD)
            miss = k.find_local_miss(self._arena.tables, self._places, rows, self._cursor, last)
            try:
                if miss == k.UNCLASSIFIED:
                    self._classify(rows.row(cursor[0]))
                elif miss:
                    self._add_edge(-miss)
                else:
                    return
            except ModelError:
                # The search may never reach a later state.
                if cursor[0] == begin:
                    raise
                return

    def fill_step(self, before: Sequence[int], after: Sequence[int]) -> None:
        """Resolve the misses of the step between two rows."""
        rows = Block.from_values("int64", (*before, *after), 2, len(before))
        while (miss := k.local_step_word(self._arena.tables, self._places, rows, 0, rows, 1)) < 0:
            if miss == k.UNCLASSIFIED:
                self._classify(before)
                self._classify(after)
            else:
                self._add_edge(-miss)

    def _classify(self, row: Sequence[int]) -> None:
        """Classify the views of a state, and all local states and histories that are new."""
        self.resolved += 1
        interners = self._tables.interners
        *locals_, world = self._tables.layout.unpack(row, self._n + 1)
        if not self._arena.get("known", world):
            self._tables.resolve((a.WORLD, world, 0, 0, 0))
        for i, local in enumerate(locals_):
            self._classify_local(i, local, self._arena.get("down", world, i))
            count = len(interners.locals[i].items)
            for other in range(self._classified[i], count):
                with suppress(ModelError):
                    self._classify_local(i, other, 0)
            self._classified[i] = count
        for history in interners.histories.items[self._histories :]:
            roots = [self._root(at, history) for at in range(len(self._groups))]
            self._set_row("roots", self._histories, roots)
            self._histories += 1

    def _classify_local(self, i: int, local: int, down: int) -> None:
        state = self._tables.interners.locals[i].items[local]
        view = self._tables.system.model_cache.view(state, not down)
        row = self._class_rows.get(id(view))
        if row is None:
            row = [self._classes(first(view)) for first in self._representatives]
            row.insert(0, self._joint_classes.setdefault(tuple(row), len(self._joint_classes) + 1))
            self._class_rows[id(view)] = row
        self._set_row("classes", (local * self._n + i) * 2 + down, row)

    def _set_row(self, name: str, at: int, row: list[int]) -> None:
        block: Block = getattr(self._arena.tables, name)
        if at >= len(block):
            block = block.copy_to(Block("int32", 2 * at + 2, len(row)))
            self._arena.update(**{name: block})
        block.set_row(at, row)

    def _root(self, group: int, history: tuple[Any, ...]) -> int:
        value = self._tables.system.model_cache.value
        histories = tuple([value(history[fold]) for fold in self._groups[group].folds])
        root = self._roots.setdefault((group, *map(id, histories)), len(self._nodes))
        if root == len(self._nodes):
            self._nodes.append(TrieNode(group, histories, ()))
        return root

    def _add_edge(self, key: int) -> None:
        self.resolved += 1
        group, histories, views = self._nodes[key >> a.HALF]
        node = TrieNode(group, histories, (*views, self._classes.items[key & (1 << a.HALF) - 1]))
        if len(node.views) < self._arity[self._groups[group].form]:
            self._trie.insert(key, len(self._nodes))
            self._nodes.append(node)
        else:
            self._trie.insert(key, self._word(node))
        if self._trie.block is not self._arena.tables.trie:
            self._arena.update(trie=self._trie.block)

    def _word(self, leaf: TrieNode) -> int:
        views = tuple([view for view in leaf.views if view is not UNSEEN])
        step = self._groups[leaf.group].form >= k.PROCESS_STEP
        half = len(views) // 2
        clusters = (views[:half], views[half:]) if step else (views,)
        word = 0
        for bit, prop, wanted in self._questions[leaf.group]:
            if prop is not None and bit & self._open[step]:
                sees_changes = self._merged_views.sees_changes(prop)
                given = self._changed_views(leaf) if sees_changes else clusters
                result = self._monitor.evaluate_instance(prop, *given, *leaf.histories)
                word |= bit if (result is True) == wanted else 0
        return word

    def _changed_views(self, leaf: TrieNode) -> tuple[tuple[Any, ...], ...]:
        """The views before and after a step, as `MergedViews.merged` chooses them."""
        representatives = self._merged_views.representatives(self._groups[leaf.group].fields)
        half = len(leaf.views) // 2
        before = []
        after = []
        for old, new in zip(leaf.views[:half], leaf.views[half:], strict=True):
            if old is not UNSEEN:
                before.append(old)
                after.append(old if new is _UNCHANGED else representatives.after_change(old, new))
        return tuple(before), tuple(after)
