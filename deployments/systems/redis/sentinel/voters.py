"""The number of sentinels, their quorums, and whether they can work together."""

from collections import Counter
from collections.abc import Sequence

from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.models.redis_common.per_node import joined
from splitbrain.systems.redis.data import bounded
from splitbrain.systems.redis.roles import at_address
from splitbrain.systems.redis.sentinel import wording
from splitbrain.systems.redis.sentinel.facts import SentinelFacts
from splitbrain.systems.redis.sentinel.instances import Instances
from splitbrain.systems.redis.sentinel.monitors import MasterView
from splitbrain.systems.redis.settings import is_placeholder, is_unresolved, words


def quorums(views: Sequence[MasterView], given: Values) -> dict[str, Value]:
    """Return the quorum, and that of each sentinel if they differ."""
    if "quorum" in given:
        return {"quorum": Value(given["quorum"], Origin("option", "--set"))}
    stated = sorted((view for view in views if words(view.line)[3]), key=MasterView.quorum)
    if not stated:
        raise wording.unknown_quorum(views[0].line.place)
    highest = max(stated, key=MasterView.quorum)
    place = highest.line.place
    origin = Origin("read", str(place))
    if highest.line.form == "image":
        origin = Origin("default", f"of the image, chart or operator ({place})")
    found = {"quorum": Value(highest.quorum(), origin, place)}
    if stated[0].quorum() != highest.quorum():
        found["quorums"] = derived(joined(map(MasterView.quorum, stated)), "per sentinel", place)
    return found


def size(facts: SentinelFacts, quorum: int) -> Value | Choice:
    """Return the number of sentinels, or the numbers that matter if the files do not give it."""
    for line in facts.reports:
        if count := bounded(int(words(line)[2]), line.place):
            return derived(count, "as reported by a sentinel", line.place)
    sentinels = facts.sentinels
    best = facts.best_informed
    known = len(set(best.known("known-sentinel"))) + 1
    are_several_deployed = facts.are_sentinels_deployed and len(sentinels) > 1
    # One rewritten sentinel.conf has a `sentinel known-sentinel` line for each peer.
    if known > len(sentinels) and not are_several_deployed:
        return derived(
            bounded(known, best.line.place),
            "this sentinel and those that it knows",
            best.line.place,
        )
    if facts.has_all_sentinels:
        place = (sentinels[0].workload.replicas or sentinels[0]).place
        return derived(len(sentinels), "the sentinels in the files", place)
    bounded(quorum, best.line.place)
    numbers = {quorum, max(2, quorum), max(3, quorum + 1)}
    if any(view.replicas for view in facts.views):
        return wording.sentinel_may_be_alone({1, *numbers})
    return wording.any_sentinels(numbers)


def phantoms(
    views: Sequence[MasterView], observed: Sequence[Setting], running: int
) -> dict[str, Value]:
    """Return the number of recorded sentinels that no longer run, if there are any."""
    counts = [(len(view.known("known-sentinel")) + 1, view.line.place) for view in views]
    counts += [(int(words(line)[2]), line.place) for line in observed]
    known, place = max(counts, key=lambda count: count[0])
    verb = "runs" if running == 1 else "run"
    rule = f"{known} sentinels are known, of which {running} {verb}"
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
        raise wording.shared_id(shared)
    return {"isolated": derived(len(shared), "sentinel myid", shared[0].place)}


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
    raise wording.different_addresses(first, other)
