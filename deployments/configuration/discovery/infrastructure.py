"""Finds the nodes on the machines of Vagrant, Terraform and CloudFormation.

A definition that cannot be evaluated gets no verdict if it, or a file that it names, deploys a system.
"""

import os
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import Cause, Diagnostic, InputError, unknown
from splitbrain.configuration.discovery import machines, provisioning
from splitbrain.configuration.discovery.assembly import Assembler
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.search import Discovery
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import cloudformation, scripts
from splitbrain.configuration.platforms.expressions import FAILURES
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.platforms.terraform import resources
from splitbrain.configuration.platforms.terraform.root import roots, variants
from splitbrain.configuration.platforms.vagrant import provisioners
from splitbrain.configuration.shell.text import LimitError
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path

_Evaluation = Callable[[Workspace, Programs], list[Machine]]


def search(sources: Sequence[Source], discovery: Discovery) -> Found:
    """Return the nodes. A CloudFormation template counts only if it mentions a system."""
    sources = [
        s
        for s in sources
        if s.file.endswith(("Vagrantfile", ".tf"))
        or any(system.mentioned(s.text) for system in discovery.systems)
    ]
    found = Found()
    for own, evaluations in _projects(sources):
        with reading(own[0].place()):
            results = [_evaluate(variant, own, discovery) for variant in evaluations]
        for system in discovery.systems:
            nodes = [[n for s, n in result.nodes if s is system] for result, _ in results]
            found.nodes += ((system, node) for node in machines.without_partial(nodes))
        for result, used in results:
            found.problems += result.problems
            unread = {*discovery.systems} - {system for system, _ in result.nodes}
            # A definition may also deploy other systems in ways that are not evaluated.
            read = (s for s in sources if s.file in used)
            kept = {s.file for s in read if any(x.mentioned(s.text) for x in unread)}
            found.covered |= used - kept
    return found


def _projects(sources: Sequence[Source]) -> list[tuple[list[Source], list[_Evaluation]]]:
    """Return the files of each definition, with one evaluation for each of its variants."""
    projects: list[tuple[list[Source], list[_Evaluation]]] = []
    modules = []
    for source in sources:
        if source.file.endswith(".tf"):
            modules.append(source)
        elif source.file.endswith("Vagrantfile"):
            projects.append(([source], [partial(provisioners.machines, source)]))
        else:
            projects.append(([source], [partial(cloudformation.machines, source)]))
    for root in roots(modules):
        own = [s for s in modules if os.path.dirname(s.file) == os.path.dirname(root.file)]
        projects.append((own, [partial(resources.machines, root, v) for v in variants(root)]))
    return projects


def _evaluate(
    evaluation: _Evaluation, sources: Sequence[Source], discovery: Discovery
) -> tuple[Found, set[str]]:
    """Return the nodes, and the files from which their machines are made."""
    workspace = evolve(discovery.workspace, environ={}, used=set())
    try:
        hosts = evaluation(workspace, Assembler(discovery.systems, workspace).programs)
    except InputError as error:
        return _refused(error.diagnostic, sources, discovery)
    except (LimitError, RecursionError, *FAILURES):
        reason = unknown(sources[0].place(), "it is too large, or fails")
        return _refused(reason, sources, discovery)
    problems = {problem: text for host in hosts for problem, text in host.problems.items()}
    found = machines.search(hosts, problems, discovery)
    if not found.problems and all(node.fragment for _, node in found.nodes):
        hidden = [problem for host in hosts for problem in host.hidden]
        reasons = [problem for host in hosts for problem in (*host.unapplied, *host.suspects)]
        reasons = [reason for reason in reasons if reason.cause is not Cause.UNREAD_PLAYBOOK]
        if reasons and not hidden:
            return _refused(reasons[0], sources, discovery)
        return Found(problems=hidden), set()
    found.problems += _unreached_servers(hosts, found, discovery.systems)
    return found, _input_files(hosts, workspace)


def _unreached_servers(
    hosts: Sequence[Machine], found: Found, systems: Sequence[SystemSpec]
) -> Iterator[Diagnostic]:
    """Report the systems that an unapplied script may start, since it gets no check of its own."""
    running = {system for system, node in found.nodes if not node.fragment}
    doubts = {problem: text for host in hosts for problem, text in host.doubts.items()}
    for system in systems:
        if system in running:
            continue
        relevant = [p for p, text in doubts.items() if _may_deploy(system, text)]
        if relevant:
            problem = relevant[0]
            message = f"this deployment of {system.title} is not evaluated: {problem.message}"
            yield provisioning.not_read(problem.location, system, message)


def _input_files(hosts: Sequence[Machine], workspace: Workspace) -> set[str]:
    texts = (text for host in hosts for text in machines.written(host.state))
    places = (*(host.workload.place for host in hosts), *(p for t in texts for p in t.places))
    used = {file for file in workspace.used if not machines.ROLE.search(file)}
    return used | {place.file for place in places}


def _may_deploy(system: SystemSpec, script: str) -> bool:
    return system.is_started_by(script) and system.may_be_cluster(script)


def _refused(
    reason: Diagnostic, sources: Sequence[Source], discovery: Discovery
) -> tuple[Found, set[str]]:
    """Report the systems of a definition. The scripts that it names get no verdict of their own."""
    workspace = evolve(discovery.workspace, used=set())
    named = []
    for source in sources:
        folder = Path(source.file).parent
        for word in dict.fromkeys(re.findall(r"[\w./-]+\.\w+", source.text)):
            near = workspace.by_name.get(os.path.basename(word), ())
            for path in (folder / word.lstrip("/"), *(p for p in near if p.is_relative_to(folder))):
                with suppress(InputError):
                    if (file := workspace.find(path, source.place())) and file.is_file():
                        named.append(workspace.read(file))
    texts = [*sources, *named]
    found = Found()
    for system in discovery.systems:
        own = [text for text in texts if system.mentioned(f"{text.basename} {text.text}")]
        started = any(system.is_started_by(text.text) for text in own)
        if started or any(provisioning.unread(own, [system], Found())):
            message = f"this deployment of {system.title} is not evaluated: {reason.message}"
            found.problems.append(provisioning.not_read(reason.location, system, message))
    run = (t for t in named if scripts.is_script(t) or re.match("# ?cloud-config", t.text))
    return found, {text.file for text in run if found.problems}
