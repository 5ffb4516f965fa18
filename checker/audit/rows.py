"""Gives each real cluster one row: files that only supply a deployment are reported with it.

Rows and unread files are merged, never dropped. A merged row has no verdict, or rests on a guess.
"""

import os
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum, auto
from functools import cached_property
from itertools import takewhile
from pathlib import Path

from attrs import define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.deployment import dockerfile, scripts, systemd
from splitbrain.configuration.diagnostics import INVALID, Diagnostic, Place, unknown
from splitbrain.configuration.overlooked import lower_text
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.walking import variant_of
from splitbrain.failures.preparation import Prepared, prepare

#: Folders that sort the files of one project by their kind.
_SUBFOLDER = re.compile(
    r"conf\w*(?:\.d)?|etc|templates?|files|tasks|handlers|defaults|vars|scripts?|shell|bin|lib"
    r"|manifests|recipes|attributes|systemd|docker|k8s|kubernetes|deploy\w*|install|provision\w*"
    r"|tests?"
)
#: The files of a role or a cookbook belong to it, whatever their format.
_IN_ROLE = re.compile(r"(?:^|/)(?:tasks|handlers|defaults|templates|files|roles)/")
_DEPLOYMENT = re.compile(r"(?:\.(?:ya?ml|json|tf|nomad|pp|sls|bicep|jsonnet|nix)|Vagrantfile)$")
_TEMPLATE = re.compile(r"\.(?:j2|erb|te?mpl(?:ate)?|tpl|in)\b|(?:^|/)templates?/")
_ENVIRONMENTS = {"dev", "prod", "stag", "qa", "uat"}
_LAUNCHERS = (dockerfile.WRAPPING, scripts.WRAPPING, systemd.WRAPPING)
#: Limit on the entries of one system that are compared with each other.
_MAX_ENTRIES = 300


class _Kind(Enum):
    DEPLOYMENT = auto()
    #: A Dockerfile, unit, script or role, which any number of machines may run.
    LAUNCHER = auto()
    SETTINGS = auto()


@define(eq=False, slots=False)
class _Entry:
    """A row, or else an unread file, with the entries that it has taken in."""

    system: SystemSpec | None
    kind: _Kind
    place: Place
    problems: tuple[Diagnostic, ...]
    row: Prepared | None = None
    parts: list["_Entry"] = field(factory=list)
    merged: bool = False

    @cached_property
    def project(self) -> tuple[str, ...]:
        """The folder of its project."""
        folder = Path(os.path.abspath(self.place.file)).parent
        while folder != Path.cwd() and _SUBFOLDER.fullmatch(folder.name.lower()):
            folder = folder.parent
        return folder.parts

    @cached_property
    def environment(self) -> set[str]:
        return _ENVIRONMENTS.intersection(variant_of(self.place.file))

    @property
    def is_image(self) -> bool:
        return "dockerfile" in os.path.basename(self.place.file).lower()

    @property
    def is_single(self) -> bool:
        checks = self.row.checks if self.row else ()
        return bool(checks) and all(check.spec.single for check in checks)

    def take(self, part: "_Entry") -> None:
        self.parts += (part, *part.parts)
        part.merged = True


def one_row_each(
    rows: Sequence[Prepared], problems: Sequence[Diagnostic], systems: Sequence[SystemSpec]
) -> tuple[list[Prepared], list[Diagnostic]]:
    """Return the rows, and the problems that belong to none."""
    entries = [*map(_of_row, rows), *(_of_problem(problem, systems) for problem in problems)]
    by_system = defaultdict(list)
    for entry in entries:
        by_system[entry.system].append(entry)
    for system, own in by_system.items():
        if system and len(own) <= _MAX_ENTRIES:
            _merge_repeats(own)
            _merge_undecided(own)
            _merge_decided(own)
    results = [_result(entry) for entry in entries if not entry.merged]
    return (
        [result for result in results if isinstance(result, Prepared)],
        [result for result in results if isinstance(result, Diagnostic)],
    )


