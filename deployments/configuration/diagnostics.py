"""Locations, and the errors, warnings and explanations that point at them."""

from enum import StrEnum
from typing import Any, Literal

from attrs import field, frozen

from splitbrain.configuration.scenarios import DEEP_ROWS, Question
from splitbrain.errors import ConfigurationError

Severity = Literal["error", "warning", "known limit", "note"]

#: The input is malformed, or the server would refuse to start with it.
INVALID = "input/invalid"
#: The files do not determine a value that can decide the result.
UNKNOWN = "input/unknown"
#: A Helm chart was not rendered.
CHART = "input/chart"
#: Each report with a remedy says this once.
AUDIT_AGAIN = "a remedy can cause another fault: audit the edited files before you deploy them"


@frozen
class Place:
    """A location in a file. Lines and columns start at 1."""

    file: str
    line: int
    column: int = 1

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"


class Cause(StrEnum):
    """Why input was not read, for the causes on which other stages act.

    A member that is given as a diagnostic's message is also its cause.
    """

    OTHER = ""
    ABSENT_SETTINGS = "a server's settings file is absent"
    ABSENT_FILE = "a mounted file or a Dockerfile is absent"
    ABSENT_TASKS = "a role, or a file of tasks or variables, is absent"
    FRAGMENT = "a Compose service has neither an image nor a build"
    ONLY_STATUS = "this resource has a status and no spec, so it deploys nothing"
    NO_ROLE = "no file gives the agent's role"
    BY_HAND = "the file is edited by hand here"
    CONDITION = "a file is written under this condition, which is only decided at run time"
    UNREAD_CODE = (
        "this command may change any setting: its code is not shell, or not among the files"
    )
    UNREAD_PLAYBOOK = "this playbook may change the machines"
    UNREAD_PUPPET = "the resources of this Puppet run are not applied"
    UNREAD_DEPLOYMENT = "a deployment is not evaluated"
    OTHER_CHECK = "`check --config` reads this file, but an audit does not"
    OUTPUT = "command output is incomplete, or in a form that is not read"
    LOG = "this looks like a log, and logs are not read"
    UNREAD_RELEASE = "a release of a chart is not read"


@frozen
class Denial:
    """The cells of the failure table that cannot hold beside a finding.

    text: the assumption on which they rest or, without any `questions`, why none is affected.
    """

    text: str
    questions: tuple[Question, ...] = ()
    scenarios: tuple[str, ...] = DEEP_ROWS

    def covers(self, scenario: str, question: Question) -> bool:
        """Whether this cell is among them."""
        return scenario in self.scenarios and question in self.questions


@frozen
class Diagnostic:
    """A finding with a stable rule id, such as `quorum/even-voters`.

    `message` gives the problem and its consequence, without repeating `location`. It is only shown;
    code acts on these fields:
    """

    rule: str
    severity: Severity
    location: Place
    message: str
    fix: str = ""
    related: tuple[Place, ...] = ()
    cause: Cause = field(eq=False)
    #: The path or name in the user's files that it is about.
    subject: str = field(default="", eq=False)
    #: The title of the system that it concerns, if that is known.
    system: str = field(default="", eq=False)
    #: The cells, or whole columns, that rest on an assumption that it contradicts. They cannot
    #: hold, whatever its severity. With None, `rules/assumptions.py` decides by its rule.
    denies: Denial | tuple[Question, ...] | None = field(default=None, eq=False)
    #: If its rule has several remedies, the runbook has its procedure under `RULE#REMEDY`.
    remedy: str = field(default="", eq=False)

    @cause.default
    def _cause(self) -> Cause:
        return self.message if isinstance(self.message, Cause) else Cause.OTHER

    def error(self) -> InputError:
        """Return the exception that carries it."""
        error = (InputError if self.rule == INVALID else UnknownValueError)(self.location, "")
        error.diagnostic = self
        error.args = (str(self),)
        return error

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

    @property
    def summary(self) -> str:
        """What is wrong with the input, for the report of a rule that needs it."""
        return self.diagnostic.message


class UnknownValueError(InputError):
    """A value is needed, but the files do not determine it."""

    rule = UNKNOWN


class ContradictionError(ConfigurationError):
    """Nodes of one cluster disagree on a setting that the model cannot vary by node."""

    def __init__(self, message: str, *places: Place) -> None:
        super().__init__(message)
        self.places = places


@frozen(kw_only=True)
class Refusal(Diagnostic):
    """Input that the known releases refuse. `rules/releases.py` words it for any other release."""

    #: The message without its claim about the server.
    problem: str


def refusal(location: Place, problem: str, fix: str = "", claim: str = "{}") -> InputError:
    """Return the error for input that the known releases refuse. `claim` has {} for the problem."""
    return Refusal(INVALID, "error", location, claim.format(problem), fix, problem=problem).error()


def unknown(location: Place, message: str, fix: str = "", **facts: Any) -> Diagnostic:
    """Describe a construct that may change a deciding value and was not applied."""
    return Diagnostic(UNKNOWN, "error", location, message, fix, **facts)


def diagnose(error: ConfigurationError, fallback: Place) -> Diagnostic:
    """Convert an error to a diagnostic, located at `fallback` if it has no location."""
    if isinstance(error, InputError):
        return error.diagnostic
    if isinstance(error, ContradictionError) and error.places:
        first, *related = error.places
        return Diagnostic("input/contradiction", "error", first, str(error), related=(*related,))
    return Diagnostic(INVALID, "error", fallback, str(error))


def absent_settings(location: Place, reader: str, path: str, fix: str = "") -> Diagnostic:
    """Describe a settings file that a server reads, and that is not among the files."""
    message = f"{reader} reads {path}, which is not here"
    return unknown(location, message, fix, cause=Cause.ABSENT_SETTINGS, subject=path)
