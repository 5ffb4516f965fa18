"""Finds the nodes in a set of texts, whatever their deployment format."""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path, PurePath

from attrs import Factory, define, evolve, field

from splitbrain.configuration import charts, provisioning
from splitbrain.configuration.assembly import Assembler
from splitbrain.configuration.bystanders import without_bystanders
from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.deployment import (
    command_files,
    compose,
    dockerfile,
    helm,
    kubernetes,
    links,
    scripts,
    startup,
)
from splitbrain.configuration.deployment.container import Container, Deployment, Resource
from splitbrain.configuration.diagnostics import Diagnostic, Place, diagnose, unknown
from splitbrain.configuration.documents import parse_settings
from splitbrain.configuration.found import Found
from splitbrain.configuration.grouping import membership
from splitbrain.configuration.host_scripts import HostScripts, side_by_side
from splitbrain.configuration.outcome import with_samples
from splitbrain.configuration.private_images import with_only_build
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.relevance import LAUNCHERS, PROJECTS, concerns, is_deployment
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.shell.external import is_script
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.walking import PROSE
from splitbrain.configuration.workspace import Siblings, Workspace
from splitbrain.errors import ConfigurationError

_COPY = re.compile(
    r"\.(?:sample|example|orig(?:in|inal)?|ba?c?k(?:u?p)?\d*|old|dist|(?:rpm)?save|rpmnew|dpkg-\w+)$"
    r"|[._-]sample\.\w+$|~$"
    r"|[._-]example\.(?:conf|cfg|properties)$"
)
_BACKUP = "a backup or sample; name it to check it"


def is_loaded(source: Source, found: Found) -> bool:
    """Whether a server that was already found reads this written file, or its directory."""
    for node in (node for _, node in found.nodes if source.name.startswith("/")):
        if node.process:
            named = {word.text.rpartition("=")[2].rstrip("/") for word in node.process.argv}
            places = {setting.place for setting in node.document.settings.values()}
            if named & {source.name, os.path.dirname(source.name)} or places & {*source.places}:
                return True
    return False


