"""Both engines' limits for the search for a recovery beyond the bounds of a scope."""

#: The maximum number of random walks from a state.
TRIES = 16
#: The maximum length of a walk.
STEPS = 80
#: The denominator of the shares DELIVERED and BOUNDED.
OF = 20
#: The share of steps that prefer a delivery: progress needs messages to arrive before a timeout.
DELIVERED = 17
#: The share of steps that prefer to stay within the bounds, so few processes exceed them at once.
BOUNDED = 18
#: In the first STUBBORN walks, walk k takes the k-th step of a kind if it can. This visits fewer
#: distinct states beyond the bounds, and needs fewer calls to the model.
STUBBORN = 8
