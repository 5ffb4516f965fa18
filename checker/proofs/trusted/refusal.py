"""The error for a model or a request that a proof cannot cover."""

from splitbrain.errors import UnsoundError


class RefusedError(UnsoundError):
    """A proof cannot cover a construct. `location` is "file:line", or empty if there is none."""

    def __init__(self, location: str, reason: str) -> None:
        super().__init__(f"{location}: {reason}" if location else reason)
        self.location = location
        self.reason = reason
