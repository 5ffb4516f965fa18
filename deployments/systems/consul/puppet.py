"""The class `consul` of Vox Pupuli's Puppet module, which writes `config_hash` as the settings."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.vagrant.puppet import CLASS
from splitbrain.configuration.pods import version_of
from splitbrain.configuration.settings import Setting
from splitbrain.systems.consul.files import is_server, merged
from splitbrain.systems.consul.launch import parse_flags

KIND = f"{CLASS}consul"


def agent(declaration: Resource, scope: Sequence[Resource]) -> list[Node]:
    """Return the server that the class runs, if it is one. Raises InputError."""
    tree = declaration.tree
    hashes = tree.get("config_defaults"), tree.get("config_hash")
    for part in (tree, *hashes):
        if part.text:
            raise UnknownValueError(
                part.place, "these settings of Consul are only known at run time"
            )
    options = tree.get("extra_options").setting("extra_options")
    words = [evolve(options, value=word) for word in options.text.split()]
    settings = (*(s for part in hashes for s in _settings(part, "")), *parse_flags(words))
    document = merged(tree.place.file, settings)
    if named := document.settings.keys() & {"config_dir", "config_file", "hcl"}:
        raise UnknownValueError(options.place, f"{min(named)} may change any setting")
    workload = evolve(declaration.workload, version=version_of(tree.get("version")))
    return [Node(workload, document)] if is_server(document) else []


def _settings(tree: Tree, prefix: str) -> Iterator[Setting]:
    for key, value in tree.entries.items():
        if value.entries:
            yield from _settings(value, f"{prefix}{key}.")
        elif value.text or any(value.scalars()):
            yield value.setting(prefix + key)
