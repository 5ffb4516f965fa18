"""A toy election, checked through `driver.rs`. Needs Rust 1.100."""

from splitbrain import Subprocess, bound, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


class Election(Subprocess):
    #: The highest term in which a node campaigns.
    terms: int = bound(1)

    build_command = ("cargo", "build", "--bin=driver")
    command = ("cargo", "run", "--quiet")
    view_class = LeaderView
    properties = (election_safety,)

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """A follower or candidate starts an election."""
