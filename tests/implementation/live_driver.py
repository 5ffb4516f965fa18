"""A driver without a key, whose nodes count pings. The parameter `fault` applies at the third."""

import json
import os
import sys
import time

with open("pids", "a") as pids:
    print(os.getpid(), file=pids)
counts = {}
for line in sys.stdin:
    request = json.loads(line)
    with open("requests", "a") as log:
        log.write(line)
    id = request["id"]
    fault = request["parameters"]["fault"]
    if not request.get("continue"):
        counts[id] = 0
    for input in request["inputs"]:
        if input["type"] == "message":
            counts[id] += 1
    peers = [peer for peer in request["nodes"] if peer != id and input["type"] == "timeout"]
    reply = {
        "continue": True,
        "view": {"leads": False, "term": counts[id]},
        "sends": [{"to": peer, "message": {"type": "ping"}} for peer in peers],
    }
    if fault == "chance":
        address = os.urandom(8).hex()
        reply |= {"key": address, "state": f"{'x' * 200} callback: {address}"}
    elif counts[id] >= 3:
        if fault == "exit":
            sys.exit("out of luck")
        if fault == "hang":
            open("hung", "a").close()
            time.sleep(3_600)
        if fault == "panic":
            reply = {"panic": f"log.rs:7: index {id[1:]} is [bold]out[/] of range\nin append"}
        if fault == "stale" and request.get("continue"):
            reply["view"]["term"] = 0
    print(json.dumps(reply), flush=True)
