"""The command that resumes a search from its checkpoint."""

from collections.abc import Collection, Sequence

from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.semantics.stop_reason import StopReason

#: The option of the limit that ended a search, by the kind of its StopReason.
LIMIT_OPTIONS = {
    "time": "--time-limit",
    "memory": "--max-memory",
    "states": "--max-states",
    "depth": "--depth",
}


def resumption(words: Sequence[str], policy: CheckpointPolicy, stopped: StopReason) -> str:
    """The original command with --resume, and without the limit that was reached."""
    import shlex

    rest = without_options(words, {"--checkpoint", "--resume", LIMIT_OPTIONS.get(stopped.kind)})
    if stopped.kind == "violated":
        rest.append("--continue")
    return shlex.join(["splitbrain", "check", *rest, "--resume", str(policy.directory)])


def without_options(words: Sequence[str], options: Collection[str | None]) -> list[str]:
    """A command's words without these options, each of which has a value."""
    rest = []
    value_follows = False
    for word in words:
        option, equals, _ = word.partition("=")
        if value_follows:
            value_follows = False
        elif option in options:
            value_follows = not equals
        else:
            rest.append(word)
    return rest
