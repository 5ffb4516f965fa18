"""A rule of Eureka's self-preservation that was missing. `bugs.toml` gives the consequence."""

from attrs import frozen

from splitbrain.models.eureka_preservation.model import EurekaPreservation, Server


@frozen
class ExpectsTheRemoved(EurekaPreservation):
    """An evicted instance is still expected to renew, and is counted twice if it returns."""

    def evicted(self, s: Server) -> Server:
        return s
