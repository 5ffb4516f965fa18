"""Asks a model everything again after a search, so that one which is not deterministic is found out.

A search asks each thing once and rests its verdict on the answer. So clocks, random numbers and
counters would turn a verdict into chance. The same holds for the order in which Python goes through a
set, and for the identity of a value: both are another in each run of the program. Therefore each thing
is asked again with copies of its arguments, whose sets are gone through the other way round. A clock in
seconds, or a rare chance, may still give the same answer; so calls of clocks are looked for too.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from types import NoneType
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.search.chance import noticed
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.invoke import Effect, place
from splitbrain.semantics.memoised_call import MemoisedCall
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.roles import belongs
from splitbrain.spec.values import Id, Reversed, value_type

#: Of each kind of call so many are made again, and of those beyond one of so many.
ALL, SHARE = 64, 16
#: How often each kind is made again with copies, be they few: a coin has no chance then.
COPIES = 24
#: But no more often than gives so many values: a cluster may begin in thousands of ways.
VALUES = 12_000
#: In so many different ones calls of clocks are looked for, which takes several times as long.
WATCHED = 6


class Copies:
    """Equal values that share nothing with the original that could be told from an equal one."""

    def __init__(self) -> None:
        #: By the `id()` of the original, which is held on to as well.
        self._made: dict[int, tuple[Any, Any]] = {}

    def __call__(self, value: Any) -> Any:
        """A copy of the value, always the same one."""
        kind = value.__class__
        if kind in (int, str, bool, NoneType):
            return value
        found = self._made.get(id(value))
        if found is None:
            found = self._made[id(value)] = (value, self._copied(kind, value))
        return found[1]

    def _copied(self, kind: Any, value: Any) -> Any:
        if kind is Id:
            return Id(value.kind, value.number)
        if kind is frozenset:
            return Reversed(map(self, value))
        _, parts, build = value_type(kind)
        return build([self(part) for part in parts(value)]) if parts else value


def ask_again(system: System, monitor: Monitor) -> None:
    """Ask again what a search has asked of the model, the last thing first.

    Raises ModelError where an answer is another one now. Everything is asked again where that is
    little, otherwise an even share, so that this takes a small part of the time of the search.
    """
    copies = Copies()
    for prop, words in reversed([*system.bounds_said.items(), *monitor.values.items()]):
        ask, where = partial(holds, system, monitor, prop), partial(place, prop.function)
        for copy, watched, args in _share(list(words)):
            _compare(ask, args, words[args] is True, copies if copy else None, where, watched)
    calls = system.model_cache.all_calls()
    known = [len(call.results) for call in calls]
    for call in reversed(calls):
        ask = partial(_effects, system, call)
        found = [*call.results.values(), *call.sampled]
        values = len(found[0][-1]) if found and call in system.model_cache.beginnings.calls else 0
        least = min(COPIES, VALUES // max(values, 1) + 2)
        for copy, watched, (*args, word) in _share(found, least):
            where = partial(place_of, system, call, args)
            _compare(ask, args, behaviour(system, word), copies if copy else None, where, watched)
    for call, count in zip(calls, known, strict=True):
        # A handler calls its guard, whose results for copies are remembered too.
        while len(call.results) > count:
            call.results.popitem()


def _share(calls: Sequence[Any], least: int = COPIES) -> Iterator[tuple[bool, bool, Any]]:
    """Choose which of these calls are made again, the last first, whether with copies, and whether
    watched. least: how many are, be they few."""
    if not calls:
        return
    count = min(len(calls), ALL + len(calls) // SHARE)
    for at in range(max(count, least)):
        watched = at < count and at % max(count // WATCHED, 1) == 0
        yield at < COPIES, watched, calls[-1 - at % count * len(calls) // count]


def _compare(
    ask: Callable[..., Any],
    args: Sequence[Any],
    word: Any,
    copies: Copies | None,
    where: Callable[[], str],
    watched: bool,
) -> None:
    """Raise ModelError unless the answer is still this word, and where a watched call reads a clock."""
    given = tuple(map(copies, args)) if copies else args
    if watched:
        with noticed() as chances:
            again = ask(*given)
        if chances:
            raise ModelError(
                f"{where()} is not deterministic: it {min(chances)}, but must depend only on its"
                " arguments. Return several outcomes for a nondeterministic choice, or use"
                " random.Random(seed)"
            )
    else:
        again = ask(*given)
    if again == word:
        return
    shown = ", ".join(map(str, args))
    for _ in range(COPIES):
        later = ask(*args)
        if later != word:
            raise ModelError(
                f"{where()} is not deterministic: a repeated call returned a different result. It"
                " must depend only on its arguments, not on clocks, random numbers or earlier"
                f" calls\n  called with {shown}\n  at first {word}\n  later {later}"
            )
    raise ModelError(
        f"{where()} depends on the order in which Python iterates over a set, or on the identity of a"
        " value (is, id()), which differ between runs: use sorted(...) and ==\n"
        f"  called with {shown}"
    )


def walk_again(system: System, prop: Property, run: Run) -> None:
    """Walk the run that decides a property on a system that has not been asked anything yet.

    Raises ModelError where the model does not take a step now, or the property says otherwise.
    """
    monitor = Monitor(system, [prop], system.folds)
    decided: list[str] = []
    before: Any = None
    for number, (action, state) in enumerate(run):
        if not (_happens(system, before, action, state) if number else _begins(system, state)):
            raise ModelError(
                f"{type(system.protocol).__name__} is not deterministic: a trace that decides"
                f" {prop.name} was found, but step {number} ({action and action.name}) did not"
                " occur on replay"
            )
        decided = (monitor.on_step(before, state, action) if number else []) + monitor.on_state(
            state
        )
        before = state
    if prop.is_liveness:
        return  # The caller tests the whole lasso.
    if prop.kind == "recoverable":
        # That nothing leads on from there, the search has found out; this is what can be seen of it.
        decided = [prop.name] if monitor.value(prop, before) is not True else []
    if not decided:
        raise ModelError(
            f"{place(prop.function)} is not deterministic: it returned a different result when the"
            " last step of its trace was replayed"
        )


def _begins(system: System, state: ClusterState) -> bool:
    return any(state == initial for initial in system.initial_states())


def _happens(system: System, before: ClusterState, action: Action, state: ClusterState) -> bool:
    """Whether the model takes this step. What the world does alone needs no look: there may be millions
    of cuts, and they come after all that is asked of the model."""
    if action.by_world:
        return True
    for move in system.successors(before):
        if move == (action, state):
            return True
        if move[0].by_world:
            break
    return False


def holds(system: System, monitor: Monitor, prop: Property, *args: Any) -> bool:
    """Evaluate a property or bound without memoising the result."""
    return (
        system.ask_bound(prop, *args) if prop in system.bounds else monitor.ask(prop, *args) is True
    )


def _effects(system: System, call: MemoisedCall, *args: Any) -> Any:
    return behaviour(system, call.compute(*args))


def behaviour(system: System, word: Any) -> Any:
    """The answer in a form in which equal behaviour is equal: where the network keeps no order, that
    in which messages leave makes no difference."""
    if not (isinstance(word, tuple) and word and isinstance(word[0], Effect)):
        return word
    if system.environment.network == "fifo":
        return frozenset((effect.local, effect.sends, effect.others) for effect in word)
    return frozenset(
        (effect.local, frozenset(Counter(effect.sends).items()), effect.others) for effect in word
    )


def place_of(system: System, call: MemoisedCall, args: Sequence[Any]) -> str:
    """File, line and name of the function that is called."""
    protocol, name = system.protocol, call.what.rpartition(" ")[2]
    # The ways in which a cluster begins are asked for without arguments, and by no handler.
    for handler in system.model_cache.table if args else ():
        if type(args[0]) is not Id and not belongs(type(memory(args[0])), handler.roles):
            continue
        delivers = call.what == "deliver" and handler.message is type(args[-1].message)
        if delivers or name in (handler.name, handler.kind):
            name = handler.name
    function = getattr(protocol, name, None)
    for fold in system.folds:
        function = fold.update if fold.name == call.what else function
    what = "" if function is None or " " not in call.what else f", {call.what},"
    return (place(function) if function else call.what) + what
