"""Models whose local states only refer to data that the model instance holds."""

from collections.abc import Sequence
from typing import Any

import attrs

from splitbrain.spec.protocol import Protocol


@attrs.frozen
class Stateful(Protocol[Any]):
    """A model that can be called only with the states that this very instance has returned.

    Its states mean nothing in another process, so it has no checkpoints, and traces show its views.
    """

    def confirm(self, runs: Sequence[Any], exhaustive: bool) -> tuple[str, ...]:
        """Raise ModelError unless a finished search is valid. Returns the limits of its verdict.

        runs: the runs that will be reported. exhaustive: whether a claim about all runs will be.
        """
        raise NotImplementedError
