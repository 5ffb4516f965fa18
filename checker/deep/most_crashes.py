"""Searches the number of crashes that a model claims with `max_crashes`.

The other searches have two or three crashes at most, and may settle for a smaller cluster.
"""

from splitbrain.deep.ledger import Ledger, Names
from splitbrain.deep.rows import DeepRow
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.variations import OWN_FAULTS, Variation, scope_with
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.spec.majority import claimed_crashes
from splitbrain.traces.scope import amount

#: The work of a search in a larger cluster, and of the walks after a search that was cut off.
EXTRA_WORK = 40_000


class MostCrashes:
    """Adds a row for that many crashes, and one for as many restarts if those are claimed."""

    def __init__(self, space: Space, ledger: Ledger) -> None:
        self._space = space
        self._ledger = ledger
        self._rows: dict[Variation, DeepRow] = {}
        most = claimed_crashes(space.protocol)
        if not most or "crashes" in space.rules:
            return
        for variation, usual_row in ledger.rows.items():
            if variation.name in ("crashes", "restarts") and ledger.row_split(variation).claimed:
                ledger.insert_row(self._new_row(variation, most), usual_row)

    def _new_row(self, variation: Variation, most: int) -> DeepRow:
        title = f"claimed {amount(most, 'crashes')}"
        if variation.name == "restarts":
            title += f" and {amount(most, 'restarts')}"
        row = DeepRow(f"max_{variation.name}", title, variation.name)
        scope = self._scope(variation)
        if self._ledger.split(scope).claimed:
            self._rows[variation] = row
        else:
            row.refuse(self._space.refusal(scope) or "a limit of the model covers every property")
        return row

    def search_own_size(self, work: int) -> None:
        """Give each row a result. A check passes only with one, so this ignores the remaining work."""
        for variation, row in self._rows.items():
            if not row.is_exhausted:
                self._search(row, self._scope(variation), work)

    def search_larger_sizes(self) -> None:
        """Two rounds of FloodSet survive two crashes among three nodes, but not among four."""
        ledger = self._ledger
        sizes = [each for each in ledger.rows if (each.nodes or 0) > self._space.protocol.nodes]
        for size in sizes:
            for variation in self._rows:
                if ledger.row_split(size).claimed and not ledger.has_failure():
                    self._search(ledger.combinations, self._scope(variation, size), EXTRA_WORK)

    def _scope(self, fault: Variation, *sizes: Variation) -> TrialScope:
        space = self._space
        protocol = space.build(dict(scope_with(space, sizes).parameters))
        most = claimed_crashes(protocol) or 0
        return scope_with(space, [*sizes, *most * [fault], OWN_FAULTS])

    def _search(self, row: DeepRow, scope: TrialScope, work: int) -> None:
        ledger = self._ledger
        ledger.activity = "the claimed crashes"
        names = self._open_names(row, scope)
        if not names:
            return
        trial = Trial(scope, names, work)
        result = self._run(row, trial._replace(seeks_suspect=ledger.needs_suspects(trial)))
        if result and not result.is_complete:
            seed = hunt_seed(0, restarts_first=True)
            self._run(row, Trial(scope, names, EXTRA_WORK, "hunt", seed))

    def _open_names(self, row: DeepRow, scope: TrialScope) -> Names:
        """The properties to search. If a known failure recurs in the scope, the row shows it."""
        ledger = self._ledger
        names = ledger.split(scope).claimed
        failures = [each for each in ledger.findings if each.is_failure and each.name in names]
        known = [each for each in failures if each.recurs_in(self._space, scope)]
        if not ledger.base_row.has_violation:
            row.findings += known
        return () if known else names

    def _run(self, row: DeepRow, trial: Trial) -> TrialResult | None:
        """Record a trial. Returns its result, unless it has failed or was not run."""
        ledger = self._ledger
        result = ledger.run(trial)
        if result is None:
            return None
        finding = ledger.add_failure(row, trial, result)
        if finding and finding not in row.findings and row is not ledger.combinations:
            row.findings.append(finding)
        if result.violated or result.error:
            return None
        if trial.takes_walks or row is ledger.combinations:
            row.add_sample(trial, result)
        else:
            checked = {*trial.properties}
            row.add(trial, result, checked & {*ledger.split(trial.scope).required}, checked)
            row.add_full_size(trial, result, checked)
        return result
