"""A replica set with two members gets a third. PyMongo sends what the shell's helpers would."""

import json
from contextlib import suppress

import yaml

from splitbrain.reproduce.hosts import Hosts
from splitbrain.reproduce.waiting import until
from tests.reproduce.fixes.advice import ADDRESS, NODES, Outcome

MODEL = "mongodb"
RULE = "quorum/two-voters"
VALUE = 3


def configuration(nodes):
    members = [{"_id": id, "host": f"{ADDRESS[node]}:27017"} for id, node in enumerate(nodes)]
    return {"_id": "shop", "members": members}


def files():
    return {"init.js": f"rs.initiate({json.dumps(configuration(NODES[:2]))})\n"}


def trial(program, advice, emit):
    from pymongo import MongoClient
    from pymongo.errors import OperationFailure

    hosts = Hosts(NODES)
    for node in NODES:
        options = ["--replSet=shop", "--dbpath=data", "--oplogSize=50", "--nounixsocket"]
        hosts.start(node, [program, *options, f"--bind_ip={ADDRESS[node]}"])
        hosts.await_port(node, 27017, 120)
    first = MongoClient(ADDRESS["n1"], directConnection=True)
    first.admin.command("replSetInitiate", configuration(NODES[:2]))
    client = MongoClient(ADDRESS["n1"], replicaSet="shop", serverSelectionTimeoutMS=90_000)
    client.shop.orders.insert_one({"_id": "kept"})

    def stored():
        return client.admin.command("replSetGetConfig")["config"]

    def set_third_member(member):
        config = stored()
        config["members"][2:] = [{"_id": 2, **member}]
        config["version"] += 1
        client.admin.command("replSetReconfig", config)

    def third_is_secondary():
        return client.admin.command("replSetGetStatus")["members"][2]["stateStr"] == "SECONDARY"

    if advice:
        call = advice.command("rs.add", HOST=ADDRESS["n3"], PORT=27017)
        member = yaml.safe_load(call.removeprefix("rs.add(").removesuffix(")"))
        set_third_member(member)
        until("n3 has synchronised", third_is_secondary, 120)
        set_third_member(member | {"votes": 1, "priority": 1})
    else:
        with suppress(OperationFailure):
            first.admin.command("replSetInitiate", configuration(NODES))
    votes = sum(member["votes"] for member in stored()["members"])
    return Outcome(bool(client.shop.orders.find_one("kept")), votes)
