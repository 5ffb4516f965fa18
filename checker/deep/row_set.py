"""The rows of a deep check's table: which rows exist, and in which rows a finding appears."""

from functools import cache

from splitbrain.checks.wording.link_caveats import blind_to_loss
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import BASE, COMBINATIONS, DeepRow
from splitbrain.deep.scope_claims import ScopeClaims
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialResult, Undecided
from splitbrain.deep.variations import (
    OPTIONAL,
    Variation,
    needed_variation,
    scope_with,
    variations_of,
)

NEVER_LOST = "a set network can always deliver the message later"


class RowSet:
    """Keeps the rows in their order. Each `DeepRow` computes its own grade."""

    def __init__(self, space: Space, claims: ScopeClaims) -> None:
        self._space = space
        self._claims = claims
        self.base = DeepRow(BASE, "base scope")
        #: The row of each variation, except for the faults that no scope can have.
        self.by_variation: dict[Variation, DeepRow] = {}
        #: The row of all scopes that have several variations.
        self.combinations = DeepRow(COMBINATIONS, "combinations")
        #: The base row, and then every row that the table lists before the combinations.
        self.listed = [self.base]
        self._scopes_with_bounds = cache(self._build_scopes_with_bounds)

    def add_variations(self) -> None:
        """Add a row for each variation. The base row must already have its result."""
        claims = self._claims
        variations = variations_of(self._space)
        if len(claims.names) > len(claims.split(TrialScope()).required):
            variations.insert(0, OPTIONAL)
        for variation in variations:
            budget = variation.fault.budget if variation.fault and variation.rules else ""
            row = DeepRow(variation.name, variation.title, budget)
            self.listed.append(row)
            if variation.obstacle:
                row.refuse(variation.obstacle)
                continue
            self.by_variation[variation] = row
            if not any(claims.row_split(variation)):
                row.refuse(self._space.refusal(claims.row_scope(variation)))
            elif variation.is_implied:
                self._add_base_result(row)

    def larger_clusters(self) -> list[Variation]:
        """The variations that have more nodes than the base scope, in the order of their rows."""
        own_nodes = self._space.protocol.nodes
        return [each for each in self.by_variation if (each.nodes or 0) > own_nodes]

    def _add_base_result(self, row: DeepRow) -> None:
        """Record what the plain check has shown about a fault that every scope has."""
        plan = self._space.plan(TrialScope())
        blind = blind_to_loss(plan, self._claims.properties) if row.name == "drops" else []
        row.undecidable = tuple(Undecided(name, "undetermined", NEVER_LOST) for name in blind)
        if self.base.held is None:
            return
        required = self._claims.split(TrialScope()).required
        trial = Trial(TrialScope(), required, work=0)
        row.add(trial, TrialResult(is_complete=True), {*required}, checked={*required, *blind})

    def insert(self, row: DeepRow, after: DeepRow | None = None) -> None:
        """Add a row that belongs to no variation. By default, it follows all listed rows."""
        index = self.listed.index(after) + 1 if after else len(self.listed)
        self.listed.insert(index, row)

    def is_ever_claimed(self, variation: Variation) -> bool:
        """Whether the model claims a variation in its own row, or with another size or bound.

        For example, the known limit "restarts, nodes<4" covers the row of restarts in a model of three
        nodes, but the model still claims restarts with four nodes.
        """
        if self._claims.row_split(variation).claimed:
            return True
        scopes = self._scopes_with_bounds(variation)
        return any(self._claims.split(scope).claimed for scope in scopes)

    def _build_scopes_with_bounds(self, variation: Variation) -> list[TrialScope]:
        bounds = [each for each in self.by_variation if each.parameters and each is not variation]
        return [scope_with(self._space, [bound, variation]) for bound in bounds]

    def place(self, finding: DeepFinding) -> None:
        """Add a new finding to the row that it needs, and to each row whose scope has its run."""
        self._needed_row(finding).findings.append(finding)
        for variation in self.by_variation:
            has_scope = variation.has_changes and any(self._claims.row_split(variation))
            if has_scope and finding.recurs_in(self._space, self._claims.row_scope(variation)):
                self.repeat_in_row(variation, finding)

    def _needed_row(self, finding: DeepFinding) -> DeepRow:
        variation = needed_variation(self._space, finding.scope, [*self.by_variation])
        row = self.by_variation[variation] if variation else self.combinations
        if not finding.recurs_in(self._space, TrialScope()):
            return row
        if finding.name not in self._claims.split(TrialScope()).required:
            return self.by_variation.get(OPTIONAL, row)
        if self.base.held is None:
            # The plain check has ended at another violation, or at a resource limit.
            return self.base
        return row

    def repeat_in_row(self, variation: Variation, finding: DeepFinding) -> None:
        """Repeat a finding in the row of a variation whose scope has the finding too."""
        row = self.by_variation[variation]
        if self.base.has_violation or finding in row.findings:
            return
        if not finding.limit or finding.name in self._claims.row_split(variation).unclaimed:
            row.findings.append(finding)

    def final(self) -> list[DeepRow]:
        """The rows of the table. If the base scope fails, only rows with a finding or an error."""
        for variation, row in self.by_variation.items():
            split = self._claims.row_split(variation)
            row.is_claimed = bool(split.claimed) or not split.unclaimed
        rows = [*self.listed, self.combinations]
        if self.base.has_violation:
            return [row for row in rows if row.findings or row.error]
        return rows
