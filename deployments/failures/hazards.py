"""What a restart or a replacement of a server can do to a cluster while a finding is unresolved."""

from collections.abc import Collection, Sequence
from enum import IntEnum, StrEnum, auto

from attrs import frozen

from splitbrain.configuration.observations import Cause
from splitbrain.configuration.procedures import Procedure
from splitbrain.configuration.rules.assumptions import (
    FORGETS,
    NO_COPY,
    NO_COPY_BACK,
    NO_REJOIN,
    SEVERAL_FIRST_LEADERS,
    UNCHECKED,
    denial_of,
)
from splitbrain.configuration.scenarios import ROLLING_RESTART
from splitbrain.configuration.symptoms import DISAGREEMENT, SEVERAL_LEADERS
from splitbrain.failures.cells import Cell
from splitbrain.failures.table import FailureTable, Finding


class Danger(IntEnum):
    """A kind of harm. Remedies that can be applied in any order are listed in this one."""

    #: A node restarts as a cluster of its own.
    NEW_SPLIT = auto()
    #: The election after a restart chooses which side loses its writes.
    SPLIT = auto()
    #: A server that is replaced starts empty.
    LOST_DISK = auto()
    #: The restart of a leader promotes a replica that lacks its data.
    NO_REPLICA = auto()
    #: A restart loses the latest writes, or a part of a node's state.
    LOST_WRITES = auto()
    OUTAGE = auto()

    @property
    def is_grave(self) -> bool:
        """Whether it can cost all the data, so that no other remedy may risk it."""
        return self < Danger.LOST_WRITES


class Statement(StrEnum):
    """What the caution says of a hazard."""

    SPLIT = "a split brain exists"
    POSSIBLY_SPLIT = "a split brain may exist"
    UNSAFE = "a restart is unsafe"
    POSSIBLY_UNSAFE = "a restart may be unsafe"
    STOPS_WRITES = "a restart can stop writes"
    NOT_KEPT = "a container or pod that is replaced loses its data"


@frozen
class Hazard:
    """A harm that lasts until a finding is resolved."""

    danger: Danger
    statement: Statement


_NOT_KEPT = Hazard(Danger.LOST_DISK, Statement.NOT_KEPT)
_POSSIBLE_LOSS = Hazard(Danger.LOST_WRITES, Statement.POSSIBLY_UNSAFE)
_BY_QUESTION = {"split-brain": Danger.NEW_SPLIT, "data-loss": Danger.LOST_WRITES}
_BY_DENIAL = {
    NO_COPY: Danger.NO_REPLICA,
    NO_COPY_BACK: Danger.LOST_WRITES,
    FORGETS: Danger.LOST_WRITES,
    NO_REJOIN: Danger.OUTAGE,
}
#: The findings about storage after which a new container or process still has its directory.
_DIRECTORY_STAYS = {
    "storage/read-only": None,
    "storage/shared-directory": _POSSIBLE_LOSS,
    "storage/temporary-directory": _POSSIBLE_LOSS,
}


def hazard_of(finding: Finding, table: FailureTable, required: Collection[str]) -> Hazard | None:
    """Return the hazard of an error or a warning. required: the columns of `--require`."""
    rule = finding.diagnostic.rule
    if rule == Cause.SPLIT_BRAIN:
        return Hazard(Danger.SPLIT, Statement.SPLIT)
    if rule in _DIRECTORY_STAYS:
        return _DIRECTORY_STAYS[rule]
    cells = _violations(finding, table, required)
    starts_apart = any((c.scenario, c.question) == ("startup", "split-brain") for c in cells)
    may_start_apart = denial_of(finding.diagnostic) == SEVERAL_FIRST_LEADERS
    if starts_apart or may_start_apart or rule in (SEVERAL_LEADERS, DISAGREEMENT):
        return Hazard(Danger.SPLIT, Statement.POSSIBLY_SPLIT)
    harms = [cell for cell in cells if _is_harm_of_restart(cell, table)]
    procedures = declared_procedures(finding, table)
    if harms and any(procedure.moves_data for procedure in procedures):
        # Whichever cell is violated, a node has lost its data.
        return Hazard(Danger.LOST_DISK, _certainty(finding, harms, table))
    if harms:
        return _of_searches(finding, harms, table)
    return _of_warning(finding, procedures, table)


