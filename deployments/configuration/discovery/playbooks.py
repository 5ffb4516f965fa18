"""Finds the nodes on the hosts that Ansible playbooks provision."""

import os
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache, partial

from attrs import evolve

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    InputError,
    Place,
    unknown,
)
from splitbrain.configuration.discovery import machines
from splitbrain.configuration.discovery.assembly import Assembler
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.outcome import outcome
from splitbrain.configuration.discovery.search import Discovery
from splitbrain.configuration.grouping.clusters import membership
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms.ansible.generated import (
    for_playbook,
    generated_inventories,
)
from splitbrain.configuration.platforms.ansible.inventory import (
    Inventory,
    elsewhere,
    inventories,
    require_static,
)
from splitbrain.configuration.platforms.ansible.platforms import platforms
from splitbrain.configuration.platforms.ansible.playbook import Run
from splitbrain.configuration.platforms.ansible.project import Project
from splitbrain.configuration.platforms.ansible.scope import Host
from splitbrain.configuration.platforms.ansible.values import MAX_STEPS, Budget
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.settings import Guess, Platform, Setting, Workload, with_id
from splitbrain.configuration.shell.text import LimitError
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: The steps that a playbook gets if it is unlikely to give a verdict.
_TRIAL = 10_000
_IMPORT = re.compile(r"(?m)^[- ] (?:[\w.]*import_playbook|include): *[\"']?([^\s\"']+)")


def search(playbooks: Sequence[Source], discovery: Discovery) -> Found:
    """Return the nodes that the playbooks deploy."""
    found = Found()
    covered: set[str] = set()
    clients: set[str] = set()
    failures: list[Diagnostic] = []
    deployed = defaultdict(list)
    runs = list(_runs(playbooks, discovery))
    for index, run in enumerate(runs):
        if not run.hosts:
            failures += run.problems
        with reading(run.project.place):
            run, result = _on_platforms(run, discovery)
            result = _without_needless_guesses(run, result, discovery)
        runs[index] = run
        found.problems += result.problems
        covered.update(_covered(run, result, discovery.systems) if result.nodes else ())
        if not run.problems:
            for host in run.hosts.values():
                clients.update(machines.rendered(host.state, discovery.systems))
        for system in discovery.systems:
            deployed[system, run.inventory.path].append([n for s, n in result.nodes if s is system])
    for (system, _), variants in deployed.items():
        found.nodes += ((system, node) for node in machines.without_partial(variants))
    # A playbook that failed may use the templates that another has covered.
    if covered:
        found.problems += failures
    covered.update(_unused_roles(runs, playbooks, found, discovery))
    # A playbook may reach its roles through a link, while the tree has them under their own name.
    # A link to a file is another use of it, with the variables of its own folder.
    real = {ospath.realpath(file) for file in covered}
    paths = (path for path in discovery.workspace.walked if real and not path.is_symlink())
    covered |= {str(path) for path in paths if ospath.realpath(path) in real}
    return evolve(found, covered=covered | clients | {*_disabled(runs, discovery)})


def _unused_roles(
    runs: Sequence[Run], playbooks: Sequence[Source], found: Found, discovery: Discovery
) -> Iterator[str]:
    """Skip a role that nothing names, if the playbooks deploy its systems with the roles beside it."""
    deployed = {system for system, node in found.nodes if not node.unknown}
    if not deployed or any(run.problems for run in runs):
        return
    project = runs[0].project
    for role in _unnamed_roles(runs, playbooks):
        try:
            files = [project.read(path) for path in project.walk(role)]
        except InputError, LimitError:
            continue  # A role that cannot be read is not skipped.
        text = " ".join(f"{source.file} {source.text}" for source in files)
        systems = {system for system in discovery.systems if system.mentioned(text)}
        if systems and systems <= deployed:
            reason = "no playbook uses this role; name its folder to check it"
            discovery.skipped.append(unknown(files[0].place(), reason))
            yield from (source.file for source in files)


def _unnamed_roles(runs: Sequence[Run], playbooks: Sequence[Source]) -> Iterator[Path]:
    """Yield the roles beside those that ran, if no playbook or parsed file has their name."""
    project = runs[0].project
    parsed = {path for run in runs for path in run.project.parsed}
    used = {role for path in parsed for role in path.parents if role.parent.name == "roles"}
    texts = (source.text for source in (*playbooks, *map(project.read, parsed)))
    code = re.sub(r"(?m)^\s*#.*", "", "\n".join(texts))
    names = set(re.findall(r"[\w.-]+", code))
    for folder in sorted({role.parent for role in used}):
        for role in project.children(folder):
            if role not in used and role.name not in names:
                yield role


