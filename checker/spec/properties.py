"""The kinds of properties.

A property is a function of views, and of the optional arguments `messages`, `world`,
and for a step its `action`. It returns True, or False, or a string that says why it is
violated and names the processes. Its docstring is the sentence that is printed for a violation, with
the source in square brackets at the end.

Two optional arguments of the decorators make a property much cheaper to check. `over="process"` calls
it with one view at a time (for a step, the old and new view of each process that changed), and
`over="pair"` with each ordered pair of different processes. `fields=[...]` names the fields that it
reads besides `id`, so that one call can serve many views.
"""

import re
import typing
from collections.abc import Callable, Collection, Iterable, Sequence
from inspect import getdoc, isfunction
from typing import Any, Literal, NamedTuple, get_args

import attrs

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.locality import (
    Fields,
    Over,
    declared_fields,
    is_shipped_declaration,
    triggered_update,
    whole_cluster,
)
from splitbrain.spec.protocol import ASSUMPTION, BOUND, Protocol
from splitbrain.spec.shorthands import optional_parentheses
from splitbrain.spec.signatures import check_signature
from splitbrain.spec.values import Id, inspect

Liveness = Literal["eventually", "leads_to", "infinitely_often", "eventually_always"]
Kind = Literal[
    "invariant", "step", "at_rest", "reachable", "recoverable", "recovery", "error", Liveness
]

_LIVENESS = get_args(Liveness)
REACHABLE_SUFFIX = "_stays_reachable"

#: The optional arguments of a property, which are matched by name.
Word = Literal["messages", "world", "action"]

#: The repairs that `recoverable` can allow.
Help = Literal["restart", "heal"]

#: When a property of progress or of quiescent states is required.
Holds = Literal["always", "with-majority", "with-all-nodes"]


@attrs.frozen
class Fold:
    """A history variable, updated whenever the view of a node changes.

    update(seen, before, after) -> seen; `before` is None for the initial view.
    fields, is_shipped, decorated: see `Property`.
    is_client: whether it follows the process with this view; None if it follows all.
    """

    name: str
    initial: Any
    update: Callable[[Any, Any, Any], Any]
    fields: Fields = None
    is_shipped: bool = False
    decorated: tuple[Any, ...] = attrs.field(default=(), eq=False, repr=False)
    is_client: Callable[[Any], bool] | None = attrs.field(default=None, eq=False, repr=False)

    def __attrs_post_init__(self) -> None:
        if self.decorated != (self.update, self.fields):
            object.__setattr__(self, "is_shipped", False)

    @property
    def triggers(self) -> Fields:
        """The fields whose change updates it; None for all."""
        return self.fields if self.is_shipped else None


@attrs.frozen(cache_hash=True)
class Situation:
    """The faults in effect, which a property receives as `world`.

    Attributes:
        down: The crashed processes.
        paused: The paused processes.
        cut: The blocked links, as pairs of a source and a destination.
    """

    down: frozenset[Id] = frozenset()
    paused: frozenset[Id] = frozenset()
    cut: frozenset[tuple[Id, Id]] = frozenset()

    def reaches_majority(self, id: Id, voters: Collection[Id]) -> bool:
        """Whether a process runs, and exchanges messages with a majority of the voters.

        Args:
            id: Any process. If it is a voter, it counts for that majority.
            voters: All voters, including those that are down or paused.

        Returns:
            False also if the process is down or paused.
        """
        stopped = self.down | self.paused
        running = [voter for voter in voters if voter not in stopped]
        reached = [voter for voter in running if self.cut.isdisjoint([(id, voter), (voter, id)])]
        return id not in stopped and 2 * len(reached) > len(voters)


@attrs.frozen(cache_hash=True)
class Event:
    """The event of a transition, which a `step` property receives as `action`.

    Attributes:
        kind: `"deliver"`, `"timeout"`, `"poll"`, `"meet"`, `"suspect"`, `"trust"`, `"request"`,
            `"restart"`, or a fault such as `"crash"`, `"drop"`, `"message-lost"`, `"duplicate"`,
            `"cut"`, `"heal"`, `"pause"` or `"resume"`.
        name: The class of the message, the handler of a timeout, poll, joint step or request, or
            else the kind.
        process: The process that takes the step, if there is one.
        message: The delivered message, if there is one.
    """

    kind: str
    name: str
    process: Id | None = None
    message: Any = None


