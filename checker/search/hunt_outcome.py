"""The inputs and results of a hunt that other searches do not have."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.spec.real_code.view_forms import ViewForm


class SavedRun(NamedTuple):
    """A finding of an earlier hunt, which is replayed before the first walk."""

    file: str
    property: str
    #: The explanation of its failure, and the result of `symptom_of` if the file has that.
    reason: str
    symptom: str
    settings: Mapping[str, Any]
    #: Returns the part of its run that a system with those settings has, and why not all, or "".
    follow: Callable[[System], tuple[Run, str]]
    is_accepted: bool
    length: int
    #: For the views of a cluster, the other forms in which its explanation may have printed them.
    view_forms: Callable[[Sequence[Any]], Iterable[ViewForm]]


class Unrepeated(NamedTuple):
    """A violation that did not occur again on fresh nodes. Its fields are JSON data."""

    #: The name of its property or group.
    name: str
    #: The property, and the first step at which the repetition differed.
    description: str
    settings: Mapping[str, Any]
    #: The inputs of the nodes, as in an exported run.
    inputs: Sequence[Mapping[str, Any]]

    @property
    def property_name(self) -> str:
        """The name without the symptom of a group."""
        return self.name.partition(" ")[0]


class HuntOutcome(NamedTuple):
    """The facts, besides its verdicts, that decide whether a hunt may pass a build."""

    #: One for each name without a confirmed finding.
    unrepeated: tuple[Unrepeated, ...] = ()
    #: The reasons to doubt that the hunt has exercised the code.
    gaps: tuple[str, ...] = ()
    #: The number of accepted findings that still occur.
    accepted: int = 0
    #: Says so if the time limit has ended the hunt before the requested number of walks.
    shortfall: str = ""
    #: Why no recovery phase has crashed a leader; "" if one has, or if the code has no leaders.
    untested_failover: str = ""
    #: For real code, the names of the findings, the worst first. Those that look alike share a group.
    groups: tuple[tuple[str, ...], ...] = ()
