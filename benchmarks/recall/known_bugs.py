"""Recognises traces that may show a bug of an unmodified library (docs/authors/libraries.md).

A fault can change a message of such a trace, or shorten the way to the bug. The replay without the
fault then shows no violation, although the fault is not its cause.
"""

import re

_LEADER_LEAVES = r" (n\d+) (remove|demote)\(\1\)"
#: For each bug, patterns for the property and for a step or setting in the stored trace.
KNOWN_BUGS = {
    "etcd": [("recovers", _LEADER_LEAVES)],
    "raft-rs": [
        (".*", r" n\d+ request_snapshot\b"),
        ("recovers", r"(?s)priorities = true.* did not agree on a leader"),
    ],
    "hashicorp": [
        # With RestoreCommittedLogs, a restart loses the membership.
        (".*", r"(?s)restores_committed = true.* n\d+ crash"),
        # A snapshot empties a MonotonicLogStore, and the library does not notice.
        ("no_panic", r"(?s)monotonic = true.*log not found"),
        ("election_safety", r"\bheartbeat\("),
        ("recovers", _LEADER_LEAVES),
        ("recovers", r" n\d+ snapshot\b"),
    ],
}


def resembles_known_bug(library: str, property_name: str, trace_text: str) -> bool:
    """Whether a known bug could explain the violation."""
    return any(
        re.match(name, property_name) and re.search(needed, trace_text)
        for name, needed in KNOWN_BUGS.get(library, [])
    )
