"""Configuration files and directories, merged as the agent merges them."""

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.distributions import ABRIDGED, Distribution
from splitbrain.configuration.formats.hcl import read_hcl
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.process import Files
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.settings import Document, Setting, Workload, items
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.systems.consul.role_values import with_role_values
from splitbrain.systems.consul.settings import ADDRESSES, AUTO_JOIN, EXPECT, JOINS, SCHEMA
from splitbrain.systems.consul.templates import for_server

EXTENSIONS = (".hcl", ".json")
#: The release archive holds only the program. HashiCorp's package sets only `data_dir`.
DISTRIBUTION = Distribution(
    r"consul_(\d[\d.]+)_linux_\w+",
    "agent/consul/server.go",
    edited="^(?!data_dir=)",
    packages={
        r"consul(?:-enterprise)?(?:=.*|-[\d$].*)?": {
            "/etc/consul.d/consul.hcl": ABRIDGED + 'data_dir = "/opt/consul"\n',
            "/etc/consul.d/consul.env": ABRIDGED,
        }
    },
)
_NAME = re.compile(r"standard input|.*\.(?:hcl|json|j2|erb|tm?pl|tftpl|template)(?:\.\w+)?")
_KEYS = "bootstrap_expect|retry_join|start_join|data_dir|client_addr|node_name|datacenter"
_AGENT = re.compile(rf'(?m)(?:^|[{{,])[ \t]*(?:"(?:{_KEYS})"\s*[:=]|(?:{_KEYS})\s*=)')
_SERVER = re.compile(r'(?m)(?:"server"\s*[:=]|^[ \t]*server\s*=)\s*(?:true|\$|\{[{%]|<%)')
#: A text has one of these if either pattern above matches, and they are found much faster.
_SIGNS = "|".join(rf'{key}"?\s*[:=]' for key in _KEYS.split("|"))
_SIGNS += r'|server"?\s*[:=]\s*(?:true|\$|\{[{%]|<%)'
#: Blocks of Nomad, Vault, Terraform and Packer, whose settings have similar names.
_FOREIGN = re.compile(
    r'(?m)^(?:job|storage|listener|resource|variable|module|source) +"|^inputs\b|\A#!'
    r'|^[ \t]*"?(?:server|client)"?[ \t]*[:=]?[ \t]*\{(?![{%])'
)
#: Files that both set one of these describe different agents. In a directory such as `consul.d`,
#: they do so only if they differ in the first two.
_IDENTITY = ("server", "node_name", "datacenter", "data_dir", *ADDRESSES)


def read(source: Source, format: str = "") -> list[Setting]:
    """Parse a file by its extension, or by `-config-format`. Raises InputError."""
    strict = (format or source.basename.rpartition(".")[2]) == "json"
    if not (source.text or source.missing):
        return []  # The agent skips an empty file, although it is not JSON.
    if source.name:
        return read_hcl(source, strict)
    if source.basename.endswith(EXTENSIONS):
        with suppress(InputError):  # A valid file may have what looks like a tag in a string.
            return read_hcl(source, strict)
    return read_hcl(for_server(source), strict)


def inline(setting: Setting, name: str) -> Source:
    """Return the value of a variable or flag as a file."""
    return Tree(setting.place, str(setting.value), missing=setting.missing).source(name)


def local_config(variable: Setting | None) -> dict[str, Source]:
    """Return the file that an image writes for CONSUL_LOCAL_CONFIG."""
    return {"local.json": inline(variable, "local.json")} if variable and variable.value else {}


def merged(file: str, settings: Iterable[Setting]) -> Document:
    """Later scalars replace earlier ones, and lists are concatenated."""
    result: dict[str, Setting] = {}
    for setting in settings:
        name = setting.name.lower()
        value = setting.value
        if name in JOINS and isinstance(value, str):
            value = (value,)
        old = result.pop(name, None)
        missing = setting.missing
        if old and isinstance(old.value, tuple) and isinstance(value, tuple):
            value = old.value + value
            missing = old.missing + missing
        result[name] = evolve(setting, value=value, missing=missing)
    return Document(file, result, "hcl")


def parse(source: Source, environ: Mapping[str, str], files: Files) -> Document:
    """Parse one file. The agent substitutes no variables."""
    return merged(source.file, read(source))


def directory(files: Files, path: str, any_name: bool = False) -> dict[str, Source]:
    """Return the configuration files of a directory, without those of subdirectories."""
    names = (name for name in files.list(path) if any_name or name.endswith(EXTENSIONS))
    return {name: source for name in names if (source := files.read(f"{path.rstrip('/')}/{name}"))}


def is_server(document: Document) -> bool:
    """Whether an agent is a server, or may be one. Invalid values are reported by the check."""
    settings = document.settings
    roles = (settings.get(name) for name in ("server", "bootstrap", EXPECT))
    return any(s.missing or s.text.lower() not in ("false", "f", "0") for s in roles if s)


