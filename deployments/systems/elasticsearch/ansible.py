"""The variable `es_config`, which the role elastic.elasticsearch writes as the settings file."""

from collections.abc import Iterator

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.declarations import mark_placeholders
from splitbrain.configuration.settings import Document, Workload
from splitbrain.systems.elasticsearch.images import substituted
from splitbrain.systems.elasticsearch.output import flatten

_NOTES = ("the Ansible role writes es_config as the settings file",)


def role_settings(tree: Tree) -> Iterator[Node]:
    """Yield a node for each `es_config` of a playbook or a file of variables."""
    if (config := tree.get("es_config")).entries:
        settings = substituted(map(mark_placeholders, flatten(config)), {})
        document = Document(config.place.file, {setting.name: setting for setting in settings})
        yield Node(Workload(config.place, notes=_NOTES), document)
    for child in tree.elements or filter(None, (tree.get("vars"), tree.get("roles"))):
        yield from role_settings(child)
