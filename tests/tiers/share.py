"""Chooses the cases of the release tier that CI runs for one commit.

The choice depends only on a seed and on `durations.json`, so it is the same on every machine.
`python -m tests.tiers.share JOURNAL` rewrites that file from the journal of a complete release run.
"""

import hashlib
import json
import sys
from collections import defaultdict
from pathlib import Path
from statistics import mean

from tests.tiers.journal import RELEASE_ONLY, read_entries
from tests.tiers.markers import function_of

#: Seconds for each case of a test, on average. A case above MAX_CASE_SECONDS has its own entry.
DURATIONS = Path(__file__).with_name("durations.json")
#: The recorded seconds of a whole share, and of its longest case.
SHARE_SECONDS = 150
MAX_CASE_SECONDS = 30


def share_of(nodeids, seed, durations):
    """A random subset that fits into SHARE_SECONDS."""

    def position(nodeid):
        return hashlib.sha256(f"{seed} {nodeid}".encode()).digest()

    chosen = set()
    remaining_seconds = SHARE_SECONDS
    for nodeid in sorted(nodeids, key=position):
        seconds = durations.get(nodeid, durations.get(function_of(nodeid)))
        # A test that was never measured could take longer than all of CI.
        if seconds is not None and seconds <= min(remaining_seconds, MAX_CASE_SECONDS):
            chosen.add(nodeid)
            remaining_seconds -= seconds
    return chosen


def durations_of(entries):
    """The content of `durations.json`, from the entries of a journal."""
    short_cases = defaultdict(list)
    long_cases = {}
    for entry in entries:
        if not entry[RELEASE_ONLY]:
            continue
        if entry["seconds"] > MAX_CASE_SECONDS:
            long_cases[entry["id"]] = entry["seconds"]
        elif entry["outcome"] == "passed":
            short_cases[function_of(entry["id"])].append(entry["seconds"])
    durations = {name: round(mean(seconds), 2) for name, seconds in short_cases.items()}
    for nodeid, seconds in long_cases.items():
        if function_of(nodeid) in short_cases:
            durations[nodeid] = seconds
    return durations


if __name__ == "__main__":
    measured = durations_of(read_entries(Path(sys.argv[1])).values())
    if not measured:
        sys.exit(f"{sys.argv[1]}: no case of the release tier has passed; run .ci/release first")
    DURATIONS.write_text(json.dumps(measured, indent=1, sort_keys=True) + "\n", encoding="utf-8")
