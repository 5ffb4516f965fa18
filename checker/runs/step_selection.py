"""Selects the step that a caller of `Simulation` describes, or explains why there is not just one."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Any

import attrs

from splitbrain.errors import StepError
from splitbrain.runs.positions import Position, Step
from splitbrain.spec.values import Id, same

#: Maximum number of steps that an error lists.
MOST_LISTED = 40


def only_step(position: Position, steps: Sequence[Step], wanted: str) -> Step:
    """The one matching step. Self-loops count only if there is no other. Raises StepError.

    Args:
        steps: The enabled steps that match.
        wanted: The caller's description, for the error.
    """
    steps = [step for step in steps if step.changes_state] or steps
    if len(steps) == 1:
        return steps[0]
    where = f"after step {position.length}" if position.length else "in the initial state"
    if steps:
        raise StepError(f"{where}, {len(steps)} steps match {wanted}:{_listing(steps)}")
    listing = _listing(position.all_steps())
    enabled = f"the enabled steps are:{listing}" if listing else "no step is enabled"
    raise StepError(f"{where}, no enabled step matches {wanted}; {enabled}")


def equal_steps(position: Position, wanted: Step) -> list[Step]:
    """The enabled steps that equal a step from another position."""
    steps: Iterable[Step]
    if wanted.kind == "cut":
        steps = position.cuts_within(wanted.state.world.blocked)
    else:
        steps = position.steps
    return [step for step in steps if step == wanted]


def is_message(message: Any, wanted: Any, fields: dict[str, Any]) -> bool:
    """Whether a message has these fields, and the wanted class, class name or value, if any."""
    if isinstance(wanted, type):
        matches = isinstance(message, wanted)
    elif isinstance(wanted, str):
        matches = type(message).__name__ == wanted
    else:
        matches = wanted is None or same(message, wanted)
    return matches and all(_has_value(message, name, value) for name, value in fields.items())


def _has_value(message: Any, name: str, wanted: Any) -> bool:
    value = getattr(message, name, attrs.NOTHING)
    return bool(value == wanted) or (isinstance(value, Id) and str(value) == wanted)


def selection_text(selection: dict[str, Any]) -> str:
    """The arguments that select a step, for an error."""
    given = (f"{n}={_text(value)}" for n, value in selection.items() if value is not None)
    return ", ".join(given) or "any step"


def _text(value: Any) -> str:
    return value.__name__ if isinstance(value, type) else repr(value)


def _listing(steps: Iterator[Step] | Sequence[Step]) -> str:
    """The labels, one on each line, with self-loops last."""
    listed = sorted(islice(steps, 1_000), key=lambda step: not step.changes_state)
    lines = [s.label + ("" if s.changes_state else "  (no effect)") for s in listed[:MOST_LISTED]]
    if len(listed) > MOST_LISTED:
        lines.append("...")
    return "".join(f"\n  {line}" for line in lines)
