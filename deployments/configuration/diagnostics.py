"""Locations, and the errors, warnings and explanations that point at them."""

from typing import Literal

from attrs import frozen

from splitbrain.errors import ConfigurationError

Severity = Literal["error", "warning", "known limit", "note"]

#: The input is malformed, or the server would refuse to start with it.
INVALID = "input/invalid"
#: The files do not determine a value that can decide the result.
UNKNOWN = "input/unknown"


@frozen
class Place:
    """A location in a file. Lines and columns start at 1."""

    file: str
    line: int
    column: int = 1

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"


@frozen
class Diagnostic:
    """A finding with a stable rule id, such as `quorum/even-voters`.

    `message` gives the problem and its consequence, without repeating `location`.
    """

    rule: str
    severity: Severity
    location: Place
    message: str
    fix: str = ""
    related: tuple[Place, ...] = ()

    @property
    def text(self) -> str:
        """The message followed by the fix."""
        return f"{self.message.rstrip('.')}. {self.fix}" if self.fix else self.message

    def __str__(self) -> str:
        return f"{self.location}: {self.text}"


class InputError(ConfigurationError):
    """Input that is invalid, with its location. The cluster gets no verdict."""

    rule = INVALID

    def __init__(
        self, location: Place, message: str, fix: str = "", related: tuple[Place, ...] = ()
    ) -> None:
        self.diagnostic = Diagnostic(self.rule, "error", location, message, fix, related)
        super().__init__(str(self.diagnostic))


class UnknownValueError(InputError):
    """A value is needed, but the files do not determine it."""

    rule = UNKNOWN


class ContradictionError(ConfigurationError):
    """Nodes of one cluster disagree on a setting that the model cannot vary by node."""

    def __init__(self, message: str, *places: Place) -> None:
        super().__init__(message)
        self.places = places


def unknown(location: Place, message: str, fix: str = "") -> Diagnostic:
    """Describe a construct that may change a deciding value and was not applied."""
    return Diagnostic(UNKNOWN, "error", location, message, fix)


def diagnose(error: ConfigurationError, fallback: Place) -> Diagnostic:
    """Convert an error to a diagnostic, located at `fallback` if it has no location."""
    if isinstance(error, InputError):
        return error.diagnostic
    if isinstance(error, ContradictionError) and error.places:
        first, *related = error.places
        return Diagnostic("input/contradiction", "error", first, str(error), related=(*related,))
    return Diagnostic(INVALID, "error", fallback, str(error))
