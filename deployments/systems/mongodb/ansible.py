"""The Ansible modules of community.mongodb, as the shell commands that they stand for."""

import json
import re
from collections.abc import Iterator
from typing import Any

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.javascript_values import GAP
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.settings import integer
from splitbrain.configuration.sources import Source
from splitbrain.systems.mongodb.fragments import scalar, scripts

MODULES = ("mongodb_replicaset", "mongodb_shell", "mongodb_replication")


def task(call: Resource) -> Iterator[Node]:
    """Yield the script of one task on one host."""
    arguments = call.tree
    workload = call.workload
    if call.kind == "mongodb_replication":
        message = "the module mongodb_replication changes the replica set, and is not applied"
        raise UnknownValueError(arguments.place, message, "Check the output of rs.conf() instead.")
    source = arguments.get("eval").source("eval")
    if call.kind == "mongodb_replicaset":
        text = f"rs.initiate({json.dumps(_config(arguments))})"
        source = Source(arguments.place.file, text, places=(arguments.place,))
    return scripts(source, workload, workload.hostname)


def _config(arguments: Tree) -> dict[str, Any]:
    listed = arguments.get("members")
    if listed.missing or listed.text.startswith("["):
        raise UnknownValueError(listed.place, "the members are only known when the playbook runs")
    entries = [*map(_plain, listed.elements)] or re.findall(r"[^,\s]+", listed.text)
    members = [
        {"_id": number, **(entry if isinstance(entry, dict) else {"host": entry})}
        for number, entry in enumerate(entries)
    ]
    if (index := arguments.get("arbiter_at_index")).text:
        from_arbiter = members[integer(index.setting("arbiter_at_index")) :]
        if from_arbiter:
            from_arbiter[0]["arbiterOnly"] = True
    protocol = arguments.get("protocol_version")
    return {
        "_id": _plain(arguments.get("replica_set")) or "rs0",
        "members": members,
        "protocolVersion": integer(protocol.setting("protocol_version")) if protocol else 1,
    }


def _plain(tree: Tree) -> Any:
    if isinstance(tree.data, dict):
        return {key: _plain(value) for key, value in tree.entries.items() if key != "tags"}
    if re.fullmatch(r"(?i)true|false|[0-9]+(?:\.[0-9]+)?", tree.text):
        return scalar(tree.text.lower())
    return GAP + tree.text if tree.missing else tree.text
