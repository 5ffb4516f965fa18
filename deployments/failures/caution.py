"""The caution that every report has before the advice for a cluster."""

from collections.abc import Collection, Sequence

from splitbrain.failures.changes import AdvisedChange
from splitbrain.failures.hazards import Danger, Statement

#: The statements that each one makes needless.
_IMPLIES = {
    Statement.SPLIT: {Statement.POSSIBLY_SPLIT},
    Statement.UNSAFE: {Statement.POSSIBLY_UNSAFE, Statement.STOPS_WRITES},
}


def caution(steps: Sequence[Sequence[AdvisedChange]], *, is_constrained: bool) -> str:
    """State the hazards, and the sequence that resolves them.

    Args:
        steps: Each has one change, or several for which no order is safe.
        is_constrained: Some change of the cluster, or its deployment, has to wait for another.
    """
    statements = {hazard.statement for step in steps for c in step for hazard in c.hazards}
    is_restart_harmless = statements == {Statement.NOT_KEPT}
    if is_restart_harmless and not is_constrained:
        # The finding says as much.
        return ""
    cycles = [step for step in steps if len(step) > 1]
    sentences = [f"{_state(statements)}.", *map(_without_order, cycles)]
    if len(steps) > 1 or not cycles:
        sentences.append(f"First resolve {', then '.join(map(_name, steps))}.")
    if not is_restart_harmless:
        sentences.append("Until then, restart no node for another reason.")
    moves = [step for step in steps if any(Danger.LOST_DISK in c.resolves for c in step)]
    if moves and moves[0] is not steps[0]:
        sentences.append(f"Replace no container or pod before you come to {_name(moves[0])}.")
    elif is_restart_harmless:
        sentences.append("Until then, replace no container or pod for another reason.")
    return " ".join(sentences)


def _state(statements: Collection[Statement]) -> str:
    needless = {other for statement in statements for other in _IMPLIES.get(statement, ())}
    return ", and ".join(text for text in Statement if text in statements and text not in needless)


def _name(step: Sequence[AdvisedChange]) -> str:
    return " together with ".join(change.name for change in step)


def _without_order(changes: Sequence[AdvisedChange]) -> str:
    names = " and ".join(change.name for change in changes)
    guides = dict.fromkeys(p.guide for change in changes for p in change.procedures if p.guide)
    advice = "Back up every node, and plan them as one change with the vendor's guide"
    if guides:
        advice += f" ({'; '.join(guides)})"
    return f"There is no safe order for {names}: each remedy needs another one first. {advice}."
