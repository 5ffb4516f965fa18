"""Converts the logs of etcd servers (3.4, with --logger=zap) to events of the `raft` model.

    python convert_etcd.py OUT e1.log e2.log e3.log

It writes OUT/n1.jsonl and so on, with each server's changes of role and its votes. The logs must
begin when the cluster is first started.

An etcd candidate becomes a follower when a majority rejects it. The model's candidate instead waits
for its next timeout, so that change of role is omitted.
"""

import json
import re
import sys
from itertools import pairwise
from pathlib import Path

ROLE = re.compile(r"(\w+) became (follower|candidate|leader) at term (\d+)")
VOTE = re.compile(r"(\w+) \[.*\] cast MsgVote for (\w+) \[.*\] at term (\d+)")
TALLY = re.compile(r"\w+ has received \d+ MsgVoteResp votes and (\d+) vote rejections")


def events(records, names):
    """etcd bootstraps a cluster in term 1, and the model in term 0."""
    for previous, record in pairwise([{"msg": ""}, *records]):
        tally = TALLY.fullmatch(previous["msg"])
        if tally and int(tally[1]) > len(names) / 2 and "became follower" in record["msg"]:
            continue
        if found := ROLE.fullmatch(record["msg"]):
            state = {"role": found[2]}
        elif found := VOTE.fullmatch(record["msg"]):
            state = {"voted": names[found[2]]}
        else:
            continue
        if term := int(found[3]):
            yield {
                "node": names[found[1]],
                "state": {**state, "term": term - 1},
                "time": record["ts"],
            }


def convert(out, files):
    logs = [
        [*map(json.loads, Path(file).read_text(encoding="utf-8").splitlines())] for file in files
    ]
    members = [next(filter(None, (ROLE.fullmatch(r["msg"]) for r in log)))[1] for log in logs]
    names = {member: f"n{number}" for number, member in enumerate(members, 1)}
    Path(out).mkdir(parents=True, exist_ok=True)
    for name, log in zip(names.values(), logs, strict=True):
        lines = (f"{json.dumps(event)}\n" for event in events(log, names))
        Path(out, f"{name}.jsonl").write_text("".join(lines), encoding="utf-8")


if __name__ == "__main__":
    convert(sys.argv[1], sys.argv[2:])
