"""A driver for Ledger. The imaginary server is a pair of sets for each node."""

from splitbrain.reproduce.driver import BASE_KEY, Driver, Expected, Server
from splitbrain.reproduce.symptoms import lost_write


class LedgerDriver(Driver):
    server = Server(("ledgerd",), r"(?P<name>Ledger) (?P<version>[0-9.]+)", (1,), "make install")
    parameters = frozenset({"fsync"})
    symptoms = {"writes_survive": lost_write}
    requests = {"write": "write"}

    def __init__(self, model):
        super().__init__(model)
        self.disk = {node: set() for node in self.nodes()}
        self.cache = {}

    def expected(self, local):
        return Expected(local.id == self.model.processes()[0])

    def start(self, node):
        self.hosts.start(node, [self.program])
        self.cache[node] = set(self.disk[node])

    def form(self, leader):
        for node in self.nodes():
            self.start(node)

    def checkpoint(self):
        self.disk = {node: set(keys) for node, keys in self.cache.items()}

    def leads(self, node):
        return node == next(filter(self.hosts.running, self.nodes()), None)

    def write(self, node, key):
        if not self.leads(node):
            return False
        self.cache[node].add(key)
        # After the first write, only a synchronous one reaches the disks and the other servers.
        for other in self.nodes() if self.model.fsync or key == BASE_KEY else ():
            self.cache[other].add(key)
            self.disk[other].add(key)
        return True

    def stores(self, node, key):
        return key in self.cache[node] if self.hosts.running(node) else None


DRIVER = LedgerDriver
