"""A toy election with goroutines and timers. Needs Go 1.27."""

from splitbrain import Subprocess, bound, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


class Election(Subprocess):
    #: The highest term in which a node campaigns.
    terms: int = bound(1)
    #: Seeds math/rand and, with the overlay, the choices of `select`.
    schedule: int = 0

    build_command = ("go", "build", "-o", "driver", ".")
    command = ("./driver",)
    # A panic in any goroutine ends the driver.
    panic_pattern = "^(panic|fatal error): "
    view_class = LeaderView
    properties = (election_safety,)

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """The clock of a follower or candidate advances until it asks for votes."""
