"""A driver for an election of one term. The parameter `fault` makes it misbehave at a vote."""

import json
import os
import subprocess
import sys
import time


def reply(id, nodes, parameters, inputs):
    fault = parameters["fault"]
    stored = None
    for input in inputs:
        sends = []
        if input["type"] == "start":
            voted = stored
            votes = set()
        elif input["type"] == "timeout":
            voted = id
            sends = [{"to": peer, "message": {"type": "ask"}} for peer in nodes if peer != id]
        elif input["message"]["type"] == "yes":
            votes.add(input["from"])
        elif voted is None:
            voted = input["from"]
            sends = [{"to": voted, "message": {"type": "yes"}}]
        stored = None if fault == "forget" else voted
    leads = 2 * (len(votes) + 1) > len(nodes)
    answer = {
        "key": repr((voted, leads if fault == "short-key" else sorted(votes))),
        "disk": repr(stored),
        "view": {"leads": leads, "term": 1, "voted": voted},
        "enabled": [] if voted or (len(nodes) > 3 and id != "n1") else ["stand"],
        "sends": sends,
    }
    return misbehave(fault, answer) if votes else json.dumps(answer)


def misbehave(fault, answer):
    match fault:
        case "exit":
            sys.exit("out of luck")
        case "kill":
            os.kill(os.getpid(), 9)
        case "hang":
            open(f"{sys.argv[1]}.hung", "w").close()
            time.sleep(3_600)
        case "text":
            return "elected!"
        case "twice":
            return f"{json.dumps(answer)}\n{json.dumps(answer)}"
        case "chance":
            answer["key"] = os.urandom(8).hex()
        case _ if fault.startswith("{"):
            answer = {name: v for name, v in (answer | json.loads(fault)).items() if v != "omit"}
    return json.dumps(answer)


if __name__ == "__main__":
    child = subprocess.Popen(["sleep", "3600"], stdout=subprocess.DEVNULL)
    with open(sys.argv[1], "a") as pids:
        print(os.getpid(), child.pid, file=pids)
    for line in sys.stdin:
        print(reply(**json.loads(line)), flush=True)
