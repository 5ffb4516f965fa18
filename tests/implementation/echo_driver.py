"""A driver whose view shows its process id, its parameters and its SPLITBRAIN_RANDOM."""

import json
import os
import sys

for line in sys.stdin:
    request = json.loads(line)
    view = {
        "pid": os.getpid(),
        "random": os.environ.get("SPLITBRAIN_RANDOM"),
        "batch": request["parameters"]["batch"],
    }
    print(json.dumps({"continue": True, "view": view}), flush=True)
