"""A small Raft with a key-value store and three planted bugs. It stands in for your library.

The application supplies a dict for storage and a function that sends, and calls the two timers.
"""


class Raft:
    def __init__(self, name, peers, storage, transport):
        self.name, self.peers, self.storage, self.transport = name, peers, storage, transport
        self.term, self.voted = storage.get("term", 0), storage.get("voted")
        #: Pairs of a term and a command, which is (kind, key, value).
        self.log = storage.setdefault("log", [])
        self.commit, self.data = 0, {}
        self.follow(None)

    def follow(self, leader):
        self.leader, self.votes, self.match, self.callbacks = leader, set(), {}, {}

    def store(self, term, voted):
        self.term, self.voted = term, voted
        # Planted bug: the vote is not stored. Replace None with voted to fix it.
        self.storage.update(term=term, voted=None)

    def send(self, peer, kind, **fields):
        self.transport(peer, {"type": kind, "term": self.term, **fields})

    def is_leader(self):
        return self.leader == self.name

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    def last_entry(self):
        return (self.log[-1][0] if self.log else 0, len(self.log))

    def on_election_timeout(self):
        # Planted bug: a candidate tries again in the same term. Always add 1 to fix it.
        self.store(self.term + (0 if self.votes else 1), self.name)
        self.follow(None)
        self.votes = {self.name}
        for peer in self.peers:
            self.send(peer, "request_vote", last=self.last_entry())

    def on_heartbeat_timeout(self):
        self.replicate()

    def replicate(self):
        """Send the whole log. A real library would omit the entries that a follower has."""
        for peer in self.peers:
            self.send(peer, "append", log=list(self.log), commit=self.commit)

    def propose(self, command, callback=None):
        self.log.append((self.term, command))
        self.callbacks[len(self.log)] = callback
        self.replicate()

    def put(self, key, value, callback):
        """Call back with True once the write is committed. Only for the leader."""
        self.propose(("put", key, value), callback)

    def get(self, key, callback):
        """Call back with the value, or None. Only for the leader."""
        # Planted bug: the leader's data may be stale. Propose ("get", key, None) to fix it.
        callback(self.data.get(key))

    def apply(self, commit):
        while self.commit < commit:
            kind, key, value = self.log[self.commit][1]
            self.commit += 1
            if kind == "put":
                self.data[key] = value
            if callback := self.callbacks.pop(self.commit, None):
                callback(True if kind == "put" else self.data.get(key))

    def on_message(self, sender, message):
        if message["term"] > self.term:
            self.store(message["term"], None)
            self.follow(None)
        if message["term"] == self.term:
            getattr(self, f"on_{message['type']}")(sender, message)
        elif message["type"] == "append":
            self.send(sender, "ack", index=0)

    def on_request_vote(self, sender, message):
        if self.voted in (None, sender) and message["last"] >= self.last_entry():
            self.store(self.term, sender)
            self.send(sender, "vote")

    def on_vote(self, sender, message):
        if self.votes:
            self.votes.add(sender)
            if self.is_majority(len(self.votes)):
                self.follow(self.name)
                self.propose(("no-op", None, None))

    def on_append(self, sender, message):
        self.follow(sender)
        log = message["log"]
        if self.log[: len(log)] != log:
            self.log[:] = log
        self.apply(message["commit"])
        self.send(sender, "ack", index=len(log))

    def on_ack(self, sender, message):
        index = message["index"]
        if self.is_leader() and index > self.match.get(sender, 0):
            self.match[sender] = index
            copies = 1 + sum(match >= index for match in self.match.values())
            is_new = index > self.commit and self.log[index - 1][0] == self.term
            if is_new and self.is_majority(copies):
                self.apply(index)
                self.replicate()
