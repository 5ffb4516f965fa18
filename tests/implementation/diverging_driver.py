"""A driver whose nodes count pings. It diverges on purpose; test_threads.py has the parameters."""

import json
import os
import sys
from pathlib import Path


def count(file):
    """Add this process to a file, and return the number of its lines."""
    with open(file, "a") as lines:
        print(os.getpid(), file=lines)
    return len(Path(file).read_text().split())


launch = count("pids")
counts = {}
# If this is set, only the drivers of other workers lapse.
steady = os.environ.get("STEADY_PARENT")
for line in sys.stdin:
    request = json.loads(line)
    id = request["id"]
    parameters = request["parameters"]
    last = request["inputs"][-1]["type"]
    received = [input["type"] for input in request["inputs"]].count("message")
    counts[id] = received + (counts[id] if request.get("continue") else 0)
    peers = [peer for peer in request["nodes"] if peer != id and last == "timeout"]
    reply = {
        "continue": True,
        "key": str(counts[id]),
        "view": {"term": counts[id]},
        "sends": [{"to": peer, "message": "ping"} for peer in peers],
    }
    fault = parameters["bug"] if counts[id] >= 3 else ""
    may_lapse = last == "message" and not fault and launch >= parameters["launch"]
    if may_lapse and parameters["lapse"] and steady != str(os.getppid()):
        chance = count("chances")
        if chance % parameters["period"] == 1:
            fault = parameters["lapse"]
    if fault == "fall":
        reply["view"]["term"] = -1
    elif fault == "answer":
        reply["answers"] = [{"id": "n9.9", "result": True}]
    elif fault == "send":
        reply["sends"] = [{"to": id, "message": "stray"}]
    elif fault == "panic":
        sys.exit(f"a log line\npanic: [bold]lost[/] {launch}\n\nlog.go:7\n" + "frame\n" * 1_000)
    elif fault == "exit":
        sys.exit("out of luck")
    print("panic: this one was recovered", file=sys.stderr, flush=True)
    print(json.dumps(reply), flush=True)
