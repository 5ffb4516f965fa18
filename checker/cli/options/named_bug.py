"""Lets the name of a catalogued bug, such as `bully/leader-on-each-side`, stand for a model."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from splitbrain.errors import UsageError
from splitbrain.loading.entry_points import entry_points, kebab
from splitbrain.loading.registry import Model, find_installed
from splitbrain.semantics.environment import FAULT_OF_RULE

if TYPE_CHECKING:
    from splitbrain.catalogue.catalogue import Bug


def is_bug_name(name: str) -> bool:
    """Whether a name has the form MODEL/BUG, for an installed model, and is no path of a file."""
    model, slash, _ = name.partition("/")
    return bool(slash) and ".py" not in name and kebab(model) in entry_points()


def find_bug(name: str) -> tuple[Model, Bug]:
    """The model of a catalogue, and its bug of this name. Raises UsageError."""
    # Most commands read no catalogue.
    from splitbrain.catalogue.catalogue import find_row, read

    catalogue = read(find_installed(name.partition("/")[0]))
    _, bug = find_row(name, ((catalogue, bug) for bug in catalogue.bugs), "bug")
    return catalogue.model, bug


def refuse_other_parameters(name: str, config: Sequence[str], trace: str | None = None) -> None:
    """Raise UsageError if files would replace the parameters of a named bug."""
    if (config or trace) and is_bug_name(name):
        raise UsageError(
            f"the bug {name} and {trace or '--config'} both set the parameters: name the model"
            f" instead, {name.partition('/')[0]}"
        )


def rules_of(bug: Bug, given: Mapping[str, Any]) -> dict[str, Any]:
    """The bug's fault model with these changes. A budget of 0 also ends the rules for that fault."""
    ended = {rule for rule, fault in FAULT_OF_RULE.items() if given.get(fault) == 0}
    return {rule: value for rule, value in bug.world.items() if rule not in ended} | dict(given)
