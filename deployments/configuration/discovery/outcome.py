"""The inputs that decide the verdicts of some nodes, and a second attempt for Compose projects
without a verdict."""

from collections import defaultdict
from collections.abc import Callable, Container, Sequence
from os.path import dirname

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.grouping.clusters import group, membership
from splitbrain.configuration.platforms.compose import samples
from splitbrain.configuration.rules.validation import blockers
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import Workspace
from splitbrain.errors import ConfigurationError

_Entries = list[tuple[SystemSpec, Node]]


def outcome(nodes: _Entries) -> list[object] | None:
    """Return the models and parameters of all clusters, or None if one gets no verdict."""
    checks: list[object] = []
    try:
        for system in dict.fromkeys(system for system, _ in nodes):
            clusters = group(system, [node for owner, node in nodes if owner is system])
            for cluster in filter(system.is_cluster, clusters):
                if blockers(cluster, system.schema, frozenset()):
                    return None
                for check in system.checks(cluster, {}):
                    values = {name: given.value for name, given in check.parameters.items()}
                    checks.append("single" if check.single else (check.model, values))
    except ConfigurationError:
        return None
    return checks


def with_samples(
    projects: Sequence[Source], workspace: Workspace, search: Callable[[], Found]
) -> Found:
    """Search Compose files. Samples such as `.env.example` serve only where they matter."""
    found = search()
    generated = workspace.generated
    workspace.generated = dict(generated)
    notes: dict[str, list[str]] = defaultdict(list)
    if found.nodes:
        for source in projects:
            notes[dirname(source.file)] += samples.provide(source, workspace)
    nodes = search().nodes if any(notes.values()) else []
    workspace.generated = generated
    # A sample may activate profiles, so that a file has other projects.
    scopes = {node.workload.scope for _, node in nodes}
    regrouped = {n.place.file for _, n in found.nodes if n.workload.scope not in scopes}
    sampled = _by_project(nodes, regrouped)
    for key, entries in _by_project(found.nodes, regrouped).items():
        guesses = notes[dirname(entries[0][1].workload.place.file)]
        if guesses and _is_better(sampled.get(key, []), entries):
            _replace(found, entries, sampled[key], guesses)
    _without_options(found, projects, workspace, search)
    return found


def _replace(found: Found, old: _Entries, new: _Entries, guesses: Sequence[str]) -> None:
    found.nodes = [entry for entry in found.nodes if entry not in old]
    found.nodes += ((system, node.assuming(*guesses)) for system, node in new)


def _without_options(
    found: Found, projects: Sequence[Source], workspace: Workspace, search: Callable[[], Found]
) -> None:
    """Leave the optional variables of a start script empty, as Compose does, if that settles it."""
    unread = {node.place.file for _, node in found.nodes if node.unknown}
    options = {
        source.file: names
        for source in projects
        if source.file in unread and (names := samples.options(source, workspace))
    }
    if not options:
        return
    environ = workspace.environ
    workspace.environ = {**{n: "" for names in options.values() for n in names}, **environ}
    emptied = _by_project(search().nodes)
    workspace.environ = environ
    for key, entries in _by_project(found.nodes).items():
        names = options.get(entries[0][1].place.file, [])
        if names and outcome(entries) is None and outcome(emptied.get(key, [])):
            _replace(
                found,
                entries,
                emptied[key],
                [Guess(f"{', '.join(names)} is unset", "compose/unset-variable")],
            )


def _deciding(nodes: _Entries) -> list[object]:
    """Return all that can decide the checks of some nodes, once their clusters are complete."""
    facts: list[object] = []
    for system, node in nodes:
        settings = node.document.directives or node.document.settings.values()
        specs = ((setting, system.schema.spec(setting.name)) for setting in settings)
        deciding = (
            s
            for s, spec in specs
            if node.fragment or not spec or not (spec.ignored or spec.partial)
        )
        facts += ((setting.name, setting.value, setting.missing) for setting in deciding)
        facts += (node.workload.name, node.workload.release, node.count, node.unknown)
        facts.append(membership(system, node))
    return facts


def needs_guess(guessed: _Entries, plain: _Entries) -> bool:
    """Whether nodes that were read with a guess can be checked in another way than without it."""
    before, after = (Cluster(tuple(node for _, node in nodes)) for nodes in (guessed, plain))
    doubts = any(node.unknown for node in after.nodes) or {*after.guesses} - {*before.guesses}
    return bool(doubts) or before.files != after.files or _deciding(guessed) != _deciding(plain)


def _is_better(sampled: _Entries, plain: _Entries) -> bool:
    """Whether a sample supplies what a verdict lacks, or changes the parameters or the members."""
    before = outcome(plain)
    after = outcome(sampled)
    if before is None and after is None and _deciding(sampled) == _deciding(plain):
        return False
    # A sample that makes a cache of a cluster would leave no row to carry the guess.
    if after == [] or before is None:
        return after != []
    ours, theirs = ([membership(*entry).peers for entry in nodes] for nodes in (sampled, plain))
    joined = ours != theirs and any(len(peers) > 1 for peers in ours)
    return after is not None and (before != after or joined)


def _by_project(nodes: _Entries, whole: Container[str] = ()) -> dict[object, _Entries]:
    """whole: the files whose projects are taken together."""
    projects: dict[object, _Entries] = defaultdict(list)
    for system, node in nodes:
        file = node.place.file
        projects[system, file if file in whole else node.workload.scope].append((system, node))
    return projects
