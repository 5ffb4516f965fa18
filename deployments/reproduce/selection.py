"""Chooses a counterexample that real servers can follow."""

from attrs import evolve

from splitbrain.errors import UsageError
from splitbrain.migrations.variants import model_of_trace
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import prepare
from splitbrain.reproduce.servers import driver_for
from splitbrain.runs.quiescent import find_violation, racing_steps
from splitbrain.runs.recording import plan_of, trace_of
from splitbrain.traces.trace import Trace

#: Limits the search to a few seconds per trace.
MAX_STATES = 20_000


def reproducible(trace: Trace) -> Trace | None:
    """Return a stageable trace of the same violation and fault budget, or None if there is none.

    A trace with quiescent faults and without premature timeouts is preferred to the given one.
    """
    try:
        model = model_of_trace("the trace", trace.model)
        plan = plan_of(trace, model)
        driver = driver_for(model, plan.protocol)
        timely = evolve(plan, protocol=evolve(plan.protocol, **driver.timely))
        example = restore(trace)
        if timely != plan or racing_steps(example.system, example.states):
            system = timely.system()
            prop = plan.properties[0]
            if found := find_violation(system, prop, MAX_STATES):
                run, claim = found
                example = restore(trace_of(timely, system, prop, claim.reason, run, claim.trap))
        prepare(example)
    except UsageError:
        return None
    return example.trace
