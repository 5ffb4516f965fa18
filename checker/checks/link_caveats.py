"""Says which messages the crashes and partitions of a search cannot lose."""

import attrs

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.semantics.outages import has_detector

NO_LOSS = "No message is lost in a crash or a partition; to check that too, use --links lossy."


def assumes_reliable_links(plan: Plan) -> bool:
    """Whether the links are reliable, and lossy ones could give another verdict."""
    # The walks of real code lose messages by themselves.
    is_reliable = plan.environment.links != "lossy" and plan.subject.merges_states
    return is_reliable and plan.depends_on_links


def spared_messages(plan: Plan) -> list[str]:
    """The limits of lossy links that can affect a verdict, as sentences."""
    environment = plan.environment
    if environment.links != "lossy":
        return []
    sentences = []
    # Such a loss would matter wherever one before a restart does.
    restarting = attrs.evolve(plan, environment=change_environment(environment, {"restarts": 1}))
    if environment.budget.crashes and restarting.depends_on_links:
        sentences.append("A crash does not lose the messages that the node has already sent.")
    if plan.depends_on_links and has_detector(environment, plan.subject.handlers()):
        sentences.append(
            "An outage loses messages only after the failure detector has reported it."
        )
    return sentences
