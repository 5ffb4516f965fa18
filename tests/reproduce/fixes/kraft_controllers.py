"""A static quorum of one controller grows to three."""

import re

from tests.reproduce.fixes.advice import ADDRESS, Outcome
from tests.reproduce.fixes.kafka_servers import (
    CONTROLLER,
    VOTERS,
    Servers,
    is_kept,
    properties,
    write,
)

MODEL = "kraft"
RULE = "kraft/one-controller"
#: The ids of the running voters.
VALUE = {"1", "3", "4"}
ROLES = {"n1": "broker,controller", "n2": "broker", "n3": "controller", "n4": "controller"}
OLD = ("n1", "n2")
NEW = ("n3", "n4")


def files():
    return {f"{node}/server.properties": properties(node, ROLES[node], {}) for node in OLD}


def trial(program, advice, emit):
    servers = Servers(program, ROLES)
    servers.create(OLD, {})
    write()
    if advice:
        dynamic = {VOTERS: None, "controller.quorum.bootstrap.servers": CONTROLLER}
        servers.follow(advice, "kraft.version=1")
        servers.restart(OLD, dynamic)
        for node in NEW:
            servers.configure(node, dynamic)
            servers.follow(advice, "format", node)
            servers.launch(node)
            servers.await_start(node)
            servers.follow(advice, "add-controller", node)
        status = servers.follow(advice, "describe --status")
        voters = re.findall(r'"id": (\d)', re.search("CurrentVoters:.*", status)[0])
    else:
        voters = sorted(VALUE)
        static = {VOTERS: ",".join(f"{id}@{ADDRESS[f'n{id}']}:9093" for id in voters)}
        servers.create(NEW, static)
        servers.restart(OLD, static)
    return Outcome(is_kept(), {id for id in voters if servers.hosts.alive(f"n{id}")})
