"""Sleep sets: a breadth-first search skips steps that must lead to visited states.

Independent steps commute, so the last step of one order can sleep. It is still counted, so no result
changes. Steps sleep in units: the messages of one channel, or one timeout of one process. A new state
inherits the units that slept or ran earlier in its parent, except those that the step touched. Nothing
sleeps after a step that involves or reads another process.

By induction on state numbers, the target of a sleeping step is already visited. Let s = p.a, and let b
sleep in s. Then p.b was found and expanded before s. There a ran or slept, so p.b.a = s.b is visited.
This holds for any subset of a sleep set, but only if states are expanded in order of discovery.

The table engine implements this, and `tests/search/sleeping.py` specifies which steps sleep.

See Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems" (1996), chapter 5.
"""

from splitbrain.search.request import SearchRequest
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property


def may_sleep(system: System, properties: tuple[Property, ...], request: SearchRequest) -> bool:
    """Return whether a search may use sleep sets.

    They need independent steps, which these rule out: synchronous timing, where one process's step
    enables another's timeout; symmetry, where other units sleep in a renamed state; dead-message
    removal; histories, which depend on the order of steps; step properties, which must see every
    step; state constraints, beyond which the other order is not expanded; assumptions, under which
    one process's step allows another's fault; and shared components.

    Histories and step properties concern only steps that change a view, but exempting the others
    saved only 0 to 8 percent of all steps.
    """
    return (
        request.has_levels
        and not (request.symmetry or system.dead_messages)
        and system.environment.timing == "asynchronous"
        and not (system.folds or system.constraints or system.model_cache.components)
        and all(prop.kind != "step" for prop in properties)
    )