class Observation(NamedTuple):
    """The arguments that a property of one state can take."""

    views: tuple[Any, ...]
    histories: tuple[Any, ...]
    messages: Any
    world: Situation

    def value_of(self, prop: Property) -> bool | str:
        """Call a property with those that it takes."""
        views = () if prop.blind else (self.views,)
        named = [self.world if word == "world" else self.messages for word in prop.words]
        return prop.function(*views, *self.histories, *named)


class Excuse(typing.Protocol):
    """Decides where a property may fail for lack of nodes; see
    `semantics/property_forms/excuses.py`."""

    #: The `Quorum` that progress needs.
    quorum: Any

    def may_apply(self, world: Situation) -> bool:
        """Whether these faults leave no majority, even if all disks work."""

    def always_applies(self, world: Situation) -> bool:
        """Whether every state with these faults is excused."""

    def applies(self, seen: Observation, failed_disks: frozenset[Id]) -> bool:
        """Whether a failure in this state is excused."""


@attrs.frozen(eq=False)
class Property:
    """A property over views.

    Attributes:
        kind: Its decorator, or "error" for a failure of the model itself.
        about: The cause of a leads_to, or a precondition. If it never holds (for at_rest, in a
            quiescent state), the verdict is vacuous.
        folds, words: The histories and optional arguments that follow the views.
        blind: It takes no views.
        healed, after: See `recoverable`.
        over, fields: Its declared locality. `function` always takes the views of the whole cluster.
        on_change: Replaces `function` for a step with fields but no `triggers`. It assumes that the
            views have changed, because comparing them would read every field.
        is_shipped: Whether splitbrain has declared it, so that the tests verify its `triggers`.
        implied_by: A stronger property without a history, which a reduced search tries first. It
            must be vacuous whenever this one is. The implication is trusted, so no decorator offers
            it.
        decorated: The function and the fields that the decorator made. A copy with others, as from
            `attrs.evolve`, does not inherit `on_change` and `is_shipped`.
        excuse: Where it may fail. The function of an at_rest property includes it, except for
            failed disks, which no argument shows.
        holds: Its declaration, if it has one.
        origin: The property from which the checker has derived this form; see
        `semantics/property_forms/forms.py`.
        expression: Its text, if it comes from `--invariant`.
        sees_last_values: Whether a crashed node shows it the view from before the crash.
    """

    name: str
    kind: Kind
    function: Callable[..., bool | str]
    sentence: str
    source: str
    about: Property | None = None
    folds: tuple[Fold, ...] = ()
    healed: bool = False
    after: tuple[Help, ...] = ()
    words: tuple[Word, ...] = ()
    blind: bool = False
    over: Over = "cluster"
    fields: Fields = None
    on_change: Callable[..., bool | str] | None = None
    is_shipped: bool = False
    implied_by: Property | None = None
    decorated: tuple[Any, ...] = attrs.field(default=(), repr=False)
    excuse: Excuse | None = attrs.field(default=None, repr=False)
    holds: Holds | None = None
    origin: Property | None = attrs.field(default=None, repr=False)
    expression: str = attrs.field(default="", repr=False)
    sees_last_values: bool = attrs.field(default=False, repr=False)

    def __attrs_post_init__(self) -> None:
        if self.decorated != (self.function, self.fields):
            if self.is_shipped:
                # The author of the copy has declared nothing.
                object.__setattr__(self, "holds", None)
            object.__setattr__(self, "on_change", None)
            object.__setattr__(self, "is_shipped", False)

    @property
    def __name__(self) -> str:
        return self.name

    @property
    def declared(self) -> Property:
        """The property as the model lists it."""
        return self.origin.declared if self.origin else self

    @property
    def options(self) -> tuple[str, str]:
        """The words that select it on the command line."""
        return ("--invariant", self.expression) if self.expression else ("--property", self.name)

    @property
    def tests_retries(self) -> bool:
        """Whether it is the form `NAME_stays_reachable`, or is derived from that form."""
        if self.origin is None:
            return False
        return self.origin.tests_retries or self.name == self.origin.name + REACHABLE_SUFFIX

    @property
    def triggers(self) -> Fields:
        """The fields whose change causes it to be evaluated; None for all."""
        return self.fields if self.is_shipped else None

    @property
    def is_liveness(self) -> bool:
        """Whether it applies to every fair execution."""
        return self.kind in _LIVENESS

    @property
    def is_progress(self) -> bool:
        """Whether it has a goal, and is decided on the graph of all states."""
        return self.kind == "recoverable" or self.is_liveness

    @property
    def is_local(self) -> bool:
        """Whether the property declares that it sees less than all of every view."""
        return self.over != "cluster" or self.fields is not None

    @property
    def can_be_local(self) -> bool:
        """Whether it takes only the arguments that a property with `fields=` may take."""
        return not self.words

    @property
    def views(self) -> int:
        """How many tuples of views the function takes first."""
        return 0 if self.blind else 2 if self.kind == "step" else 1

    @property
    def histories(self) -> int:
        """How many values of history variables the function takes after the views."""
        return len(self.folds)

    @property
    def may_be_silent(self) -> bool:
        """Whether it can be vacuous because it applies to no reachable state."""
        return self.about is not None or self.kind == "at_rest"


