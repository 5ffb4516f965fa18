"""An election of one term, behind a driver."""

import sys

from splitbrain import Subprocess, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


class Voter(Subprocess):
    durable: bool = True

    command = [sys.executable, "-S", "driver.py"]
    reply_timeout = 1800
    view_class = LeaderView
    properties = (election_safety,)

    @timeout()
    def stand(self):
        pass
