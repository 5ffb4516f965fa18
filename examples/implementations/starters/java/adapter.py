"""A toy election, checked through `Driver.java`. Needs JDK 25 and Maven 3.10."""

import os

from splitbrain import Subprocess, bound, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView

CLASS_PATH = os.pathsep.join(["target/classes", "target/dependency/*"])


class Election(Subprocess):
    #: The highest term in which a node campaigns.
    terms: int = bound(1)

    build_command = ("mvn", "-B", "-q", "compile", "dependency:copy-dependencies")
    # Without the -XX option, the JVM omits the location of an exception that is thrown often.
    command = ("java", "-ea", "-XX:-OmitStackTraceInFastThrow", "-cp", CLASS_PATH, "Driver")
    view_class = LeaderView
    properties = (election_safety,)

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """A follower or candidate starts an election."""
