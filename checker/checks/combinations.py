"""How the options of a check combine with each other, with the model and with its properties.

`splitbrain.checks.planner` applies these rules, and a reference page is generated from them.
"""

from enum import StrEnum
from typing import NamedTuple

from splitbrain.errors import SplitbrainError, UnsoundError, UsageError
from splitbrain.search.request import (
    DEAD_MESSAGES,
    DEFERRED_REPLIES,
    EPOCH_SHIFT,
    REDUCTIONS,
    SYMMETRY,
)

BFS = "--search bfs"
DFS = "--search dfs"
WALKS = RANDOM, HUNT = "--search random", "--search hunt"
STORED = CHECKPOINT, SPILL, CLUSTER = "--checkpoint", "--spill", "--cluster"
#: A subject without the capability `has_plain_states`.
OPAQUE_STATES = "an implementation"
EPOCH = "a model with Epoch"
LIVENESS = "liveness"
RECOVERABILITY = "recoverability"
REACHABILITY = "reachability"
QUIESCENCE = "an @at_rest property"
RECOVERY_PHASE = "--property recovers"
REFINEMENT = "refinement"
ACTIONS = "a property that reads actions"
#: Present if the other rules divide the properties among searches.
SEVERAL = "properties that need several searches"


class RuleEffect(StrEnum):
    """The effect of a rule on its subject."""

    REFUSED = "refused"
    DROPPED = "not applied"
    APART = "own search"
    UNDETERMINED = "undetermined"
    #: The engine finds out during the search.
    AT_RISK = "may be undetermined"


class Rule(NamedTuple):
    """If a check has one of the conditions, the effect applies to each subject."""

    subjects: tuple[str, ...]
    conditions: tuple[str, ...]
    effect: RuleEffect
    reason: str
    #: Of a refusal.
    error: type[SplitbrainError] = UnsoundError


REFUSED, DROPPED, APART, UNDETERMINED, AT_RISK = RuleEffect
_IN_PASSES = DEAD_MESSAGES, DEFERRED_REPLIES
_UNCOMPILED = "--engine reference", DFS, RANDOM

#: The first rule that applies gives the reason.
RULES = (
    Rule(("--seed", "--walks"), (BFS, DFS), REFUSED,
         "only --search random and --search hunt use it", UsageError),
    Rule(("--max-states", "--symmetry", "--engine table", *STORED), (HUNT,), REFUSED,
         "a hunt stores no states", UsageError),
    Rule(("--workers",), _UNCOMPILED, REFUSED,
         "only a hunt and the table engine's breadth-first search have workers", UsageError),
    Rule(("--symmetry", "--reduce", "--auto-reduce", *STORED, "--quiescent-faults"), ("--from",),
         REFUSED, "it assumes the model's initial states"),
    Rule(("--auto-reduce",), ("--reduce", "--no-reduce"), REFUSED,
         "each chooses when reductions apply", UsageError),
    Rule(("--auto-reduce",), (DFS, *WALKS), REFUSED,
         "only a breadth-first search begins again with reductions", UsageError),
    Rule(STORED, (OPAQUE_STATES,), REFUSED,
         "its states refer to inputs that only this process has recorded"),
    Rule((SPILL,), (CLUSTER,), REFUSED, "the states can move to only one place", UsageError),
    Rule(STORED, _UNCOMPILED, REFUSED,
         "only the table engine's breadth-first search can be stored", UsageError),
    Rule(("--reduce",), (OPAQUE_STATES,), REFUSED,
         "its code would get messages in states in which they never arrive"),
    Rule(("--symmetry",), (OPAQUE_STATES,), REFUSED, "the state of real code cannot be renamed"),
    Rule((RECOVERY_PHASE,), (BFS, DFS, RANDOM), REFUSED, "only --search hunt has a recovery phase"),
    Rule(STORED, (EPOCH, SEVERAL), REFUSED, "only a single search without epoch shifts can be stored"),
    Rule((*REDUCTIONS, EPOCH_SHIFT), WALKS, DROPPED, "random walks do not merge states"),
    Rule((SYMMETRY,), (LIVENESS,), DROPPED, "renaming would permute the fairness conditions"),
    Rule(_IN_PASSES, ("--depth",), DROPPED, "--depth counts the steps of the unreduced model"),
    Rule((DEFERRED_REPLIES,), (DFS, "--engine table", *STORED), DROPPED,
         "it needs its own breadth-first search in Python"),
    Rule((DEFERRED_REPLIES,), (REFINEMENT,), DROPPED, "a refinement observes the order of all steps"),
    Rule((RECOVERABILITY,), (DFS, *WALKS, "--depth"), UNDETERMINED,
         "only a breadth-first search without a maximum depth can decide recoverability"),
    Rule((LIVENESS,), WALKS, UNDETERMINED, "random walks cannot decide liveness"),
    Rule((REACHABILITY,), (HUNT,), UNDETERMINED, "a hunt looks only for violations"),
    Rule((LIVENESS,), ("--symmetry", DFS, ACTIONS), APART,
         "it needs a breadth-first search that labels each step with its node"),
    Rule((LIVENESS,), ("--depth",), AT_RISK, "it holds only if the depth cuts no run short"),
    Rule((LIVENESS, RECOVERABILITY, QUIESCENCE), (SPILL, CLUSTER), AT_RISK,
         "it needs all states in memory"),
    Rule((RECOVERABILITY,), (EPOCH,), AT_RISK,
         "a run that never recovers cannot be shown if its epochs rise forever"),
)  # fmt: skip
