"""The adapter of node.go. Release 0.5.0 and its harness wrote the runs in this folder."""

from splitbrain import Subprocess, timeout
from splitbrain.properties.election import one_leader
from splitbrain.properties.views.leaders import LeaderView


class Node(Subprocess):
    action: str = ""

    command = ("./driver",)
    reply_timeout = 600
    panic_pattern = "^(panic|fatal error): "
    view_class = LeaderView
    properties = (one_leader,)

    @timeout(times=3)
    def act(self):
        """The node performs the action."""
