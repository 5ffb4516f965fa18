"""Orders the advice for a cluster, so that none restarts a node while a restart does harm.

A hazard is a finding that shows a split brain, or that makes a restart unsafe. A procedure that
restarts a node waits for the remedies of all hazards of an earlier `Stage`, in any of the tables.
"""

from collections.abc import Collection, Sequence
from enum import IntEnum, auto

from attrs import evolve, frozen

from splitbrain.configuration.health import MEMBER_DOWN
from splitbrain.configuration.observations import Cause
from splitbrain.configuration.procedures import Procedure, Risk
from splitbrain.configuration.rules.assumptions import (
    FORGETS,
    NO_COPY,
    NO_COPY_BACK,
    NO_REJOIN,
    UNCHECKED,
    denial_of,
)
from splitbrain.configuration.scenarios import ROLLING_RESTART
from splitbrain.configuration.symptoms import DISAGREEMENT, SEVERAL_LEADERS
from splitbrain.failures.cells import Cell
from splitbrain.failures.table import FailureTable, Finding

_SPLIT = "a split brain exists"
_POSSIBLY_SPLIT = "a split brain may exist"
_UNSAFE = "a restart is unsafe"
_POSSIBLY_UNSAFE = "a restart may be unsafe"
#: With NO_COPY, the restart of a leader promotes a replica that lacks its data.
_UNSAFE_DENIALS = (FORGETS, NO_REJOIN, NO_COPY_BACK, NO_COPY)


class Stage(IntEnum):
    """The order of remedies."""

    #: It makes restarts safer, and needs none itself.
    ONLINE = auto()
    #: A restart would let an election choose which side loses its writes.
    SPLIT_BRAIN = auto()
    #: The restarts of all later remedies need the data.
    STORAGE = auto()
    OTHER_HAZARD = auto()
    NO_HAZARD = auto()


@frozen
class _Hazard:
    rule: str
    danger: str
    stage: Stage


def in_safe_order(
    tables: Sequence[FailureTable], required: Collection[str] = ()
) -> tuple[str, tuple[FailureTable, ...]]:
    """Return what to say before any advice, or "", and the tables with their advice in order.

    required: the columns of `--require`.
    """
    found = (_hazard(f, table, required) for table in tables for f in table.findings)
    hazards: dict[str, _Hazard] = {}
    for hazard in sorted(filter(None, found), key=lambda hazard: hazard.stage):
        hazards.setdefault(hazard.rule, hazard)
    storage = (f.diagnostic.rule for table in tables for f in table.findings if _moves_data(f))
    unsaved = [rule for rule in dict.fromkeys(storage) if rule not in hazards]
    order = _Order([*hazards.values()], unsaved)
    return order.caution(), tuple(map(order.table, tables))


def _hazard(finding: Finding, table: FailureTable, required: Collection[str]) -> _Hazard | None:
    rule = finding.diagnostic.rule
    if finding.diagnostic.severity not in ("error", "warning"):
        return None
    if rule == Cause.SPLIT_BRAIN:
        return _Hazard(rule, _SPLIT, Stage.SPLIT_BRAIN)
    procedures = finding.procedures
    if table.fix and _is_fixed(finding):
        # A fix may combine this remedy with others that need a restart.
        own = tuple(procedure for procedure in table.fix.procedures if procedure.has_rule(rule))
        procedures = own or table.fix.procedures
    cells = [cell for cell in finding.cells if cell.severity != "known limit"]
    if not procedures:
        # `--require` also makes errors of the known limits, for whose remedy one would wait in vain.
        cells = [cell for cell in cells if cell.question not in required]
    starts_apart = any((c.scenario, c.question) == ("startup", "split-brain") for c in cells)
    if starts_apart or rule in (SEVERAL_LEADERS, DISAGREEMENT):
        return _Hazard(rule, _POSSIBLY_SPLIT, Stage.SPLIT_BRAIN)
    is_harmful = any(_is_harm_of_restart(cell, table) for cell in cells)
    if not (is_harmful or denial_of(finding.diagnostic) in _UNSAFE_DENIALS):
        return None
    if rule == UNCHECKED:
        return _Hazard(rule, _POSSIBLY_UNSAFE, Stage.ONLINE)
    is_online = procedures and not any(procedure.restarts for procedure in procedures)
    # Restoring a member stops none that runs.
    if is_online or rule == MEMBER_DOWN:
        return _Hazard(rule, _UNSAFE, Stage.ONLINE)
    if any(procedure.risk is Risk.STORAGE for procedure in procedures):
        return _Hazard(rule, _UNSAFE, Stage.STORAGE)
    return _Hazard(rule, _UNSAFE, Stage.OTHER_HAZARD)


