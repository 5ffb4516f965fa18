"""The changes that the tables of a cluster advise, with what each resolves and what it endangers."""

from collections.abc import Collection, Sequence

from attrs import define, field

from splitbrain.configuration.health import MEMBER_DOWN
from splitbrain.configuration.procedures import Procedure, Risk
from splitbrain.configuration.rules.assumptions import UNCHECKED
from splitbrain.failures.fixes import VerifiedFix
from splitbrain.failures.hazards import (
    Danger,
    Hazard,
    Statement,
    declared_procedures,
    hazard_behind,
    hazard_of,
    is_fixed,
)
from splitbrain.failures.table import FailureTable, Finding

#: They have no procedure, but restoring a member or supplying a value stops no server.
_STOP_NOTHING = (MEMBER_DOWN, UNCHECKED)


@define(eq=False)
class AdvisedChange:
    """The remedy of one rule in all tables, or a part of a verified fix that no finding names."""

    name: str
    #: Those that it resolves.
    hazards: set[Hazard] = field(factory=set)
    #: The harms that it does while their hazards are unresolved.
    risks: set[Danger] = field(factory=set)
    procedures: list[Procedure] = field(factory=list)
    #: Of the tables that advise it.
    models: set[str] = field(factory=set)
    #: A fix or a procedure says how it is made.
    has_remedy: bool = False

    @property
    def resolves(self) -> set[Danger]:
        """The dangers of its hazards."""
        return {hazard.danger for hazard in self.hazards}

    @property
    def changes_members(self) -> bool:
        """Whether it adds, moves or removes members."""
        return any(procedure.risk is Risk.MEMBERS for procedure in self.procedures)

    @property
    def moves_data(self) -> bool:
        """Whether it gives the servers other storage."""
        return any(procedure.moves_data for procedure in self.procedures)

    @property
    def acts_at_start(self) -> bool:
        """Whether it protects the first server that restarts with it."""
        return self.moves_data or any(procedure.acts_at_start for procedure in self.procedures)

    @property
    def stops_servers(self) -> bool:
        """Whether one of its procedures restarts or replaces them."""
        is_replacement = bool(self.procedures) and Danger.LOST_DISK in self.risks
        return is_replacement or any(procedure.restarts for procedure in self.procedures)

    def add(self, procedure: Procedure, *, is_edited_in_place: bool = False) -> None:
        """Include a procedure, with its risks."""
        self.procedures.append(procedure)
        self.has_remedy = True
        # A change of the members also causes elections, and reduces the failures that are tolerated.
        if procedure.restarts or procedure.risk is Risk.MEMBERS:
            self.risks |= {*Danger} - {Danger.LOST_DISK}
        if procedure.replaces and (procedure.restarts or not is_edited_in_place):
            self.risks.add(Danger.LOST_DISK)


