"""A register with a fixed primary and synchronous backups. `bug` plants a mistake."""

from splitbrain import Implementation, Recovery, bound, request, timeout
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.logs import LogView


class Store(Implementation):
    bug: str = ""
    resends: int = bound(0)

    recovery = Recovery(periodic="resend", write="put")
    clients = KeyValue(keys=("x",))

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.send = send
        self.log = disk.setdefault("log", [])
        self.acknowledged = dict.fromkeys(peers, 0)
        self.waiting = {}

    def leads(self):
        return self.id == "n1"

    @request(when=leads)
    def put(self, operation):
        self.log.append(operation["value"])
        if self.bug == "refuses":
            self.refuse(operation["id"])
        else:
            self.waiting[len(self.log)] = operation["id"]
        for peer in self.peers:
            self.send(peer, (len(self.log) - 1, self.log[-1:]))

    @request(when=lambda self: self.leads() or self.bug == "stale")
    def get(self, operation):
        self.answer(operation["id"], self.log[-1] if self.log else None)

    @timeout(when=lambda self, target: self.leads() and target != self.id, times="resends")
    def resend(self, target):
        if self.bug == "panics" and self.log:
            raise RuntimeError("cannot resend")
        if self.bug != "silent":
            self.send(target, (0, self.log))

    def receive(self, src, message):
        if self.leads():
            self.acknowledged[src] = max(self.acknowledged[src], message)
            for index in [i for i in self.waiting if i <= min(self.acknowledged.values())]:
                self.answer(self.waiting.pop(index), True)
        elif message[0] <= len(self.log):
            self.log += message[1][len(self.log) - message[0] :]
            self.send(src, len(self.log))

    def view(self):
        return LogView(id=self.id, leads=self.leads(), version=len(self.log))
