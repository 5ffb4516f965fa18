"""One file of each kind, and real files: the sizes that are checked and the exit code, or the error."""

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import CORPUS_MARKS, configured, judged
from tests.systems.redis.deployments import FILES

#: (exit code, numbers of voters, number of replicas)
OPEN_SENTINELS, OPEN_MASTERS = (20, (2, 3), 1), (20, (3, 4), 1)
NO_CLUSTER, PLACEHOLDER = "cluster-enabled is not yes", "unresolved placeholder"
OWN = {
    "sentinel/three.conf": (0, (3,), 2),
    "sentinel/all-needed.conf": (13, (3,), 2),
    "sentinel/two.conf": (13, (2,), 2),
    "sentinel/fresh.conf": OPEN_SENTINELS,
    "sentinel/two-masters.conf": (13, (3,), 1),
    # Their variables restore the original roles at every start.
    "sentinel/bitnami.yml": (20, (3,), 1),
    "sentinel/bitnami-defaults.yml": (20, (3,), 2),
    "sentinel/sentinel.tmpl": OPEN_SENTINELS,
    "sentinel/no-replica.yml": (13, (3,), 0),
    "sentinel/one-sentinel.yml": (13, (1,), 1),
    "sentinel/one-host.yml": OPEN_SENTINELS,
    "sentinel/values.yaml": (0, (3,), 2),
    "sentinel/phantom.conf": (13, (3,), 1),
    "sentinel/alone.conf": (20, (1, 2, 3), 1),
    "sentinel/windows.conf": (0, (3,), 2),
    "sentinel/role.j2": OPEN_SENTINELS,
    "sentinel/unknown.conf": OPEN_SENTINELS,
    "sentinel/pods.yml": (13, (2,), 1),
    "sentinel/masters.txt": (0, (3,), 2),
    "sentinel/master-piped.txt": (13, (2,), 1),
    "sentinel/role-loop.j2": "a Jinja template",
    "sentinel/values-off.yaml": "no sentinel monitor",
    "sentinel/twice.conf": ":2: sentinel monitor: duplicate master name",
    "sentinel/redis.conf": "no sentinel monitor",
    "sentinel/quorum-zero.conf": ":1: .*quorum must be 1 or greater",
    "sentinel/misspelt.conf": ':2: .*did you mean "down-after-milliseconds"',
    "sentinel/no-such-master.conf": 'no such master .did you mean "orders"',
    "sentinel/quorum-apart.conf": ":2: .*the last word of sentinel monitor",
    "sentinel/placeholder-line.conf": PLACEHOLDER,
    "sentinel/placeholder.conf": PLACEHOLDER,
    "sentinel/substituted.conf": PLACEHOLDER,
    "sentinel/template-line.conf": "a Jinja template",
    "sentinel/template.conf": "a Jinja template",
    "sentinel/comment.conf": ":2: .*a line of its own",
    "sentinel/include.conf": "/etc/redis/common.conf is included, but is not here",
    "sentinel/quotes.conf": ":2: unbalanced quotes",
    "cluster/redis.conf": OPEN_MASTERS,
    "cluster/template.conf": OPEN_MASTERS,
    "cluster/compose.yml": (0, (3,), 0),
    "cluster/compose-bitnami.yml": (0, (3,), 1),
    "cluster/compose-grokzen.yml": (0, (3,), 1),
    "cluster/create.sh": (12, (3,), 1),
    "cluster/empty-restart.conf": (12, (3, 4), 1),
    "cluster/old-names.conf": (13, (3, 4), 1),
    "cluster/statefulset.yml": (12, (3,), 1),
    "cluster/variable.conf": PLACEHOLDER,
    "cluster/comment-behind.conf": "a line of its own",
    "cluster/nodes.conf": "but not their settings",
    "cluster/cluster-nodes.txt": 12,
    "cluster/compose-cache.yml": NO_CLUSTER,
    "cluster/alone.conf": NO_CLUSTER,
    "cluster/replica.conf": NO_CLUSTER,
    "cluster/port.conf": NO_CLUSTER,
    "cluster/sentinel.conf": "check redis-sentinel",
    "cluster/misspelt.conf": "did you mean cluster-require-full-coverage",
    "cluster/misspelt-enabled.conf": "did you mean cluster-enabled",
    "cluster/not-yes.conf": "argument must be 'yes' or 'no'",
}
REAL = {
    "redis-sentinel/01.conf": OPEN_SENTINELS,
    "redis-sentinel/03.conf": OPEN_SENTINELS,
    "redis-sentinel/05.conf": OPEN_SENTINELS,
    "redis-sentinel/07.conf": (20, (1, 2, 3), 1),
    "redis-cluster/01.conf": OPEN_MASTERS,
    "redis-cluster/03.conf": OPEN_MASTERS,
    "redis-cluster/05.yaml": (12, (6,), 1),
    "redis-cluster/07.conf": OPEN_MASTERS,
    "deployments/03-swarm-sentinel/redis-sentinel/sentinel.conf": "a Jinja template",
    "deployments/03-swarm-sentinel/scripts/docker-compose.yml": "of the image",
    "deployments/10-helm-sentinel/redis-ha/values.yaml": "[Rr]ender|not like redis.conf",
}


def rows(kind):
    return pytest.mark.parametrize(
        ("model", "path", "expected"),
        [
            pytest.param(
                f"redis-{'sentinel' if 'sentinel/' in name else 'cluster'}",
                root / name,
                row,
                id=name,
                marks=marks,
            )
            for root, table, marks in ((FILES, OWN, ()), (SHARED, REAL, CORPUS_MARKS))
            for name, row in table.items()
            if isinstance(row, kind)
        ],
    )


@rows(str)
def test_rejected_with_its_location(model, path, expected):
    with pytest.raises(ConfigurationError, match=expected) as error:
        configured(model, path)
    assert path.name in str(error.value)


@rows(tuple)
def test_sizes(model, path, expected):
    _, voters, replicas = expected
    for check in configured(model, path).checks:
        assert [(c["nodes"], c["replicas"]) for c in check.cases()] == [
            (n, replicas) for n in voters
        ]


@pytest.mark.release
@rows(tuple)
def test_exit_code(model, path, expected):
    assert judged(configured(model, path)).exit_code == expected[0]


def test_every_file_has_a_row():
    assert {path.relative_to(FILES).as_posix() for path in FILES.glob("*/*")} == set(OWN)


@rows(int)
def test_a_failed_master_is_reported_without_the_settings(model, path, expected, command):
    assert command("check", model, "--config", path) == expected
    assert "health/data-offline" in command.out and "but not their settings" in command.out
