"""Finds the files that the user gave, and on which no result rests."""

from collections import Counter
from collections.abc import Collection

from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.discovery.relevance import is_deployment
from splitbrain.configuration.settings import Platform
from splitbrain.configuration.sources import PROSE
from splitbrain.host import ospath
from splitbrain.traces.characters import printable

#: A folder with more files is a repository, most of which has nothing to do with a cluster.
MAX_FOLDER_FILES = 20


def unused_files(inventory: Inventory, reported: Collection[str]) -> list[str]:
    """Return the unused ones among the named files and the files of small named folders.

    reported: the files of all clusters and problems.
    """
    # The readers of deployments do not record all their input, such as an Ansible inventory.
    has_deployment = any(
        node.workload.platform is not Platform.FILE or node.count
        for _, node in inventory.found.nodes
    )
    named = (s for s in inventory.named if not (has_deployment and is_deployment(s)))
    given = [source.file for source in named]
    if not has_deployment:
        sizes = Counter(inventory.walked.values())
        for path, folder in sorted(inventory.walked.items()):
            is_incidental = path.name.startswith(".") or path.suffix in (*PROSE, ".toml")
            if sizes[folder] <= MAX_FOLDER_FILES and not is_incidental:
                given.append(str(path))
    found = inventory.found
    accounted = (*reported, *inventory.used, *found.covered, *map(str, inventory.omitted))
    used = {*map(ospath.abspath, accounted)}
    files = dict.fromkeys(map(printable, given))
    return [file for file in files if ospath.abspath(file) not in used]
