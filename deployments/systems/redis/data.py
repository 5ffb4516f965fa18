"""The model parameters of a master and its replicas."""

import posixpath
from collections.abc import Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.process import Storage
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting, require_variables
from splitbrain.configuration.system import Values
from splitbrain.models.redis_common.data import persistence_mode
from splitbrain.models.redis_common.per_node import joined
from splitbrain.systems.redis.command import command_line
from splitbrain.systems.redis.settings import SCHEMA, release

#: Larger counts of nodes are taken for a mistake.
MAX_NODES = 1000


def bounded(count: int, place: Place) -> int:
    """Return a count of nodes. Raises UnknownValueError if it is too large to expand."""
    if count > MAX_NODES:
        raise UnknownValueError(place, f"{count:,} nodes exceed the limit of {MAX_NODES:,}")
    return count


def effective(node: Node, name: str, given: Values) -> Value:
    """Return a setting as it takes effect on a node, with `--set` applied."""
    if (parameter := name.replace("-", "_")) in given:
        return Value(given[parameter], Origin("option", "--set"))
    value = SCHEMA.value(node, name)
    if name == "save" and not value.place and release(node) < (6, 2):
        if node.document.directives or (node.process and command_line(node.process).files):
            rule = "before 6.2, a settings file or an option without save disables snapshots"
            return derived(False, rule, node.place)
    elif name == "min-replicas-to-write" and value.value:
        if not (lag := SCHEMA.value(node, "min-replicas-max-lag")).value:
            return derived(0, "disabled by min-replicas-max-lag 0", lag.place)
    elif name == "appendfsync" and value.value == "always":
        rewrite = SCHEMA.value(node, "no-appendfsync-on-rewrite")
        if rewrite.value:
            return derived("no", "suspended by no-appendfsync-on-rewrite", rewrite.place)
    return value


def directory(node: Node) -> str:
    """Return `dir`. The official images have the working directory /data. Raises InputError."""
    setting = SCHEMA.find(node, "dir")
    path = setting.text if setting else "."
    if setting and setting.missing:
        if node.storage("/").kind == "assumed":
            return "/"
        require_variables([setting])
    with suppress(UnknownValueError):
        node.storage(path)
        return path
    return posixpath.normpath(posixpath.join("/data", path))


def storage(node: Node) -> Storage:
    """Return the storage behind `dir`."""
    return node.storage(directory(node))


def persistence(node: Node, given: Values) -> Value:
    """Return the form in which a node keeps data through a restart, if its storage is kept."""
    log, sync, save = (
        effective(node, name, given) for name in ("appendonly", "appendfsync", "save")
    )
    mode = persistence_mode(log.value, sync.value, save.value)
    return derived(mode, "appendonly, appendfsync and save", save.place or log.place or node.place)


def per_node_value(values: Sequence[Value], rule: str, worst: object = None) -> Value:
    """Combine the values of nodes, located at the last that is `worst`, or else that is set."""
    located = [value for value in values if value.place]
    deciding = [value for value in located if value.value == worst] or located
    if not deciding and len({value.value for value in values}) == 1:
        return Value(joined([values[0].value]), values[0].origin)
    text = joined(value.value for value in values)
    return derived(text, f"{rule}, per node", deciding[-1].place if deciding else None)


def permitted(obstacles: Sequence[Setting | None]) -> Value:
    """Return a per-node parameter that is `no` wherever a line is an obstacle."""
    line = [obstacle for obstacle in obstacles if obstacle][-1]
    return derived(joined(not obstacle for obstacle in obstacles), line.name, line.place)


def data_parameters(nodes: Sequence[Node], given: Values) -> dict[str, Value]:
    """Return the master's settings, and per-node parameters where the other nodes differ."""
    names = ("appendonly", "appendfsync", "save", "min-replicas-to-write")
    found = {name.replace("-", "_"): effective(nodes[0], name, given) for name in names}
    required = [effective(node, "min-replicas-to-write", given) for node in nodes]
    if len({value.value for value in required}) > 1:
        highest = max(value.value for value in required)
        found["min_replicas"] = per_node_value(required, "min-replicas-to-write", highest)
    modes = [persistence(node, given) for node in nodes]
    configured = modes[0].value
    for at, node in enumerate(nodes):
        if given.get("ephemeral"):
            modes[at] = derived("none", "--set")
        elif "ephemeral" not in given and (volume := storage(node)).kind == "ephemeral":
            modes[at] = derived("none", volume.description, volume.place)
            found.setdefault("ephemeral", derived(True, volume.description, volume.place))
    if any(mode.value != configured for mode in modes):
        found["persistence"] = per_node_value(modes, "settings and storage", "none")
    return found


def placement(hosts: dict[str, str], place: Place, shared: bool = False) -> dict[str, Value]:
    """Return the fact `placement`, if the processes are on several hosts and some share one.

    shared: this is already known, from nodes that are not processes of the model.
    """
    groups: dict[str, list[str]] = {}
    for process, host in hosts.items():
        if host:
            groups.setdefault(host, []).append(process)
    if not (shared or 1 < len(groups) < sum(map(len, groups.values()))):
        return {}
    text = ",".join("+".join(group) for group in groups.values())
    return {"placement": derived(text, f"the hosts {', '.join(groups)}", place)}
