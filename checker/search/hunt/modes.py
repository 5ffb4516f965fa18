"""The modes of a hunt, and all that differs between them."""

from math import inf

import attrs

#: With this `round_period`, episodes get about two thirds of the work. It is a prime, so that the
#: workers take turns.
ROUND_PERIOD = 13
#: With this one they get just over half, so that the walks which test progress begin sooner.
ROUND_PERIOD_WITH_PROGRESS = 17


@attrs.frozen(kw_only=True)
class Mode:
    """How walks are taken, and how their findings are treated."""

    #: Whether a local state stands for a running node, so that a repetition needs new nodes.
    has_live_nodes: bool
    #: Whether a walk draws from all strategies, or only from the two simplest.
    uses_all_strategies: bool
    #: Whether other processes take walks too.
    has_workers: bool
    #: Whether some walks restart from rare states. Only those test properties of progress.
    restarts_walks: bool = False
    #: Where `search/episodes/` applies, one walk of this many is followed by a round; 0 for none.
    round_period: int = 0
    #: Whether a walk consists only of its round.
    takes_only_rounds: bool = False
    #: The work of a round; see `search/work.py`.
    round_work: int = 40_000
    #: Whether the first finding ends the hunt, and so the restarts and the round too.
    ends_at_finding: bool = False
    #: Whether walks vary the adapter's options, and how much of the scope they use (`scale.py`).
    varies_scope: bool = False
    #: Whether a driver with plans takes most walks (`sampling/`).
    takes_samples: bool = False
    #: Whether the adapter is examined for mistakes (`self_test.py`).
    tests_adapter: bool = False
    #: Whether each finding is repeated on fresh nodes at once, and one that does not repeat is only
    #: counted. Otherwise the check confirms findings at its end, and nondeterminism is an error.
    tolerates_unrepeated: bool = False
    #: Whether shortening also removes a step together with the steps that it caused.
    shortens_by_origin: bool = False
    #: The share of the time limit that shortening may take. Without one, the result does not depend on
    #: the machine.
    shortening_share: float | None = None
    #: How many other walks with the same finding are shortened, in the hope of a simpler run.
    max_alternatives: float = 0
    #: Whether such a walk may be much longer than the best run so far.
    shortens_long_alternatives: bool = False


#: The hunt beside a breadth-first search, or in real code whose states a property must compare.
HUNT_IN_MODEL = Mode(has_live_nodes=False, uses_all_strategies=True, has_workers=True)
#: `--search hunt` in a model.
GUIDED_HUNT = attrs.evolve(HUNT_IN_MODEL, restarts_walks=True, round_period=ROUND_PERIOD)
#: The search by episodes alone, beside a breadth-first search or in a deep check.
EPISODES_ONLY = attrs.evolve(HUNT_IN_MODEL, round_period=1, takes_only_rounds=True)
#: `--search hunt` in real code.
HUNT_IN_CODE = Mode(
    has_live_nodes=True,
    uses_all_strategies=True,
    has_workers=True,
    varies_scope=True,
    takes_samples=True,
    tests_adapter=True,
    tolerates_unrepeated=True,
    shortens_by_origin=True,
    shortening_share=0.2,
    # Each one costs as much as many walks.
    max_alternatives=5,
    shortens_long_alternatives=True,
)
#: `--search random` in real code.
RANDOM_IN_CODE = Mode(
    has_live_nodes=True, uses_all_strategies=False, has_workers=False, max_alternatives=inf
)
