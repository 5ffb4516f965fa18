"""Reports deployments that no reader interprets, so that none is skipped silently.

These formats are only searched for the images, charts, packages and commands of a system.
"""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache

from attrs import frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import Cause, Diagnostic, Place, unknown
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms import helm, scripts
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.host import ospath
from splitbrain.traces.characters import printable

#: Files that are read only for this search.
FILES = (
    *("*.tf", "*.hcl", "*.nomad", "*.gotmpl", "*.pp", "*.rb", "*.mk", "*.bat", "*.cmd", "*.ps1"),
    *("*.nix", "*.jsonnet", "*.bicep", "*.container"),
)
UNREAD_FIX = "Check the settings files of the deployed servers, or use `audit --exclude`."
_SCRIPT = "script"
_VARIABLES = "Ansible project"
#: Each format, with patterns for its path and its text.
_FORMATS = (
    ("Terraform configuration", r"\.tf$", ""),
    ("Nomad job", r"\.(?:nomad|hcl)(?:\.\w+)?$", r'^job +"'),
    (
        "Ansible playbook",
        r"\.ya?ml$",
        r"^(?:- |  )hosts:(?s:.*)^ +(?:tasks|roles):|^- import_playbook:"
        r"|\A(?:(?:---| *#.*| *)\n)*( +)(?=- )(?:(?s:.*?)^\1 |-) hosts:(?s:.*)^ +(?:tasks|roles):",
    ),
    ("Ansible role", r"(?:^|/)tasks/.*\.ya?ml$", r"^ *- \w"),
    (_VARIABLES, r"(?:^|/)(?:group_vars|defaults|vars)/.*\.ya?ml$", ""),
    ("Vagrantfile", r"Vagrantfile$", ""),
    ("Puppet manifest", r"\.pp$", ""),
    ("Chef recipe", r"recipes/\w+\.rb$", ""),
    ("Salt state", r"\.sls$", ""),
    ("cloud-init file", "", r"\A#cloud-config"),
    ("CloudFormation template", r"\.(?:ya?ml|json|template)$", r"Type\W+AWS::"),
    (
        "task definition",
        r"\.json(?:\.\w+)?$",
        r'"containerDefinitions"|"docker"\s*:\s*\{[^{}]*"image"\s*:\s*"',
    ),
    ("configuration", r"\.(?:nix|jsonnet|bicep|container)$", ""),
    (_SCRIPT, r"(?:[Mm]akefile|Jenkinsfile|\.(?:mk|bat|cmd|ps1))$", ""),
)
#: Keywords that a text must contain before a slow pattern is tried.
_WORDS = {
    "Ansible playbook": (" tasks:", " roles:", " import_playbook:"),
    "cloud-init file": ("#cloud-config",),
    "CloudFormation template": ("AWS::",),
}
_COMMENT = re.compile(r"(?mi)^[ \t]*(?:#|//|rem |::).*")
#: An Ansible task that only fetches an image.
_PULL = re.compile(r"docker_image:\s+name[:=].*")
#: Terraform's providers are clients, whatever they are named after.
_PROVIDERS = re.compile(r"\brequired_providers\s*\{(?:[^{}]|\{[^{}]*\})*\}")
#: The call of a local Terraform module.
_MODULE = re.compile(r'module +"[\w-]+" *\{\s*source *= *"(\.\.?/[^"]+)"')
#: Patterns for the name of what a line deploys by itself. HashiCorp runs the servers of `hcp_*`.
_WORKLOAD = re.compile(
    r"""(?mi)(?<![a-z])(?:image|chart|chart_ref)"?[ \t]*[:=][ \t]*["']?([\w./:@-]+)"""
    r"""|^(?:resource|job)\s+"(?!hcp_)([\w-]+)"|"docker_image"[^}]{0,200}?name\s*=\s*"([^"]+)|Type\W+(AWS::[\w:]+)"""
    r"|\bkubectl +(?:apply|create) .*-f +\W?https?://\S+/([\w.-]+)\.ya?ml\b"
    r"|\bkubectl +(?:apply|create) .*-f +(?:\S*/)?([\w.-]+)"
    r"-(?:controller|statefulset|deployment)\.ya?ml"
)
#: Patterns for the words of a line that installs software, which other files may configure.
_INSTALLATION = re.compile(
    r"""(?mx)\b(?:apt(?:-get)?|yum|dnf|apk|zypper)\ (?:-\S+\ )*(?:install|add)\ (.*)
    |\b(?:(?:name|role|pkg|import_playbook)[:=]|source[ \t]*=)[ \t]*
        ["']?([\w./:-]+)["']?[ \t]*(?:$|[,}=?]|\w+=)
    |^[ \t]*-[ \t]+["']?([\w./-]+)["']?[ \t]*$
    |\b(?:package|class|include|include_recipe|add_recipe)[ \t{'":]+([\w-]+)
    |^([\w-]+):\s+(?:pkg|service)\b | \bservices\.([\w-]+)
    |/([a-z-]+)[-_]v?[\d${][^/\n]*\.(?:tgz|tar\.gz|zip|deb|rpm)\b
    |\bsystemctl\ (?:start|enable)\ (?:--now\ )?([\w-]+)"""
)
#: A task without tasks inside it.
_TASK = re.compile(r"(?m)^( *)- name:.*(?:\n(?:\1 (?!\s*(?:- name|tasks|block|roles):).*)?$)*")
#: Follows the name of a package or service that a task stops or removes.
_REMOVED = re.compile(r"\s+state: *[\"']?(?:stopped|absent)\b")


