"""Advises how to declare a property that has failed without a majority."""

from collections.abc import Iterator

from splitbrain.checks.diagnosis.decorators import declaring_decorator
from splitbrain.deep.excuses import is_undeclared
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.space import Space
from splitbrain.spec.majority import Quorum, lacks_voters, voters_argument


def declarations(space: Space, finding: DeepFinding) -> Iterator[str]:
    """Yield the sentences of the advice. Each is followed by its code on an indented line."""
    plan = finding.report.plan
    properties = [finding.result.property.declared]
    if finding.is_error:
        properties = [prop for prop in plan.properties if is_undeclared(plan, prop)]
    for prop in properties:
        yield f"If {prop.name} must hold without a majority too, as a rule of safety does, write:"
        yield f"    {declaring_decorator(prop, 'always')}"
        yield "If it needs a majority, write:"
        yield f"    {declaring_decorator(prop, 'with-majority')}"
    protocol = space.protocol
    quorum = Quorum.of(protocol)
    if lacks_voters(protocol):
        voters = voters_argument(protocol)
        yield f"The second needs @tolerates({voters}), without any role that does not vote."
    if quorum != Quorum.of_voters(protocol):
        yield f"The second may demand less than this check, which requires progress {quorum}."
