"""The initial states of a cluster, and the state in which a process restarts.

A model defines them with `processes`, `initial`, `boot`, `clusters` and a method for each shared
component. Invalid results are rejected here, with the user's file and line.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from itertools import product
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.semantics.calls.invoke import FAULTS, accept, call, misused, place, raised
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.semantics.calls.nested_durability import check_nested_durability, durable_names
from splitbrain.semantics.storage import memory
from splitbrain.spec.added_fields import extended
from splitbrain.spec.misplaced_durability import check_durable_annotations
from splitbrain.spec.protocol import Cluster, Envelope, Protocol
from splitbrain.spec.values import Exact, Id, Interned, has_fields, order_key, volatile_fields


def process_ids(protocol: Protocol) -> Sequence[Id]:
    """The ids of all processes. Raises ModelError if there are none, or duplicates."""
    made = call(protocol.processes)
    named = isinstance(made, tuple | list) and all(isinstance(id, Id) for id in made)
    if not named or not made or len(set(made)) < len(made):
        raise ModelError(
            f"{place(protocol.processes)} returned {made!r}: return a tuple of distinct ids, such"
            " as (Id('n', 1), Id('n', 2))"
        )
    return made  # type: ignore[no-any-return]


class Beginnings:
    """The interned initial states of processes and shared components."""

    def __init__(
        self,
        protocol: Protocol,
        ids: tuple[Id, ...],
        components: Collection[Id],
        value: Interned[Any],
        anonymous: frozenset[type],
        memoise: Callable[..., MemoisedCall],
    ) -> None:
        """
        Args:
            anonymous: The message types whose sender is irrelevant.
            memoise: See `ModelCache`.
        """
        self._protocol = protocol
        self._ids = ids
        self._value = value
        self._anonymous = anonymous
        start = partial(memoise, is_start=True)
        self._initial = start("initial", partial(self._started, protocol.initial))
        self._boot = start("boot", self._booted)
        self._clusters = start("clusters", self._begun)
        self._components = {
            id: start(id.kind, partial(self._started, getattr(protocol, id.kind)))
            for id in components
        }
        self._fresh: dict[tuple[Id, type], Any] = {}
        self._class_count = 0
        self._nested_durable: set[type] = set()

    def initial(self, id: Id) -> tuple[Any, ...]:
        """The local states in which the process may start."""
        return self._initial(id)  # type: ignore[no-any-return]

    def boot(self, id: Id) -> tuple[Any, ...]:
        """The possible local states after a restart, before durable fields are restored."""
        return self._boot(id)  # type: ignore[no-any-return]

    def clusters(self) -> tuple[Cluster, ...]:
        """The initial clusters, each with its processes in the order of their ids."""
        if type(self._protocol).clusters is not Protocol.clusters:
            return self._clusters()  # type: ignore[no-any-return]
        return tuple(map(Cluster, product(*map(self.initial, self._ids))))

    def shared(self) -> Iterator[tuple[Any, ...]]:
        """The initial states of the shared components, in their order."""
        return product(*(start(id) for id, start in self._components.items()))

    def locals(self) -> Iterator[Any]:
        """The initial local states of the processes."""
        if type(self._protocol).clusters is Protocol.clusters:
            return (local for id in self._ids for local in self.initial(id))
        return (local for cluster in self.clusters() for local in cluster.states)

    def _begun(self) -> tuple[Cluster, ...]:
        """The distinct results of `Protocol.clusters`, in an order independent of hashing."""
        method = self._protocol.clusters
        try:
            made = tuple(call(method))
        except FAULTS as error:
            if isinstance(error, ModelError):
                raise
            raise raised(method, (), error) from error
        if not made:
            raise misused(method, "yields no initial cluster")
        found = dict.fromkeys(Exact([self._cluster(method, cluster)]) for cluster in made)
        return tuple(sorted((cluster for (cluster,) in found), key=order_key))

    def _cluster(self, method: Callable[..., Any], cluster: Any) -> Cluster:
        """One cluster, interned. Raises CallError if it is invalid."""
        if not isinstance(cluster, Cluster):
            raise misused(method, f"yields {cluster!r}: yield Cluster(states, messages)")
        states = {getattr(local, "id", None): local for local in cluster.states}
        if states.keys() != set(self._ids) or len(states) < len(cluster.states):
            raise misused(
                method,
                f"yields the states of {', '.join(str(id) for id in states)}: provide one for"
                f" each of {', '.join(map(str, self._ids))}",
            )
        for envelope in cluster.messages:
            ends = (envelope.src, envelope.dst) if isinstance(envelope, Envelope) else ()
            if not ends or not {*ends} <= {*self._ids, None} or envelope.dst is None:
                raise misused(
                    method, f"has {envelope!r} in flight: write Envelope(src, dst, message)"
                )
        anonymous = [
            attrs.evolve(e, src=None) if type(e.message) in self._anonymous else e
            for e in cluster.messages
        ]
        return Cluster(
            [self._accepted(method, states[id]) for id in self._ids],
            [accept(method, envelope, self._value) for envelope in anonymous],
        )

    def _booted(self, id: Id) -> tuple[Any, ...]:
        """A subclass that adds fields to the initial state need not override `boot` too."""
        starts = [local for local in self.locals() if local.id == id]
        boots = self._started(self._protocol.boot, id)
        states = (self._value(state) for boot in boots for state in extended(boot, starts))
        return tuple(state for (state,) in dict.fromkeys(Exact([state]) for state in states))

    def _started(self, start: Callable[[Id], Any], id: Id) -> tuple[Any, ...]:
        made = call(start, id)
        # A NamedTuple is a single state, not a tuple of choices.
        locals_ = made if type(made) in (tuple, list) else (made,)
        if not locals_:
            raise ModelError(f"{place(start)}: {start.__name__}({id}) returns no initial state")
        for local in locals_:
            if getattr(local, "id", None) == id and not has_fields(type(local)):
                raise ModelError(
                    f"{place(start)}: the local state {type(local).__name__} must be a class made with"
                    " attrs.frozen or dataclass(frozen=True)"
                )
            if getattr(local, "id", None) != id:
                raise ModelError(
                    f"{place(start)}: {start.__name__}({id}) must return a local state whose"
                    f" field `id` is {id}, not {local!r}"
                )
        return tuple(self._accepted(start, local) for local in locals_)

    def _accepted(self, method: Callable[..., Any], local: Any) -> Any:
        """An initial local state, interned."""
        check_durable_annotations(local.__class__)
        return accept(method, local, self._value)

    def fresh(self, local: Any) -> Any:
        """The local state from which a crash takes the values of volatile fields.

        Raises ModelError if these differ between the process's initial states, because a state does
        not record which of them was chosen.
        """
        if suspects := self._nested_durable_classes():
            check_nested_durability(memory(local), suspects)
        key = (local.id, memory(local).__class__)
        if key in self._fresh:
            return self._fresh[key]
        boots = [boot for boot in self.boot(local.id) if type(boot) is key[1]]
        if not boots:
            raise ModelError(
                f"{place(self._protocol.boot)}: boot({local.id}) must return a {key[1].__name__},"
                " the role of this node"
            )
        for field in volatile_fields(key[1]):
            if len({Exact([getattr(boot, field.name)]) for boot in boots}) > 1:
                raise ModelError(
                    f"{place(self._protocol.boot)}: {local.id} may start with different values of"
                    f" {field.name}, which a crash loses, so its value after a restart is ambiguous:"
                    f" write boot(self, id), or mark {key[1].__name__}.{field.name} durable() if a"
                    " node stores it"
                )
        self._fresh[key] = boots[0]
        return boots[0]

    def _nested_durable_classes(self) -> set[type]:
        """Most models have none, and their crashes need not search every local state."""
        classes = self._value.classes
        if len(classes) != self._class_count:
            for cls in classes:
                check_durable_annotations(cls)
            # A process may keep a copy of a peer's whole state, whose declarations are the peer's.
            roles = {type(local) for local in self.locals()}
            roles.update(type(local) for states in self.shared() for local in states)
            self._nested_durable = set(filter(durable_names, classes)) - roles
            self._class_count = len(classes)
        return self._nested_durable
