"""Recognises traces that may show a bug of an unmodified library (docs/authors/libraries.md).

A fault can change a message of such a trace. Its replay without the fault then diverges, although
the fault did not cause the violation.
"""

import re

_LEADER_LEAVES = r"^\W*(n\d+) .*\b(remove|demote)\(\1\)"
#: For each bug, patterns for the property and for a step that the bug needs.
KNOWN_BUGS = {
    "etcd": [("recovers", _LEADER_LEAVES)],
    "raft-rs": [(".*", r"\brequest_snapshot\b")],
    "hashicorp": [
        ("election_safety", r"\bheartbeat\("),
        ("recovers", _LEADER_LEAVES),
        ("recovers", r"\bsnapshot\b"),
    ],
}


def resembles_known_bug(library: str, property_name: str, steps: tuple[str, ...]) -> bool:
    """Whether a known bug could explain the violation."""
    return any(
        re.match(name, property_name) and any(re.search(needed, step) for step in steps)
        for name, needed in KNOWN_BUGS.get(library, [])
    )
