"""Each side condition of the reductions, the source without it, and a model that needs it."""

from typing import Any, NamedTuple

from tests.oracle import finishing_witnesses, witnesses
from tests.oracle.quorum_models import QuorumModel


class Condition(NamedTuple):
    module: str
    code: str
    without: str
    #: The seed of a random model, or a function that returns a case.
    witness: Any

    def case(self):
        return self.witness() if callable(self.witness) else QuorumModel(self.witness)


CHOICE, DEAD, CACHE = (
    "checks.planner",
    "semantics.reductions.dead_messages",
    "semantics.calls.handlers",
)
STEPS, CLOSURES = "search.deferred.steps", "search.deferred.closures"

CONDITIONS = {
    "messages are not observed": Condition(CHOICE, "Observes.MESSAGES | ", "", 204),
    "stuttering is not observed": Condition(CHOICE, " | Observes.STUTTERING", "", 14),
    "no bound with progress": Condition(CHOICE, " or unconsumed", "", 41),
    "dead messages are confirmed": Condition(DEAD, "bool(self._wrong)", "False", 12),
    "each new transition is tested": Condition(DEAD, " or not self._stay_dead()", "", 12),
    "crashes are transitions": Condition(DEAD, "self._environment.budget.restarts", "False", 13),
    "joint steps are transitions": Condition(DEAD, "    if effect.others:", "    if False:", 36),
    "transitions are renamed": Condition(
        DEAD, "rename(old), rename(new)", "old, new", witnesses.renamed_transition
    ),
    "a held step stays": Condition(
        DEAD, " or not self._model.within_limit(handler, args[0])", "", witnesses.held_step
    ),
    "a timer's messages stay": Condition(
        DEAD, "return consumes or ", "return ", witnesses.endless_timer
    ),
    "a loop's messages stay": Condition(
        DEAD, "return observed and", "return False and", witnesses.endless_loop
    ),
    "a refused message blocks": Condition(
        CACHE, "effects or not self._in_order", "True", witnesses.refused_message
    ),
    "a component may matter": Condition(
        CACHE,
        "local):\n            return None\n        known",
        "local):\n            return ()\n        known",
        162,
    ),
    "a set network": Condition(CHOICE, '    environment.network == "set"', "    True", 0),
    "asynchronous timing": Condition(CHOICE, 'environment.timing == "asynchronous"', "True", 33),
    "no partitions": Condition(
        CHOICE, "<= _LOCAL_BUDGETS", '<= {*_LOCAL_BUDGETS, "partitions"}', witnesses.partition
    ),
    "no pauses": Condition(
        CHOICE, "<= _LOCAL_BUDGETS", '<= {*_LOCAL_BUDGETS, "pauses"}', witnesses.pause
    ),
    "no meetings": Condition(CHOICE, 'h.kind == "meet"', "False", 30),
    "no joint polls": Condition(CHOICE, 'h.kind == "poll"', "False", witnesses.joint_poll),
    "no components": Condition(CHOICE, " or components(model)", "", 162),
    "no bounds": Condition(CHOICE, " or constraints_of(plan.protocol)", "", witnesses.bound),
    "safety only": Condition(
        CHOICE, '"step", "reachable")', '"step", "reachable", "at_rest")', 190
    ),
    "views only": Condition(CHOICE, "prop.words or (", "(", 111),
    "sending to oneself is loud": Condition(
        STEPS, " and effect.local.id not in receivers", "", witnesses.message_to_itself
    ),
    "changing a history is loud": Condition(STEPS, " and following == history", "", 194),
    "changing a reply is loud": Condition(
        STEPS, "[self.replies[local], *read]", "read", witnesses.changed_reply
    ),
    "a joint step is loud": Condition(
        STEPS, "[self.replies[local], *read]", "[self.replies[local]]", 22
    ),
    "a visible step is not silent": Condition(
        STEPS, "seen == seen_after", "True", witnesses.visible_step
    ),
    "histories are confirmed": Condition(
        STEPS, "return bool(wrong)", "return False", witnesses.history_of_an_order
    ),
    "loud steps are classified again": Condition(
        "search.deferred.explorer",
        "if self._has_valid_steps",
        "if True",
        witnesses.history_of_an_order,
    ),
    "offers are made together": Condition(
        CLOSURES, "not more & of_sender & ~each", "True", witnesses.exclusive_offers
    ),
}

ATTEMPT, MONOTONE = (
    "checks.provisional.set_attempt",
    "Reductions(environment, observed).hides_delays",
)

#: Those of echoes, of an attempt on a set network, and of a found symmetry.
FINISHING_CONDITIONS = {
    "echoes need a set network": Condition(
        CHOICE, ' and plan.environment.network == "set"', "", finishing_witnesses.echo_on_a_bag
    ),
    "echoes need asynchronous timing": Condition(
        CHOICE, MONOTONE, "True", finishing_witnesses.synchronous_echo
    ),
    "echoes need safety properties": Condition(
        CHOICE, MONOTONE, "True", finishing_witnesses.echo_before_rest
    ),
    "no healing waits for quiescence": Condition(
        CHOICE, "environment.heals_at_rest or ", "", finishing_witnesses.echo_before_healing
    ),
    "an echo spends no budget": Condition(
        "semantics.reductions.echoes",
        "first.world == second.world",
        "True",
        finishing_witnesses.request_that_only_sends,
    ),
    "a set network needs asynchronous timing": Condition(
        CHOICE, MONOTONE, "True", finishing_witnesses.synchronous_duplicates
    ),
    "a set network loses no reply": Condition(
        CHOICE, "and not loses_replies", "", finishing_witnesses.lost_reply
    ),
    "a violation is repeated": Condition(
        ATTEMPT, "result.run is None or ", "True or ", finishing_witnesses.violation_by_a_duplicate
    ),
    "a witness is repeated": Condition(
        ATTEMPT, "result.run is None or ", "True or ", finishing_witnesses.goal_by_a_duplicate
    ),
    "a precondition is reached": Condition(
        ATTEMPT,
        "for goal in goals if not goal.run",
        "for goal in ()",
        finishing_witnesses.precondition_by_a_duplicate,
    ),
    "a found symmetry is verified": Condition(
        "checks.confirmation.confirm",
        "not (task.symmetry and plan.request.symmetry)",
        "True",
        finishing_witnesses.symmetric_for_ten_steps,
    ),
}
