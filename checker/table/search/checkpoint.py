"""Checkpoints, from which a search resumes with identical results.

No model objects are stored: replaying the log of misses in order gives each its old number. A
checkpoint is a chain of immutable files, each with the states, misses and decisions since the previous
one. See `splitbrain.table.search.checkpoint_files` for the format.
"""

import sys
from array import array
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cached_property
from pathlib import Path
from time import monotonic
from typing import Any, NamedTuple

from attrs import evolve

from splitbrain.errors import AssumptionError, ModelError, SplitbrainError, UsageError
from splitbrain.search.checkpoint import CheckpointPolicy
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.packing import WIDEST, RowLayout
from splitbrain.table.native.buffer import CODES, Block
from splitbrain.table.search.base import Workspace
from splitbrain.table.search.checkpoint_files import Chain, CheckpointPart
from splitbrain.table.search.state_store import repacked
from splitbrain.table.tabulate.tables import INITIAL

#: The key under which a sharded search lists its states: see splitbrain.table.shards.checkpoint.
PAGES = "pages"
#: Kinds of misses whose first argument is a flag.
_SWITCHED = (a.TIMER, a.GUARD, a.REPORT, a.VIEW)


class Moment(NamedTuple):
    """The progress of a search between two chunks.

    Attributes:
        size, misses, events, names: The lengths of the store, log, decisions and action names.
        counts: The distinct values of each row field.
    """

    place: Mapping[str, int]
    size: int
    misses: int
    events: int
    transitions: int
    depth: int
    coverage: list[int]
    counts: list[int]
    names: int


