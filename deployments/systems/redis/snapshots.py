"""Finds replicas that cannot load the snapshot (RDB) which their master sends."""

from collections.abc import Iterator, Sequence
from itertools import product

from attrs import field, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.assumptions import (
    NO_COPY,
    NO_COPY_BACK,
)
from splitbrain.configuration.rules.inputs import (
    require_comparable,
)
from splitbrain.configuration.rules.pitfalls import DIFFER
from splitbrain.configuration.rules.runner import rule
from splitbrain.spec.releases import Release, release_of
from splitbrain.systems.redis.roles import at_address, is_cluster_node, master_of
from splitbrain.systems.redis.settings import is_valkey, newest_release

#: The RDB version from each release on. Valkey 9 has its own, and loads none of Redis after 11.
_REDIS = {
    (0,): 6,
    (3, 2): 7,
    (4,): 8,
    (5,): 9,
    (7,): 10,
    (7, 2): 11,
    (7, 4): 12,
    (8, 6): 13,
    (8, 8): 14,
    (8, 10): 15,
}
_LAST_COMMON = 11


@frozen
class _ServerBuild:
    is_valkey: bool
    release: Release
    #: The table above covers its release. A tag such as `latest` may be beyond it.
    is_known: bool
    name: str = field(eq=False)
    place: Place = field(eq=False)

    @property
    def rdb_version(self) -> int:
        if self.is_valkey:
            return _LAST_COMMON
        return max(number for since, number in _REDIS.items() if since <= self.release)

    def loads(self, master: _ServerBuild) -> bool:
        """Whether it is known to load a master's snapshot."""
        if not master.is_known:
            return self.is_valkey == master.is_valkey and self.release[:2] >= master.release[:2]
        # Valkey 9.1 sends the common version to a replica that lacks its own.
        if master.is_valkey and master.release[:2] == (9, 0):
            return self.is_valkey and self.release >= (9,)
        return master.rdb_version <= self.rdb_version


@rule(NO_COPY)
def replica_cannot_load_snapshot(instances: Sequence[Node]) -> Iterator[Diagnostic]:
    """A master is too new for its replica now, or would be after a failover."""
    if found := newer_master(instances):
        yield found
    elif pair := _mismatch(instances, instances):
        new, old = pair
        message = (
            f"after a failover to {new.name}, {old.name} {_fails_to_load(new)} its master's data"
        )
        yield Diagnostic(
            DIFFER,
            "warning",
            old.place,
            message,
            "Finish the upgrade.",
            (new.place,),
            denies=NO_COPY_BACK,
        )
    # A variable in the registry's name leaves the release known.
    images = (node.workload.version or node.process.image for node in instances if node.process)
    require_comparable([*filter(None, images)])


def newer_master(instances: Sequence[Node]) -> Diagnostic | None:
    """Return the warning about the first replica that cannot load its master's data."""
    if not _mismatch(instances, instances):
        return None
    for replica in instances:
        if pair := _mismatch(_possible_masters(replica, instances), [replica]):
            new, old = pair
            message = (
                f"a replica on {old.name} {_fails_to_load(new)} the snapshot of a master on"
                f" {new.name}, so it can discard its data and be promoted empty"
            )
            fix = "Upgrade the replicas to the master's release."
            return Diagnostic(
                "version/master-newer-than-replica",
                "warning",
                old.place,
                message,
                fix,
                (new.place,),
            )
    return None


def _fails_to_load(master: _ServerBuild) -> str:
    return "cannot load" if master.is_known else "is not known to load"


def _possible_masters(node: Node, instances: Sequence[Node]) -> list[Node]:
    """The settings of a Redis Cluster give no roles, so any node may replicate any other."""
    if is_cluster_node(node):
        return [*filter(is_cluster_node, instances)]
    if address := master_of(node):
        return at_address(instances, address) or [n for n in instances if not master_of(n)]
    return []


def _mismatch(
    masters: Sequence[Node], replicas: Sequence[Node]
) -> tuple[_ServerBuild, _ServerBuild] | None:
    pairs = product(dict.fromkeys(_builds(masters)), dict.fromkeys(_builds(replicas)))
    return next(((master, replica) for master, replica in pairs if not replica.loads(master)), None)


def _builds(nodes: Sequence[Node]) -> Iterator[_ServerBuild]:
    """Yield the known releases. A public image without a version is pulled in its current one."""
    for node in nodes:
        image = node.process.image if node.process else None
        release = node.workload.release
        is_known = release <= release_of(newest_release(node))
        is_public = node.image and node.image.complete
        if version := node.workload.version:
            name = f"{'Valkey' if is_valkey(node) else 'Redis'} {version.text}"
            yield _ServerBuild(is_valkey(node), release, is_known, name, version.place)
        elif image and is_public and not image.missing and "@" not in image.text:
            yield _ServerBuild(
                is_valkey(node), release, is_known, f"the image {image.text}", image.place
            )
