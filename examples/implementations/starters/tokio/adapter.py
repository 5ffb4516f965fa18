"""A toy election with tasks and timers, checked through `driver.rs`. Needs Rust 1.100."""

from splitbrain import Subprocess, bound, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


class Election(Subprocess):
    #: The highest term in which a node campaigns.
    terms: int = bound(1)
    #: Seeds the choices of tokio, such as those of `select!`.
    schedule: int = 0

    build_command = ("cargo", "build", "--bin=driver")
    command = ("cargo", "run", "--quiet")
    view_class = LeaderView
    properties = (election_safety,)

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """The clock of a follower or candidate advances until it asks for votes."""
