"""Starts a command from a stored run instead of an initial state."""

from collections.abc import Sequence
from typing import Any

import attrs

from splitbrain.checks.plan import environment_with, requested_environment, select_properties
from splitbrain.cli.options.model_options import check_invariants, given_parameters, given_rules
from splitbrain.cli.options.selection import Selection
from splitbrain.errors import UsageError
from splitbrain.loading.expressions import check_node_names, invariants_of
from splitbrain.migrations.variants import find_stored
from splitbrain.runs.simulation import Simulation
from splitbrain.spec.stored_values import restored
from splitbrain.traces.formats import schedule
from splitbrain.traces.naming import usable_names


def stored_run(
    file: str,
    model: str | None,
    config: Sequence[str],
    nodes: int | None,
    settings: Sequence[str],
    properties: Sequence[str],
    all_properties: bool,
    invariants: Sequence[str] = (),
    **changes: Any,
) -> tuple[Selection, Simulation]:
    """The run in a file, and its plan. The options override the file's parameters and fault model.

    Raises UsageError, also if the run is not possible with these options.
    """
    if config:
        raise UsageError(f"{file} has the parameters of its run: omit --config")
    found = None if model is None else find_stored(model)
    # A search from here must not inherit the views of an earlier release from the stored claim.
    simulation = Simulation.from_stored(file, found, prefers_claim=False)
    found = simulation.plan.model
    protocol = simulation.plan.protocol
    given = given_parameters(found, settings, nodes)
    rules = given_rules(changes)
    is_fading = simulation.plan.environment.crash_mode == "fading"
    if is_fading and rules.get("crash_mode") in ("auto", "clean"):
        # A check with this option changes to fading crashes, and its run may need a last copy.
        del rules["crash_mode"]
    trace = simulation.trace()
    if given or rules:
        stored = schedule.load(schedule.dump(trace))
        parameters = {
            **stored.knobs,
            **{parameter: value for parameter, (value, _) in given.items()},
        }
        protocol = found.build(restored(found.protocol, parameters))
        world = {**stored.world, **rules}
        # Validates the options together with the rules that the file changes.
        usual = attrs.evolve(simulation.plan, environment=environment_with(protocol, {})).scope()
        requested_environment(
            protocol, {k: v for k, v in world.items() if usual.get(k) != v} | rules
        )
        changed = attrs.evolve(stored, knobs=parameters, world=world)
        simulation = Simulation.from_stored(changed, found, prefers_claim=False)
    if properties and all_properties:
        raise UsageError("--all-properties and --property cannot be combined: omit one")
    found = attrs.evolve(found, invariants=invariants_of(invariants, found.protocol))
    if all_properties:
        wanted = select_properties(protocol, (), "all", found.invariants)
    else:
        names = [*properties, *(prop.name for prop in found.invariants)]
        wanted = select_properties(protocol, names, invariants=found.invariants)
    origins = dict.fromkeys(trace.chosen, file) | {k: option for k, (_, option) in given.items()}
    plan = attrs.evolve(simulation.plan, model=found, properties=wanted)
    check_invariants(plan)
    start = file, simulation.length
    shown = usable_names([*map(str, simulation.processes)], trace.display_names)
    check_node_names(found.invariants, shown)
    return Selection(plan, None, origins, start=start, display_names=shown), simulation