@define
class Advice:
    """All changes for one cluster.

    required: the columns of `--require`. accepted: the rules whose warnings the user has accepted.
    """

    required: Collection[str]
    accepted: Collection[str]
    #: By name, in the order of the findings.
    changes: dict[str, AdvisedChange] = field(factory=dict)
    #: For each table, the changes that each procedure of its verified fix belongs to.
    fixes: list[list[list[AdvisedChange]]] = field(factory=list)
    #: The outages that have no remedy of their own.
    lasting: set[Hazard] = field(factory=set)

    @classmethod
    def of(
        cls, tables: Sequence[FailureTable], required: Collection[str], accepted: Collection[str]
    ) -> Advice:
        """Collect the advice of a cluster's tables."""
        advice = cls(required, accepted)
        for table in tables:
            advice._add(table)
        advice._assign_outages()
        return advice

    @property
    def statements(self) -> set[Statement]:
        """What the caution says of all hazards."""
        hazards = self.lasting.union(*(change.hazards for change in self.changes.values()))
        return {hazard.statement for hazard in hazards}

    def printed(self, finding: Finding, table: FailureTable) -> tuple[Procedure, ...]:
        """Return the procedures that belong below a finding, and not below the verified fix."""
        if is_fixed(finding, table) and table.fix and table.fix.procedures:
            return finding.procedures
        hazard = hazard_of(finding, table, self.required)
        # An outage that gives no advice only describes the effect of another finding.
        if hazard is None or hazard.danger is Danger.OUTAGE:
            return finding.procedures
        return declared_procedures(finding, table)

    def _add(self, table: FailureTable) -> None:
        findings = [finding for finding in table.findings if self.is_open(finding)]
        for finding in findings:
            self._add_finding(finding, table)
        parts = []
        if fix := table.fix:
            parts = [self._add_part(part, fix, findings, table) for part in fix.procedures]
        self.fixes.append(parts)

    def is_open(self, finding: Finding) -> bool:
        """Whether the report asks for its remedy. An accepted error keeps its advice."""
        if finding.diagnostic.severity == "warning":
            return finding.diagnostic.rule not in self.accepted
        return finding.diagnostic.severity == "error"

    def _change(self, name: str, table: FailureTable) -> AdvisedChange:
        change = self.changes.setdefault(name, AdvisedChange(name))
        change.models.add(table.check.spec.model)
        return change

    def _add_finding(self, finding: Finding, table: FailureTable) -> None:
        rule = finding.diagnostic.rule
        hazard = hazard_of(finding, table, self.required)
        if not (hazard or finding.procedures or is_fixed(finding, table) or rule == MEMBER_DOWN):
            return
        change = self._change(rule, table)
        if hazard:
            change.hazards.add(hazard)
        if finding.diagnostic.fix or is_fixed(finding, table):
            change.has_remedy = True
        if is_fixed(finding, table) and table.fix and table.fix.procedures:
            return
        procedures = self.printed(finding, table)
        for procedure in procedures:
            change.add(procedure, is_edited_in_place=_is_edited_in_place(finding, table))
        if not procedures and rule not in _STOP_NOTHING:
            # Nothing says how it is resolved.
            change.risks.update(Danger)

    def _assign_outages(self) -> None:
        """An outage without a remedy is no step. More members end it, if any are advised."""
        growth = [change for change in self.changes.values() if change.changes_members]
        for change in [*self.changes.values()]:
            if change.resolves == {Danger.OUTAGE} and not change.has_remedy:
                del self.changes[change.name]
                self.lasting |= change.hazards
                for other in growth:
                    other.hazards |= change.hazards

    def _add_part(
        self, part: Procedure, fix: VerifiedFix, findings: Sequence[Finding], table: FailureTable
    ) -> list[AdvisedChange]:
        """Include one procedure of a verified fix, and return the changes that it belongs to."""
        resolved = _resolved_by(part, fix.procedures, findings, table)
        names = [finding.diagnostic.rule for finding in resolved] or [_edit_name(part, fix)]
        in_place = bool(resolved) and all(_is_edited_in_place(f, table) for f in resolved)
        changes = [self._change(name, table) for name in dict.fromkeys(names)]
        hazard = hazard_behind(part, table)
        for change in changes:
            change.add(part, is_edited_in_place=in_place)
            if hazard and hazard.danger not in change.resolves:
                change.hazards.add(hazard)
        return changes


def _resolved_by(
    part: Procedure, parts: Sequence[Procedure], findings: Sequence[Finding], table: FailureTable
) -> list[Finding]:
    errors = [finding for finding in findings if is_fixed(finding, table)]
    resolved = [finding for finding in errors if part.has_rule(finding.diagnostic.rule)]
    if not resolved:
        resolved = [f for f in findings if part.has_rule(f.diagnostic.rule)]
    # An error for which no part is declared is what a part without an error is there for, as when
    # Redis restarts empty although it has an append-only file. Otherwise it lasts to the end.
    spare = [p for p in parts if not any(p.has_rule(f.diagnostic.rule) for f in errors)]
    if part is (spare or parts)[-1]:
        resolved += [f for f in errors if not any(p.has_rule(f.diagnostic.rule) for p in parts)]
    return resolved


def _edit_name(part: Procedure, fix: VerifiedFix) -> str:
    edits = (edit for edit in fix.edits if edit.changes.keys() & part.parameters)
    return " and ".join(f'"{edit.text}"' for edit in edits)


def _is_edited_in_place(finding: Finding, table: FailureTable) -> bool:
    """Whether its setting is outside the definition of every container, as in a mounted file."""
    place = finding.diagnostic.location
    # An operator or a chart gives the volume of its pods, but no process.
    servers = table.check.target.cluster.servers
    containers = [node for node in servers if node.contained or node.volume]
    if any(node.place.file == place.file for node in containers):
        return False
    settings = (setting for node in containers for setting in node.document.settings.values())
    return not any(setting.form for setting in settings if setting.place == place)