def _of_row(row: Prepared) -> _Entry:
    cluster = row.target.cluster
    kinds = {*map(_kind, cluster.servers)} or {_Kind.DEPLOYMENT}
    kind = next(kind for kind in _Kind if kind in kinds)
    return _Entry(row.target.system, kind, cluster.place, row.problems, row)


def _kind(node: Node) -> _Kind:
    if node.count or node.volume or node.workload.wrapping not in ("", *_LAUNCHERS):
        return _Kind.DEPLOYMENT
    return _Kind.LAUNCHER if node.process or node.workload.wrapping else _Kind.SETTINGS


def _of_problem(problem: Diagnostic, systems: Sequence[SystemSpec]) -> _Entry:
    file = problem.location.file
    name = _TEMPLATE.sub("", os.path.basename(file))
    if any(name == system.files[0] for system in systems):
        kind = _Kind.SETTINGS
    elif _DEPLOYMENT.search(file) and not _IN_ROLE.search(file):
        kind = _Kind.DEPLOYMENT
    else:
        kind = _Kind.LAUNCHER
    return _Entry(_system_of(problem, name, systems), kind, problem.location, (problem,))


def _system_of(problem: Diagnostic, name: str, systems: Sequence[SystemSpec]) -> SystemSpec | None:
    """Return the only system that a problem concerns, by the most specific evidence."""
    path = Path(problem.location.file)
    text = lower_text(path)
    mentioned = [system for system in systems if system.mentioned(f"{name} {text}")]
    for candidates in (
        [system for system in systems if system.title in problem.message],
        [system for system in systems if name == system.files[0]],
        mentioned,
        [system for system in mentioned if system.mentioned(name) and _is_part(path)],
    ):
        if len(candidates) == 1:
            return candidates[0]
    return None


def _is_part(path: Path) -> bool:
    return bool(_IN_ROLE.search(path.as_posix())) or not _DEPLOYMENT.search(path.name)


def _merge_repeats(entries: Sequence[_Entry]) -> None:
    """Merge variants of the same servers, and files of one folder with the same problem."""
    first: dict[object, _Entry] = {}
    for entry in (entry for entry in entries if entry.problems):
        key: object = entry.project, entry.problems[0].message, entry.problems[0].fix
        if entry.row:
            cluster = entry.row.target.cluster
            key = frozenset((n.place, n.workload.name) for n in cluster.servers or cluster.nodes)
        if first.setdefault(key, entry) is not entry:
            first[key].take(entry)


def _merge_undecided(entries: Sequence[_Entry]) -> None:
    """Give launchers and settings without a verdict to a deployment without one, or to each other."""
    for part in _open(entries, _Kind.LAUNCHER):
        deployments = _open(entries, _Kind.DEPLOYMENT)
        others = (entry for entry in _open(entries, _Kind.LAUNCHER) if entry is not part)
        if owner := (
            _nearest(part, deployments, _may_use)
            or _nearest(part, deployments, _may_run)
            or _nearest(part, others, lambda other, part: other.environment == part.environment)
        ):
            _join(owner, part, entries)
    for part in _open(entries, _Kind.SETTINGS):
        users = _open(entries, _Kind.DEPLOYMENT, _Kind.LAUNCHER)
        others = (entry for entry in _open(entries, _Kind.SETTINGS) if entry is not part)
        if owner := _nearest(part, users, _may_use) or _nearest(part, others, _are_templates):
            _join(owner, part, entries)


def _join(owner: _Entry, part: _Entry, entries: Sequence[_Entry]) -> None:
    """Among equals, the earlier entry stays."""
    if owner.kind is part.kind and entries.index(part) < entries.index(owner):
        owner, part = part, owner
    owner.take(part)