Decorator = Callable[[Callable[..., bool | str]], Property]
#: A `reachable` property, or a function of the views.
Precondition = Property | Callable[..., bool | str]


def _takes_no_views(
    name: str, words: Sequence[str], others: Sequence[str], folds: Sequence[Fold]
) -> bool:
    """Whether a property of states takes only named inputs and histories, as `def p(messages)` does."""
    blind = bool(words) and len(others) == len(folds)
    if blind and "views" in others and all(fold.name != "views" for fold in folds):
        raise ModelError(
            f"property {name} would get a history as `views`: add a parameter for each of its folds"
        )
    return blind


def _view_parameters(kind: Kind, over: Over, *, is_blind: bool) -> list[str]:
    """The names by which messages call the parameters that receive views."""
    if kind == "step":
        return ["before", "after"]
    if over == "cluster":
        return [] if is_blind else ["views"]
    return ["view"] if over == "process" else ["first view", "second view"]


def _description(name: str, docstring: str) -> tuple[str, str]:
    """The sentence and the source in a docstring such as "One node leads. [Raft, figure 3]"."""
    from_name = name.replace("_", " ").strip().capitalize()
    doc = " ".join((docstring or f"{from_name}.").split())
    match = re.fullmatch(r"(.*?)\s*\[([^\]]*)\]", doc)
    return (match[1], match[2]) if match else (doc, "")


