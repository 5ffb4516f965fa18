"""Searches the number of crashes that a model claims.

The other stages have two or three crashes at most, and may settle for a smaller cluster. A model
without `max_crashes` claims any number, so it gets the searches of `"all-but-one"`.

Suppose that a model claims four crashes, and that search is cut off. The searches with two and three
crashes follow, because they reach deeper with the same work. They end as soon as a search is cut off
again.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.requiredness import never_required
from splitbrain.deep.rows import DeepRow
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.variations import OWN_FAULTS, Variation, scope_with
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.spec.claims.majority import claimed_crashes
from splitbrain.traces.wording.scope import amount

#: The work of a search in a larger cluster, and of the walks after a search that was cut off.
EXTRA_WORK = 40_000
#: The numbers of crashes in the weaker claims, with the lowest first. The rows of the faults already
#: have one crash.
FEWER_CRASHES = (2, 3)


class _Series(NamedTuple):
    """The searches of one fault at one size."""

    #: The scope with the claimed crashes, or None if a row has already searched that scope.
    claimed: TrialScope | None
    weaker: Sequence[TrialScope]
    work: int


class MostCrashes:
    """Adds a row for `max_crashes`, and a row for as many restarts if the model claims restarts."""

    def __init__(self, space: Space, coordinator: Coordinator) -> None:
        self._space = space
        self._coordinator = coordinator
        self._rows: dict[Variation, DeepRow] = {}
        self._faults: list[Variation] = []
        if "crashes" in space.rules:
            return
        most = claimed_crashes(space.protocol)
        for variation, usual_row in coordinator.rows.by_variation.items():
            if (
                variation.name in ("crashes", "restarts")
                and coordinator.claims.row_split(variation).claimed
            ):
                self._faults.append(variation)
                if most:
                    coordinator.rows.insert(self._new_row(variation, most), usual_row)

    def _new_row(self, variation: Variation, most: int) -> DeepRow:
        title = f"claimed {amount(most, 'crashes')}"
        if variation.name == "restarts":
            title += f" and {amount(most, 'restarts')}"
        row = DeepRow(f"max_{variation.name}", title, variation.name)
        scope = self._scope(variation, most)
        if self._coordinator.claims.split(scope).claimed:
            self._rows[variation] = row
        else:
            row.refuse(self._space.refusal(scope) or "a limit of the model covers every property")
        return row

    def search_own_size(self, work: int) -> None:
        """Search the rows of the claimed crashes.

        A check passes only if each of these rows has a result, so this method ignores the remaining
        work.
        """
        for variation, row in self._rows.items():
            if not row.is_exhausted:
                self._search_claimed(row, self._scopes(variation)[0], work)

    def search_without_rows(self, work: int, scale: int) -> None:
        """Search the other numbers of crashes, and the larger clusters.

        A larger cluster matters because, for example, two rounds of FloodSet survive two crashes among
        three nodes, but not among four.

        Args:
            work: The work of a search at the model's own size.
            scale: A factor for the work of all searches.
        """
        coordinator = self._coordinator
        series = [*self._at_own_size(scale * work), *self._in_larger_clusters(scale * EXTRA_WORK)]
        for at, (claimed, weaker, amount_of_work) in enumerate(series):
            if coordinator.findings.has_failure() or coordinator.runner.must_stop():
                return
            later = (self._trial(s.claimed, s.work) for s in series[at + 1 :] if s.claimed)
            row = coordinator.rows.combinations
            if claimed and not self._search_claimed(
                row, claimed, amount_of_work, filter(None, later)
            ):
                continue
            self._search_weaker(weaker, amount_of_work)

    def _at_own_size(self, work: int) -> Iterator[_Series]:
        for fault in self._faults:
            claimed, *weaker = self._scopes(fault)
            row = self._rows.get(fault)
            if row is None:
                yield _Series(claimed, weaker, work)
            elif not row.is_exhausted:
                yield _Series(None, weaker, work)

    def _in_larger_clusters(self, work: int) -> Iterator[_Series]:
        coordinator = self._coordinator
        for size in coordinator.rows.larger_clusters():
            if not coordinator.claims.row_split(size).claimed:
                continue
            row = coordinator.rows.by_variation[size]
            for fault in self._faults:
                claimed, *weaker = self._scopes(fault, size)
                # If the cluster is too large even without a crash, fewer crashes would hardly reach
                # deeper.
                yield _Series(claimed, weaker if row.is_exhausted else [], work)

    def _scopes(self, fault: Variation, *sizes: Variation) -> list[TrialScope]:
        """The scope with the claimed crashes, followed by the scopes of the weaker claims."""
        space = self._space
        protocol = space.build(dict(scope_with(space, sizes).parameters))
        most = claimed_crashes(protocol)
        if most is None:
            # A process that restarts can crash again.
            least = max(FEWER_CRASHES) if fault.name == "restarts" else min(FEWER_CRASHES)
            most = max(len(protocol.processes()) - 1, least)
        counts = [most, *(count for count in FEWER_CRASHES if count < most)]
        return [self._scope(fault, count, *sizes) for count in counts]

    def _scope(self, fault: Variation, count: int, *sizes: Variation) -> TrialScope:
        return scope_with(self._space, [*sizes, *count * [fault], OWN_FAULTS])

    def _trial(self, scope: TrialScope, work: int) -> Trial | None:
        """The trial of the claimed properties in a scope, or None if the model claims nothing there."""
        names = self._coordinator.claims.split(scope).claimed
        if not names:
            return None
        trial = Trial(scope, names, work)
        return trial._replace(seeks_suspect=self._coordinator.findings.needs_suspects(trial))

    def _search_claimed(
        self, row: DeepRow, scope: TrialScope, work: int, upcoming: Iterable[Trial] = ()
    ) -> bool:
        """Search a scope breadth first, and hunt in the scope if that search is cut off.

        Returns whether the scope is still open, so that the weaker claims are worth a search.
        """
        self._coordinator.progress.activity = "the claimed crashes"
        trial = self._trial(scope, work)
        if trial is None:
            return True
        if self._shows_known_failure(row, trial):
            return False
        result = self._run(row, trial, upcoming)
        if result is None or result.is_complete:
            return False
        seed = hunt_seed(0, restarts_first=True)
        self._run(row, Trial(scope, trial.properties, EXTRA_WORK, "hunt", seed))
        return True

    def _search_weaker(self, scopes: Iterable[TrialScope], work: int) -> None:
        row = self._coordinator.rows.combinations
        for trial in filter(None, (self._trial(scope, work) for scope in scopes)):
            result = None if self._shows_known_failure(row, trial) else self._run(row, trial)
            if result is None or not result.is_complete:
                return

    def _shows_known_failure(self, row: DeepRow, trial: Trial) -> bool:
        """Whether a known failure recurs in the scope of a trial. The row then shows that failure."""
        coordinator = self._coordinator
        names = trial.properties
        failures = [each for each in coordinator.findings if each.is_failure and each.name in names]
        known = [each for each in failures if each.recurs_in(self._space, trial.scope)]
        if not (coordinator.rows.base.has_violation or row is coordinator.rows.combinations):
            row.findings += known
        return bool(known)

    def _run(
        self, row: DeepRow, trial: Trial, upcoming: Iterable[Trial] = ()
    ) -> TrialResult | None:
        """Run and record a trial. Returns its result, or None if it has failed or did not run."""
        coordinator = self._coordinator
        result = coordinator.run(trial, upcoming)
        if result is None:
            return None
        finding = coordinator.findings.add_failure(row, trial, result)
        if finding and finding not in row.findings and row is not coordinator.rows.combinations:
            row.findings.append(finding)
        if result.has_failed:
            return None
        if trial.takes_walks or row is coordinator.rows.combinations:
            row.add_sample(trial, result)
        else:
            checked = {*trial.properties}
            required = checked & {*coordinator.claims.split(trial.scope).required}
            exempt = never_required(self._space, trial, result, row.budget)
            row.add(trial, result, required, checked, exempt=exempt)
            row.add_full_size(trial, result, checked)
        return result
