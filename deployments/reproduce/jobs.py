"""Prepares a counterexample or its control, and stages it."""

from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from splitbrain.catalogue.catalogue import Bug
from splitbrain.errors import UsageError
from splitbrain.reproduce.counterexample import Counterexample
from splitbrain.reproduce.sandbox import Emit, run_isolated
from splitbrain.reproduce.script import FAULTS, script_of
from splitbrain.reproduce.servers import driver_for, locate
from splitbrain.reproduce.staging import Job, Outcome


def prepare(
    example: Counterexample, changes: Mapping[str, Any] | None = None, skipped: Collection[int] = ()
) -> Job:
    """Changed parameters or skipped steps make the job a control. Raises UsageError."""
    plan = example.plan
    script = script_of(example, driver_for(plan.model, plan.protocol))
    protocol = plan.model.build(plan.values() | plan.model.values(changes or {}))
    driver = driver_for(plan.model, protocol)
    if protocol.processes() != plan.protocol.processes():
        raise UsageError("a control must keep the processes of the trace; record a new trace")
    if problem := driver.objection(example.actions):
        raise UsageError(f"the control cannot be staged: {problem}")
    inputs = [step.number for step in script.steps if step.input]
    if unknown := set(skipped).difference(inputs):
        raise UsageError(
            f"step {min(unknown)} is not a fault or request; the steps that can be skipped are:"
            f" {', '.join(map(str, inputs)) or 'none'}"
        )
    return Job(driver, script, protocol != plan.protocol or bool(skipped), frozenset(skipped))


def control_of(example: Counterexample, bug: Bug) -> tuple[Mapping[str, Any], list[int]]:
    """Return the bug's safe settings or, if its fix is a code change, the last fault to skip."""
    if bug.control:
        return bug.control, []
    steps = prepare(example).script.steps
    return {}, [step.number for step in steps if step.input in (*FAULTS, "command")][-1:]


def stage(job: Job, on_record: Emit = lambda record: None) -> Outcome:
    """Run the job on real servers. Raises UsageError if they are unavailable."""
    return run_isolated(partial(job.run, locate(job.driver.server)), on_record)
