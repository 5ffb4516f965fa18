"""Errors and their exit codes, which docs/reference/command-line.md lists.

A message gives the location and the fix. The command line prints a traceback only with `--debug`.
"""

from collections.abc import Iterable
from contextlib import AbstractContextManager, nullcontext
from typing import Any

#: The exit code after Ctrl-C.
INTERRUPTED = 130

#: Surrounds each of several independent checks. One that catches ModelError lets the others run.
Attempt = AbstractContextManager[None]
STOP_AT_FIRST: Attempt = nullcontext()


def is_engine(module: str) -> bool:
    """Whether a module belongs to splitbrain, excluding its models and properties."""
    others = ("splitbrain.models.", "splitbrain.properties.")
    return module.startswith("splitbrain.") and not module.startswith(others)


class SplitbrainError(Exception):
    """Base of every error that is reported to the user as one message."""

    exit_code = 70


class UsageError(SplitbrainError):
    """An invalid command or argument, such as a misspelt parameter or an unknown model."""

    exit_code = 2


class StepError(UsageError):
    """A simulation cannot take a step: no enabled step matches, or several do."""


class AssumptionError(SplitbrainError):
    """An assumption of the model does not hold."""

    exit_code = 10


class ConfigurationError(AssumptionError):
    """A configuration file of a real system cannot be read or contradicts itself."""


class UnsoundError(SplitbrainError):
    """A combination of options that would give wrong answers, such as a false symmetry claim."""

    exit_code = 22


class NotApplicableError(Exception):
    """A reduction cannot be used after all. The check continues without it."""

    def __init__(self, reduction: str, reason: str) -> None:
        super().__init__(reason)
        self.reduction = reduction


class KernelError(SplitbrainError):
    """The kernels of the table engine cannot be compiled or loaded on this machine."""


class ModelError(SplitbrainError):
    """A model broke the rules of the protocol: it mutates, raises or is not deterministic."""

    exit_code = 75


class ConnectionAtLoadError(ModelError):
    """The top-level code or the constructor in a lock's file has tried to reach a server."""


class ParameterError(UsageError, ModelError):
    """A model rejects the value of a parameter. Programs may still catch it as a ModelError."""


class CallError(ModelError):
    """A model function raised an exception or returned an invalid value.

    Attributes:
        place: File and line.
        what: A description.
        call, arguments: The property or `MemoisedCall` that failed, from which
            `splitbrain.search.failure` reconstructs the run.
    """

    call: Any = None
    arguments: tuple[Any, ...] = ()
    #: Whether the call failed by a timeout, so that repeating it takes long.
    is_hang = False

    def __init__(self, place: str, what: str, called_with: str = "") -> None:
        """called_with: the formatted arguments."""
        super().__init__(
            (f"{place}: " if place else "")
            + what
            + (f"\n  called with {called_with}" if called_with else "")
        )
        self.place = place
        self.what = what

    def copy(self, message: str = "") -> CallError:
        """A copy of this failure, not yet tied to a call.

        Args:
            message: Replaces the full text.
        """
        error = CallError(self.place, self.what)
        error.args = (message or str(self),)
        error.is_hang = self.is_hang
        return error

    def about(self, call: Any, arguments: tuple[Any, ...]) -> CallError:
        """Attach the failed call, unless an inner one is already attached. Returns self."""
        if self.call is None:
            self.call = call
            self.arguments = arguments
        return self


def did_you_mean(name: str, known: Iterable[str]) -> str:
    """Return ` (did you mean "x"?)` for the known name nearest to this one, or ""."""
    from difflib import get_close_matches

    # Match case-insensitively.
    names = {each.lower(): each for each in known}
    near = get_close_matches(name.lower(), names, n=1, cutoff=0.5)
    return f' (did you mean "{names[near[0]]}"?)' if near else ""
