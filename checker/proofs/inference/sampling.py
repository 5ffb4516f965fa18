"""Collects varied reachable states of small clusters. Every lemma must hold in all of them."""

from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

import attrs

from splitbrain.proofs.inference.majorities import MajorityCounter
from splitbrain.proofs.structures import (
    Fact,
    Structure,
    local_facts,
    message_fact,
)
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.validation import step_of
from splitbrain.proofs.walks import InstanceWalker, Move, WalkState
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

#: The most different numbers that a state may have. Each walk picks one of these limits.
_NUMBER_LIMITS = (2, 2, 3, 3, 4, 5)
_MAX_LENGTH = 40
#: The probability that a walk continues from an earlier state.
_CONTINUATION = 0.8


class _Local(NamedTuple):
    """The facts about one process. `phase` is its first number, its enum fields and set size."""

    facts: tuple[Fact, ...]
    numbers: frozenset[Any]
    phase: tuple[Any, ...]
    key: int


class _Position(NamedTuple):
    """A state, with the facts about its messages and the majorities that led to it."""

    state: WalkState
    messages: tuple[Fact, ...]
    numbers: frozenset[Any]
    tallies: dict[tuple[str, tuple[Any, ...]], tuple[Id, ...]]


@attrs.define
class WalkSample:
    """The result of the walks in one cluster. `violation` is a state that violates the property."""

    walker: InstanceWalker
    initial: WalkState
    structures: list[Structure] = attrs.Factory(list)
    moves: list[Move] = attrs.Factory(list)
    violation: WalkState | None = None