class Checkpoint:
    """The checkpoint that a search writes or resumes from. It must be closed."""

    def __init__(self, workspace: Workspace, policy: CheckpointPolicy) -> None:
        self._workspace = workspace
        self._policy = policy
        self._chain = Chain(policy.directory)
        self._parts: list[CheckpointPart] = []
        self._moment: Moment | None = None
        self._saved = monotonic()
        #: The numbers of states, log words and events already written.
        self._written = (0, 0, 0)

    @cached_property
    def resumes(self) -> bool:
        """Whether there is a valid checkpoint to resume from.

        An outdated one is reported and left intact, and a subdirectory is used in its place. Raises
        UsageError for the checkpoint of another search, and AssumptionError for a damaged one.
        """
        while self._policy.resume and (why := self._open()):
            old = self._policy.directory
            self._use(old / CheckpointPolicy.RESTARTED)
            action = (
                "resuming from" if self._policy.resume else "searching again, with checkpoints in"
            )
            print(
                f"{old}: this checkpoint is outdated because {why}. It is left intact; {action}"
                f" {self._policy.directory}",
                file=sys.stderr,
            )
        return self._policy.resume

    def _use(self, directory: Path) -> None:
        try:
            directory.mkdir(exist_ok=True)
        except OSError as error:
            raise UsageError(
                f"{directory}: cannot create the directory: {error.strerror}"
            ) from error
        self._chain.close()
        self._chain = Chain(directory)
        resume = CheckpointPolicy.part(directory, 0).exists()
        self._policy = evolve(self._policy, directory=directory, resume=resume)

    def _open(self) -> str:
        """Read the checkpoint. Returns why it is outdated; "" if it is not."""
        policy = self._policy
        if policy.exists() and not policy.part(policy.directory, 0).exists():
            return policy.why_outdated({})  # There is only OLD_FILE.
        self._parts = self._chain.read()
        meta = self._parts[-1].meta
        with self._reading():
            if why := policy.why_outdated(meta):
                return why
            if difference := policy.find_difference(meta["identity"]):
                raise UsageError(
                    f"{policy.directory}: the checkpoint belongs to another search: {difference}."
                    " Resume with the same model, parameters, scope and properties"
                )
        return ""

    @contextmanager
    def _reading(self) -> Iterator[None]:
        """Report inconsistent content as damage."""
        try:
            yield
        except (
            LookupError, TypeError, ValueError, OverflowError, AttributeError, AssertionError,
            StopIteration,
        ) as error:  # fmt: skip
            # AssertionError: an index of the wrong kind. StopIteration: a step that the model lacks.
            raise self._parts[-1].damaged("its content is inconsistent") from error

    def is_due(self) -> bool:
        return monotonic() - self._saved > self._policy.every

    def blame(self, error: SplitbrainError) -> SplitbrainError:
        """Attribute an internal error after resuming to the checkpoint, whose states may be invalid."""
        if not self._policy.resume or error.exit_code != SplitbrainError.exit_code:
            return error
        return AssumptionError(
            f"{self._policy.directory}: the search cannot resume from this checkpoint: {error}. Start"
            " again without --resume"
        )

    def close(self) -> None:
        """Unlock the directory."""
        self._chain.close()

    def note(self, place: Mapping[str, int]) -> None:
        """Record a consistent point for `save`, which may later be called in the middle of a chunk."""
        workspace = self._workspace
        tables = self._workspace.tables
        self._moment = Moment(
            place, self._size(), len(tables.log), len(workspace.evaluation.events),
            workspace.counts.transitions, workspace.counts.depth, workspace.coverage.flat.tolist(),
            tables.interners.counts(), len(tables.interners.names.items),
        )  # fmt: skip

    def _size(self) -> int:
        return self._workspace.store.size

    def save(self) -> None:
        """Write everything new up to the last `note`. Raises OSError."""
        self._saved = monotonic()
        workspace = self._workspace
        moment = self._moment
        store = self._workspace.store
        # An interrupted move of the store has lost states.
        if moment is None or not store.whole:
            return
        states, misses, events = self._written
        # Omit decisions beyond the cut of a chunk. The resumed search finds them again.
        decided = [
            (at, after, action)
            for at, after, action in workspace.evaluation.events[events : moment.events]
            if at < (moment.size if after is None else moment.place["head"])
        ]
        meta = {
            "revision": self._policy.revision,
            "identity": self._policy.identity,
            "sources": self._policy.sources.digests(),
            "place": dict(moment.place),
            "transitions": moment.transitions,
            "depth": moment.depth,
            "events": decided,
            "coverage": moment.coverage,
            "counts": moment.counts,
            "names": list(workspace.tables.interners.action_names)[: moment.names],
            "bits": store.layout.bits,
            "seconds": workspace.clock.seconds,
        }
        log = Block.from_values("int64", workspace.tables.log[misses : moment.misses])
        self._append(meta, log, states, moment.size)
        self._written = moment.size, moment.misses, moment.events

    def _append(self, meta: Mapping[str, Any], log: Block, begin: int, end: int) -> None:
        """Write a part with the states [begin, end)."""
        store = self._workspace.store
        rows = store.rows.part(begin, end)
        parents = store.parents.part(begin, end)
        self._chain.append(meta, {"rows": rows, "parents": parents, "log": log})

    def load(self) -> dict[str, int]:
        """Restore a fresh search and return its position. Requires `resumes`. Raises
        AssumptionError."""
        with self._reading():
            return self._restore(self._parts)

    def _restore(self, parts: list[CheckpointPart]) -> dict[str, int]:
        workspace = self._workspace
        meta = parts[-1].meta
        tables = workspace.tables
        log = array("q")
        for part in parts:
            log.extend(part.numbers("log").flat)
        self._replay(log)
        names = list(tables.interners.action_names)
        # Up to 0.4.0, "heal" also counted "heal (timeout)". The sum proves no built-in event.
        split = {n.split()[0]: n for n in names if " " in n and n not in meta["names"]}
        stored = [split.get(name, name) for name in meta["names"]]
        if tables.interners.counts() != meta["counts"] or {*names} - {*split} != {*stored}:
            raise UsageError(
                f"{self._policy.directory}: the model behaves differently although its code is"
                " unchanged; a library or data file may have changed. Search again without --resume"
            )
        layout = _layout(meta["bits"])
        if len(layout.bits) != len(tables.layout.bits) or not layout.fits(
            tables.interners.counts()
        ):
            raise ValueError("bits")
        workspace.set_layout(layout)
        self._restore_states(parts, layout)
        # Several actions can have one name, and how many depends on the release.
        for name, times in zip(stored, meta["coverage"], strict=False):
            workspace.coverage.flat[names.index(name)] += times
        workspace.counts.transitions = _whole(meta["transitions"])
        workspace.counts.depth = _whole(meta["depth"])
        workspace.clock.add_elapsed(float(meta["seconds"]))
        for at, fields, action in [event for part in parts for event in part.meta["events"]]:
            if _whole(at) >= self._size():
                raise ValueError("events")
            self._confirm(at, fields, action)
        place = {name: _whole(number) for name, number in meta["place"].items()}
        if not place["head"] <= place["level_end"] <= self._size():
            raise ValueError("place")
        self._written = self._size(), len(log), len(workspace.evaluation.events)
        return place

    def _restore_states(self, parts: list[CheckpointPart], layout: RowLayout) -> None:
        if PAGES in parts[-1].meta:
            raise UsageError(
                f"{self._policy.directory}: this search has moved to disk or to a cluster, and cannot"
                " resume in memory. Add --spill DIR or --cluster"
            )
        workspace = self._workspace
        store = workspace.store
        store.restore(*self._states(parts, layout))
        workspace.misses.flush()
        if workspace.symmetry:
            # Replaying the log has filled the rename tables.
            workspace.write_canonical_forms(store.rows, store.keys, store.size)

    def _confirm(self, at: int, fields: list[int] | None, action: int) -> None:
        """Repeat the decision on a state, or on its step to the state with these fields."""
        evaluation = self._workspace.evaluation
        layout = self._workspace.tables.layout
        if fields is None:
            evaluation.confirm_state(at)
        else:
            evaluation.confirm_transition(at, layout.pack(fields), _whole(action))

    def _states(self, parts: list[CheckpointPart], layout: RowLayout) -> tuple[Block, Block, int]:
        """All rows and parents, and how many there are."""
        size = sum(part.length("rows") for part in parts)
        rows = Block("int64", max(size, self._workspace.capacities.states), layout.words)
        parents = Block("int32", len(rows))
        begin = 0
        for part in parts:
            own = _layout(part.meta["bits"])
            end = begin + part.length("rows")
            read = part.numbers("rows")
            if len(own.bits) != len(layout.bits) or read.shape[1:] != (own.words,):
                raise ValueError("rows")
            if own.bits != layout.bits:
                read = repacked(read, len(read), own, layout, self._workspace.pool)
            read.copy_to(rows.part(begin, end))
            part.numbers("parents").copy_to(parents.part(begin, end))
            begin = end
        self._check(rows.part(0, size), parents.part(0, size), layout)
        return rows, parents, size

    def _check(self, rows: Block, parents: Block, layout: RowLayout) -> None:
        """Raise ValueError for an out-of-range number, because kernels do not check bounds."""
        # Imported lazily, because only resuming needs it.
        import numpy as np

        words = array_of(rows)
        before = array_of(parents)
        places = layout.places
        counts = self._workspace.tables.interners.counts()
        fields = zip(places.word.flat, places.shift.flat, places.mask.flat, strict=True)
        for (word, shift, mask), count in zip(fields, counts, strict=True):
            if len(words) and int((words[:, word] >> shift & mask).max()) >= max(count, 1):
                raise ValueError("rows")
        if (before < -1).any() or (before >= np.arange(len(before))).any():
            raise ValueError("parents")

    def _replay(self, log: "array[int]") -> None:
        """Resolve all misses of a log again, in the same order."""
        workspace = self._workspace
        numbers = iter(log)
        initial = list(workspace.system.initial_states())
        for entry in zip(numbers, numbers, numbers, numbers, numbers, strict=True):
            # An unreachable participant has the local state -1.
            least = -1 if entry[0] == a.JOIN else 0
            if min(entry[1:]) < least or (entry[0] in _SWITCHED and entry[1] > 1):
                raise ValueError("log")
            if entry[0] == INITIAL:
                workspace.tables.interners.encode(initial[entry[1]])
            else:
                with suppress(ModelError):
                    workspace.tables.resolve(entry)
            workspace.tables.fit_axes()
        workspace.tables.log = array("q", log)


def _layout(bits: list[Any]) -> RowLayout:
    """The layout with these widths. Raises ValueError for an invalid width."""
    if any(_whole(width) > WIDEST for width in bits):
        raise ValueError("bits")
    return RowLayout(bits)


def _whole(number: Any) -> int:
    """Validate a count from a file. Raises ValueError."""
    if type(number) is not int or not 0 <= number < 2**62:
        raise ValueError(number)
    return number


def array_of(block: Block) -> Any:
    """A NumPy view of a block."""
    import numpy as np

    return np.frombuffer(block.flat, dtype=CODES[block.kind]).reshape(block.shape)