def recognise(source: Source) -> bool:
    """Whether a text configures a Consul agent."""
    text = source.text
    if not (_NAME.fullmatch(source.basename) and contains(_SIGNS, text)):
        return False
    if not (_AGENT.search(text) or _SERVER.search(text)):
        return False
    try:
        return _mostly_known(read(source))
    except InputError:
        # dnsmasq has a `server` too, whose value is an address.
        server = (_SERVER.search(text) or EXPECT in text) and "dnsmasq" not in source.basename
        return bool(server) and not _FOREIGN.search(text)


def _mostly_known(settings: Sequence[Setting]) -> bool:
    names = [setting.name for setting in settings]
    nomad = any(name.startswith(("server.", "client.")) for name in names)
    known = sum(SCHEMA.spec(name) is not None for name in names)
    return not nomad and (2 * known > len(names) or {"server", EXPECT} <= {*names})


def plain_nodes(source: Source, files: Files) -> list[Node]:
    """Return the servers of a file that no command names, with the rest of its directory."""
    source, notes = with_role_values(source, files)
    own = merged(source.file, read(source))
    if not isinstance(files, Siblings) and os.path.dirname(source.name).endswith(".d"):
        own = _provisioned_directory(source, files)
    documents = {source.basename: own}
    on_disk = source.basename.endswith(EXTENSIONS) and not (source.name or source.places)
    if on_disk and (is_server(own) or _is_drop_in(source)):
        documents = dict(_neighbours(source, files)) | documents
    nodes = []
    for names in _agents(source, documents):
        parts = [documents[name] for name in names]
        main = next((part for part in parts if "server" in part.settings), own)
        document = merged(main.file, (s for part in parts for s in part.settings.values()))
        if is_server(document):
            workload = Workload(source.place(), hostname=_host_folder(document, files), notes=notes)
            nodes.append(Node(workload, document, files=files))
            if main is own:
                for name in {*names} - {source.basename}:
                    files.read(name)  # Marks it as used, so that it is not checked on its own.
    return nodes


def _provisioned_directory(source: Source, files: Files) -> Document:
    """Merge a file's directory on a provisioned host, such as /etc/consul.d."""
    loaded = directory(files, os.path.dirname(source.name)).values()
    whole = merged(source.file, (setting for file in loaded for setting in read(file)))
    for file in loaded:
        if "client" not in file.basename or not is_server(whole):
            continue
        # A script writes client.hcl with `server = false`, and server.hcl beside it.
        alone = merged(file.file, read(file))
        if alone.settings.get("server") and not is_server(alone):
            message = "this host has a client's and a server's file, and may load only one"
            raise UnknownValueError(file.place(), message, "Install only the file of its role.")
    return whole


def join_targets(document: Document) -> frozenset[str]:
    """Return the hosts and cloud auto-join queries through which an agent joins."""
    settings = filter(None, map(document.settings.get, JOINS))
    clouds = (re.match(AUTO_JOIN, name) for name in document.settings)
    hosts = (parse_address(item)[0] for setting in settings for item in items(setting))
    return frozenset((*hosts, *(f"provider={cloud[1]}" for cloud in clouds if cloud)))


def _host_folder(document: Document, files: Files) -> str:
    """Return a file's host, if the tree has a folder for each host that it joins."""
    hosts = join_targets(document)
    with suppress(InputError):  # The search ends at the folder that is checked.
        for up, folder in enumerate(Path(document.file).absolute().parents, 1):
            if len(hosts) > 1 and hosts <= {*files.list("../" * up)}:
                return folder.name
    return ""


def _is_drop_in(source: Source) -> bool:
    return os.path.dirname(ospath.abspath(source.file)).endswith(".d")


def _neighbours(source: Source, files: Files) -> Iterator[tuple[str, Document]]:
    """Yield the Consul files beside a file, without marking other files as used."""
    if not isinstance(files, Siblings):
        return
    private = evolve(files, workspace=evolve(files.workspace, used=set()))
    for name in private.list("."):
        if not name.endswith(EXTENSIONS):
            continue
        other = None
        try:
            other = private.read(name)
            if other and (_mostly_known(settings := read(other)) or _is_drop_in(source)):
                yield name, merged(other.file, settings)
        except InputError:
            if _is_drop_in(source) or (other and re.search(r"bootstrap|autopilot", other.text)):
                raise


def _agents(source: Source, documents: Mapping[str, Document]) -> list[list[str]]:
    """Return the files of each agent that loads `source`: a folder may hold those of several."""

    def clash(first: str, second: str) -> bool:
        a = documents[first].settings
        b = documents[second].settings
        repeated = [key for key in _IDENTITY if first != second and key in a and key in b]
        if _is_drop_in(source):
            return any(a[key].value != b[key].value for key in repeated if key in _IDENTITY[:2])
        return bool(repeated)

    names = [name for name in sorted(documents) if not clash(name, source.basename)]
    rivals = [name for name in names if any(clash(name, other) for other in names)]
    return [[n for n in names if n == own or n not in rivals] for own in rivals] or [names]
