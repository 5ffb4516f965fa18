"""Jobs that damage a Kafka cluster in the sandbox, and return what its tools or servers print."""

import subprocess
from contextlib import suppress
from itertools import count
from time import sleep

from splitbrain.models.kafka.driver import TOPIC
from splitbrain.models.kafka_common.driver import BROKER_PORT, CONTROLLER_PORT, java
from splitbrain.models.kafka_failover.driver import FailoverDriver
from splitbrain.models.kafka_failover.model import KafkaFailover
from splitbrain.models.kraft.driver import KraftDriver
from splitbrain.models.kraft.model import Kraft
from splitbrain.reproduce.cluster import Cluster
from splitbrain.reproduce.servers import attach
from splitbrain.reproduce.waiting import until
from splitbrain.systems.kafka.state import MAX_LAG_MILLISECONDS


def formed(driver, program):
    attach(driver, program)
    cluster = Cluster(driver)
    cluster.form("n1")
    return cluster


def tool(driver, name, *arguments):
    command = java(driver.program, f"org.apache.kafka.tools.{name}", *arguments)
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def topics(program, emit):
    """Describe a topic with min ISR 2 while its brokers fail one by one."""
    driver = FailoverDriver(KafkaFailover(eligible_leader_replicas_version=1))
    hosts = formed(driver, program).hosts

    def describe(node, isr):
        until(f"the ISR is {isr}", lambda: driver.in_sync() == isr)
        server = f"{hosts.address[node]}:{BROKER_PORT}"
        arguments = "--bootstrap-server", server, "--describe", "--topic", TOPIC
        return tool(driver, "TopicCommand", *arguments)

    found = {"healthy": describe("n1", {"n1", "n2", "n3"})}
    hosts.crash("n3")
    found["one-down"] = describe("n1", {"n1", "n2"})
    hosts.crash("n2")
    found["below-min-isr"] = describe("n1", {"n1"})
    hosts.crash("n1")
    driver.start("n3")
    return found | {"no-leader": describe("n3", set())}


def quorum(program, kraft_version, emit):
    """Describe three controllers before and after a follower has failed."""
    driver = KraftDriver(Kraft(kraft_version=kraft_version, first_leader=1))
    cluster, found = formed(driver, program), {}
    (leader,) = cluster.client.leaders()
    server = f"{driver.hosts.address[leader]}:{CONTROLLER_PORT}"

    def describe(state):
        for option in ("status", "replication"):
            arguments = "--bootstrap-controller", server, "describe", f"--{option}"
            found[f"{state}-{option}"] = tool(driver, "MetadataQuorumCommand", *arguments)

    describe("healthy")
    driver.hosts.crash(max({*driver.nodes()} - {leader}))
    for number in range(5):
        cluster.client.write(leader, f"key{number}")
    sleep(MAX_LAG_MILLISECONDS / 1000 + 1)
    describe("one-down")
    return found


def full_disk(program, node, emit):
    """Fill the disk of the only broker or controller, and return its log once it has exited."""
    driver = FailoverDriver(KafkaFailover(nodes=1, min_insync_replicas=1))
    attach(driver, program)
    hosts, numbers = driver.hosts, count()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "disk", hosts.data(node)], check=True)
    Cluster(driver).form("n1")
    with suppress(OSError):
        (hosts.data(node) / "ballast").write_bytes(bytes(64 << 20))

    def exited():
        # The controller writes empty records by itself.
        driver.write("n1", f"{next(numbers):0900}")
        return not hosts.alive(node)

    until(f"{node} exits", exited, 120)
    return (hosts.folder(node) / "server.log").read_text()
