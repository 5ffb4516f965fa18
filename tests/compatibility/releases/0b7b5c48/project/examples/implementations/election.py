"""Leader election with terms and majority votes. The application calls `tick` regularly."""

import logging
import random
import time


class Elector:
    def __init__(self, name, peers, store, transport):
        self.name, self.peers, self.store, self.transport = name, peers, store, transport
        self.log = logging.getLogger(f"election.{name}")
        self.term = store.get("term", 0)
        self.voted_for = None
        self.leader = None
        self.votes = set()
        self.messages_received = 0
        self.reset_timer()

    def reset_timer(self):
        self.deadline = time.monotonic() + random.uniform(0.15, 0.3)

    def broadcast(self, kind):
        for peer in self.peers:
            self.transport(peer, {"type": kind, "term": self.term})

    def enter_term(self, term):
        self.term = self.store["term"] = term
        self.voted_for, self.leader, self.votes = None, None, set()

    def tick(self):
        if self.leader == self.name:
            self.broadcast("heartbeat")
        elif time.monotonic() >= self.deadline:
            self.enter_term(self.term + 1)
            self.voted_for = self.name
            self.reset_timer()
            self.broadcast("request_vote")
            self.count_vote(self.name)

    def count_vote(self, voter):
        self.votes.add(voter)
        if self.leader is None and 2 * len(self.votes) > len(self.peers) + 1:
            self.log.info("elected in term %d", self.term)
            self.leader = self.name

    def on_message(self, sender, message):
        self.messages_received += 1
        if message["term"] > self.term:
            self.enter_term(message["term"])
        if message["term"] < self.term:
            return
        if message["type"] == "request_vote" and self.voted_for in (None, sender):
            self.voted_for = sender
            self.reset_timer()
            self.transport(sender, {"type": "vote", "term": self.term})
        elif message["type"] == "vote" and self.voted_for == self.name:
            self.count_vote(sender)
        elif message["type"] == "heartbeat":
            self.leader = sender
            self.reset_timer()
