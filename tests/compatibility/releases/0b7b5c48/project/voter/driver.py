"""A driver for an election of one term."""

import json
import sys


def reply(id, nodes, parameters, inputs):
    stored = None
    for input in inputs:
        sends = []
        if input["type"] == "start":
            voted, votes = stored, set()
        elif input["type"] == "timeout":
            voted = id
            sends = [{"to": peer, "message": {"type": "ask"}} for peer in nodes if peer != id]
        elif input["message"]["type"] == "yes":
            votes.add(input["from"])
        elif voted is None:
            voted = input["from"]
            sends = [{"to": voted, "message": {"type": "yes"}}]
        stored = voted if parameters["durable"] else None
    leads = 2 * (len(votes) + 1) > len(nodes)
    answer = {
        "key": repr((voted, sorted(votes))),
        "disk": repr(stored),
        "view": {"leads": leads, "term": 1, "voted": voted},
        "enabled": [] if voted else ["stand"],
        "sends": sends,
    }
    return json.dumps(answer)


for line in sys.stdin:
    print(reply(**json.loads(line)), flush=True)
