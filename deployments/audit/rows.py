"""Applies the relations of `grouping.relations` to prepared clusters and unread files."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.declared import DECLARED
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.grouping import lone_servers
from splitbrain.configuration.grouping.entries import AuditEntry, of_problem
from splitbrain.configuration.grouping.relations import EntryLink, RowEffect, related
from splitbrain.configuration.settings import Guess, with_id
from splitbrain.failures.preparation import Prepared
from splitbrain.host import ospath


def one_row_each(
    prepared: Sequence[Prepared], inventory: Inventory, accepted: Collection[str] = ()
) -> list[Prepared]:
    """Return the rows. The inventory keeps the unread files, and gets the reason for each merge.

    accepted: the real paths of the files that may lack a verdict.
    """
    rows = {_entry(row): row for row in prepared}
    shown = {(p.location, p.message) for row in prepared for p in row.problems}
    unread = [p for p in inventory.found.problems if (p.location, p.message) not in shown]
    entries = [*rows, *filter(None, (of_problem(p, inventory.systems) for p in unread))]
    for entry in entries:
        if entry.problems:
            places = (entry.place, *(problem.location for problem in entry.problems))
            entry.accepted = any(ospath.realpath(place.file) in accepted for place in places)
    # A problem names the files that are listed because of it, so that a baseline accepts them too.
    parts: dict[Diagnostic, list[Place]] = defaultdict(list)
    for link in related(entries):
        row = rows.pop(link.part, None)
        problem = _problem(link.part)
        inventory.merged.append(unknown(link.part.place, str(link)))
        for owner in link.owners:
            if owner in rows:
                rows[owner] = _with_part(rows[owner], link, row)
        if link.relation.effect is RowEffect.NO_VERDICT:
            if row:
                unread.append(problem)
            of_owner = link.owners[0].problems
            if of_owner:
                cause = of_owner[0]
                parts[cause] += (problem.location, *parts[problem])
        elif not row:
            unread.remove(problem)

    def with_parts(problems: Iterable[Diagnostic]) -> tuple[Diagnostic, ...]:
        return tuple(evolve(p, related=(*p.related, *parts[p])) for p in problems)

    inventory.found.problems = [*with_parts(unread)]
    kept = [evolve(row, problems=with_parts(row.problems)) for row in rows.values()]
    return [*_with_lone_servers(kept, inventory)]


def with_cluster(row: Prepared, cluster: Cluster) -> Prepared:
    """Return a row whose cluster has other notes or guesses."""
    target = evolve(row.target, cluster=cluster)
    return evolve(row, target=target, checks=tuple(evolve(c, target=target) for c in row.checks))


def noting(row: Prepared, *notes: str) -> Prepared:
    """Return a row with further assumptions."""
    cluster = row.target.cluster
    return with_cluster(row, evolve(cluster, notes=tuple(dict.fromkeys((*cluster.notes, *notes)))))


def _guessing(row: Prepared, guess: Guess) -> Prepared:
    cluster = row.target.cluster
    return with_cluster(row, evolve(cluster, nodes=tuple(n.assuming(guess) for n in cluster.nodes)))


def _entry(row: Prepared) -> AuditEntry:
    cluster = row.target.cluster
    specs = [check.spec for check in row.checks]
    return AuditEntry(row.target.system, cluster.place, cluster, specs, row.problems)


def _problem(part: AuditEntry) -> Diagnostic:
    message = "these settings may be among those of another deployment, and were not checked"
    return next(iter(part.problems), unknown(part.place, message, "Name the file to check it."))


def _with_part(row: Prepared, link: EntryLink, merged: Prepared | None) -> Prepared:
    part = link.part
    effect = link.relation.effect
    if effect is RowEffect.ASSUMPTION:
        claim = "is no further" if part.is_single else "describes the same"
        return noting(row, f"{part.place.file} {claim} cluster")
    if effect is RowEffect.GUESS:
        problem = evolve(_problem(part), severity="warning")
        guess = Guess(f"{problem.location.file} changes no deciding setting", "files/unread")
        return evolve(_guessing(row, guess), warnings=(*row.warnings, problem))
    if effect is RowEffect.MERGED and merged:
        # The row that remains keeps any guess.
        return _union(*sorted((row, merged), key=lambda row: not row.target.cluster.guesses))
    return row


def _union(row: Prepared, variant: Prepared) -> Prepared:
    def both(ours: Sequence[Diagnostic], theirs: Sequence[Diagnostic]) -> tuple[Diagnostic, ...]:
        known = {*map(str, ours)}
        return *ours, *(finding for finding in theirs if str(finding) not in known)

    checks = (
        evolve(c, spec=evolve(c.spec, diagnostics=both(c.spec.diagnostics, other.spec.diagnostics)))
        for c, other in zip(row.checks, variant.checks, strict=True)
    )
    problems = both(row.problems, variant.problems)
    warnings = both(row.warnings, variant.warnings)
    declared = with_id(variant.target.cluster.notes, DECLARED)
    return noting(Prepared(row.target, tuple(checks), problems, warnings), *declared)


def _with_lone_servers(rows: Sequence[Prepared], inventory: Inventory) -> Iterator[Prepared]:
    """Add the guess that single nodes are separate, if they may be one cluster."""
    singles = defaultdict(list)
    for row in rows:
        if row.checks and all(c.spec.single for c in row.checks):
            singles[row.target.system].append(row.target.cluster)
    guesses = {
        cluster.nodes: guess
        for system, clusters in singles.items()
        for cluster, guess in lone_servers.guesses(system, clusters, inventory.walked)
    }
    for row in rows:
        guess = guesses.get(row.target.cluster.nodes)
        yield _guessing(row, guess) if guess else row
