"""Facts about a replica set in any text: its commands, its clients and its installed version."""

import re
from collections.abc import Iterator

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.sources import Source
from splitbrain.systems.mongodb import quoted
from splitbrain.systems.mongodb.fragments import PACKAGE, connection_strings, description

#: Package repositories, package and archive names, the Windows folder, and provisioning variables.
_VERSION = re.compile(
    r"(?i)(?:mongodb-(?:org|enterprise|community)(?:-server)?[-/=@_]|mongodb[\\/]+server[\\/]+"
    r"|mongodb-(?:linux|osx|macos|win)[\w-]{0,40}-|mongo(?:db?)?_(?:major_)?version\W{1,5})"
    r"([2-9]\.[0-9])"
)


def references(source: Source) -> Iterator[Node]:
    """Yield the fragments of a text, whatever else it is."""
    yield from quoted.commands(source)
    if source.basename.endswith(".md"):
        return
    yield from connection_strings(source)
    for number, line in enumerate(source.text.split("\n"), 1):
        if (match := _VERSION.search(line)) and not line.lstrip().startswith("#"):
            yield description(PACKAGE, Value(source.place(number), match[1]), "", ())
