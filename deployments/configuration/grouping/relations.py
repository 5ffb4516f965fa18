"""Decides which files get a row: one ordered table of the relations between two entries.

An entry that has a relation to another gets no row of its own. Unread input is never dropped: it is
listed, or is a guess of the rows that it could change.

The examples are layouts from `tests/audit/test_rows.py`. In them, a private image is one that the
files do not build, so its containers have no verdict.
"""

import os
import re
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from enum import Enum
from itertools import takewhile

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import CHART, INVALID, UNKNOWN, Cause
from splitbrain.configuration.grouping import copies, unused_files
from splitbrain.configuration.grouping.clusters import group
from splitbrain.configuration.grouping.entries import LAUNCHERS, AuditEntry, Kind
from splitbrain.configuration.sources import lower_text
from splitbrain.configuration.system import SystemSpec
from splitbrain.host.ospath import Path

#: Limit on the entries that one is compared with.
_MAX_ENTRIES = 300
_DEPLOYS = re.compile(r"\b(?:install|wget|curl|tar|ssh|scp|sudo|systemctl|nohup|docker run)\b")


class RowEffect(Enum):
    """The effect of a relation on an entry."""

    #: Its servers are dropped before the clusters are checked, which frees its fragments.
    SKIPPED = "it is skipped"
    MERGED = "the two share a row"
    ASSUMPTION = "it is an assumption of that row"
    GUESS = "it is a guess of that row"
    NO_VERDICT = "it is listed without a verdict"


@frozen
class Relation:
    """A relation between two entries."""

    #: Completes "FILE is ... OTHER FILE".
    name: str
    effect: RowEffect
    #: Takes the entry, then the other.
    test: Callable[[AuditEntry, AuditEntry], object]
    #: Is equal for all entries that the test may relate.
    key: Callable[[AuditEntry], Hashable] = lambda entry: None
    #: It holds only if one other entry passes the test.
    sole: bool = False


@frozen
class EntryLink:
    """An entry's relation to the nearest other one; for a guess, to all that it could change."""

    part: AuditEntry
    relation: Relation
    owners: Sequence[AuditEntry]

    def __str__(self) -> str:
        owners = ", ".join(str(owner.place) for owner in self.owners)
        return f"{self.relation.name} {owners}, so {self.relation.effect.value}"


def _variant_key(entry: AuditEntry) -> Hashable:
    nodes = tuple((str(n.place), n.workload.name) for n in entry.servers or entry.cluster.nodes)
    if entry.problems:
        return (entry.cluster.name, frozenset(nodes)) if nodes else entry
    # A profile may add spare nodes, which follow the others.
    return nodes[:3], entry.results


def _content_key(entry: AuditEntry) -> Hashable:
    names = tuple(node.workload.name for node in entry.servers)
    return (entry.project, names, entry.results) if entry.specs else entry


