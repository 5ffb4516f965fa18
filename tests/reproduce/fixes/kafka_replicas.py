"""Three brokers with Kafka's defaults get three replicas and a minimum of two."""

import re

from splitbrain.reproduce.waiting import until
from tests.reproduce.fixes.advice import NODES, Outcome
from tests.reproduce.fixes.kafka_servers import BROKER, TOPIC, Servers, is_kept, properties, write

MODEL = "kafka"
RULE = "kafka/one-replica"
VALUE = ["ReplicationFactor: 3", "min.insync.replicas=2"]
ROLES = {"n1": "broker,controller", "n2": "broker", "n3": "broker"}


def files():
    return {f"{node}/server.properties": properties(node, ROLES[node], {}) for node in NODES}


def trial(program, advice, emit):
    servers = Servers(program, ROLES)
    servers.create(NODES, {})
    write()
    if advice:
        servers.restart(NODES, {"default.replication.factor": 3})
        plan = advice.command('"partitions"', TOPIC=TOPIC)
        (servers.hosts.folder("n1") / "plan.json").write_text(plan)
        servers.follow(advice, "--execute")
        until("all replicas are in sync", lambda: not servers.follow(advice, "--under-replicated"))
        servers.follow(advice, "--alter")
        assert "  min.insync.replicas=2" in servers.follow(advice, "--describe --all")
    else:
        servers.restart(NODES, {"default.replication.factor": 3, "min.insync.replicas": 2})
    topics = servers.tool("kafka-topics.sh", "--bootstrap-server", BROKER, "--describe")
    return Outcome(is_kept(), re.findall(r"ReplicationFactor: \d|min.insync.replicas=\d", topics))