@define
class Discovery:
    """Searches the texts of one workspace. `skipped` collects unreadable files of other programs."""

    systems: Sequence[SystemSpec]
    workspace: Workspace
    skipped: list[Diagnostic] = field(factory=list)
    _builds: links.Builds = Factory(lambda self: links.Builds(self.workspace), takes_self=True)
    _scripts: HostScripts = Factory(
        lambda self: HostScripts(self.workspace, Assembler(self.systems, self.workspace).programs),
        takes_self=True,
    )
    #: Scripts, Makefiles and READMEs.
    _commands: list[Source] = field(factory=list)

    def index(self, sources: Sequence[Source]) -> None:
        """Record the files and images that a deployment may use without giving their paths."""
        self._builds.read(sources)
        executable = list(filter(provisioning.format_of, sources))
        self._commands = [*executable, *(s for s in sources if s.file.endswith(PROSE))]
        for source in sources:
            self.workspace.by_name.setdefault(source.basename, []).append(Path(source.file))

    def is_relevant(self, source: Source) -> bool:
        """Whether a text can matter without another file referring to it."""
        return any(test(source) for test in (*PROJECTS, provisioning.format_of)) or any(
            self._mentioned(source)
        )

    def search(self, sources: Sequence[Source], merge: bool = False) -> Found:
        """Return all nodes. `merge` treats Compose files as `docker compose -f A -f B` does."""
        manifests, projects, others, samples = [], [], [], []
        files = {source.file for source in sources}
        for source in sources:
            original = _COPY.sub("", source.file)
            copy = not merge and original != source.file and original in files
            if any(test(source) for test, _ in LAUNCHERS):
                others.append(source)
            elif copy and any(test(source) for test in PROJECTS):
                self.skipped.append(unknown(source.place(), _BACKUP))
            elif original != source.file and not merge and compose.is_compose(source):
                samples.append(source)
            elif kubernetes.is_manifest(source):
                manifests.append(source)
            elif compose.is_compose(source):
                projects.append(source)
            else:
                others.append(source)
        self._scripts.run(others)
        self._builds.read(command.source for command in self._scripts.commands)
        readmes = [source for source in self._commands if source.file.endswith(PROSE)]
        commands = self._scripts.commands
        load = partial(compose.load, projects, self.workspace, merge, commands, readmes)
        found = with_samples(projects, self.workspace, lambda: self.resolve(load()))
        found.add(self.resolve(kubernetes.load(manifests, self.workspace, self._commands)))
        samples = list(self._without_original(samples, found))
        found.add(self.resolve(compose.load(samples, self.workspace, merge, commands)))
        copies = {source.file: source for source in others if _COPY.search(source.basename)}
        found.add(self._standalone([source for source in others if source.file not in copies]))
        found.add(self._standalone(list(self._without_original(copies.values(), found))))
        return found

    def _without_original(self, copies: Iterable[Source], found: Found) -> Iterator[Source]:
        """Yield the backups and samples whose system has no other file in or below their folder."""
        systems = defaultdict(set)
        for system, node in found.nodes:
            for file in Cluster((node,)).files:
                for folder in PurePath(file).parents:
                    systems[folder].add(system)
        for source in copies:
            if any(concerns(system, source) for system in systems[PurePath(source.file).parent]):
                self.skipped.append(unknown(source.place(), _BACKUP))
            else:
                yield source

    def _standalone(self, sources: Sequence[Source]) -> Found:
        """Search the files that no other file uses."""
        used = self.workspace.used
        results: list[tuple[Source, Found, set[str]]] = []
        users = defaultdict(set)
        for source in sources:
            # A script whose output a container mounts may deploy more.
            if not self._scripts.drop_used_output(source, used) and source.file in used:
                continue
            self.workspace.used = set()
            if result := self._file(source):
                results.append((source, result, self.workspace.used))
                for file in self.workspace.used:
                    users[file].add(source.file)
        self.workspace.used = used | set(users)
        found = Found()
        for source, result, uses in results:
            if self._scripts.drop_used_output(source, set(users) - uses):
                found.add(self._file(source))
            elif users[source.file] <= uses:  # Files that include each other are all kept.
                found.add(result)
        return evolve(found, nodes=side_by_side(found.nodes))

    def _file(self, source: Source) -> Found:
        members = self._listed_members(source)
        if deployment := self._scripts.take(source):
            members.add(self.resolve(deployment))
        if members or deployment or source.basename.endswith(command_files.BATCH):
            return members
        programs = self._scripts.programs
        for test, resolve in LAUNCHERS:
            if test(source):
                found = self.resolve(resolve(source, self.workspace, programs))
                bare = [entry for entry in found.nodes if _is_bare_image(*entry)]
                # With its client commands or further servers, an image describes a cluster.
                return evolve(found, nodes=[]) if bare == found.nodes else found
        return self.settings(source, self._mentioned(source))

    def _listed_members(self, source: Source) -> Found:
        """Return the servers of a Procfile or a similar file whose commands name their peers."""
        found, own = Found(), evolve(self, workspace=evolve(self.workspace, used=set()), skipped=[])
        for script in command_files.as_scripts(source):
            code = script.text.replace("( ", "")
            if any(system.is_started_by(code) for system in self._mentioned(script)):
                deployment = scripts.load(script, own.workspace, self._scripts.programs)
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
            if system.references and system.mentioned(source.text)
            if "*.md" in system.reference_files or not source.file.endswith(PROSE)
            for node in system.references(source)
        ]

    def _mentioned(self, source: Source) -> Iterator[SystemSpec]:
        text = f"{source.file} {source.name} {source.text}"
        return (system for system in self.systems if system.mentioned(text))

    def settings(
        self,
        source: Source,
        systems: Iterable[SystemSpec],
        workload: Workload | None = None,
        files: Files | None = None,
    ) -> Found:
        """Read a text as command output, a settings file or Helm values of one of these systems."""
        systems = list(systems)
        files, environ = files or Siblings(self.workspace, source.place()), self.workspace.environ
        try:
            for system in systems:
                nodes = system.special(source, environ, files) if system.special else None
                if nodes is not None:
                    return Found([(system, node) for node in nodes])
            for system in () if source.basename.endswith(".txt") else systems:
                if system.recognise(source):
                    return Found([(system, self._plain(source, system, workload, files))])
            return charts.read_values(source, systems)
        except ConfigurationError as error:
            return Found(problems=[diagnose(error, source.place())])

    def _plain(
        self, source: Source, system: SystemSpec, workload: Workload | None, files: Files
    ) -> Node:
        document = parse_settings(source, system, self.workspace.environ, files)
        if workload:
            document = evolve(document, workload=workload)
        return Node(document.workload or Workload(source.place()), document, files=files)

    def resolve(self, deployment: Deployment) -> Found:
        """Return the nodes of a deployment."""
        found = Found()
        assembler = Assembler(self.systems, self.workspace)
        run = partial(self._container, assembler=assembler)
        builds = evolve(self._builds, workspace=self.workspace)
        mounted: dict[Place, tuple[Source, Workload] | None] = {}
        started = [(container, run(container)) for container in self._linked(deployment.containers)]
        serving = {
            container.image.text for container, nodes in started if nodes and container.image
        }
        for container, own in started:
            # The clients of a cluster may run the image of its servers.
            doubted = not own and container.image and container.image.text not in serving
            unlinked = links.without_guess(container) if doubted else None
            nodes = run(unlinked) if unlinked else own
            nodes = with_only_build(container, nodes, self.systems, builds, run)
            found.nodes += nodes
            # A settings file that no recognised container mounts is checked on its own.
            workload = Workload(container.workload.place, name=container.workload.name)
            for mount in (mount for c in (container, *container.init) for mount in c.mounts):
                for source in mount.files.values():
                    if nodes or source.place() not in mounted:
                        mounted[source.place()] = None if nodes else (source, workload)
        found.nodes = without_bystanders(found.nodes)
        for process in deployment.processes:
            found.nodes += assembler.nodes(process)
        found.nodes += self._resources(deployment.resources)
        found.add(self._other_resources(deployment.resources))
        for source, workload in (*deployment.texts, *filter(None, mounted.values())):
            if self._scripts.is_used(source, self.workspace.used):
                continue
            if any(test(source) for test in PROJECTS):
                found.add(self._generated(source, workload))
            elif not (is_deployment(source) or is_loaded(source, found)):
                found.add(self.settings(source, self._mentioned(source), workload))
        for source, problem in deployment.problems:
            relevant = any(concerns(system, source) for system in self.systems)
            (found.problems if relevant else self.skipped).append(problem)
        return found

    def _linked(self, containers: Sequence[Container]) -> Iterator[Container]:
        """Add the builds of private images, and the files that absolute paths stand for."""
        containers = self._builds.without_absent(containers)
        for container in containers:
            if container.image and container.build:
                self._builds.tag(container.image.text, container.build)
        shared = list(links.with_shared_builds(links.without_builders(containers)))
        for container in links.with_local_mounts(shared, self.workspace):
            yield self._builds.link(
                links.with_templates(container, self.workspace), self._is_public
            )

    def _is_public(self, image: str) -> bool:
        return any((spec := system.image(image)) and spec.complete for system in self.systems)

    def _generated(self, source: Source, origin: Workload) -> Found:
        """Resolve a manifest or Compose file that a script writes, apart from its template."""
        is_manifest = kubernetes.is_manifest(source)
        found = self.resolve(
            (kubernetes if is_manifest else compose).load([source], self.workspace)
        )
        for index, (system, node) in enumerate(found.nodes):
            workload = evolve(node.workload, scope=f"{origin.scope} {node.workload.scope}")
            found.nodes[index] = system, evolve(node, workload=workload)
        return found

    def _container(
        self, container: Container, assembler: Assembler
    ) -> list[tuple[SystemSpec, Node]]:
        used, self.workspace.used = self.workspace.used, set()
        processes = startup.start(container, self.workspace, assembler.programs)
        nodes = [
            node for process in processes for node in assembler.nodes(process, container.one_shot)
        ]
        nodes = _without_restarts(nodes)
        if not (processes or container.one_shot):
            nodes += self._not_started(container.workload)
        # If a built image cannot be followed, its name may still identify the system.
        for process in processes if container.build and not nodes else ():
            if container.image and (process.unknown or self._may_launch(container.image, process)):
                nodes += assembler.nodes(evolve(process, image=container.image), container.one_shot)
        # A settings file that only an unrecognised container uses is still checked on its own.
        if nodes:
            used |= self.workspace.used
        elif container.build and isinstance(container.build.dockerfile, PurePath):
            used.add(os.path.normpath(container.build.dockerfile))
        self.workspace.used = used
        return nodes

    def _may_launch(self, image: Setting, process: Process) -> bool:
        """Whether an image that is named after a system runs the user's own program."""
        words = [word.text for word in process.argv]
        return bool(words) and is_script(words) and any(s.image(image.text) for s in self.systems)

    def _not_started(self, workload: Workload) -> Iterator[tuple[SystemSpec, Node]]:
        """Report a container whose start script has a server's command, but does not reach it."""
        for script in (source for source in self._commands if source.file in self.workspace.used):
            for system in self._mentioned(script):
                if system.is_started_by(script.text) and system.may_be_cluster(script.text):
                    message = (
                        f"with the given variables and arguments, {script.file} starts no server"
                    )
                    problems = (unknown(workload.place, message),)
                    yield system, Node(workload, Document(script.file, {}), unknown=problems)

    def releases(self, sources: Sequence[Source]) -> Found:
        """Read the Helm releases of helmfiles, Terraform and commands."""
        found = Found()
        for source in sources:
            commands = helm.of_commands(source) if provisioning.format_of(source) else ()
            inflated = helm.of_kustomization(source, self.workspace)
            for release in (*helm.of_helmfile(source), *inflated, *commands):
                found.add(charts.read_release(release, self.systems, self.workspace))
        modules = [source for source in sources if source.file.endswith(".tf")]
        if any("helm_release" in source.text for source in modules):
            from splitbrain.configuration.deployment.terraform.releases import releases

            workspace = evolve(self.workspace, used=set())
            for release in releases(modules, workspace):
                found.add(charts.read_release(release, self.systems, self.workspace))
            # Values are used; the scripts of machines may still need a check of their own.
            self.workspace.used |= {f for f in workspace.used if re.search(r"\.ya?ml|values", f)}
        return found

    def _other_resources(self, resources: Sequence[Resource]) -> Found:
        """Read Helm releases, and report the resources of unknown operators."""
        found = Found()
        for resource in resources:
            for release in helm.of_resource(resource):
                found.add(charts.read_release(release, self.systems, self.workspace))
            for system in (system for system in self.systems if resource.kind not in system.kinds):
                found.problems += list(
                    provisioning.unknown_operator(resource, system)
                ) or _embedded_server(resource, system)
        return found

    def _resources(self, resources: Sequence[Resource]) -> Iterator[tuple[SystemSpec, Node]]:
        scopes = defaultdict(list)
        for resource in resources:
            scopes[resource.workload.scope].append(resource)
        for resource in resources:
            workload = resource.workload
            for system in (system for system in self.systems if resource.kind in system.kinds):
                try:
                    nodes = list(system.resource(resource, scopes[workload.scope]))
                except ConfigurationError as error:
                    problem = diagnose(error, workload.place)
                    nodes = [Node(workload, Document(workload.place.file, {}), unknown=(problem,))]
                for node in nodes:
                    yield system, evolve(node, unknown=(*resource.unknown, *node.unknown))


