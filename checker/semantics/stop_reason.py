"""Why a search ended before everything was explored."""

from typing import Literal

import attrs

from splitbrain.traces.wording.scope import amount

#: time, memory, states, depth, walks: a limit was reached. violated: a property is violated while
#: others are undecided. decided: all are decided. failed: an error in the model. interrupted: a signal.
#: disk: a write failed. cluster: a host was lost. Three kinds only prevent a verdict. bounds: a state
#: constraint was exceeded. sharded: the whole graph is unavailable. held: a limit or bound truncates a
#: run that liveness depends on. No report has the next two kinds. large: another search takes
#: over. refuted: another pass does.
#: recurring: a property fails again and again in a run that never settles.
#: paused: a deep check tries other scopes first.
#: epochs: a run that never settles has no cycle, because its epochs keep growing.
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
    "large",
    "refuted",
    "recurring",
    "paused",
    "epochs",
]


@attrs.frozen
class StopReason:
    """Why a search ended early. Compare `kind`, never the text."""

    kind: Kind
    #: The limit that was reached, if any.
    amount: float | None = None
    #: The maximum length of a random walk.
    steps: int | None = None
    #: Details, such as the function that does not return, or the failed write.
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
                walks = f"{amount(self.amount, 'walks')} of {amount(self.steps, 'steps')}"
                return f"random walks are not exhaustive ({walks})"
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
            case "large":
                return "the search is large enough for reductions"
            case "refuted":
                return "the pass has removed a message that is not dead"
            case "epochs":
                return "a run never settles, and keeps raising its epochs"
            case "recurring":
                return (
                    "it fails again and again in a run that never settles; to get a verdict, declare"
                    " the property with @eventually_always"
                )
            case "paused":
                return "the search was far from its end, so other scopes came first"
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