@frozen
class _Sign:
    """installs: the line only installs the system, so other files may hold its settings."""

    format: str
    place: Place
    installs: bool


@lru_cache(maxsize=8192)
def format_of(source: Source) -> str:
    """Return the name of a text's provisioning format, or ""."""
    for name, path, text in _FORMATS:
        words = _WORDS.get(name, ("",))
        possible = re.search(path, source.file) and any(word in source.text for word in words)
        if possible and re.search(text, source.text, re.MULTILINE):
            return name
    return _SCRIPT if scripts.is_script(source) else ""


def unread(
    sources: Sequence[Source], systems: Sequence[SystemSpec], found: Found
) -> Iterator[Diagnostic]:
    """Report the files that deploy a system, unless `found` already accounts for them."""
    formats = {source: name for source in sources if (name := format_of(source))}
    for system in systems:
        alias = system.vocabulary.aliases
        own = {
            s: name
            for s, name in formats.items()
            if system.mentioned(s.file) or system.mentioned(s.text) or contains(alias, s.text)
        }
        if own:
            yield from _unread_of(system, own, found)


def _unread_of(
    system: SystemSpec, formats: Mapping[Source, str], found: Found
) -> Iterator[Diagnostic]:
    """formats: the files that mention the system, each with the name of its format."""
    sources = list(formats)
    nodes = [node for owner, node in found.nodes if owner is system and not node.fragment]
    failed = {p.location.file for p in found.problems if system.is_subject_of(p)}
    reported = {*Cluster(tuple(nodes)).files, *(p.location.file for p in found.problems)}
    folders = _evaluated_modules(system, sources, nodes)
    on_hosts = tuple(node for node in nodes if not (node.image or node.volume))
    configured = _provides(sources, {*Cluster(on_hosts).files, *failed})
    for source in sources:
        if source.file in reported:
            continue
        with reading(source.place()):
            for sign in _signs(system, source, formats[source], folders):
                weak = sign.format in (_SCRIPT, _VARIABLES)
                if (sign.installs and configured) or (weak and (nodes or failed)):
                    continue
                configured |= sign.installs
                what = f"this {sign.format} deploys {system.title}"
                yield not_read(sign.place, system, f"{what} with settings that were not read")
                break


def _evaluated_modules(
    system: SystemSpec, sources: Sequence[Source], nodes: Sequence[Node]
) -> set[str]:
    """Return the folders of the Terraform modules that define the nodes or the system's releases."""
    folders = {os.path.dirname(n.place.file) for n in nodes if n.place.file.endswith(".tf")}
    for source in sources:
        if any(system.mentioned(release[0]) for release in helm.TERRAFORM.finditer(source.text)):
            folders.add(ospath.normpath(os.path.dirname(source.file)))
    return folders