def hazard_behind(procedure: Procedure, table: FailureTable) -> Hazard | None:
    """Return the hazard that a procedure resolves, even if another cause hides it from the table."""
    if procedure.moves_data:
        return _NOT_KEPT
    if procedure.prevents_split and not table.check.spec.single:
        return Hazard(Danger.NEW_SPLIT, Statement.POSSIBLY_UNSAFE)
    return None


def declared_procedures(finding: Finding, table: FailureTable) -> tuple[Procedure, ...]:
    """Return the procedures for a finding's rule, also if it gives no advice of its own."""
    runbook = table.check.target.system.runbook()
    return finding.procedures or runbook.for_rule(table.check.spec.model, finding.diagnostic.rule)


def is_fixed(finding: Finding, table: FailureTable) -> bool:
    """Whether the table's verified fix is this finding's remedy."""
    if not (table.fix and finding.cells) or finding.diagnostic.severity != "error":
        return False
    # A stricter write concern, for example, can end the error and still leave the data unsaved.
    needs_move = any(procedure.moves_data for procedure in declared_procedures(finding, table))
    return not needs_move or any(part.moves_data for part in table.fix.procedures)


def _violations(finding: Finding, table: FailureTable, required: Collection[str]) -> list[Cell]:
    cells = [cell for cell in finding.cells if cell.severity != "known limit" and not cell.advisory]
    if finding.procedures or is_fixed(finding, table):
        return cells
    # `--require` also makes errors of the known limits, for whose remedy one would wait in vain.
    return [cell for cell in cells if cell.question not in required]


def _is_harm_of_restart(cell: Cell, table: FailureTable) -> bool:
    if cell.scenario not in ("restart", ROLLING_RESTART):
        return False
    # A restart takes no availability from a cluster that never forms.
    never_forms = any(
        c.severity for c in table.cells if (c.scenario, c.question) == ("startup", "availability")
    )
    return not (cell.question == "availability" and never_forms)


def _of_searches(finding: Finding, harms: Sequence[Cell], table: FailureTable) -> Hazard:
    losses = [cell for cell in harms if cell.question in _BY_QUESTION]
    if not losses:
        return Hazard(Danger.OUTAGE, Statement.STOPS_WRITES)
    danger = min(_BY_QUESTION[cell.question] for cell in losses)
    return Hazard(danger, _certainty(finding, losses, table))


def _of_warning(
    finding: Finding, procedures: Sequence[Procedure], table: FailureTable
) -> Hazard | None:
    """No search has shown that a restart does harm, so that is at most possible."""
    declared = next(filter(None, (hazard_behind(p, table) for p in procedures)), None)
    danger = _BY_DENIAL.get(denial_of(finding.diagnostic))
    if danger is None:
        return declared
    if finding.diagnostic.rule == UNCHECKED:
        return _POSSIBLE_LOSS
    return Hazard(declared.danger if declared else danger, Statement.POSSIBLY_UNSAFE)


def _certainty(finding: Finding, harms: Sequence[Cell], table: FailureTable) -> Statement:
    """A harm is established if it rests on no guess, and on no value that the input leaves open."""
    spec = table.check.spec
    assumed = {name for name, value in spec.parameters.items() if value.origin.kind == "assumed"}
    procedures = declared_procedures(finding, table)
    causes = {name for procedure in procedures for name in procedure.parameters}
    if table.check.target.cluster.guesses or assumed & causes:
        return Statement.POSSIBLY_UNSAFE
    # A cell of the table is undetermined if only some of the open values violate it.
    violated = {(cell.scenario, cell.question) for cell in table.cells if cell.severity}
    if violated.isdisjoint((cell.scenario, cell.question) for cell in harms):
        return Statement.POSSIBLY_UNSAFE
    return Statement.UNSAFE