def make_property(
    kind: Kind,
    function: Callable[..., bool | str],
    about: Precondition | None = None,
    folds: Iterable[Fold] = (),
    healed: bool = False,
    after: tuple[Help, ...] = (),
    over: Over = "cluster",
    fields: Iterable[str] | None = None,
    untitled: str = "",
    holds: Holds | None = None,
) -> Property:
    """Validate a decorated function.

    Args:
        untitled: Replaces its name if it has no docstring.
    """
    folds = (folds,) if isinstance(folds, Fold) else tuple(folds)
    name = getattr(function, "__name__", repr(function))
    for fold in folds:
        if not isinstance(fold, Fold):
            raise ModelError(
                f"property {name}: {fold!r} is not a history: decorate it with @history(...)"
            )
    if holds not in (None, *get_args(Holds)):
        raise ModelError(
            f"property {name}: holds is {holds!r}{did_you_mean(str(holds), get_args(Holds))}: write"
            ' "always", "with-majority" or "with-all-nodes"'
        )
    if isfunction(about):
        about = make_property("reachable", about, untitled="The precondition holds.")
    if about is not None and not (isinstance(about, Property) and about.kind == "reachable"):
        raise ModelError(f"property {name}: about takes a property made with @reachable()")
    words, others = _words_of(function)
    if "action" in words and kind != "step":
        raise ModelError(f"property {name} takes an action: only a @step property has one")
    blind = kind != "step" and _takes_no_views(name, words, others, folds)
    fields = declared_fields(fields)
    _check_locality(name, kind, over, fields, words)
    views = _view_parameters(kind, over, is_blind=blind)
    taken = [*views, *(fold.name for fold in folds), *words]
    check_signature(function, f"property {name}", ", ".join(taken))
    _check_named_arguments(f"property {name}", others, taken)
    sentence, source = _description(name, getdoc(function) or untitled)
    is_shipped = is_shipped_declaration(function)
    triggers = fields if is_shipped else None
    on_change = None
    if over != "cluster" or fields is not None:
        if kind == "step" and triggers is None:
            on_change = whole_cluster(function, kind, over, triggers, skips=False)
        function = whole_cluster(function, kind, over, triggers)
    return Property(
        name,
        kind,
        function,
        sentence,
        source,
        about,
        folds,
        healed,
        after,
        words,
        blind,
        over,
        fields,
        on_change,
        is_shipped,
        decorated=(function, fields),
        holds=holds,
    )


def _check_locality(
    name: str, kind: Kind, over: Over, fields: Fields, words: tuple[Word, ...]
) -> None:
    allowed = [each for each in get_args(Over) if each != "pair" or kind != "step"]
    if over not in allowed:
        raise ModelError(f"property {name}: over={over!r} is not one of {', '.join(allowed)}")
    if words and (over != "cluster" or fields is not None):
        raise ModelError(
            f"property {name} takes `{words[0]}`, which is not local to a node: remove over= and"
            " fields="
        )


def _words_of(function: Callable[..., Any]) -> tuple[tuple[Word, ...], list[str]]:
    """The trailing optional arguments of a property, and the parameters before them."""
    try:
        names = list(signature_of(function).parameters)
    except TypeError, ValueError:
        return (), []
    words: list[Word] = []
    while names and names[-1] in get_args(Word):
        words.insert(0, names.pop())  # type: ignore[arg-type]
    return tuple(words), names


def _check_named_arguments(subject: str, leading: list[str], taken: list[str]) -> None:
    """Raise ModelError if a parameter would not get the value that its name stands for.

    Args:
        leading: The parameters before the optional arguments.
        taken: The arguments of a call.
    """
    for name in leading[len(taken) :]:
        if name in get_args(Word):
            raise ModelError(f"{subject} would never get `{name}`: make it the last parameter")


@optional_parentheses
def invariant(
    *,
    about: Precondition | None = None,
    folds: Iterable[Fold] = (),
    over: Over = "cluster",
    fields: Iterable[str] | None = None,
) -> Decorator:
    """Declare a property that must be true in every reachable state.

    The function takes the views of all processes. It returns `True` if the property holds, and
    otherwise `False` or a string that explains the violation. Reports quote its docstring, or else
    its name.

    It may also take last parameters named `messages` (each an `Envelope`) and `world` (a
    `Situation`). With either of these, it can omit the views.

    Args:
        about: A `reachable` property that describes the situation of interest. If that never
            occurs, the verdict is "vacuous" instead of "holds".
        folds: The `history` variables whose values the function takes after the views.
        over: `"cluster"` passes all views at once, `"process"` one view at a time, and `"pair"`
            each ordered pair of different processes. The last two are faster to check.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a property.

    Example:
        ```python
        from splitbrain import Simulation, invariant
        from splitbrain.models.raft.model import Raft

        @invariant(over="pair", fields=["term"])
        def same_term(first, second):
            "All servers are in the same term."
            return first.term <= second.term or f"{first.id} is ahead of {second.id}"

        simulation = Simulation(Raft(nodes=2), properties=[same_term])
        simulation.timeout("n1")
        assert simulation.violations == {"same_term": "n1 is ahead of n2"}
        ```
    """
    return lambda function: make_property(
        "invariant", function, about, folds, over=over, fields=fields
    )


