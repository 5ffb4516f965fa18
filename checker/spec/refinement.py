"""Safety refinement: each step of a model maps to a step of a specification, or to no change."""

import re
from collections.abc import Callable, Iterable, Mapping
from functools import wraps
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.signatures import check_signature
from splitbrain.spec.specifications.factories import make_specification, model_parameter
from splitbrain.spec.specifications.state_text import change_text, hidden_difference, state_text

#: The most alternatives that a violation lists.
MOST_LISTED = 8


@attrs.frozen(eq=False, kw_only=True)
class Refinement(Property):
    """A step property that also gets the histories after the step, and judges initial states.

    Its function takes (before, after, *histories before, *histories after, spec, on_action).
    `before` is None for an initial state. `on_action` gets the abstract action of a valid step.
    """

    spec: Any

    @property
    def histories(self) -> int:
        return 2 * len(self.folds)

    @property
    def can_be_local(self) -> bool:
        # Local tables do not have the histories after a step.
        return not self.folds

    def spec_for(self, model: Any) -> Any:
        """The specification with the parameters of a model. Raises ModelError."""
        spec = self.spec
        if _is_factory(spec):
            spec = make_specification(spec, model)
        _check_methods(spec)
        return spec


def refines(
    spec: Any, mapping: Callable[..., Any], *, folds: Iterable[Fold] = (), name: str = ""
) -> Property:
    """State that a model implements a more abstract specification.

    Args:
        spec: An object with `initial()`, which yields states, and either `steps(state)`, which
            yields pairs of an action and a next state, or `allows(old, new)`. A class or function
            is called to make that object. It receives the model in its only required parameter, or
            in `model=None`.
        mapping: A function from the views to a state of the specification. If its last parameter is
            named `spec`, that receives the specification.
        folds: The `history` variables whose values the mapping takes after the views.
        name: The name of the property. The default is `refines_` and the name of the specification.

    Returns:
        A property for the model's `properties`.
    """
    folds = tuple(folds)
    title = getattr(spec, "__name__", type(spec).__name__)
    name = name or f"refines_{re.sub('(?<=[a-z])(?=[A-Z])', '_', title).lower()}"
    if not name.isidentifier():
        raise ModelError(f"refines: {name!r} cannot be the name of a property: give name=")
    if not callable(mapping) or not all(isinstance(fold, Fold) for fold in folds):
        raise ModelError(
            f"{name} takes a function as its mapping, and @history variables in folds="
        )
    if isinstance(spec, type) or not callable(spec):
        _check_methods(spec)
    if _is_factory(spec):
        model_parameter(spec)
    takes_spec = [*signature_of(mapping).parameters][-1:] == ["spec"]
    taken = ["views", *(fold.name for fold in folds)]
    if takes_spec:
        taken.append("spec")
    check_signature(mapping, f"the mapping of {name}", ", ".join(taken))

    @wraps(mapping)
    def judge(
        before: Any, after: Any, *seen: Any, spec: Any, on_action: Callable[[str], object] = len
    ) -> Any:
        extra = [spec] if takes_spec else []
        title = type(spec).__name__
        new = mapping(after, *seen[len(folds) :], *extra)
        if before is None:
            return _judge_initial(spec, new)
        if (old := mapping(before, *seen[: len(folds)], *extra)) == new:
            return True
        action, why = _action(spec, old, new)
        if old != mapping(before, *seen[: len(folds)], *extra):
            raise ValueError(f"{title} has modified a state: it must return a changed copy")
        if action is None:
            return _joined(f"{title} rejects the change {change_text(old, new)}", why)
        on_action(action)
        return True

    subject = title[0].upper() + title[1:] if title.isalnum() else "the specification"
    sentence = f"Every step is a step of {subject}, or leaves its state unchanged."
    return Refinement(
        name, "step", judge, sentence, "Abadi and Lamport 1991", folds=folds, spec=spec
    )


def _is_factory(spec: Any) -> bool:
    return isinstance(spec, type) or not hasattr(spec, "initial")


def _judge_initial(spec: Any, mapped: Any) -> bool | str:
    states = spec.initial()
    if isinstance(states, Mapping | str):
        # Iteration would take its keys or characters for states.
        raise TypeError(f"initial returned {states!r}: yield each state, or return a list of them")
    if any(mapped == state for state in states):
        return True
    allowed = _some(map(state_text, spec.initial()))
    reason = f"{type(spec).__name__} cannot start in {state_text(mapped)}, only in {allowed}"
    return _joined(reason, hidden_difference(mapped, spec.initial()))


def _check_methods(spec: Any) -> None:
    if not hasattr(spec, "initial") or hasattr(spec, "steps") == hasattr(spec, "allows"):
        raise ModelError(
            f"the specification {spec!r} needs initial(), and either steps(state) or allows(old, new)"
        )


def _action(spec: Any, old: Any, new: Any) -> tuple[str | None, str]:
    """The action between two states, or None and the reason for the rejection."""
    if hasattr(spec, "allows"):
        result = spec.allows(old, new)
        if not isinstance(result, bool | str):
            raise TypeError(
                f"allows returned {result!r}: return True, False or the rule that is broken"
            )
        rule = result or " ".join((spec.allows.__doc__ or "").split())
        return (change_text(old, new), "") if result is True else (None, str(rule))
    steps = [*spec.steps(old)]
    if not all(
        type(step) is tuple and len(step) == 2 and isinstance(step[0], str) for step in steps
    ):
        raise TypeError(
            "steps must yield pairs of an action, which is a string, and the next state"
        )
    if actions := [action for action, state in steps if state == new]:
        return min(actions), ""
    allowed = _some(action for action, _ in steps) or "no step"
    return None, _joined(
        f"it allows {allowed}", hidden_difference(new, (state for _, state in steps))
    )


def _some(texts: Iterable[str]) -> str:
    every = sorted({*texts})
    listed = every[:MOST_LISTED]
    if len(every) > MOST_LISTED:
        listed.append(f"{len(every) - MOST_LISTED} more")
    return " | ".join(listed)


def _joined(*clauses: str) -> str:
    return "; ".join(filter(None, clauses))