def _without_restarts(nodes: list[tuple[SystemSpec, Node]]) -> list[tuple[SystemSpec, Node]]:
    """Count a container's server once if a script that is not understood starts it repeatedly."""
    kept: dict[object, tuple[SystemSpec, Node]] = {}
    for system, node in nodes:
        key: object = node
        if node.unknown and node.process and not node.fragment:
            # Servers of one container differ in a file or a port.
            words = (word.text for word in node.process.argv[1:])
            own = (word for word in words if re.search(r"\d|\.(?!sh$)", word))
            key = system, system.is_cluster(Cluster((node,))), *own
        earlier = kept[key][1].unknown if key in kept else ()
        kept[key] = system, evolve(node, unknown=(*earlier, *node.unknown)) if earlier else node
    return list(kept.values())


def _embedded_server(resource: Resource, system: SystemSpec) -> list[Diagnostic]:
    """Report a resource of an unknown kind that gives a server's variables to the system's image."""
    if not system.variables or resource.kind == "ConfigMap":
        return []
    images = [
        tree
        for tree in resource.tree.scalars()
        if "/" in tree.text[:99] and system.image(tree.text)
    ]
    if not (images and re.search(f"'(?:{system.variables})'", str(resource.tree.unlocated()))):
        return []
    message = f"this resource runs {system.title}, but its kind is not supported"
    return [unknown(images[0].place, message, "Check the workloads that it creates.")]


def _is_bare_image(system: SystemSpec, node: Node) -> bool:
    """Whether a node is only a Dockerfile that leaves all deciding settings to whoever runs it."""
    specs = (
        system.schema.spec(s.name) for s in node.document.settings.values() if s.form != "image"
    )
    decides = node.unknown or any(spec and not spec.ignored for spec in specs)
    return node.workload.wrapping == dockerfile.WRAPPING and not decides
