"""The sentences of a Sentinel check: its open values, its assumptions, and why it has no verdict."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import ContradictionError, Place, UnknownValueError
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis import access
from splitbrain.systems.redis.roles import (
    at_address,
    master_of,
)
from splitbrain.systems.redis.sentinel.facts import SentinelFacts
from splitbrain.systems.redis.sentinel.monitors import MasterView


def any_sentinels(numbers: Iterable[int]) -> Choice:
    why = "the files do not give the number of sentinels"
    beyond = "with more, enough remain after the loss of one"
    return Choice("nodes", {n: str(n) for n in sorted(numbers)}, why, "--nodes", "sentinel", beyond)


def sentinel_may_be_alone(numbers: Iterable[int]) -> Choice:
    why = "this sentinel knows replicas but no other sentinel, so it may be alone"
    return evolve(any_sentinels(numbers), why=why)


def any_replicas(numbers: Iterable[int]) -> Choice:
    why = "the files do not give the number of replicas"
    return Choice("replicas", {n: str(n) for n in numbers}, why, "--set replicas=...", "replica")


def replicas_at_run_time(numbers: Iterable[int]) -> Choice:
    why = "no instance has replicaof, but the command may be given at run time"
    return evolve(any_replicas(numbers), why=why)


def assumptions(facts: SentinelFacts) -> tuple[str, ...]:
    """What the table takes for granted, each sentence once."""
    nodes = [*facts.data_nodes, *(view.node for view in facts.views)]
    return (*dict.fromkeys(_about_instances(facts)), *access.assumptions(nodes))


def _about_instances(facts: SentinelFacts) -> Iterator[str]:
    if not facts.instances.nodes:
        yield "the master and its replicas have default settings and keep their disks"
        return
    view = facts.views[0]
    masters = facts.masters
    if not masters:
        yield "the master has the settings of its replicas"
    elif len(masters) > 1 or masters != at_address(masters, view.address):
        yield f"the master is the instance at {masters[0].place}"
    if not facts.replicas:
        yield "any replicas have the settings of the master"
    elif len(facts.replicas) < len(view.replicas):
        yield f"the other replicas have the settings of the one at {facts.replicas[-1].place}"
    for node in facts.instances.replicas:
        address = master_of(node)
        if address and address != view.address and not at_address(masters, address):
            yield f"the instance at {node.place} replicates this master"


def unknown_quorum(place: Place) -> UnknownValueError:
    fix = "Give the output of SENTINEL masters, or use --set quorum=N."
    return UnknownValueError(place, "the quorum is not in this input", fix)


def shared_id(lines: Sequence[Setting]) -> ContradictionError:
    return ContradictionError(
        "several sentinels have the same sentinel myid, and count as one voter; delete the"
        " generated lines before copying the file",
        *(line.place for line in lines),
    )


def different_addresses(first: MasterView, other: MasterView) -> ContradictionError:
    return ContradictionError(
        f"{first.name} is {':'.join(first.address)} here but {':'.join(other.address)} at"
        f" {other.line.place}; sentinels that start with different addresses never agree",
        first.line.place,
        other.line.place,
    )