def _is_harm_of_restart(cell: Cell, table: FailureTable) -> bool:
    if cell.scenario not in ("restart", ROLLING_RESTART):
        return False
    # A restart takes no availability from a cluster that never forms.
    never_forms = any(
        c.severity for c in table.cells if (c.scenario, c.question) == ("startup", "availability")
    )
    return not (cell.question == "availability" and never_forms)


def _is_fixed(finding: Finding) -> bool:
    """Whether the table's verified fix, if it has one, is this finding's remedy."""
    return bool(finding.cells) and finding.diagnostic.severity == "error"


def _moves_data(finding: Finding) -> bool:
    """Whether it is a warning about storage that the user has not accepted."""
    is_open = finding.diagnostic.severity == "warning" and finding.diagnostic.denies != ()
    return is_open and any(procedure.risk is Risk.STORAGE for procedure in finding.procedures)


@frozen
class _Order:
    """unsaved: the rules about data that survives a restart, but not the replacement of the nodes."""

    hazards: Sequence[_Hazard]
    unsaved: Sequence[str]

    def caution(self) -> str:
        if not self.hazards:
            return ""
        dangers = {hazard.danger for hazard in self.hazards}
        if _SPLIT in dangers:
            dangers.discard(_POSSIBLY_SPLIT)
        if _UNSAFE in dangers:
            dangers.discard(_POSSIBLY_UNSAFE)
        state = ", and ".join(
            text for text in (_SPLIT, _POSSIBLY_SPLIT, _UNSAFE, _POSSIBLY_UNSAFE) if text in dangers
        )
        stages = ([h.rule for h in self.hazards if h.stage is stage] for stage in Stage)
        remedies = ", then ".join(" and ".join(rules) for rules in stages if rules)
        text = f"{state}. First resolve {remedies}. Until then, restart no node for another reason."
        if self.hazards[0].stage is Stage.STORAGE:
            return text
        return f"{text} {self._loss_by_replacement()}".strip()

    def _loss_by_replacement(self) -> str:
        """The warning for a remedy that precedes that of the storage; "" if the data is safe."""
        rules = [hazard.rule for hazard in self.hazards if hazard.stage is Stage.STORAGE]
        rules += self.unsaved
        if not rules:
            return ""
        return (
            f"A container or pod that is replaced loses its data ({', '.join(rules)}). If a change"
            " replaces one, move its data to a volume in the same step."
        )

    def table(self, table: FailureTable) -> FailureTable:
        findings = tuple(
            evolve(finding, procedures=self._procedures(finding.procedures, [finding]))
            for finding in sorted(table.findings, key=self._stage)
        )
        fix = table.fix
        if fix:
            fixed = [*filter(_is_fixed, table.findings)]
            fix = evolve(fix, procedures=self._procedures(fix.procedures, fixed))
        return evolve(table, findings=findings, fix=fix)

    def _stage(self, finding: Finding) -> Stage:
        stages = (hazard.stage for hazard in self.hazards if hazard.rule == finding.diagnostic.rule)
        return next(stages, Stage.NO_HAZARD)

    def _procedures(
        self, procedures: Sequence[Procedure], resolved: Sequence[Finding]
    ) -> tuple[Procedure, ...]:
        """Adapt the procedures of one remedy, which resolves these findings."""
        stage = min(map(self._stage, resolved), default=Stage.NO_HAZARD)
        rules = {finding.diagnostic.rule for finding in resolved}
        adapted = []
        for procedure in procedures:
            own = stage
            # The parts of a combined fix that restart a node do not share the rank of its first part.
            if stage in (Stage.ONLINE, Stage.STORAGE):
                own = Stage.STORAGE if procedure.risk is Risk.STORAGE else Stage.OTHER_HAZARD
            earlier = [h.rule for h in self.hazards if h.stage < own and h.rule not in rules]
            adapted.append(self._procedure(procedure, earlier))
        return tuple(adapted)

    def _procedure(self, procedure: Procedure, earlier: Sequence[str]) -> Procedure:
        if not procedure.restarts:
            # A flag in a container's command changes only with the container.
            if procedure.effect == "restart" and (loss := self._loss_by_replacement()):
                warning = f"{loss} Also, {procedure.warning}" if procedure.warning else loss
                return evolve(procedure, warning=warning)
            return procedure
        if self.unsaved and procedure.risk is not Risk.STORAGE:
            caution = f"resolve {' and '.join(self.unsaved)} before you replace a container or pod"
            warning = f"{caution}; {procedure.warning}" if procedure.warning else f"{caution}."
            procedure = evolve(procedure, warning=warning)
        return procedure.postponed(earlier) if earlier else procedure
