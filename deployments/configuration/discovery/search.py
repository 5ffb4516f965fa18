"""Finds the nodes in a set of texts, whatever their deployment format."""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import PurePath

from attrs import define, evolve, field, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import unknown
from splitbrain.configuration.discovery import provisioning
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.host_scripts import side_by_side
from splitbrain.configuration.discovery.relevance import LAUNCHERS, PROJECTS, concerns
from splitbrain.configuration.discovery.resolution import Resolver
from splitbrain.configuration.grouping.clusters import membership
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import (
    command_files,
    scripts,
)
from splitbrain.configuration.settings import Platform
from splitbrain.configuration.sources import PROSE, Source
from splitbrain.configuration.system import SystemSpec

COPY = re.compile(
    r"\.(?:sample|example|orig(?:in|inal)?|ba?c?k(?:u?p)?\d*|old|dist|(?:rpm)?save|rpmnew|dpkg-\w+)$"
    r"|[._-]sample\.\w+$|~$"
    r"|[._-]example\.(?:conf|cfg|properties)$"
)
BACKUP = "a backup or sample; name it to check it"


@frozen
class PlatformSpec:
    """A deployment format. A package registers one in the entry-point group `splitbrain.platforms`.

    Args:
        claims: A function that tells whether a text is in the format. It must be cheap.
        read: A function that returns the nodes of the claimed texts. `Discovery.resolve` gives
            those of containers and processes, and `Discovery.workspace` the files that the texts
            refer to.
        files: Glob patterns for the names of its files, unless their extension is a usual one.
        shares: Whether later platforms get its texts too, apart from those in `Found.covered`.
        searches: Whether it is offered every text, including source code and texts that another
            platform has claimed.
    """

    claims: Callable[[Source], object]
    read: Callable[[Sequence[Source], Discovery], Found]
    files: tuple[str, ...] = ()
    shares: bool = False
    searches: bool = False


@define
class Discovery(Resolver):
    """Searches the texts of one workspace.

    merge, found, pending: during a search, its argument, its result so far, and the texts that no
        platform has taken.
    """

    platforms: Sequence[PlatformSpec] = ()
    merge: bool = False
    found: Found = field(factory=Found)
    pending: dict[str, Source] = field(factory=dict)

    def search(
        self, sources: Sequence[Source], texts: Sequence[Source] | None = None, merge: bool = False
    ) -> Found:
        """Offer the sources to each platform in turn.

        Args:
            texts: All files of the tree.
            merge: Compose files combine, as with `compose -f A -f B`.
        """
        self.merge = merge
        self.found = Found()
        self.pending = {s.file: s for s in sources}
        for platform in self.platforms:
            if texts is None and platform.searches:
                continue
            offered = (texts or ()) if platform.searches else self.pending.values()
            own = [*filter(platform.claims, offered)]
            result = platform.read(own, self)
            self.found.add(result)
            claimed = [] if platform.shares else [source.file for source in own]
            for file in (*result.covered, *claimed):
                self.pending.pop(file, None)
        return self.found

    def is_relevant(self, source: Source) -> bool:
        """Whether a text can matter without another file referring to it."""
        tests = (*PROJECTS, provisioning.format_of)
        with reading(source.place()):
            return any(test(source) for test in tests) or any(self._mentioned(source))

    def without_original(self, copies: Iterable[Source]) -> Iterator[Source]:
        """Yield the backups and samples whose system has no other file in or below their folder."""
        systems = defaultdict(set)
        for system, node in self.found.nodes:
            for file in Cluster((node,)).files:
                for folder in PurePath(file).parents:
                    systems[folder].add(system)
        for source in copies:
            if any(concerns(system, source) for system in systems[PurePath(source.file).parent]):
                self.skipped.append(unknown(source.place(), BACKUP))
            else:
                yield source

    def standalone(self, sources: Sequence[Source]) -> Found:
        """Search the files that no other file uses."""
        used = self.workspace.used
        results: list[tuple[Source, Found, set[str]]] = []
        users = defaultdict(set)
        for source in sources:
            # A script whose output a container mounts may deploy more.
            if not self.scripts.drop_used_output(source, used) and source.file in used:
                continue
            self.workspace.used = set()
            if result := self._file(source):
                results.append((source, result, self.workspace.used))
                for file in self.workspace.used:
                    users[file].add(source.file)
        self.workspace.used = used | set(users)
        found = Found()
        for source, result, uses in results:
            if self.scripts.drop_used_output(source, set(users) - uses):
                found.add(self._file(source))
            elif users[source.file] <= uses:  # Files that include each other are all kept.
                found.add(result)
        return evolve(found, nodes=side_by_side(found.nodes))

    def _file(self, source: Source) -> Found:
        with reading(source.place()):
            return self._deployed_by(source)

    def _deployed_by(self, source: Source) -> Found:
        members = self._listed_members(source)
        if deployment := self.scripts.take(source):
            members.add(self.resolve(deployment))
        if members or deployment or source.basename.endswith(command_files.BATCH):
            return members
        programs = self.scripts.programs
        for test, resolve in LAUNCHERS:
            if test(source):
                found = self.resolve(resolve(source, self.workspace, programs))
                bare = [entry for entry in found.nodes if _is_bare_image(*entry)]
                # With its client commands or further servers, an image describes a cluster.
                return evolve(found, nodes=[]) if bare == found.nodes else found
        return self.settings(source, self._mentioned(source))

    def _listed_members(self, source: Source) -> Found:
        """Return the servers of a Procfile or a similar file whose commands name their peers."""
        found = Found()
        own = evolve(self, workspace=evolve(self.workspace, used=set()), skipped=[])
        for script in command_files.as_scripts(source):
            code = script.text.replace("( ", "")
            if any(system.is_started_by(code) for system in self._mentioned(script)):
                deployment = scripts.load(script, own.workspace, self.scripts.programs)
                found.nodes += (
                    (system, evolve(node, workload=evolve(node.workload, scope="")))
                    for system, node in own.resolve(deployment).nodes
                    if node.process and node.document.file == source.file and not node.fragment
                    if len(membership(system, node).peers) > 1
                )
        return found

    def references(self, source: Source) -> list[tuple[SystemSpec, Node]]:
        """Return the fragments that a text gives besides its own nodes."""
        return [
            (system, node)
            for system in self.systems
            if "*.md" in system.reference_files or not source.file.endswith(PROSE)
            if system.references and system.mentioned(source.text)
            for node in system.references(source)
        ]


def _is_bare_image(system: SystemSpec, node: Node) -> bool:
    """Whether a node is only a Dockerfile that leaves all deciding settings to whoever runs it."""
    specs = (
        system.schema.spec(s.name) for s in node.document.settings.values() if s.form != "image"
    )
    decides = node.unknown or any(spec and not spec.ignored for spec in specs)
    return node.workload.platform is Platform.DOCKERFILE and not decides
