"""Clusters and unread files, each with its project and its part in a deployment."""

import os
import re
from collections.abc import Sequence
from enum import IntEnum, auto
from functools import cached_property

from attrs import define

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.grouping.clusters import membership
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.settings import DEFINITIONS, Platform
from splitbrain.configuration.sources import lower_text, variant_of
from splitbrain.configuration.system import CheckSpec, SystemSpec
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

#: Folders that sort the files of one project by their kind.
_SUBFOLDER = re.compile(
    r"conf\w*(?:\.d)?|etc|templates?|files|tasks|handlers|defaults|vars|scripts?|shell|bin|lib"
    r"|manifests|recipes|attributes|systemd|docker|k8s|kubernetes|deploy\w*|install|provision\w*"
    r"|tests?|build|(?:docker-)?compose|ansible|terraform|vagrant|packer|playbooks?|plays|puppet|salt|nomad|stacks?"
)
#: The files of a role or a cookbook belong to it, whatever their format.
_IN_ROLE = re.compile(r"(?:^|/)(?:tasks|handlers|defaults|templates|files|roles)/")
_DEPLOYMENT = re.compile(r"(?:\.(?:ya?ml|json|tf|nomad|pp|sls|bicep|jsonnet|nix)|Vagrantfile)$")
_TEMPLATE = re.compile(r"\.(?:j2|erb|te?mpl(?:ate)?|tpl|in)\b|(?:^|/)templates?/")
_MODULE = re.compile(r"(?<![^/])(?:t\w+[-_])?modules/.*\.tf$")
_ENVIRONMENTS = {"dev", "prod", "stag", "qa", "uat"}
_COMMANDS = (Platform.DOCKER, Platform.SCRIPT)
LAUNCHERS = (*_COMMANDS, Platform.DOCKERFILE, Platform.SYSTEMD)


class Kind(IntEnum):
    """The role of a file in a deployment. Each kind may use the later ones."""

    DEPLOYMENT = auto()
    #: A Dockerfile, unit, script or role, which any number of machines may run.
    LAUNCHER = auto()
    SETTINGS = auto()


@define(eq=False, slots=False)
class AuditEntry:
    """A cluster with its checks or its problems, or an unread file, whose cluster is empty.

    accepted: the user accepts that it has no verdict, so it puts no other entry in doubt.
    """

    system: SystemSpec
    place: Place
    cluster: Cluster
    specs: Sequence[CheckSpec] = ()
    problems: tuple[Diagnostic, ...] = ()
    accepted: bool = False

    @cached_property
    def servers(self) -> tuple[Node, ...]:
        """The servers of its cluster."""
        return self.cluster.servers

    @cached_property
    def kind(self) -> Kind:
        """The earliest kind among its servers, or else that which its path shows."""
        file = self.place.file
        if self.cluster.nodes:
            # A role's Compose template may have been read as it is, and not for a playbook's hosts.
            unrendered = self.problems and re.search(r"/templates/.*\.j2$", file)
            scope = self.cluster.nodes[0].workload.scope
            if unrendered and ospath.abspath(scope) == ospath.abspath(file):
                return Kind.LAUNCHER
            return min(map(_kind, self.servers), default=Kind.DEPLOYMENT)
        if self.rendered_name == self.system.files[0]:
            return Kind.SETTINGS
        return Kind.LAUNCHER if _is_part(file) else Kind.DEPLOYMENT

    @cached_property
    def project(self) -> tuple[str, ...]:
        """The folder of its project. A machine's is that of its Vagrantfile or root module."""
        workloads = (node.workload for node in self.cluster.nodes[:1])
        file = next((w.scope for w in workloads if w.platform in DEFINITIONS), "")
        folder = Path(ospath.abspath(file or _MODULE.sub("main.tf", self.place.file))).parent
        while folder != Path.cwd() and _SUBFOLDER.fullmatch(folder.name.lower()):
            folder = folder.parent
        return folder.parts

    @cached_property
    def environment(self) -> set[str]:
        """The words of its path that name an environment."""
        return _ENVIRONMENTS.intersection(variant_of(self.place.file))

    @cached_property
    def peers(self) -> frozenset[str]:
        """The hosts that its servers list."""
        peers = (peer for node in self.servers for peer in membership(self.system, node).peers)
        return frozenset(parse_address(peer)[0] for peer in peers)

    @cached_property
    def names(self) -> set[str]:
        """The names that its servers give their cluster."""
        return {membership(self.system, node).cluster for node in self.servers} - {""}

    @cached_property
    def results(self) -> str:
        """A text that is equal for equal searches."""
        return repr(
            [
                (s.model, s.name, s.subject, s.single, s.unspecified, values_of(s), s.health)
                for s in self.specs
            ]
        )

    @property
    def rendered_name(self) -> str:
        """The name of its file without the mark of a template."""
        return _TEMPLATE.sub("", os.path.basename(self.place.file))

    @property
    def is_image(self) -> bool:
        """Whether it is a Dockerfile."""
        return "dockerfile" in os.path.basename(self.place.file).lower()

    @property
    def is_template(self) -> bool:
        """Whether its path marks a template."""
        return bool(_TEMPLATE.search(self.place.file))

    @property
    def is_passive(self) -> bool:
        """Whether it is a settings file, an image or a unit, which runs only if something uses it."""
        scripted = any(node.workload.platform in _COMMANDS for node in self.servers)
        return self.kind is not Kind.DEPLOYMENT and not scripted

    @property
    def is_sized(self) -> bool:
        """Whether its files list the members of a cluster."""
        return len(self.peers) > 1 or len(self.servers) > 2

    @property
    def is_single(self) -> bool:
        """Whether it is checked as a single node."""
        return bool(self.specs) and all(spec.single for spec in self.specs)

    def contains(self, part: AuditEntry) -> bool:
        """Whether another entry is in its project, and for no other environment."""
        inside = part.project[: len(self.project)] == self.project
        return inside and part.environment <= self.environment


def values_of(spec: CheckSpec) -> dict[str, object]:
    """Return the parameters of a check without their origins."""
    return {name: parameter.value for name, parameter in spec.parameters.items()}


def of_problem(problem: Diagnostic, systems: Sequence[SystemSpec]) -> AuditEntry | None:
    """Return an unread file's entry, if the most specific evidence shows only one system."""
    file = problem.location.file
    name = _TEMPLATE.sub("", os.path.basename(file))
    text = lower_text(Path(file))
    mentioned = [system for system in systems if system.mentioned(name) or system.mentioned(text)]
    for candidates in (
        [system for system in systems if system.title == problem.system],
        [system for system in systems if name == system.files[0]],
        mentioned,
        [system for system in mentioned if system.mentioned(name) and _is_part(file)],
    ):
        if len(candidates) == 1:
            return AuditEntry(candidates[0], problem.location, Cluster(()), problems=(problem,))
    return None


def _kind(node: Node) -> Kind:
    if node.count or node.volume or node.workload.platform not in (Platform.FILE, *LAUNCHERS):
        return Kind.DEPLOYMENT
    return Kind.LAUNCHER if node.process or node.workload.platform else Kind.SETTINGS


def _is_part(file: str) -> bool:
    return bool(_IN_ROLE.search(file)) or not _DEPLOYMENT.search(file)