@optional_parentheses
def step(
    *,
    about: Precondition | None = None,
    folds: Iterable[Fold] = (),
    over: Over = "cluster",
    fields: Iterable[str] | None = None,
) -> Decorator:
    """Declare a property that must be true of every transition.

    The function takes the views before and after the step, and returns the same as an `invariant`.
    It may also take last parameters named `action` (an `Event`), `messages` and `world`. If it
    takes none of these, it is not evaluated on steps that change no view. Histories, messages and
    faults are those before the step.

    Args:
        about: A `reachable` property that describes the situation of interest. If that never
            occurs, the verdict is "vacuous" instead of "holds".
        folds: The `history` variables whose values the function takes after the views.
        over: `"cluster"` passes all views at once. `"process"` passes the old and the new view of
            each process that changed, which is faster to check. `"pair"` is not allowed.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a property.
    """
    return lambda function: make_property("step", function, about, folds, over=over, fields=fields)


@optional_parentheses
def at_rest(
    *,
    holds: Holds | None = None,
    about: Precondition | None = None,
    folds: Iterable[Fold] = (),
    healed: bool = False,
    over: Over = "cluster",
    fields: Iterable[str] | None = None,
) -> Decorator:
    """Declare a property that must be true in every quiescent state.

    A state is quiescent if the cluster can take no step of its own. The function is written like an
    `invariant`. If a cluster never becomes quiescent, it must be able to make it true for good.

    Args:
        holds: When it is required: `"always"`, `"with-majority"` (while a majority of the voters is
            running and connected) or `"with-all-nodes"` (while there is no outage). Without it,
            every check requires the property always. The lack of a majority never excuses a
            conflict between the sides of a partition.
        about: A `reachable` property that describes the situation of interest. If that never
            occurs, the verdict is "vacuous" instead of "holds".
        folds: The `history` variables whose values the function takes after the views.
        healed: Check only states without a partition.
        over: `"cluster"` passes all views at once, `"process"` one view at a time, and `"pair"`
            each ordered pair of different processes. The last two are faster to check.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a property.
    """
    return lambda function: make_property(
        "at_rest", function, about, folds, healed, over=over, fields=fields, holds=holds
    )


@optional_parentheses
def reachable(
    *, folds: Iterable[Fold] = (), over: Over = "cluster", fields: Iterable[str] | None = None
) -> Decorator:
    """Declare a goal that must be true in some reachable state. The function takes the views.

    Args:
        folds: The `history` variables whose values the function takes after the views.
        over: `"cluster"` passes all views at once, `"process"` one view at a time, and `"pair"`
            each ordered pair of different processes. The last two are faster to check.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a property.
    """
    return lambda function: make_property(
        "reachable", function, folds=folds, over=over, fields=fields
    )


@optional_parentheses
def recoverable(
    *,
    holds: Holds | None = None,
    healed: bool | None = None,
    after: Iterable[Help] = (),
    folds: Iterable[Fold] = (),
    fields: Iterable[str] | None = None,
) -> Decorator:
    """Declare a goal that must remain reachable (`AG EF` in CTL). The function takes the views.

    From every reachable state, some run without further faults or client requests must reach the
    goal. Other runs need not.

    Args:
        holds: When it is required; see `at_rest`.
        healed: Check only states without a partition. That is the default if `holds` is not given.
        after: The repairs that a run to the goal may use. `"restart"` restarts crashed processes
            within the budget. `"heal"` ends partitions, so `healed` then has no effect.
        folds: The `history` variables whose values the function takes after the views.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a property.
    """
    helps = tuple(after)
    for word in helps:
        if word not in get_args(Help):
            raise ModelError(
                f"recoverable: after has {word!r}{did_you_mean(str(word), get_args(Help))}: write"
                ' after=("restart",) or after=("heal",), or both words'
            )

    def declare(function: Callable[..., bool | str]) -> Property:
        is_healed = healed
        if is_healed is None:
            # The shipped properties are older than their declarations, and keep their meaning.
            is_healed = holds is None or is_shipped_declaration(function)
        return make_property(
            "recoverable",
            function,
            folds=folds,
            healed=is_healed or "heal" in helps,
            after=helps,
            fields=fields,
            holds=holds,
        )

    return declare