def not_read(place: Place, system: SystemSpec, message: str) -> Diagnostic:
    """Describe provisioning code that deploys a system, and was not evaluated."""
    return unknown(place, message, UNREAD_FIX, cause=Cause.UNREAD_DEPLOYMENT, system=system.title)


def _provides(sources: Sequence[Source], files: set[str]) -> bool:
    """Whether provisioning code writes or copies one of these files."""
    names = {os.path.basename(file) for file in files}
    return any(re.search(r"(?:^|/)(?:templates|files)/", file) for file in files) or any(
        source.file in files or not names.isdisjoint(re.findall(r"[\w.-]+", source.text))
        for source in sources
    )


def _unread_code(source: Source, format: str, read: set[str]) -> str:
    """Blank out what deploys nothing, or was read elsewhere. The rest keeps its offsets."""
    code = _COMMENT.sub(lambda comment: " " * len(comment[0]), source.text)
    for accounted in (helm.TERRAFORM, _PULL, _PROVIDERS):
        code = accounted.sub(lambda match: " " * len(match[0]), code)
    for module in _MODULE.finditer(code):
        if ospath.normpath(ospath.join(os.path.dirname(source.file), module[1])) in read:
            code = code.replace(module[0], " " * len(module[0]))
    if format.startswith("Ansible"):
        code = _TASK.sub(
            lambda task: " " * len(task[0]) if _REMOVED.search(task[0]) else task[0], code
        )
    return code


def _signs(system: SystemSpec, source: Source, format: str, read: set[str]) -> Iterator[_Sign]:
    """read: the folders of the Terraform modules that were evaluated to the system's nodes."""
    code = _unread_code(source, format, read)
    alias = re.compile(system.vocabulary.aliases, re.IGNORECASE)
    named = system.mentioned(
        re.sub(system.vocabulary.ambiguous, "", f"{source.file} {code}".lower())
    )
    if not ((named or alias.search(code)) and system.may_be_cluster(f"{source.basename} {code}")):
        return
    patterns = (_WORKLOAD,) if format == _VARIABLES else (_WORKLOAD, _INSTALLATION)
    for pattern in patterns:
        for match in pattern.finditer(code):
            if _REMOVED.match(code, match.end()):
                continue
            if re.match(rf'resource\s+"{system.title.lower()}_', match[0]):
                continue  # A resource of the system's own provider, which is a client.
            words = alias.sub(system.title.lower(), match[match.lastindex or 0])
            words = re.sub(r"[/-](?:aws|azurerm|google|helm|kubernetes)$|\.git$", "", words)
            if "/hcp-" not in words and any(
                system.is_name(w) or (pattern is _WORKLOAD and system.image(w))
                for w in words.replace("::", "_").split()
            ):
                yield _Sign(format, source.place_at(match.start()), pattern is _INSTALLATION)
    if scripts.is_script(source):
        # A shell script is interpreted, but its writes may be out of the interpreter's reach.
        writes = rf"(?m)^\s*(?:cat|echo|tee)\b.*>.*{re.escape(system.files[0])}"
        installs = bool(re.search(writes, code))
    else:
        installs = format != _VARIABLES and system.is_started_by(code)
    if installs:
        yield _Sign(format, source.place(), installs=True)


def unknown_operator(resource: Resource, system: SystemSpec) -> Iterator[Diagnostic]:
    """Report a custom resource that is named after the system, such as a KafkaCluster."""
    spec = resource.tree.get("spec")
    # KubeBlocks has one kind for all systems.
    name = (spec.get("clusterDef") or spec.get("clusterDefinitionRef")).text or resource.kind
    # A role is a set of permissions here, and not one of Ansible.
    is_server = system.is_name(name) and not name.endswith("Role")
    if is_server and system.may_be_cluster(f"{resource.kind} {spec.unlocated()}"):
        message = (
            f"the operator of this {printable(resource.kind)} is not supported, so the settings"
            f" of {system.title} are unknown"
        )
        yield unknown(resource.workload.place, message, UNREAD_FIX, system=system.title)
