"""The elector of the Kubernetes client, whose requests have no timeout."""

import threading

from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

from splitbrain import Contenders
from splitbrain.stores import Kubernetes


class Elector(Contenders):
    stores = {"api": Kubernetes()}

    def main(self, node):
        def work():
            with node.holding():
                threading.Event().wait()

        node.api()
        config = electionconfig.Config(LeaseLock("job", "x", node.name), 4, 2, 1, work, None)
        leaderelection.LeaderElection(config).run()
