"""View tables: the views of local states, and the resulting histories."""

from contextlib import suppress
from itertools import count

from splitbrain.errors import ModelError
from splitbrain.semantics.calls.merged_views import Representatives
from splitbrain.semantics.system import System
from splitbrain.spec.locality import Fields
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.tabulate.interners import Interners
from splitbrain.table.tabulate.projections import Projections


class ViewTables:
    """The views of local states, and the values of history variables after a view has changed."""

    def __init__(
        self,
        system: System,
        interners: Interners,
        storage: Storage,
        projections: Projections,
        fields: Fields,
    ) -> None:
        """fields: views that agree on these share a number, because nothing reads more of them."""
        self._representative = Representatives(fields) if fields else None
        if fields:
            system.merged_views.is_relied_on = True
        self._system = system
        self._interners = interners
        self._storage = storage
        self._projections = projections
        #: For each process, the number of local states whose views were prefetched.
        self._prefetched = [0] * interners.n
        self._change_numbers = count()

    def prefetch(self) -> None:
        """Memoise the views of new local states. No table is written, so kernels may be running."""
        view = self._system.model_cache.view
        for i, numbers in enumerate(self._interners.locals):
            for local in numbers.items[self._prefetched[i] :]:
                # The search may never reach a call that fails.
                with suppress(ModelError):
                    view(local)
            self._prefetched[i] = len(numbers.items)

    def fill_view(self, down: int, i: int, local_id: int) -> None:
        """Tabulate the view of a local state, for a process that is up or down."""
        arena = self._storage.arena
        interners = self._interners
        if arena.get("views", down, i, local_id) < 0:
            view = self._system.model_cache.view(interners.locals[i].items[local_id], not down)
            if self._representative:
                view = self._representative(view)
            number = interners.views(self._projections.of(i, view))
            arena.put("views", number, down, i, local_id)

    def fill_history(self, history: int, old: int, new: int) -> None:
        """Find the history after the view of a process has changed."""
        interners = self._interners
        combinations = self._storage.combinations
        change = combinations.get(a.MEMO_CHANGE, old, new)
        if change < 0:
            change = next(self._change_numbers)
            combinations.put(a.MEMO_CHANGE, old, new, change)
        if combinations.get(a.MEMO_FOLD, history, change) < 0:
            before = interners.views.items[old]
            after = interners.views.items[new]
            values = self._system.histories.after(interners.histories.items[history], before, after)
            combinations.put(a.MEMO_FOLD, history, change, interners.histories(values))
