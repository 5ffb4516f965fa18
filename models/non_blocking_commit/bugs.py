"""A faulty variant of non-blocking commit (ACP_NB_WRONG). `bugs.toml` has the source."""

from attrs import frozen

from splitbrain.models.non_blocking_commit.model import NonBlockingCommit, Participant


@frozen
class DecidesBeforeForwarding(NonBlockingCommit):
    """A participant decides before forwarding the decision. It can crash as the only recipient, and
    the others abort."""

    def hear(self, s: Participant, outcome: str) -> Participant:
        return self.end(super().hear(s, outcome))