def _disabled(runs: Sequence[Run], discovery: Discovery) -> Iterator[str]:
    """Skip the files that only disabled tasks use, unless a step that was not applied may too."""
    doubts = [text for run in runs for text in run.problems.values()]
    hosts = (host for run in runs for host in run.hosts.values())
    used = {p.file for h in hosts for text in machines.written(h.state) for p in text.places}
    sources = {source.file: source for run in runs for source in run.disabled}
    for file in sorted(sources.keys() - used):
        systems = [s for s in discovery.systems if s.mentioned(f"{file} {sources[file].text}")]
        if systems and not any(t is None or s.mentioned(t) for s in systems for t in doubts):
            reason = "only tasks that the variables turn off use this file; name it to check it"
            discovery.skipped.append(unknown(sources[file].place(), reason))
            yield file


def only_roles(playbooks: Sequence[Source], sources: Sequence[Source]) -> bool:
    """Whether nothing in the files can override the defaults of a role."""
    return all(_is_scaffold(Path(source.file)) for source in playbooks) and not any(
        re.search(r"(?:group|host)_vars/", source.file) for source in sources
    )


def search_role(tasks: Source, discovery: Discovery) -> Found:
    """Return the nodes of a role whose defaults list its members."""
    programs = Assembler(discovery.systems, discovery.workspace).programs
    project = Project(discovery.workspace, tasks.place(), Budget())
    run = Run(project, Inventory(Path(tasks.file)), programs)
    try:
        run.role(Path(tasks.file).parent.parent)
    except InputError, LimitError, RecursionError:
        return Found()
    guesses = (note for note in project.notes if isinstance(note, Guess))
    notes = ("the role runs with its defaults", *guesses)
    workload = Workload(tasks.place(), Platform.ANSIBLE, notes=notes)
    hosts = [Machine(workload, programs, h.state, h.versions, h.calls) for h in run.hosts.values()]
    own = evolve(discovery, workspace=evolve(discovery.workspace, used=set()), skipped=[])
    result = machines.search(hosts, run.problems, own)
    listed = [not n.unknown and len(membership(s, n).peers) > 1 for s, n in result.nodes]
    if result.problems or not (listed and all(listed)):
        return Found()
    return evolve(result, covered={*_covered(run, result, discovery.systems)})


def _covered(run: Run, result: Found, systems: Sequence[SystemSpec]) -> Iterator[str]:
    for host in run.hosts.values():
        yield from host.state.files.provided.workspace.used
        yield from (place.file for text in machines.written(host.state) for place in text.places)
    unread = {*systems} - {system for system, _ in result.nodes}
    for source in map(run.project.read, run.project.parsed):
        if not any(system.mentioned(source.text) for system in unread):
            yield source.file


def _runs(playbooks: Sequence[Source], discovery: Discovery) -> Iterator[Run]:
    """Run each playbook that no other imports on each of its inventories."""
    programs = Assembler(discovery.systems, discovery.workspace).programs
    imported = {
        ospath.normpath(Path(source.file).parent / name)
        for source in playbooks
        for name in _IMPORT.findall(source.text)
    }
    generated = cache(partial(generated_inventories, discovery.workspace))
    for source in playbooks:
        if ospath.normpath(source.file) in imported:
            continue
        if _is_scaffold(Path(source.file)):
            continue
        project = Project(discovery.workspace, source.place(), Budget())
        try:
            with reading(source.place()):
                static = inventories(project)
                real = [inventory for inventory in static if not inventory.is_example]
                for inventory in (
                    real or for_playbook(generated(), project) or static or elsewhere(project)
                ):
                    if source.file in discovery.found.covered and _is_run_by_vagrant(
                        Path(source.file), inventory.path, project
                    ):
                        continue
                    futile = _is_futile(source, inventory, project, discovery)
                    run = Run(
                        evolve(
                            project, budget=Budget(MAX_STEPS - _TRIAL) if futile else project.budget
                        ),
                        inventory,
                        programs,
                        lambda text: any(system.mentioned(text) for system in discovery.systems),
                    )
                    with suppress(*([LimitError] if futile else [])):
                        run.playbook(Path(source.file))
                        yield run
                require_static(project)
        except InputError as error:
            yield _failed(project, programs, error.diagnostic)
        except LimitError, RecursionError:
            message = "the playbook exceeds the limits on hosts, steps, size or depth"
            yield _failed(project, programs, unknown(source.place(), message))


def _is_futile(
    playbook: Source, inventory: Inventory, project: Project, discovery: Discovery
) -> bool:
    """Whether a playbook names only systems that a distribution in its inventory runs."""
    listed = discovery.references(project.read(inventory.path)) if inventory.path.is_file() else ()
    refused = {system for system, node in listed if node.unknown}
    named = {system for system in discovery.systems if system.mentioned(playbook.text)}
    return bool(refused) and named <= refused


def _is_run_by_vagrant(playbook: Path, inventory: Path, project: Project) -> bool:
    """Whether a Vagrantfile gives a playbook this inventory and further variables."""
    for path in project.workspace.by_name.get("Vagrantfile", ()):
        code = re.sub(r"(?m)^\s*#.*", "", project.read(path).text)
        names = re.findall(r"""\.(?:playbook|inventory_path) *= *["']([^"']+)""", code)
        given = {ospath.normpath(path.parent / name) for name in names}
        if "extra_vars" in code and given >= {*map(ospath.normpath, (playbook, inventory))}:
            return True
    return False


