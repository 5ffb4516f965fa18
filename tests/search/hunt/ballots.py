"""An election without a log. The environment variable BUGS names the mistakes in its code."""

import os

from splitbrain import Implementation, option, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


def has(bug):
    return bug in os.environ.get("BUGS", "").split()


class Ballot(Implementation):
    hasty: bool = option(False, True)
    colour: str = option("red", "green")
    fixed: int = 0

    properties = (election_safety,)

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.send = send
        self.disk = {} if has("forgets") else disk
        self.votes = set()

    @timeout(when=lambda self: "vote" not in self.disk, times=1)
    def campaign(self):
        self.disk["vote"] = self.id
        self.votes = {self.id}
        for peer in self.peers:
            self.send(peer, ("ask", os.urandom(4).hex() if has("random") else ""))

    def receive(self, src, message):
        if message == "vote":
            self.votes.add(src)
            return
        votes_twice = (
            has("twice") or (has("hasty") and self.hasty) or (has("n3") and self.id == "n3")
        )
        if ("vote" not in self.disk or votes_twice) and not has("never"):
            self.disk["vote"] = src
            self.send(src, "vote")

    def view(self):
        quorum = 2 if has("two") else self.nodes // 2 + 1
        follows = 7 if has("number") else None
        return LeaderView(id=self.id, leads=len(self.votes) >= quorum, term=1, follows=follows)
