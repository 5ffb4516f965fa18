"""Members in other programs' files: Container Linux configs are read, the rest get no verdict."""

import re
from collections.abc import Mapping

from splitbrain.configuration import foreign
from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError, unknown
from splitbrain.configuration.formats.templates import fill
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Workload
from splitbrain.configuration.sources import Source
from splitbrain.systems.etcd import container_linux
from splitbrain.systems.etcd.settings import ENVIRONMENT_FILE, FLAG, recognise

#: The format of an Ansible variables file, which matters only if no template or task was found.
VARIABLES = "variables"
_MEMBER = re.compile(r"(?im)^[^#\n]*(?:initial[-_]advertise[-_]peer[-_]urls|etcdadm (?:init|join))")
#: The section of a cloud-config file that gives a member its peers.
_COREOS = re.compile(
    r"(?m)^( +)etcd2?: *\n(?:\1 (?! *proxy:).*\n){0,30}?\1 +(?:discovery(?:.srv)?|initial.cluster):"
)
#: This client command takes a member's flags, which may continue on further lines.
_RESTORE = re.compile(
    r"(?m)snapshot restore\b.*(?:(?<=\\)\n.*|\n[ \t]*(?:--\w.*|\{%.*|OPTIONS:)?$)*"
)
_VARIABLES = re.compile(r"(?:^|/)(?:group_vars|host_vars|defaults|vars|molecule)/(?:[^/]+/)?[^/]+$")
#: A file of a role, with the role's folder as a group.
ROLE = re.compile(r"(.*/|)(?:templates?|files|defaults|vars|tasks)/(?:[^/]+/)?[^/]+$")
_FIX = "Check the resulting unit or configuration file, or `etcdctl member list`."
_VALUES = re.compile(r"(?m)^initialClusterState:|^etcd:\s+replicaCount:|repository: \S*/etcd$")


def special(source: Source, environ: Mapping[str, str], files: Files) -> list[Node] | None:
    """Return the member of such a text, or None. Raises UnknownValueError for an unsupported format."""
    if source.basename.endswith((".txt", ".json")):
        return None
    if recognise(source):
        template = foreign.template(source.text)
        if not template or fill(source.text):
            return None
        problem = unknown(
            source.place(), f"this is {template}: render it first, and check the result"
        )
        kind = ENVIRONMENT_FILE if "ETCD_" in source.text else "yaml"
        return [Node(Workload(source.place()), Document(source.file, {}, kind), unknown=(problem,))]
    section = _COREOS.search(source.text) if "coreos:" in source.text else None
    if not (match := _MEMBER.search(_RESTORE.sub(_blank, source.text)) or section):
        if source.basename.endswith((".yml", ".yaml")) and _VALUES.search(source.text):
            load(source)  # Malformed Helm values must not be skipped as unrelated.
        return None
    if node := container_linux.member(source):
        return [node]
    place = source.place_at(match.start())
    message = (
        "this configures an etcd member, but the file is malformed or in an unsupported format"
    )
    if "etcdadm" in match[0]:
        message = "etcdadm generates the members' settings, which are not read"
    kind = VARIABLES if _VARIABLES.search(source.file) else FLAG
    if kind == FLAG and not ROLE.match(source.file):
        raise UnknownValueError(place, message, _FIX)
    problems = (unknown(place, message, _FIX),)
    return [Node(Workload(place), Document(source.file, {}, kind), unknown=problems)]


def _blank(match: re.Match[str]) -> str:
    return " " * len(match[0])