def history(
    initial: Any, *, fields: Iterable[str] | None = None
) -> Callable[[Callable[[Any, Any, Any], Any]], Fold]:
    """Declare a history variable, which lets a property remember earlier states.

    The function takes `(seen, before, after)` and returns the next value of `seen`. It is called
    whenever the view of a process changes. For the initial view, `before` is `None`.

    Args:
        initial: The first value, which must be immutable.
        fields: The fields of the views that the function reads, besides `id`. Naming them makes the
            check faster.

    Returns:
        A decorator that turns the function into a variable for the `folds` of a property.

    Example:
        ```python
        from splitbrain import Simulation, history, invariant
        from splitbrain.models.raft.model import Raft

        @history(frozenset())
        def past_leaders(seen, before, after):
            return seen | {after.id} if after.leads else seen

        @invariant(folds=[past_leaders])
        def leader_never_changes(views, leaders):
            "Only one server ever leads."
            return len(leaders) <= 1

        simulation = Simulation(Raft(), properties=[leader_never_changes])
        for candidate in ("n1", "n2"):
            simulation.timeout(candidate)
            simulation.run_until_quiescent(timers=False)
        assert "leader_never_changes" in simulation.violations
        ```
    """
    if isfunction(initial):
        raise ModelError(
            f"{initial.__name__} has the decorator @history without parentheses: write"
            " @history(initial), such as @history(frozenset())"
        )
    inspect(initial)
    names = declared_fields(fields)

    def declare(update: Callable[[Any, Any, Any], Any]) -> Fold:
        check_signature(update, f"history {update.__name__}", "seen, before, after")
        is_shipped = is_shipped_declaration(update)
        if is_shipped and names:
            update = triggered_update(update, names)
        return Fold(update.__name__, initial, update, names, is_shipped, (update, names))

    return declare


def bounds_of(protocol: Protocol) -> tuple[Property, ...]:
    """The methods of a protocol that bound its states, as properties."""
    return _conditions(protocol, BOUND, "bound")


def assumptions_of(protocol: Protocol) -> tuple[Property, ...]:
    """The methods of a protocol that restrict its faults, as properties."""
    return _conditions(protocol, ASSUMPTION, "assumption")


def constraints_of(protocol: Protocol) -> tuple[Property, ...]:
    """Its bounds and assumptions. A reduction must hide nothing that they read."""
    return (*bounds_of(protocol), *assumptions_of(protocol))


def _conditions(protocol: Protocol, mark: str, noun: str) -> tuple[Property, ...]:
    """An override keeps the decorator of its parent, unless it has the other one."""
    cls = type(protocol)
    decorated = {
        name: member
        for base in reversed(cls.__mro__)
        for name, member in vars(base).items()
        if isfunction(member) and (hasattr(member, BOUND) or hasattr(member, ASSUMPTION))
    }
    return tuple(
        _condition(getattr(protocol, name), f"{cls.__name__}.{name}", noun)
        for name, member in decorated.items()
        if hasattr(member, mark)
    )


def _condition(method: Callable[..., bool], name: str, noun: str) -> Property:
    subject = f"the {noun} {name}"
    words, others = _words_of(method)
    if "action" in words:
        raise ModelError(f"{subject} asks for an action: it applies to states, not steps")
    blind = bool(words) and not others
    taken: list[str] = [*words] if blind else ["views", *words]
    check_signature(method, subject, ", ".join(taken))
    _check_named_arguments(subject, others, taken)
    about = " ".join((getdoc(method) or "").split())
    return Property(method.__name__, "invariant", method, about, "", words=words, blind=blind)


def folds_of(properties: Iterable[Property]) -> tuple[Fold, ...]:
    """The histories that these properties need, each once."""
    found: dict[Fold, None] = {}
    for prop in properties:
        found.update(dict.fromkeys(prop.folds))
        if prop.about is not None:
            found.update(dict.fromkeys(prop.about.folds))
    return tuple(found)
