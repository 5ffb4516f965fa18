"""The number of sentinels, their quorums, and whether they can work together."""

from collections import Counter
from collections.abc import Sequence

from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import ContradictionError, UnknownValueError
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.models.redis_common.per_node import joined
from splitbrain.models.systems.redis.access import denied
from splitbrain.models.systems.redis.acl import VOTING
from splitbrain.models.systems.redis.data import bounded
from splitbrain.models.systems.redis.roles import at_address, is_service_name
from splitbrain.models.systems.redis.sentinel.instances import Instances
from splitbrain.models.systems.redis.sentinel.monitors import MasterView
from splitbrain.models.systems.redis.settings import is_placeholder, is_unresolved, text_of, words


def quorums(views: Sequence[MasterView], given: Values) -> dict[str, Value]:
    """Return the quorum, and that of each sentinel if they differ."""
    if "quorum" in given:
        return {"quorum": Value(given["quorum"], Origin("option", "--set"))}
    stated = sorted((view for view in views if words(view.line)[3]), key=MasterView.quorum)
    if not stated:
        fix = "Give the output of SENTINEL masters, or use --set quorum=N."
        raise UnknownValueError(views[0].line.place, "the quorum is not in this input", fix)
    highest = max(stated, key=MasterView.quorum)
    place = highest.line.place
    origin = Origin("read", str(place))
    if highest.line.form == "image":
        origin = Origin("default", f"of the image, chart or operator ({place})")
    found = {"quorum": Value(highest.quorum(), origin, place)}
    if stated[0].quorum() != highest.quorum():
        found["quorums"] = derived(joined(map(MasterView.quorum, stated)), "per sentinel", place)
    return found


def is_enclosed(view: MasterView, instances: Instances) -> bool:
    """Whether no other host can take part: an operator runs the nodes, the master's name is that
    of a container beside the sentinel, or one command starts a master and replicas on loopback."""
    own = view.node.workload
    host = view.address[0]
    if is_local(host) and view.node.process and instances.replicas:
        return all(node.workload.place == own.place for node in instances.nodes)
    return bool(view.node.volume) or any(
        own.private_network and view.node.count and is_service_name(host)
        for node in instances.masters
        if node.workload.scope == own.scope and host in node.workload.names
    )


def size(
    views: Sequence[MasterView], instances: Instances, observed: Sequence[Setting], quorum: int
) -> Value | Choice:
    """Return the number of sentinels, or the numbers that matter if the files do not give it."""
    servers = [view.node for view in views if not view.node.fragment]
    for line in observed:
        if count := bounded(int(words(line)[2]), line.place):
            return derived(count, "as reported by a sentinel", line.place)
    best = max(views, key=lambda view: len(set(view.known("known-sentinel"))))
    known = len(set(best.known("known-sentinel"))) + 1
    deployed = all(node.count for node in servers)
    if known > len(servers) and not (deployed and len(servers) > 1):
        return derived(
            bounded(known, best.line.place),
            "this sentinel and those that it knows",
            best.line.place,
        )
    # A file with one sentinel and one instance may be that of one host among several.
    whole = is_enclosed(best, instances) or (
        deployed and instances.masters and len(instances.nodes) > 1
    )
    counted = len({text_of(node, "port") for node in servers}) == len(servers) or not any(
        node.process and not node.count for node in servers
    )
    if whole or (len(servers) > 1 and counted):
        place = (servers[0].workload.replicas or servers[0]).place
        return derived(len(servers), "the sentinels in the files", place)
    bounded(quorum, best.line.place)
    numbers = {quorum, max(2, quorum), max(3, quorum + 1)}
    why = "the files do not give the number of sentinels"
    if any(view.replicas for view in views):
        numbers.add(1)
        why = "this sentinel knows replicas but no other sentinel, so it may be alone"
    beyond = "with more, enough remain after the loss of one"
    return Choice("nodes", {n: str(n) for n in sorted(numbers)}, why, "--nodes", "sentinel", beyond)


def phantoms(
    views: Sequence[MasterView], observed: Sequence[Setting], running: int
) -> dict[str, Value]:
    """Return the number of recorded sentinels that no longer run, if there are any."""
    counts = [(len(view.known("known-sentinel")) + 1, view.line.place) for view in views]
    counts += [(int(words(line)[2]), line.place) for line in observed]
    known, place = max(counts, key=lambda count: count[0])
    rule = f"{known} sentinels are known, of which {running} run"
    return {"phantoms": derived(known - running, rule, place)} if known > running else {}


def shared_ids(views: Sequence[MasterView]) -> dict[str, Value]:
    """Return the sentinels that ignore each other's Hello messages because their ids are equal."""
    lines = [view.node.document.settings.get("sentinel myid") for view in views]
    ids = [line for line in lines if line and not is_unresolved(line)]
    counts = Counter(line.text for line in ids)
    shared = [line for line in ids if counts[line.text] > 1]
    if not shared:
        return {}
    if counts[shared[0].text] < len(views) or any(v.known("known-sentinel") for v in views):
        raise ContradictionError(
            "several sentinels have the same sentinel myid, and count as one voter; delete the"
            " generated lines before copying the file",
            *(line.place for line in shared),
        )
    return {"isolated": derived(len(shared), "sentinel myid", shared[0].place)}


def check_peer_passwords(views: Sequence[MasterView]) -> None:
    """Raise ContradictionError if one sentinel cannot request another's vote."""
    servers = [view.node for view in views if not view.node.fragment]
    for client in servers:
        own = client.document.settings
        password = own.get("sentinel sentinel-pass") or own.get("requirepass")
        for server in servers:
            if server is client:
                continue
            if line := denied(server, own.get("sentinel sentinel-user"), password, VOTING):
                raise ContradictionError(
                    f"{line.name}: this locks out the sentinel at {client.place}, which cannot"
                    " request this one's vote; give all sentinels the same credentials",
                    line.place,
                    client.place,
                )


def addresses(views: Sequence[MasterView], instances: Instances) -> dict[str, Value]:
    """Return `same_master` if one sentinel monitors a replica. Raises for other disagreements."""
    first = views[0]
    nodes = instances.nodes
    master = at_address(nodes, first.address)
    deviating = [
        view
        for view in views
        if view.epoch == first.epoch
        and view.target != first.target
        and not any(map(is_placeholder, (*view.address, *first.address)))
        and not (master and at_address(nodes, view.address) == master)
    ]
    if not deviating:
        return {}
    other = deviating[0]
    if len(deviating) == 1 and (
        other.address in first.replicas or at_address(nodes, other.address)
    ):
        return {"same_master": derived(False, "this sentinel monitors a replica", other.line.place)}
    raise ContradictionError(
        f"{first.name} is {':'.join(first.address)} here but {':'.join(other.address)} at"
        f" {other.line.place}; sentinels that start with different addresses never agree",
        first.line.place,
        other.line.place,
    )
