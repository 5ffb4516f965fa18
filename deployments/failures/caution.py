"""The caution that every report has before the advice for a cluster."""

from collections.abc import Collection, Iterable, Sequence

from splitbrain.failures.changes import Advice, AdvisedChange
from splitbrain.failures.hazards import Danger, Statement
from splitbrain.failures.sequence import Step

#: The statements that each one makes needless.
_IMPLIES = {
    Statement.SPLIT: {Statement.POSSIBLY_SPLIT},
    Statement.UNSAFE: {Statement.POSSIBLY_UNSAFE, Statement.STOPS_WRITES},
}


def caution(advice: Advice, steps: Sequence[Step], rejoined: str) -> str:
    """State the hazards, and the sequence that resolves them. rejoined: as in `Runbook`."""
    statements = advice.statements
    if not statements:
        return ""
    is_restart_harmless = statements == {Statement.NOT_KEPT}
    deadlocks = [step for step in steps if step.is_deadlocked]
    sentences = [f"{_state(statements)}.", *map(_without_safe_order, deadlocks)]
    if not steps:
        return sentences[0]
    has_order = len(steps) > 1 or not deadlocks
    if has_order:
        sentences.append(f"First resolve {', then '.join(map(_name, steps))}.")
    if not is_restart_harmless:
        sentences.append("Until then, restart no node for another reason.")
    moves = [step for step in steps if any(Danger.LOST_DISK in c.resolves for c in step.changes)]
    if moves and moves[0] is not steps[0]:
        sentences.append(f"Replace no container or pod before you come to {_name(moves[0])}.")
    elif is_restart_harmless:
        sentences.append("Until then, replace no container or pod for another reason.")
    if has_order:
        # The searches assume it. Some remedies need a full stop, or discard one side of a split.
        sentences.append(
            "Unless a remedy says otherwise, restart or move one server at a time, take its data"
            f" along, and wait until {rejoined}."
        )
    return " ".join(sentences)


def caution_without_order(advice: Advice, obstacle: str) -> str:
    """State the hazards, and that no sequence of their remedies is established."""
    changes = advice.changes.values()
    names = ", ".join(change.name for change in changes)
    subject = f"The order of {names}" if len(changes) > 1 else "The remedy"
    return (
        f"{_state(advice.statements)}. {subject} was not checked: {obstacle}. Before you restart or"
        f" replace a server, back up every node, and make a plan with {_guides(changes)}."
    )


def _state(statements: Collection[Statement]) -> str:
    needless = {other for statement in statements for other in _IMPLIES.get(statement, ())}
    return ", and ".join(text for text in Statement if text in statements and text not in needless)


def _name(step: Step) -> str:
    return " together with ".join(change.name for change in step.changes)


def _guides(changes: Iterable[AdvisedChange]) -> str:
    guides = dict.fromkeys(p.guide for change in changes for p in change.procedures if p.guide)
    return f"the vendor's guide ({'; '.join(guides)})" if guides else "the vendor's guide"


def _without_safe_order(step: Step) -> str:
    names = " and ".join(change.name for change in step.changes)
    advice = f"Back up every node, and plan them as one change with {_guides(step.changes)}"
    return f"There is no safe order for {names}: each remedy needs another one first. {advice}."
