"""The capabilities of the subject of a check, which is a model or real code."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from inspect import ismethod
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Handler, Protocol, handlers
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.real_code.recovery import Recovery

#: The greatest amount above its default at which a walk of real code can restrict a `bound`.
HEADROOM = 4
#: If this environment variable is set, no driver is built. The workers of a search have it.
SKIP_BUILD_VARIABLE = "SPLITBRAIN_SKIP_BUILD"


class Subject:
    """The capabilities of a model. `splitbrain.implementation` overrides them for real code."""

    #: Whether local states are values that can be read, stored, renamed and mixed.
    has_plain_states = True
    #: Whether equal states are recognised. If not, a panic is a state instead of an error.
    merges_states = True
    #: Whether the code can be copied, and called from several threads.
    is_pure = True
    #: Whether a run has wire messages, which `exported_inputs` returns.
    can_export = False
    #: Whether the engine sees each node as a process. If not, one process simulates them all.
    nodes_are_processes = True
    #: Whether a class needs `@frozen` even if it declares no parameter.
    needs_decorator = True
    #: The kinds of the faults whose handlers splitbrain supplies.
    supplied_faults: tuple[str, ...] = ()
    #: How a report refers to an exception.
    failure = "an error in the model"
    #: How it recovers from faults, and the object that its clients see, if it declares these.
    recovery: Recovery | None = None
    clients: SequentialObject | None = None
    #: The rules under which real code runs. `attrs.evolve` on a model resets them.
    harness = Harness()

    def __init__(self, model: Protocol[Any]) -> None:
        self.model = model

    @staticmethod
    def written_class(model: Any) -> type:
        """The class in the user's source, from which this model class may have been generated."""
        written: type = model
        return written

    def prepare(self, since: float) -> float:
        """Build the code if needed. Returns the seconds spent on that after this monotonic time."""
        return 0.0

    def handlers(self) -> tuple[Handler, ...]:
        """The handlers. One that takes an argument appears once for each value, as in `put(x)`."""
        return handlers(type(self.model))

    def headroom(self, handler: Handler, local: Any) -> int:
        """By how much the default bounds must be raised for an event to occur in a local state."""
        return 0

    def client_events(self, local: Any) -> Sequence[Any]:
        """The `ClientEvent`s of a node so far."""
        return ()

    def for_single_runs(self) -> Protocol[Any]:
        """The fastest form of the model for walks and replay. It need not merge states."""
        return self.model

    def with_harness(self, harness: Harness) -> Protocol[Any]:
        """The model under other rules. Its states remain valid if only the versions change."""
        return self.model

    def with_parameters(self, values: Mapping[str, Any]) -> Protocol[Any]:
        """Like `for_single_runs`, with other values for some parameters, which may include `nodes`.

        Real code keeps its harness and its driver process, and gets fresh nodes.
        """
        return attrs.evolve(self.model, **values)

    def hunt_options(self, given: Collection[str]) -> dict[str, tuple[Any, ...]]:
        """The values that a hunt may choose for each parameter, with the default first.

        given: the names of the parameters that the user has set, which are left out.
        """
        return {}

    def requiring_keys(self) -> AbstractContextManager[None]:
        """A block in which a state that cannot be recognised again is an error."""
        return nullcontext()

    def built_in(self, name: str) -> Property | None:
        """The property of this name that the subject has without listing it."""
        return None

    def checked_property(self, prop: Property, budget: Any) -> Property:
        """The form in which a property is checked under a `Budget` of faults."""
        return prop

    def check_declarations(self) -> None:
        """Raise ModelError for a mistake that stops a new check, but not the replay of a trace."""
        advice = self.model.search_advice
        if not ismethod(advice) or signature_of(advice).parameters:
            cls = self.written_class(type(self.model))
            raise ModelError(
                f"{class_location(cls, 'search_advice')}: {cls.__name__}.search_advice shadows a"
                " method of Protocol: rename it"
            )

    def unrecorded_calls(self) -> Iterable[Callable[[], object]]:
        """A sample of the search's calls to the user's code that no `ModelCache` can repeat."""
        return ()

    def hunt_scope(
        self, given: Collection[str]
    ) -> tuple[Mapping[str, int], Mapping[str, int]] | None:
        """The bounds and budgets that a hunt uses unless they are given; None to keep the scope."""
        return None

    def has_plans(self) -> bool:
        """Whether the code is in a driver that runs plans. It is known once a node has started."""
        return False

    def walk_in_driver(
        self, settings: Mapping[str, Any], events: Sequence[str], rules: Mapping[str, Any]
    ) -> Any:
        """A new `SampledWalk`, with other values for some parameters. It needs `has_plans`."""
        raise NotImplementedError

    def exported_inputs(self, run: Any) -> tuple[dict[str, Any], ...]:
        """The inputs of the nodes in a run, as JSON data."""
        return ()

    def raising_line(self, panic: str) -> str:
        """The source line that identifies a panic without a message, such as a bare `assert`."""
        return ""

    def library_log(self, run: Any) -> Mapping[int, Sequence[str]]:
        """The printable lines that the code logs when a run is repeated, by step."""
        return {}

    def with_faults(self, rules: Mapping[str, Any]) -> tuple[Protocol[Any], Mapping[str, Any]]:
        """The model with the faults that it injects itself, and the rules left for the engine."""
        return self.model, rules

    def size_text(self) -> str:
        """The size in words, if the number of nodes does not describe it."""
        return ""

    def scope_text(self) -> str:
        """The scope in words, if the engine's fault model does not describe it."""
        return ""

    def timeline(self, run: Any) -> Any:
        """The `Timeline` of a run, if the subject has a clock."""
        return None

    def has_fault_table(self) -> bool:
        """Whether a check without further options tries each fault in turn, with `fault_table`."""
        return False

    def fault_table(
        self,
        plan: Any,
        given: Collection[str],
        show: Callable[[str], None],
        on_first_bug: Callable[[str, Any], None] | None = None,
    ) -> Any:
        """The `FaultTable`.

        Args:
            plan: The plan of the check.
            given: The parameters that the user has set.
            show: Reports progress.
            on_first_bug: Gets the fault and the cell of the first bug, as soon as it is confirmed.
        """
        raise NotImplementedError

    def confirm(self, runs: Sequence[Any], exhaustive: bool) -> tuple[str, ...]:
        """Raise ModelError unless a finished search is valid. Returns the limits of its verdict.

        Args:
            runs: The runs that will be reported.
            exhaustive: Whether a claim about all runs will be.
        """
        return ()

    def open_question(self, prop: Any) -> str:
        """What the user must declare before a search without a violation can say "holds", or ""."""
        return ""

    def close(self) -> None:
        """End the driver process, if there is one. A later step starts it again."""


def subject_class(model: type) -> type[Subject]:
    """The class that has the capabilities of a model class."""
    return getattr(model, "__subject__", Subject)


def subject_of(model: Protocol[Any]) -> Subject:
    """The capabilities of a model."""
    return subject_class(type(model))(model)