class ClusterSampler:
    """Samples one cluster. Walks often continue from the kinds of states that were rarely seen."""

    def __init__(
        self, encoding: Encoding, prop: Property, walker: InstanceWalker, random: Random
    ) -> None:
        self._encoding = encoding
        self._property = prop
        self._walker = walker
        self._random = random
        self._sample = WalkSample(walker, walker.initial_state())
        self._locals: dict[tuple[int, bool], _Local] = {}
        self._local_keys: dict[tuple[Fact, ...], int] = {}
        self._seen: set[Any] = set()
        self._checked: set[tuple[int, ...]] = set()
        self._kinds: dict[Any, tuple[_Position, list[int]]] = {}
        self._counters = {
            step.name: MajorityCounter(encoding, step, walker.processes)
            for step in encoding.steps
            if step.name in encoding.tallies
        }
        self._majorities: dict[Any, tuple[Id, ...] | None] = {}

    def run(self, steps: int, interrupt: Callable[[], None]) -> WalkSample:
        """Take about this many steps, or stop at a violation."""
        while steps > 0 and not self._sample.violation:
            interrupt()
            steps -= 1 + self._walk()
        return self._sample

    def _walk(self) -> int:
        """Take one walk, and return its length."""
        position = self._start()
        length = 0
        # A walk that cannot start new terms explores those that it has.
        limit = max(len(self._numbers(position)), self._random.choice(_NUMBER_LIMITS))

        def accepts(move: Move) -> bool:
            return len(self._numbers(self._advance(position, move))) <= limit

        self._visit(position)
        for move in self._walker.walk(
            position.state, self._random.randint(1, _MAX_LENGTH), accepts
        ):
            position = self._advance(position, move)
            length = length + 1
            self._sample.moves.append(move)
            self._visit(position)
        return length

    def _numbers(self, position: _Position) -> frozenset[Any]:
        return position.numbers.union(*(local.numbers for local in self._locals_of(position.state)))

    def _locals_of(self, state: WalkState) -> list[_Local]:
        return [self._local(local, local.id not in state.down) for local in state.locals]

    def _start(self) -> _Position:
        if self._kinds and self._random.random() < _CONTINUATION:
            kinds = list(self._kinds.values())
            return self._random.choices(kinds, [visits**-2 for _, (visits,) in kinds])[0][0]
        state = self._walker.initial_state()
        return self._with_messages(_Position(state, (), frozenset(), {}), state)

    def _with_messages(self, position: _Position, state: WalkState, known: int = 0) -> _Position:
        """Move to a state, whose first `known` messages already have their facts."""
        handled = self._encoding.vocabulary.sent
        new = [
            message_fact(self._encoding, e)
            for e in state.sent[known:]
            if type(e.message) in handled
        ]
        if not new:
            return position._replace(state=state)
        messages = tuple(dict.fromkeys([*position.messages, *new]))
        return _Position(state, messages, position.numbers | _numbers_in(new), position.tallies)

    def _advance(self, position: _Position, move: Move) -> _Position:
        position = self._with_messages(position, move.after, len(move.before.sent))
        step = step_of(self._encoding, move) if move.event in ("deliver", "meet") else None
        if step is None or step.name not in self._counters:
            return position
        readers = [move.process, *([move.peer] if move.peer and not move.envelope else [])]
        read = [self._local(self._walker.local(move.before, id), True) for id in readers]
        after = self._local(move.effect.local, True)
        key = step.name, id(move.envelope), after.key, *(local.key for local in read)
        if key not in self._majorities:
            before = [fact for local in read for fact in local.facts]
            self._majorities[key] = self._counters[step.name].majority(move, before, after.facts)
        if (members := self._majorities[key]) is None:
            return position
        term = self._encoding.tallies[step.name].term
        owner = (
            move.process,
            *(value for name, _, value in after.facts if term and name == term.name),
        )
        return position._replace(tallies={**position.tallies, (step.name, owner): members})

    def _visit(self, position: _Position) -> None:
        """Record a state."""
        state = position.state
        sample = self._sample
        locals_ = self._locals_of(state)
        keys = tuple(local.key for local in locals_)
        # The property can also read untracked fields.
        if (exact := tuple(map(id, (*locals_, *state.history)))) not in self._checked:
            self._checked.add(exact)
            if not self._walker.satisfies(state, self._property):
                sample.violation = state
        kind = _kind_of_state(locals_, position)
        self._kinds.setdefault(kind, (position, [0]))[1][0] += 1
        identity = keys, frozenset(position.messages), frozenset(position.tallies.items())
        if identity not in self._seen:
            self._seen.add(identity)
            facts = [fact for local in locals_ for fact in local.facts]
            for (name, owner), members in position.tallies.items():
                tally = self._encoding.tallies[name]
                facts.append((tally.won.name, owner, True))
                facts += [(tally.by.name, (*owner, member), True) for member in members]
            sample.structures.append(
                Structure(self._walker.processes, (*facts, *position.messages))
            )

    def _local(self, local: Any, up: bool) -> _Local:
        # Local states are interned, and the walker keeps them.
        if (id(local), up) not in self._locals:
            facts = tuple(local_facts(self._encoding, local, up))
            symbols = self._encoding.vocabulary.symbols
            fields = [(shape, v) for name, _, v in facts if (shape := symbols[name].result)]
            numbers = [value for shape, value in fields if shape.sort == logic.NUMBER]
            choices = [value for shape, value in fields if shape.values]
            set_sizes = min(len(facts) - len(fields), 2)
            phase = (numbers[0] if numbers else None, *choices, set_sizes)
            key = self._local_keys.setdefault(facts, len(self._local_keys))
            self._locals[id(local), up] = _Local(facts, _numbers_in(facts), phase, key)
        return self._locals[id(local), up]


def _numbers_in(facts: Any) -> frozenset[Any]:
    values = (each for _, arguments, value in facts for each in (*arguments, value))
    return frozenset(each for each in values if type(each) in (int, Epoch))


def _kind_of_state(locals_: list[_Local], position: _Position) -> Any:
    """Classify a state by the roles in each order of terms, or else by the values that occur."""
    phases = {local.phase for local in locals_}
    terms = sorted({phase[0] for phase in phases if phase[0] is not None})
    if terms:
        ranks = {term: at for at, term in enumerate(terms)}
        return frozenset((ranks.get(term), *rest) for term, *rest in phases), len(position.tallies)
    facts = (
        fact for each in (*(local.facts for local in locals_), position.messages) for fact in each
    )
    values = frozenset((name, type(value) is Id or value) for name, _, value in facts)
    return values, len(position.tallies)
