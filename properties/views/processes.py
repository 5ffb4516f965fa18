"""The fields that every view has."""

from attrs import frozen

from splitbrain.spec.values import Id


# Without slots, so that a model's view may have several families. A view is hashed far more often than
# it is made.
@frozen(kw_only=True, cache_hash=True, slots=False)
class ProcessView:
    """Any process. up: False while it is crashed (set by the engine)."""

    id: Id
    up: bool = True
