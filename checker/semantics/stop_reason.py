"""Why a search ended before everything was explored."""

from typing import Literal

import attrs

#: time, memory, states, depth: a limit that the user gave. walks: all random walks are taken, which is
#: never a complete search. violated: a property is, while others are open. decided: none is open.
#: failed: the model itself fails (`splitbrain.search.failure`). interrupted: by a signal. bounds:
#: those of the model on its states, which end no search, but leave open what follows. disk: a write
#: failed. cluster: a host was lost. sharded: ends no search, but rules out analyses of the whole graph.
#: held: ends no search either; a limit or bound cuts a run short that liveness depends on.
Kind = Literal[
    "time",
    "memory",
    "states",
    "depth",
    "walks",
    "violated",
    "decided",
    "failed",
    "interrupted",
    "bounds",
    "disk",
    "cluster",
    "sharded",
    "held",
]


@attrs.frozen
class StopReason:
    """Why a search ended early. Compare `kind`, never the text.

    amount: the limit as the user gave it: seconds, bytes, distinct states, steps from an initial state,
        or random walks; None where there is no limit, and where the system refuses memory before the
        limit is reached. steps: of random walks, how long each may be.
    during: details, such as the function of the model that does not return, or the failed write.
    """

    kind: Kind
    amount: float | None = None
    steps: int | None = None
    during: str = ""

    def __str__(self) -> str:
        return f"{self._text()}: {self.during}" if self.during else self._text()

    def _text(self) -> str:
        match self.kind:
            case "time":
                return f"time limit {self.amount:.10g} s"
            case "memory":
                if self.amount is None:
                    return "out of memory: allocation failed (check ulimit -v and other processes)"
                return f"memory limit {format_bytes(self.amount)}"
            case "states" | "depth":
                return f"{self.kind.removesuffix('s')} limit {self.amount}"
            case "walks" if self.steps is None:
                return f"walk limit {self.amount}"
            case "walks":
                return (
                    f"random walks are not exhaustive ({self.amount} walks of {self.steps} steps)"
                )
            case "violated":
                return "the search ended at the first violation"
            case "decided":
                return "all properties are decided"
            case "failed":
                return "the model fails"
            case "interrupted":
                return "interrupted"
            case "bounds":
                return "states beyond the model's bounds were not explored"
            case "held":
                return "no fair cycle was found, but a limit or bound cuts a run short"
            case "disk":
                return "cannot write to disk"
            case "cluster":
                return "cluster failure"
            case "sharded":
                return "this needs all states in memory, but the search moved to disk or a cluster"


def format_bytes(size: float) -> str:
    """A size as `--max-memory` takes it, to four digits: 314572800 is 300 MB."""
    for unit in ("bytes", "KB", "MB", "GB"):
        if size < 1024:
            return f"{size:.4g} {unit}"
        size /= 1024
    return f"{size:.4g} TB"
