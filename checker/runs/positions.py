"""The immutable tree of runs under a `Simulation`: positions, and the steps that leave them."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import chain
from typing import Any

import attrs

from splitbrain.runs.events import EventTest, event_of
from splitbrain.runs.explanations.step_code import StepCode, code_of_step
from splitbrain.runs.recording import Recorder
from splitbrain.search.runs import Run
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.world import Pair
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id, same
from splitbrain.traces import trace as plain
from splitbrain.traces.formats.schedule import with_choice


@attrs.frozen(repr=False)
class Step:
    """A transition that is enabled in some state of a `Simulation`."""

    action: Action
    #: The state after the step.
    state: ClusterState
    origin: Position = attrs.field(eq=False)

    @property
    def kind(self) -> str:
        """The kind of event, such as `"deliver"`, `"timeout"`, `"request"`, `"crash"` or `"cut"`."""
        return self.action.kind

    @property
    def process(self) -> Id | None:
        """The process that takes the step; None for a step of the network."""
        return self.action.process

    @property
    def handler(self) -> str:
        """The name in a trace: the handler, the class of a delivered message, or the kind."""
        return self.action.name

    @property
    def message(self) -> Any:
        """The message that is delivered, dropped or duplicated, or None."""
        return self.action.envelope.message if self.action.envelope else None

    @property
    def sender(self) -> Id | None:
        """The sender of `message`."""
        return self.action.envelope.src if self.action.envelope else None

    @property
    def peer(self) -> Id | None:
        """The process that is suspected, trusted, expired or met."""
        return self.action.peer

    @property
    def sends(self) -> tuple[Envelope, ...]:
        """The messages that the step sends."""
        return self.action.sends

    @property
    def label(self) -> str:
        """The line of the step in a `.trace` file. No two enabled steps have the same."""
        line = self.origin.recorder.line(self.action, self.state.world.blocked)
        return with_choice(line, self.origin.choice(self))

    @property
    def changes_state(self) -> bool:
        """False for a self-loop, such as the redelivery of a message that is ignored."""
        return self.state != self.origin.state

    @property
    def is_external(self) -> bool:
        """Whether it is a fault, the end of one or a client request, and not the cluster's own."""
        return self.kind == MESSAGE_LOST or self.state.world != self.origin.state.world

    def __repr__(self) -> str:
        return f"<Step {self.label}>"