def _is_generated(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether it is a manifest or a Compose file that a script writes."""
    written = part.kind is Kind.DEPLOYMENT and part.place.file.endswith(".sh")
    return written and any(node.workload.platform not in LAUNCHERS for node in part.servers[:1])


def _may_use(user: AuditEntry, part: AuditEntry) -> bool:
    """Whether a deployment or a launcher without a verdict has a file in its project."""
    if not user.problems or user.kind is Kind.SETTINGS:
        return False
    if user.problems[0].rule == CHART:
        # chart/Chart.yaml is not rendered, and may run the image of b/Dockerfile.
        return part.is_image
    return user.contains(part)


def _needs_user(part: AuditEntry, user: AuditEntry) -> bool:
    """Whether readable settings leave the size of their cluster to a user without a verdict."""
    if not (part.specs and part.is_passive and user.problems) or user.accepted:
        return False
    if part.is_single:
        # node/zoo.cfg lists no servers, and compose.yaml runs three of a private image.
        return _may_use(user, part) or _may_render(user, part)
    return not part.is_sized and _may_replicate(user, part) and _may_use(user, part)


def _may_render(user: AuditEntry, part: AuditEntry) -> bool:
    """Whether a user anywhere in the tree may add the members to a template of settings.

    The unread a/job.nomad may render b/templates/zoo.cfg, but dev/job.nomad renders nothing in prod/.
    """
    if not (part.is_template and part.kind is Kind.SETTINGS):
        return False
    renders = user.is_template or not user.cluster.nodes or user.kind is Kind.LAUNCHER
    return renders and user.problems[0].rule != CHART and user.environment == part.environment


def _may_replicate(user: AuditEntry, part: AuditEntry) -> bool:
    """Whether a deployment without a verdict may run any number of servers from a file."""
    if user.kind is not Kind.DEPLOYMENT:
        return False
    if not user.cluster.nodes:
        # compose.yaml cannot be parsed, and a/Dockerfile starts a Sentinel.
        return part.kind is Kind.LAUNCHER and user.problems[0].rule == INVALID
    # compose.yaml starts a Sentinel from the absent /etc/s.conf, which may be a/sentinel.conf.
    lacks_file = any(p.cause in (Cause.ABSENT_SETTINGS, Cause.ABSENT_FILE) for p in user.problems)
    return lacks_file or part.is_template


def _is_unread(entry: AuditEntry) -> bool:
    """Whether it shows neither settings nor an error of its own, and is not accepted."""
    settings = any(node.document.settings for node in entry.cluster.nodes)
    return {p.rule for p in entry.problems} == {UNKNOWN} and not (settings or entry.accepted)


def _launches(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether an unread file may start servers from checked files that start none themselves.

    templates/zk.service.j2 starts a server from `{{ settings }}`, which may be files/zoo.cfg.
    """
    launcher = part.kind is Kind.LAUNCHER or not part.cluster.nodes
    checked = bool(owner.specs) and owner.is_passive
    return checked and launcher and _is_unread(part) and _may_use(part, owner)


def _edits(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether an unread script that starts no server names a file of a cluster.

    scripts/patch.sh runs `sed -i` on $HOME/conf/zoo.cfg, and compose.yaml mounts a zoo.cfg.
    """
    script = part.kind is Kind.LAUNCHER and not part.cluster.nodes and _is_unread(part)
    if not (script and owner.specs and owner.contains(part)):
        return False
    words = (word.text for node in owner.servers if node.process for word in node.process.argv[1:])
    files = (file for node in owner.servers for file in (node.document.file, node.place.file))
    names = {os.path.basename(file).lower() for file in (*words, *files)}
    text = lower_text(Path(part.place.file))
    return any(name in text for name in names if re.fullmatch(r"[\w.-]+\.[a-z]+", name))


def _may_maintain(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether an unread launcher that deploys nothing itself lies in a deployment's project.

    restart.sh runs `zkServer.sh start` with an absent file, beside a checked compose.yaml.
    """
    idle = (
        part.kind is Kind.LAUNCHER and _is_unread(part) and not (part.is_sized or part.is_template)
    )
    near = idle and owner.specs and owner.kind is Kind.DEPLOYMENT and owner.contains(part)
    return bool(near) and not _installs(part)


def _installs(part: AuditEntry) -> bool:
    is_script = part.place.file.endswith(".sh") or not part.is_passive
    return is_script and bool(_DEPLOYS.search(lower_text(Path(part.place.file))))


def _is_template_of(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether a file without a verdict is named like the template of a checked one.

    templates/compose.yaml.tpl cannot be parsed, and compose.yaml is checked.
    """
    return (
        bool(part.problems and owner.specs and not part.accepted)
        and part.rendered_name != os.path.basename(part.place.file)
        and (owner.project, owner.environment) == (part.project, part.environment)
        and part.rendered_name in map(os.path.basename, owner.cluster.files)
    )


def _is_unread_part(part: AuditEntry, owner: AuditEntry) -> bool:
    """Whether a file without a verdict, which deploys nothing itself, has a possible user."""
    if not part.problems or part.kind is Kind.DEPLOYMENT or owner.kind > part.kind:
        return False
    if owner.specs:
        # Beside a checked compose.yaml: zk/zk.service.j2, or settings on which no server starts.
        # Settings on which a server can start may be those of another cluster.
        invalid = all(problem.rule == INVALID for problem in part.problems)
        idle = invalid or (part.kind is Kind.LAUNCHER and not _installs(part))
        return idle and owner.kind is Kind.DEPLOYMENT and owner.contains(part) and not part.is_sized
    if owner.kind is Kind.SETTINGS:
        # Neither zoo.cfg.j2 nor old/zoo.cfg.j2 is rendered.
        return part.is_template and owner.is_template and owner.contains(part)
    if owner.contains(part):
        # conf/zoo.cfg.j2, beside a compose.yaml that runs a private image.
        return True
    # Launchers and templates serve each other anywhere in the tree, as
    # roles/a/templates/zk.service.j2 and roles/b/templates/zoo.cfg.j2 do.
    shared = part.kind is Kind.LAUNCHER or part.is_template
    anywhere = shared and (owner.kind is Kind.LAUNCHER or not part.cluster.nodes)
    return anywhere and owner.environment == part.environment


RELATIONS = (
    Relation("stock settings beside", RowEffect.SKIPPED, unused_files.is_stock),
    Relation("an unused start script for", RowEffect.SKIPPED, unused_files.is_entry_point),
    Relation("a template or copy of the settings of", RowEffect.SKIPPED, unused_files.is_copy),
    Relation("spare settings for the containers of", RowEffect.SKIPPED, unused_files.is_spare),
    Relation(
        "a profile or overlay with the result of", RowEffect.MERGED, lambda *_: True, _variant_key
    ),
    Relation("a generated copy of", RowEffect.MERGED, _is_generated, _content_key),
    Relation("a copy of", RowEffect.ASSUMPTION, copies.is_covered),
    Relation("a spare single node beside", RowEffect.ASSUMPTION, copies.is_spare),
    Relation("possibly the settings of", RowEffect.NO_VERDICT, _needs_user),
    Relation("an unread launcher of", RowEffect.GUESS, _launches, sole=True),
    Relation("an unread script that may edit", RowEffect.GUESS, _edits),
    Relation("an unread launcher beside", RowEffect.GUESS, _may_maintain, sole=True),
    Relation("an unread template of", RowEffect.GUESS, _is_template_of),
    Relation("possibly the original of the files of", RowEffect.GUESS, copies.is_original),
    Relation("an unread file in the project of", RowEffect.NO_VERDICT, _is_unread_part),
)


def unused(system: SystemSpec, nodes: Sequence[Node]) -> list[EntryLink]:
    """Return the clusters whose servers are skipped."""
    if not unused_files.may_exist(system, nodes):
        return []
    clusters = (c for c in group(system, nodes) if c.servers and system.is_cluster(c))
    entries = [AuditEntry(system, cluster.place, cluster) for cluster in clusters]
    return [*_links(entries, [r for r in RELATIONS if r.effect is RowEffect.SKIPPED])]


def related(entries: Sequence[AuditEntry]) -> list[EntryLink]:
    """Return the relations among checked clusters and unread files, in the order of the table."""
    return [*_links(entries, [r for r in RELATIONS if r.effect is not RowEffect.SKIPPED])]


def _links(entries: Sequence[AuditEntry], relations: Sequence[Relation]) -> Iterator[EntryLink]:
    # Of two entries that have a relation to each other, the earlier one in this order stays.
    rest = sorted(entries, key=lambda e: (e.kind, not e.cluster.nodes, e.is_passive, e.is_template))
    for relation in relations:
        groups = defaultdict(list)
        for entry in rest:
            groups[entry.system, relation.key(entry)].append(entry)
        for others in groups.values():
            for part in others[::-1]:
                fit = [o for o in others[:_MAX_ENTRIES] if o is not part and relation.test(part, o)]
                if fit and not (relation.sole and len(fit) > 1):
                    others.remove(part)
                    owners = fit if relation.effect is RowEffect.GUESS else [_nearest(part, fit)]
                    yield EntryLink(part, relation, owners)
        kept = {entry for others in groups.values() for entry in others}
        rest = [entry for entry in rest if entry in kept]


def _nearest(part: AuditEntry, candidates: Sequence[AuditEntry]) -> AuditEntry:
    def closeness(entry: AuditEntry) -> tuple[int, int]:
        shared = sum(takewhile(bool, map(str.__eq__, entry.project, part.project)))
        return shared, -len(entry.project)

    return max(candidates, key=closeness)
