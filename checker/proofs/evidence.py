"""Reads the samples for a report: the run to a violation, and whether the property was exercised."""

from collections import defaultdict
from collections.abc import Callable
from random import Random
from typing import Any

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import CallError
from splitbrain.loading.registry import model_of
from splitbrain.proofs.inference.sampling import WalkSample
from splitbrain.proofs.walks import Move, WalkState
from splitbrain.runs.recording import Recorder, trace_with
from splitbrain.semantics.calls.invoke import call
from splitbrain.semantics.environment import Budget, Environment
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import NAMED
from splitbrain.traces.trace import Step, Trace

_COMBINATIONS = 300


def is_exercised(sample: WalkSample, prop: Property) -> bool:
    """Whether a sampled state satisfies the property's `about`.

    Without one, whether a random combination of the sampled values of fields violates the property.
    """
    walker = sample.walker
    states = [sample.initial, *(move.after for move in sample.moves)]
    if prop.about and not (prop.about.folds or prop.about.words):
        return any(walker.satisfies(state, prop.about) for state in states)
    seen: dict[type, dict[Any, dict[Any, None]]] = defaultdict(lambda: defaultdict(dict))
    for view in dict.fromkeys(view for state in states for view in walker.views(state)):
        for field in attrs.fields(type(view)):
            if field.name != "id":
                seen[type(view)][field.alias][getattr(view, field.name)] = None
    choice = Random(0).choice

    def mixed(view: Any) -> Any:
        return attrs.evolve(view, **{name: choice([*v]) for name, v in seen[type(view)].items()})

    clusters = (tuple(map(mixed, walker.views(choice(states)))) for _ in range(_COMBINATIONS))
    # What several runs have collected together may violate a property of histories.
    histories = [
        frozenset().union(*sets) for sets in zip(*(s.history for s in states), strict=True)
    ]
    try:
        return any(call(prop.function, views, *histories) is not True for views in clusters)
    except CallError:
        return True


def violating_trace(
    sample: WalkSample, prop: Property, write_back: bool, interrupt: Callable[[], None]
) -> Trace:
    """Return a short run to a sample's violation. It may exceed a `limit` of the model."""
    walker = sample.walker
    start = sample.violation
    assert start is not None
    leading = {id(move.after): move for move in sample.moves}
    moves: list[Move] = []
    while move := leading.get(id(start)):
        moves = [move, *moves]
        start = move.before
    for at in [*reversed(range(len(moves)))] * 2:
        interrupt()
        if at < len(moves):
            shorter = [*moves[:at], *walker.repeat(moves[at].before, moves[at + 1 :])]
            if not walker.satisfies(shorter[-1].after if shorter else start, prop):
                moves = shorter
    count = [move.event for move in moves].count
    budget = Budget(
        count("crash"), count("restart"), suspicions=count("suspect"), requests=count("request")
    )
    environment = Environment(
        detector="eventually-perfect" if count("suspect") or count("trust") else "none",
        network="set",
        storage="write-back" if write_back else "write-through",
        budget=budget,
    )
    plan = Plan(model_of(type(walker.model)), walker.model, environment, (prop,))
    recorder = Recorder(plan.system(), ())

    def step(action: Action | None, state: WalkState) -> Step:
        cluster = ClusterState(state.locals, state.sent, World(budget, state.down), state.history)
        return Step(recorder.action(action) if action else None, recorder.state(cluster))

    steps = (step(None, start), *(step(_action(move), move.after) for move in moves))
    result = walker.evaluate(moves[-1].after if moves else start, prop)
    reason = result if isinstance(result, str) else f"{prop.name} returned {result!r}"
    return trace_with(plan, steps, prop, reason)


def _action(move: Move) -> Action:
    kind = "timeout" if move.event == "flush" else move.event
    effect = move.effect
    name = move.label[1] if kind in (*NAMED, "deliver") else kind
    peer = move.peer if kind in ("suspect", "trust", "meet") else None
    return Action(
        kind,
        name,
        move.process,
        peer,
        move.envelope,
        effect.sends,
        note=effect.note,
        label=effect.label,
    )
