"""Both engines' limits for the search for a recovery beyond the bounds of a scope."""

#: The maximum number of random walks from a state.
MAX_WALKS = 16
#: The same for `@at_rest` and `NAME_stays_reachable`, whose failure prevents a pass. Among thousands of
#: states, the usual number fails on some only by bad luck.
MAX_RETRY_WALKS = 100
#: The maximum length of a walk.
MAX_WALK_STEPS = 80
#: The denominator of the shares DELIVERY_SHARE and WITHIN_BOUNDS_SHARE.
SHARE_DENOMINATOR = 20
#: The share of steps that prefer a delivery: progress needs messages to arrive before a timeout.
DELIVERY_SHARE = 17
#: The share of steps that prefer to stay within the bounds, so few processes exceed them at once.
WITHIN_BOUNDS_SHARE = 18
#: Among this many first walks, walk k takes the k-th step of a kind if it can. This visits fewer
#: distinct states beyond the bounds, and needs fewer calls to the model.
FIXED_CHOICE_WALKS = 8
#: An `@at_rest` property that stays true for this many steps of a walk is taken to be true for good.
STEADY_STEPS = 400
#: The maximum length of such a walk.
MAX_SETTLING_STEPS = 1000
#: The most states from which such walks only look for a property that fails again and again.
MAX_SAMPLED_FAILURES = 32
