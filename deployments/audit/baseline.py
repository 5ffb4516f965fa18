"""Baselines: accepted verdicts, each with a reason.

An entry accepts one verdict on one cluster, so a cluster that was undetermined and is now violated is
reported again. With `rules`, it accepts only findings of those rule ids.
"""

import tomllib
from collections.abc import Mapping, Sequence
from typing import Any

from attrs import evolve, frozen

from splitbrain.audit.acceptance import with_accepted_errors
from splitbrain.audit.judgement import EXIT, NO_VERDICT, Judgement
from splitbrain.configuration.rules.causes import SHARED, SPECIFIC, UNREACHABLE
from splitbrain.errors import UsageError, did_you_mean
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.formats.versions import version_problem

VERSION = 1
KEYS = ("file", "cluster", "verdict", "reason")


@frozen
class Accepted:
    """One entry."""

    #: As seen from the folder of the baseline.
    file: str
    cluster: str
    verdict: str
    reason: str
    rules: Sequence[str] | None = None


def read_baseline(path: Path) -> tuple[Accepted, ...]:
    """The entries of a baseline. Raises UsageError."""
    try:
        found = tomllib.loads(path.read_text(encoding="utf-8-sig"))
    except (OSError, ValueError) as error:
        raise UsageError(f"{path}: cannot be read: {error}") from None
    if problem := version_problem(found.pop("version", 1), VERSION):
        raise UsageError(f"{path}: {problem}")
    rows = found.get("accepted", [])
    if set(found) - {"accepted"} or not isinstance(rows, list):
        raise UsageError(f"{path}: a baseline may contain only [[accepted]] tables")
    return tuple(_entry(path, number, row) for number, row in enumerate(rows, 1))


def _entry(path: Path, number: int, row: Any) -> Accepted:
    where = f"{path}: entry {number}"
    if not isinstance(row, dict):
        raise UsageError(f"{where}: expected a table [[accepted]] with {', '.join(KEYS)}")
    rules = row.get("rules", [])
    if not isinstance(rules, list) or not all(isinstance(rule, str) for rule in rules):
        raise UsageError(f"{where}: rules must be a list of rule ids")
    for key in row:
        if key not in (*KEYS, "rules"):
            raise UsageError(f"{where}: unknown key {key!r}{did_you_mean(key, KEYS)}")
    for key in KEYS:
        if not isinstance(row.get(key), str) or (key != "cluster" and not row[key].strip()):
            raise UsageError(f"{where}: {key} is missing: each entry needs {', '.join(KEYS)}")
    if row["verdict"] not in EXIT:
        raise UsageError(
            f"{where}: {row['verdict']!r} is not a verdict{did_you_mean(row['verdict'], EXIT)}"
        )
    return Accepted(**row)


def unread_files(baseline: Path, entries: Sequence[Accepted]) -> set[str]:
    """Return the real paths of the files that are accepted without a verdict."""
    return {ospath.realpath(baseline.parent / e.file) for e in entries if e.verdict == NO_VERDICT}


def accept(
    judgements: Sequence[Judgement], baseline: Path, entries: Sequence[Accepted]
) -> tuple[list[Judgement], list[Accepted]]:
    """Return the judgements with the accepted ones marked, and the entries that match none."""
    marked = list(judgements)
    unused = []
    files = [{*map(ospath.realpath, judgement.files)} for judgement in judgements]
    for entry in entries:
        file = ospath.realpath(baseline.parent / entry.file)
        in_file = {n: judgement for n, judgement in enumerate(judgements) if file in files[n]}
        matches = [n for n in _named(entry.cluster, in_file) if _covers(entry, judgements[n])]
        for number in matches:
            marked[number] = _accepted(marked[number], entry)
        if not matches:
            unused.append(entry)
    # An accepted problem covers the unread files that are listed as its parts.
    parts = {p: j.accepted for j in marked if j.accepted for d in j.diagnostics for p in d.related}
    for number, judgement in enumerate(marked):
        if not (judgement.system or judgement.accepted) and judgement.place in parts:
            marked[number] = evolve(judgement, accepted=parts[judgement.place])
    return marked, unused


def _accepted(judgement: Judgement, entry: Accepted) -> Judgement:
    if entry.rules is None or entry.verdict != "violated" or judgement.accepted:
        return evolve(judgement, accepted=entry.reason, accepted_errors="")
    return with_accepted_errors(judgement, _rules(entry), entry.reason)


def _rules(entry: Accepted) -> set[str]:
    rules = {*(entry.rules or ())}
    return {*rules, *SHARED, *SPECIFIC} if UNREACHABLE in rules else rules


def _named(name: str, candidates: Mapping[int, Judgement]) -> list[int]:
    """Find a cluster of one file: by name, else by a workload's name, else as the only one.

    The fallbacks keep an entry valid when better grouping renames its cluster.
    """
    workloads = set(name.split(", "))
    return (
        [number for number, judgement in candidates.items() if judgement.cluster == name]
        or [number for number, judgement in candidates.items() if workloads & judgement.aliases]
        or (list(candidates) if len(candidates) == 1 else [])
    )


def _covers(entry: Accepted, judgement: Judgement) -> bool:
    errors = {f.diagnostic.rule for f in judgement.findings if f.diagnostic.severity == "error"}
    same = entry.verdict == judgement.verdict != "holds"
    return same and (entry.rules is None or errors <= _rules(entry))