def _is_scaffold(path: Path) -> bool:
    """Whether a playbook is the test that `ansible-galaxy init` gives every role."""
    return path.parts[-2:] == ("tests", "test.yml") and os.path.isdir(path.parent.parent / "tasks")


def _failed(project: Project, programs: Programs, problem: Diagnostic) -> Run:
    path = Path(project.place.file)
    return Run(project, Inventory(path), programs, problems={problem: project.read(path).text})


def _on_platforms(run: Run, discovery: Discovery) -> tuple[Run, Found]:
    """If a run gives no verdict, take one that all of the playbook's operating systems agree with."""
    general = run, _of_run(run, discovery)
    candidates = [*platforms(run.project, run.is_relevant)]
    if not candidates or _outcome(general[1]):
        return general
    supported = []
    outcomes = []
    doubtful = False
    for facts, named in candidates:
        project = evolve(run.project, budget=Budget())
        variant = Run(project, run.inventory, run.programs, run.is_relevant, facts)
        try:
            variant.playbook(Path(project.place.file))
        except InputError, LimitError, RecursionError:
            return general
        result = _outcome(_of_run(variant, discovery))
        # Without its own file of variables or tasks, the playbook fails on that platform.
        fails = any(p.cause is Cause.ABSENT_TASKS for p in variant.problems)
        if result or (named and result is None and not fails):
            supported.append(variant)
            outcomes.append(result)
        elif result is None:
            doubtful |= named or not fails
    if not (outcomes and outcomes[0]) or any(other != outcomes[0] for other in outcomes):
        return general
    names = " or ".join(variant.platform["distribution"] for variant in supported)
    note = f"the hosts run {names}"
    supported[0].project.notes[Guess(note, "ansible/operating-system") if doubtful else note] = None
    supported[0].disabled.update(*(variant.disabled for variant in supported))
    return supported[0], _of_run(supported[0], discovery)


def _without_needless_guesses(run: Run, found: Found, discovery: Discovery) -> Found:
    """Drop the guesses that conditional tasks write their files, if the result needs none of them.

    It may need a condition without which no server is deployed: that of its only unit.
    """
    if not (run.guessed and (expected := _outcome(found))):
        return found
    starts = {
        n.process.argv[0].place if n.process and n.process.argv else None for _, n in found.nodes
    }
    files = (item for host in run.hosts.values() for item in host.state.files.changes.items())
    packaged = any(file and file.is_stock and path.endswith(".service") for path, file in files)
    trusted = [place for place, own in run.guessed.items() if starts <= own and not packaged][:1]
    project = evolve(run.project, budget=Budget())
    strict = Run(project, run.inventory, run.programs, run.is_relevant, run.platform, trusted)
    try:
        strict.playbook(Path(project.place.file))
    except InputError, LimitError, RecursionError:
        return found
    if _outcome(_of_run(strict, discovery)) != expected:
        return found
    for guess in with_id(run.project.notes, "ansible/conditional-file"):
        del run.project.notes[guess]
    run.project.notes |= {
        f"the servers are installed under the condition at {p}": None for p in trusted
    }
    return _of_run(run, discovery)


def _outcome(found: Found) -> list[object] | None:
    return None if found.problems else outcome(found.nodes)


def _of_run(run: Run, discovery: Discovery) -> Found:
    hosts = [
        Machine(_workload(run, host), run.programs, host.state, host.versions, host.calls)
        for host in run.hosts.values()
    ]
    return machines.search(hosts, run.problems, discovery)


def _workload(run: Run, host: Host) -> Workload:
    place = run.project.place
    inventory = printable(str(run.inventory.path))
    addresses = (host.variables.get(name) for name in ("ansible_host", "ansible_ssh_host"))
    note = f"{place.file} runs on all of {inventory}, without extra variables or tags"
    lone = run.inventory.placeholders == [host.name]
    guesses = (
        [Guess(f"the placeholder {host.name} stands for one host", "ansible/placeholder-host")]
        if lone
        else []
    )
    if run.inventory.is_example:
        guesses.append(
            Guess(f"the real inventory is like {inventory}", "ansible/example-inventory")
        )
    if writer := run.inventory.writer:  # Terraform may give it other hosts and variables too.
        guesses.append(
            Guess(
                f"{place.file} gets only the inventory that {writer} writes",
                "ansible/generated-inventory",
            )
        )
    return Workload(
        place,
        Platform.ANSIBLE,
        host.name,
        replicas=Setting("hosts", "1", writer or Place(inventory, 1)),
        scope=f"{place.file} {inventory}",
        hostname=host.name,
        aliases=frozenset(str(name).lower() for name in (host.name, *addresses) if name),
        notes=(note, *run.project.notes, *guesses),
    )
