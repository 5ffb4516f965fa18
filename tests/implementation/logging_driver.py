"""A driver that logs each input, and leads after two ticks. Its argument selects a behaviour."""

import json
import os
import sys
import time

mode = sys.argv[1]
ticks = {}
print("banner", file=sys.stderr)
if mode == "records":
    with open("launches", "a") as file:
        print(os.environ.get("SPLITBRAIN_LOG", "unset"), file=file)
for line in sys.stdin:
    request = json.loads(line)
    node = request["id"]
    if not request.get("continue"):
        ticks[node] = 0
    for input in request["inputs"]:
        if input["type"] == "timeout":
            ticks[node] += 1
        print(f"{input['type']} {ticks[node]} at {time.time()}", file=sys.stderr)
    if mode == "panics" and ticks[node] == 2:
        sys.exit("panic: the last words")
    view = {"leads": ticks[node] >= 2 and mode != "correct", "term": 1}
    print(json.dumps({"continue": mode != "stateless", "view": view}), flush=True)
if mode == "lingers":
    time.sleep(3_600)
# This exceeds the capacity of a pipe.
print("x" * 200_000)
with open(f"{os.getppid()}.exited", "w"):
    pass
