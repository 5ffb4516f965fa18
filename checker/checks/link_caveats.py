"""Says which messages the crashes and partitions of a search cannot lose."""

from collections.abc import Iterable

import attrs

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.semantics.outages import has_detector
from splitbrain.spec.properties import Property
from splitbrain.traces.scope import listed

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


def blind_to_loss(plan: Plan, properties: Iterable[Property]) -> list[str]:
    """The properties for which a set network does not cover the loss of a message.

    Such a network loses a message by never delivering it. That suffices for an invariant, but the
    message can still arrive, so it helps to reach a goal and keeps the cluster from coming to rest.
    """
    if plan.environment.network != "set":
        return []
    return [prop.name for prop in properties if prop.is_progress or prop.kind == "at_rest"]


def loss_caveats(plan: Plan, properties: Iterable[Property]) -> list[str]:
    """The sentence that names the properties which are `blind_to_loss`, if there are any."""
    names = blind_to_loss(plan, properties)
    if not names:
        return []
    return [
        f"For {listed(names)}, a message between running, connected nodes is never lost;"
        " to check loss, use --network bag --drops 1."
    ]
