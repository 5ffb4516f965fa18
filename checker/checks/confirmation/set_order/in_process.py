"""Repeats the calls of a search in this process, on copies of the model with other orders of sets."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from splitbrain.checks.confirmation.set_order import calls as c
from splitbrain.checks.confirmation.set_order.libraries import NotCopyable
from splitbrain.checks.confirmation.set_order.loop_free import loop_free
from splitbrain.checks.confirmation.set_order.model_source import ModelSource, source_of
from splitbrain.checks.confirmation.set_order.module_copies import ModuleCopies
from splitbrain.checks.confirmation.set_order.orders import ORDER_COUNT, Order
from splitbrain.host.undo import pause_garbage_collection, restoring
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.property_forms.forms import same_form
from splitbrain.semantics.system import System
from splitbrain.spec.claims.majority import declared_name
from splitbrain.spec.properties import folds_of
from splitbrain.spec.protocol import NAMED
from splitbrain.spec.values import SET_ORDER


@restoring
def verify_in_process(system: System, monitor: Monitor, *, is_sample: bool = False) -> None:
    """Raise ModelError if a result depends on the order, or NotCopyable if that stays unknown.

    Args:
        is_sample: Omit the calls that would be repeated in only one order.
    """
    if isinstance(SET_ORDER.get(), Order):
        return  # A module that is being copied runs a check at import.
    # The copies keep nearly all that they allocate, so collections would only traverse the heap.
    pause_garbage_collection()
    source = source_of(system.protocol, monitor.properties)
    copy = _Copy(system, monitor, source, 0)
    shared, dealt = c.sampled_calls(system, monitor, {*copy.blind_functions()})
    calls = [*enumerate(shared if is_sample else (*shared, *dealt))]
    in_all_orders = calls[: len(shared)]
    differing = copy.repeat(in_all_orders)
    for number in range(ORDER_COUNT):
        share = calls[len(shared) + number :: ORDER_COUNT]
        # If no set is iterated, one order suffices.
        if number and copy.order.uses:
            # A call that has iterated no set may still have read a cache that another call filled.
            # It needs no further order once a new copy has made it before iterating any set.
            in_all_orders.sort(key=lambda call: call[0] in copy.iterating)
            copy = _Copy(system, monitor, source, number)
            differing |= copy.repeat(in_all_orders)
            in_all_orders = [call for call in in_all_orders if call[0] not in copy.before_any_order]
            copy.order.uses += 1
        differing |= copy.repeat(share)
    if suspects := [calls[at][1] for at in sorted(differing)[: c.MAX_SUSPECT_CALLS]]:
        copies = (_Copy(system, monitor, source, number) for number in range(ORDER_COUNT))
        c.blame_order(system, monitor, suspects, [x.repeat(enumerate(suspects)) for x in copies])
        raise NotCopyable


class _Copy:
    """A system whose modules were loaded, and whose functions run, with one order."""

    def __init__(self, system: System, monitor: Monitor, source: ModelSource, number: int) -> None:
        self.order = Order(number)
        #: The numbers of the calls that have iterated a set.
        self.iterating = set[int]()
        #: Those of the calls that ended before anything, even an import, had iterated a set.
        self.before_any_order = set[int]()
        self._modules = ModuleCopies(source)
        self._originals = c.conditions(system, monitor.properties)
        with self._active():
            old = system.protocol
            new = self._modules(system.protocol)
            listed = ((*model.properties, *model.promises()) for model in (old, new))
            counterparts = dict(zip(*listed, strict=True))
            # A shortcut checks a shipped property that the model does not list.
            declared = (prop.declared for prop in monitor.properties)
            counterparts = {p: p for p in declared if p.is_shipped} | counterparts
            for prop in monitor.properties:
                if prop.expression:
                    counterparts[prop] = self._modules.invariant(prop)
            by_name = {prop.name: copy for prop, copy in counterparts.items()}
            for prop in monitor.properties:
                if prop.origin:
                    counterparts[prop] = same_form(prop, by_name[declared_name(prop)], new)
            self._properties = [counterparts[prop] for prop in monitor.properties]
            named = dict(zip(folds_of(counterparts), folds_of(counterparts.values()), strict=True))
            folds = tuple(named[fold] for fold in system.folds)
            self._shipped_folds = {fold.name for fold in system.folds if named[fold] is fold}
            self._system = System(new, system.environment, folds, False, system.observed)

    @contextmanager
    def _active(self) -> Iterator[None]:
        token = SET_ORDER.set(self.order)
        try:
            yield
        except (Exception, SystemExit) as error:
            raise NotCopyable from error
        finally:
            SET_ORDER.reset(token)

    def repeat(self, calls: Iterable[tuple[int, c.Call]]) -> c.Differences:
        """The calls that have another result here."""
        with self._active():
            return c.repeat(self._system, self._properties, self._watched_copies(calls))

    def _watched_copies(self, calls: Iterable[tuple[int, c.Call]]) -> Iterator[tuple[int, c.Call]]:
        """Yield the copy of each call, and then note whether its repetition has used the order."""
        for at, (function, args, result) in calls:
            uses = self.order.uses
            *args, result = self._modules.each((*args, result))
            yield at, (function, args, result)
            if not self.order.uses:
                self.before_any_order.add(at)
            elif self.order.uses > uses:
                self.iterating.add(at)

    def blind_functions(self) -> Iterator[c.Function]:
        """The functions that cannot depend on set order: loop-free handlers and shipped properties."""
        # A constant that was built from a set can reach any function.
        if self.order.uses or (free := loop_free(self._modules.sources)) is None:
            return
        with self._active():
            functions = c.named_calls(self._system)
            model = self._system.model_cache
        for key, call in functions.items():
            names = {call.handler.name} if call.handler else {call.what}
            if call in (model.deliver, model.ignores):
                names = {handler.name for handler in model.of("deliver")}
            elif call.handler and call.handler.kind not in NAMED:
                names = {handler.name for handler in model.of(call.handler.kind)}
            if names <= free or (call.what in self._shipped_folds and not call.handler):
                yield key
        for at, prop in enumerate(c.conditions(self._system, self._properties)):
            if prop is self._originals[at]:
                yield at
