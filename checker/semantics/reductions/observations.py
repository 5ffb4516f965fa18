"""State-space reductions. Each is off if a property or bound observes what it hides."""

from collections.abc import Iterable
from enum import Flag, auto

from splitbrain.semantics.environment import Environment
from splitbrain.spec.properties import Property


class Observes(Flag):
    """The observations of a check besides views and histories."""

    NOTHING = 0
    #: The messages in flight, with their senders.
    MESSAGES = auto()
    #: Steps that change no view.
    STUTTERING = auto()
    #: Whether a state is quiescent, or what can still happen without faults.
    PROGRESS = auto()
    #: The senders of messages, because each has its own fairness condition.
    SENDERS = auto()
    #: The volatile fields of a crashed node, which then keep their values until it restarts.
    LAST_VALUES = auto()


def observed_by(properties: Iterable[Property]) -> Observes:
    """Everything that these properties or bounds, and their vacuity conditions, can see."""
    observed = Observes.NOTHING
    for prop in properties:
        if "messages" in prop.words:
            observed |= Observes.MESSAGES
        if prop.kind == "step" and prop.words:
            observed |= Observes.STUTTERING
        if prop.kind == "at_rest" or prop.is_progress:
            observed |= Observes.PROGRESS
        if prop.is_liveness:
            observed |= Observes.SENDERS
        if prop.sees_last_values:
            observed |= Observes.LAST_VALUES
        if prop.about is not None:
            observed |= observed_by([prop.about])
    return observed


class Reductions:
    """The reductions that apply to one check."""

    def __init__(self, environment: Environment, observed: Observes) -> None:
        def hides(effects: Observes) -> bool:
            return not effects & observed

        #: Nothing can tell a message that is never delivered from one that is gone.
        self.hides_delays = environment.timing == "asynchronous" and hides(
            Observes.MESSAGES | Observes.STUTTERING | Observes.PROGRESS
        )
        #: A lost message is one that is never delivered, so a loss needs no step.
        self.implicit_losses = self.hides_delays and environment.network != "fifo"
        self.implicit_drops = self.implicit_losses and environment.network == "bag"
        #: A message has no sender if neither a handler nor the network uses it.
        self.erases_senders = hides(Observes.MESSAGES | Observes.SENDERS)
        #: Messages to a process that can never restart are discarded. Dropping one is a step, too.
        budget = environment.budget
        has_faults = budget.drops or budget.duplicates or environment.has_lossy_outages
        faults = Observes.STUTTERING if has_faults else Observes.NOTHING
        self.discards_dead_letters = hides(Observes.MESSAGES | faults)
        #: An event that changes nothing is not a step, and spends no budget.
        self.skips_no_ops = hides(Observes.STUTTERING)
