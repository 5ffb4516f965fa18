"""Lists the properties that the model claims in each scope, and caches the lists."""

from functools import cache
from typing import NamedTuple

from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial
from splitbrain.deep.variations import OPTIONAL, OWN_FAULTS, Variation, scope_with

Names = tuple[str, ...]


class Split(NamedTuple):
    """The names of the properties that can be violated in a scope.

    All three fields are empty if the model refuses the scope, so `any(split)` tests whether the scope
    can be searched.
    """

    #: The properties whose violation in this scope fails the check.
    claimed: Names = ()
    #: The properties whose violation in this scope is a known limit.
    unclaimed: Names = ()
    #: The properties that a plain check has too, whether or not the model claims them here.
    required: Names = ()


class ScopeClaims:
    """Applies the model's `FaultClaim` to scopes, rows and trials."""

    def __init__(self, space: Space) -> None:
        self._space = space
        self.claim = FaultClaim(space)
        self.split = cache(self._split)
        self.row_scope = cache(self._row_scope)
        #: The properties that can be violated in the base scope, including the optional properties.
        self.properties = self.claim.properties(space.plan(TrialScope()))
        self.names = tuple(prop.name for prop in self.properties)

    def _split(self, scope: TrialScope) -> Split:
        if self._space.refusal(scope):
            return Split()
        plan = self._space.plan(scope)
        names = [prop.name for prop in self.claim.properties(plan)]
        claimed = tuple(name for name in names if not self.claim.limit(plan, name))
        unclaimed = tuple(name for name in names if name not in claimed)
        required = tuple(prop.name for prop in plan.properties if prop.kind != "reachable")
        return Split(claimed, unclaimed, required)

    def _row_scope(self, variation: Variation) -> TrialScope:
        """The scope with this variation alone, unless the model needs its own faults too."""
        if variation is OPTIONAL or variation.is_implied:
            return TrialScope()
        alone = scope_with(self._space, [variation])
        if any(self.split(alone)):
            return alone
        return scope_with(self._space, [variation, OWN_FAULTS])

    def row_split(self, variation: Variation) -> Split:
        """The properties of a variation's row."""
        return self.split(self.row_scope(variation))

    def is_claimed(self, trial: Trial, name: str) -> bool:
        """Whether a violation of the named property in this trial lies within the claim."""
        return trial.applies_claim or not self.claim.limit(self._space.plan(trial.scope), name)

    def claim_unflushed_writes(self) -> None:
        """Widen the claim, because a search has seen the model flush its writes."""
        self.claim.has_synced = True
        self.split.cache_clear()