def _merge_decided(entries: Sequence[_Entry]) -> None:
    """Join settings files and images that have a verdict to an unread user of theirs.

    A single node is then no finding. Any other row keeps its checks, under a guess.
    """
    users = _open(entries, _Kind.DEPLOYMENT, _Kind.LAUNCHER)
    supplies = defaultdict(list)
    for entry in (entry for entry in entries if not entry.problems):
        passive = entry.kind is _Kind.SETTINGS or (entry.kind is _Kind.LAUNCHER and entry.is_image)
        if passive and (user := _nearest(entry, users, _may_use)):
            if entry.is_single:
                user.take(entry)
            else:
                supplies[user].append(entry)
    for user, (supply, *others) in supplies.items():
        malformed = any(p.rule == INVALID for part in (user, *user.parts) for p in part.problems)
        if not (others or malformed) and (user.kind is _Kind.LAUNCHER or not user.row):
            supply.take(user)


def _open(entries: Sequence[_Entry], *kinds: _Kind) -> list[_Entry]:
    """Return the remaining entries of these kinds that have no verdict."""
    return [
        entry for entry in entries if entry.problems and entry.kind in kinds and not entry.merged
    ]


def _nearest(
    part: _Entry, candidates: Iterable[_Entry], fits: Callable[[_Entry, _Entry], bool]
) -> _Entry | None:
    def closeness(entry: _Entry) -> tuple[int, int]:
        shared = sum(takewhile(bool, map(str.__eq__, entry.project, part.project)))
        return shared, -len(entry.project)

    fitting = (entry for entry in candidates if not part.merged and fits(entry, part))
    return max(fitting, key=closeness, default=None)


def _may_use(user: _Entry, part: _Entry) -> bool:
    """Whether a file is in the project of a deployment or a launcher."""
    if user.problems[0].rule == "input/chart":
        return part.is_image
    return part.environment <= user.environment and any(
        part.project[: len(entry.project)] == entry.project for entry in (user, *user.parts)
    )


def _may_run(user: _Entry, part: _Entry) -> bool:
    """Whether a deployment has a private image, which may be built anywhere in the tree."""
    return any(
        node.process and node.process.image and not (node.image and node.image.complete)
        for node in (user.row.target.cluster.nodes if user.row else ())
    )


def _are_templates(first: _Entry, second: _Entry) -> bool:
    return (first.project, first.environment) == (second.project, second.environment) and all(
        _TEMPLATE.search(entry.place.file) for entry in (first, second)
    )


def _result(entry: _Entry) -> Prepared | Diagnostic:
    members = [entry, *entry.parts]
    if entry.kind is _Kind.LAUNCHER:
        members.sort(key=lambda member: not (member.row and member.problems))
    problems = tuple(dict.fromkeys(_problems(members, entry)))
    row = next((part.row for part in (entry, *entry.parts) if part.row), None)
    if row is None:
        return _combined(*problems)
    if entry.problems or not problems:
        return evolve(row, checks=row.checks if not problems else (), problems=problems)
    user = entry.parts[0].place.file
    guess = Guess(f"{user} uses these settings unchanged")
    cluster = row.target.cluster
    nodes = tuple(node.assuming(guess) for node in cluster.nodes)
    row = prepare(evolve(row.target, cluster=evolve(cluster, nodes=nodes)))
    unread = (evolve(problem, severity="warning") for problem in problems)
    return evolve(row, warnings=(*row.warnings, *unread))


def _problems(members: Iterable[_Entry], owner: _Entry) -> Iterator[Diagnostic]:
    message = "on its own this is a single node, but the deployment may add its peers"
    for member in members:
        yield from member.problems
        if not (member.problems or member is owner):
            yield unknown(member.place, message, "Name the file to check it.")


def _combined(first: Diagnostic, *others: Diagnostic) -> Diagnostic:
    """Name the other problems in the first. Those of malformed files keep their messages."""
    listed = (
        f"{other.location}: {other.message}"
        if other.rule == INVALID and other.message != first.message
        else str(other.location)
        for other in others
    )
    message = f"{first.message} (also not read: {', '.join(listed)})"
    related = (*first.related, *(other.location for other in others))
    return evolve(first, message=message, related=related) if others else first