class Position:
    """A run, as its last state and the step that led there."""

    def __init__(
        self, recorder: Recorder, state: ClusterState, last: Step | None = None, start: str = ""
    ) -> None:
        """start: distinguishes an initial state from the others."""
        self.recorder = recorder
        self.state = state
        self.last = last
        self.start = start
        self.length: int = last.origin.length + 1 if last else 0
        #: The results of the properties, which `RunMonitor` fills in.
        self.decided: dict[str, str] | None = None
        self._steps_by_line: dict[str, tuple[Step, ...]] = {}

    @classmethod
    def initial(cls, recorder: Recorder) -> Iterator[Position]:
        """The runs of no steps."""
        return (cls(recorder, state, start=text) for text, state in recorder.starts_apart())

    def after(self, step: Step) -> Position:
        """This run, extended by one of its enabled steps."""
        return Position(self.recorder, step.state, step)

    def path(self) -> list[Position]:
        """All prefixes of the run, the shortest first."""
        path = [self]
        while path[-1].last:
            path.append(path[-1].last.origin)
        return path[::-1]

    def run(self) -> Run:
        """The run as a search reports it."""
        return tuple((p.last and p.last.action, p.state) for p in self.path())

    @cached_property
    def steps(self) -> tuple[Step, ...]:
        """The enabled steps except partitions, of which there can be millions."""
        return self._distinct(self.recorder.system.successors(self.state, ()))

    def all_steps(self) -> Iterator[Step]:
        """The `steps`, followed by the partitions."""
        return chain(self.steps, self.cuts())

    def steps_where(self, is_wanted: EventTest) -> tuple[Step, ...]:
        """The `steps` of some events. The model is not called for any other."""
        return self._distinct(self.recorder.events.moves(self.state, is_wanted))

    def _distinct(self, moves: Iterable[Move]) -> tuple[Step, ...]:
        found: list[Step] = []
        outcomes: dict[Action, list[ClusterState]] = {}
        for action, state in moves:
            known = outcomes.setdefault(action, [])
            if state not in known:
                known.append(state)
                found.append(Step(action, state, self))
        return tuple(found)

    def cuts(self, only: frozenset[Pair] | None = None) -> Iterator[Step]:
        """The enabled partitions.

        Args:
            only: One of `System.cuts`, to skip the others.
        """
        return self._cut_steps([only] if only else None)

    def cuts_within(self, blocked: frozenset[Pair]) -> Iterator[Step]:
        """The `cuts` that block no further pairs than these. The others are not listed."""
        blocked |= self.state.world.blocked
        return self._cut_steps(self.recorder.system.cuts_within(self.state, blocked))

    def _cut_steps(self, selection: Sequence[frozenset[Pair]] | None) -> Iterator[Step]:
        seen = set()
        for action, state in self.recorder.system.cut_moves(self.state, selection):
            if state.world not in seen:
                # After an earlier partition, two can block the same additional links.
                if self.state.world.blocked:
                    seen.add(state.world)
                yield Step(action, state, self)

    def choice(self, step: Step) -> str:
        """Distinguish a step from the other outcomes of its event; "" if there are none."""
        action = step.action
        if action.kind == "cut":
            return ""
        line = self.recorder.line
        alike = self._with_line_of(event_of(action))
        if len(alike) < 2:
            return ""
        moves = [(s.action, s.state) for s in alike if line(s.action) == line(action)]
        return next(text for text, m in self.recorder.outcomes(moves) if m == (action, step.state))

    def _with_line_of(self, event: Action) -> tuple[Step, ...]:
        """The steps of an event, and of all others that have the same line."""
        line_of = self.recorder.event_line
        line = line_of(event)
        if line not in self._steps_by_line:
            self._steps_by_line[line] = self.steps_where(
                lambda other: other.name == event.name and line_of(other) == line
            )
        return self._steps_by_line[line]

    @cached_property
    def recorded(self) -> plain.Step:
        """The last step and state as plain data."""
        last = self.last
        if last is None:
            return plain.Step(None, self.recorder.state(self.state), self.start)
        return self.recorder.step(
            last.origin.state, last.action, self.state, last.origin.choice(last)
        )

    @cached_property
    def code(self) -> StepCode:
        """The code of the last step. The explorer asks for it again with each step that follows."""
        assert self.last
        return code_of_step(self.recorder.system, self.last.origin.state, self.last.action)


def retrace(starts: Iterable[Position], run: Run) -> Position | None:
    """Follow a run of the same model under other reductions. None if they hide one of its steps."""
    (_, first), *rest = run
    found = (p for p in starts if _agree(p.state, first) and _alike(p.state.flight, first.flight))
    position = next(found, None)
    for action, state in rest:
        if position is None:
            break
        steps: Iterable[Step]
        if action.kind == "cut":
            steps = position.cuts_within(state.world.blocked)
        else:
            steps = position.steps_where(partial(_same_event, action))
        step = next(
            (s for s in steps if _same_action(s.action, action) and _agree(s.state, state)), None
        )
        position = position.after(step) if step else None
    return position


def _agree(one: ClusterState, other: ClusterState) -> bool:
    return one.world == other.world and same(one.locals, other.locals)


def _same_event(one: Action, other: Action) -> bool:
    if (one.kind, one.name, one.process) != (other.kind, other.name, other.process):
        return False
    return not (one.envelope and other.envelope) or _alike([one.envelope], [other.envelope])


def _same_action(one: Action, other: Action) -> bool:
    if not _same_event(one, other) or (one.peer, one.reads) != (other.peer, other.reads):
        return False
    return one.is_last_copy == other.is_last_copy and _alike(one.sends, other.sends)


def _alike(ours: Iterable[Envelope], theirs: Iterable[Envelope]) -> bool:
    """Whether these are the same messages, in any order. An erased sender matches every sender."""
    left = list(theirs)
    for a in ours:
        alike = (b for b in left if a.dst == b.dst and same(a.message, b.message))
        match = next((b for b in alike if a.src == b.src or None in (a.src, b.src)), None)
        if match is None:
            return False
        left.remove(match)
    return not left
