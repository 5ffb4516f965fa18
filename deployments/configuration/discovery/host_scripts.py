"""The shell scripts of a tree, which may use each other's output and start one cluster together."""

import os
import re
from collections import defaultdict
from collections.abc import Callable, Sequence

from attrs import define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Command, Deployment, Programs
from splitbrain.configuration.discovery.relevance import is_command_file
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import makefile, scripts, systemd
from splitbrain.configuration.settings import Platform
from splitbrain.configuration.sources import Source, variant_of
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path


@define
class HostScripts:
    """Interpreted scripts, each with the files that it uses.

    may_concern: whether a script is worth interpreting.
    """

    workspace: Workspace
    programs: Programs
    may_concern: Callable[[Source], bool] = lambda script: True
    _results: dict[Source, tuple[Deployment, set[str]]] = field(factory=dict)

    def run(self, sources: Sequence[Source]) -> None:
        """Interpret scripts, and offer the files that they write to the other deployment files."""
        sources = list(filter(is_command_file, sources))
        versions: dict[str, dict[str, Source]] = defaultdict(dict)
        unknown = set()
        for deployment in map(self._load, sources):
            unknown |= {text.name for text, _ in deployment.problems}
            for text in (*deployment.copies, *(text for text, _ in deployment.texts)):
                versions[text.name][text.text] = text
        for name, texts in versions.items():
            if len(texts) == 1 and name not in unknown and not os.path.exists(name):
                self.workspace.generate(Path(name), *texts.values())
        if not self.workspace.generated:
            return
        for source in sources:
            deployment, _ = self._results[source]
            if (deployment.processes or deployment.containers) and not (
                deployment.texts or deployment.copies
            ):
                self._load(source)

    @property
    def commands(self) -> list[Command]:
        """The commands that build images or start Compose projects."""
        return [
            command for deployment, _ in self._results.values() for command in deployment.commands
        ]

    def _load(self, source: Source) -> Deployment:
        used = self.workspace.used
        self.workspace.used = set()
        deployment = Deployment()
        # A copy of a system's own start script deploys nothing.
        commands = (source.basename,), (source.basename, "start")
        followed = self.may_concern(source)
        with reading(source.place()):
            if followed and makefile.is_makefile(source):
                deployment = makefile.load(source, self.workspace, self.programs)
            elif followed and not any(self.programs.is_server(words, "") for words in commands):
                deployment = scripts.load(source, self.workspace, self.programs, systemd.installed)
        if re.match(r"tests?\b", source.basename):
            # The files that a test leaves behind are not those of the deployment.
            deployment.problems = [entry for entry in deployment.problems if entry[0] is source]
        self._results[source] = (deployment, self.workspace.used)
        self.workspace.used = used
        return deployment

    def take(self, source: Source) -> Deployment | None:
        """Return what a script deploys, and mark its files as used. None if it is no script."""
        deployment, uses = self._results.get(source) or (None, set())
        self.workspace.used |= uses
        return deployment

    def is_used(self, text: Source, used: set[str]) -> bool:
        """Whether a text is a generated file that a deployment has read."""
        return text.name in used and Path(text.name) in self.workspace.generated

    def drop_used_output(self, source: Source, used: set[str]) -> bool:
        """Remove from a script the generated files that others use. Return whether there were any."""
        deployment, _ = self._results.get(source) or (Deployment(), None)
        texts = deployment.texts
        deployment.texts = [entry for entry in texts if not self.is_used(entry[0], used)]
        return len(deployment.texts) < len(texts)


def side_by_side(nodes: Sequence[tuple[SystemSpec, Node]]) -> list[tuple[SystemSpec, Node]]:
    """Let the servers of scripts that each start one form a cluster, and drop repeated starts."""
    started: dict[tuple[SystemSpec, str], list[Node]] = defaultdict(list)
    for system, node in nodes:
        if node.process and node.workload.platform in (Platform.SCRIPT, Platform.DOCKER):
            servers = started[system, node.workload.scope]
            if not node.fragment:
                servers.append(node)
    folders: dict[tuple[SystemSpec, str], list[list[Node]]] = defaultdict(list)
    for (system, script), servers in started.items():
        folders[system, f"{os.path.dirname(script)}/ {variant_of(script)}"].append(servers)
    replaced: dict[Node, Node | None] = {}
    for (_, scope), groups in folders.items():
        if len(groups) > 1:
            replaced |= _combine(groups, scope)
    return [(system, new) for system, node in nodes if (new := replaced.get(node, node))]


def _combine(groups: list[list[Node]], scope: str) -> dict[Node, Node | None]:
    replaced: dict[Node, Node | None] = {}
    seen: set[object] = set()
    lone = []
    for servers in sorted(groups, key=len, reverse=True):
        key = tuple(map(_identity, servers))
        if key in seen:
            replaced |= dict.fromkeys(servers)
        elif len(servers) == 1:
            lone += servers
        seen.add(key)
        # A script that starts only one of these servers repeats that start.
        for identity in key:
            seen.add((identity,))
    containers = [node for node in lone if node.workload.platform is Platform.DOCKER]
    if len({node.workload.name for node in containers}) == len(containers) > 1:
        replaced |= {n: evolve(n, workload=evolve(n.workload, scope=scope)) for n in containers}
    if len(processes := [node for node in lone if node not in containers]) > 1:
        replaced |= {n: evolve(n, workload=evolve(n.workload, scope="")) for n in processes}
    return replaced


def _identity(node: Node) -> object:
    """Return a key that is equal for two commands that start a server from the same files."""
    settings = node.document.settings.values()
    if node.unknown or node.document.file == node.place.file:
        return node
    values = tuple((setting.name, setting.value) for setting in settings)
    return node.workload.name, node.workload.release, node.document.file, values
