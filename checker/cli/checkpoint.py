"""The command that resumes a search from its checkpoint."""

from collections.abc import Sequence

from splitbrain.search.checkpoint import CheckpointPolicy
from splitbrain.semantics.stop_reason import StopReason

#: The option of the limit that ended a search, by the kind of its StopReason.
_LIMITS = {
    "time": "--time-limit",
    "memory": "--max-memory",
    "states": "--max-states",
    "depth": "--depth",
}


def resumption(words: Sequence[str], policy: CheckpointPolicy, stopped: StopReason) -> str:
    """The original command with --resume, and without the limit that was reached."""
    import shlex

    replaced = {"--checkpoint", "--resume", _LIMITS.get(stopped.kind)}
    rest = []
    value_follows = False
    for word in words:
        option, equals, _ = word.partition("=")
        if value_follows:
            value_follows = False
        elif option in replaced:
            value_follows = not equals
        else:
            rest.append(word)
    if stopped.kind == "violated":
        rest.append("--continue")
    return shlex.join(["splitbrain", "check", *rest, "--resume", str(policy.directory)])
