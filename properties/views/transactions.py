"""The view of a process in a transaction."""

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView


@frozen(kw_only=True, cache_hash=True, slots=False)
class TransactionView(ProcessView):
    """A participant of a transaction. Both fields are None for a pure coordinator.

    decision: "committed" or "aborted" once it has ended the transaction. prepared: whether it has
    voted to commit, and has not aborted.
    """

    decision: str | None = None
    prepared: bool | None = None
