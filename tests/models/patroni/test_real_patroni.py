"""The model's rules agree with Patroni's own functions. Needs pip's access to PyPI."""

import subprocess
import sys
from importlib import import_module
from itertools import product
from math import ceil
from unittest.mock import MagicMock

import pytest

from splitbrain import ids
from splitbrain.models.patroni.model import DCS, MIB, Dcs, Node, Patroni, Status

N1, N2, N3 = ids("n", 3)
WAL = ((N1, 1), (N1, 2))
#: No reply, a primary, and a replica at each WAL position.
REPLIES = [None, Status(False, WAL, None), *(Status(True, WAL[:n], N1) for n in range(3))]


@pytest.fixture(scope="module")
def real(tmp_path_factory):
    """Install Patroni in a folder of its own, and return a function that imports its modules."""
    folder = tmp_path_factory.mktemp("patroni")
    pip = sys.executable, "-m", "pip", "install", "-q", "--target", folder
    subprocess.run([*pip, "patroni[etcd3,psycopg2-binary]==4.1.5"], check=True)
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        # Patroni has an import cycle, which fails if `patroni.ha` is imported first.
        import_module("patroni.postgresql")
        yield lambda name: import_module(f"patroni.{name}")


def accepts(**settings):
    try:
        Patroni(**settings)
    except ValueError:
        return False
    return True


@pytest.mark.release
def test_the_model_accepts_the_timeouts_that_patroni_keeps(real):
    config = object.__new__(real("config").Config)
    for ttl, loop_wait, retry_timeout in product((19, 20, 21, 30, 60), range(1, 25), range(1, 25)):
        settings = {"ttl": ttl, "loop_wait": loop_wait, "retry_timeout": retry_timeout}
        adjusted = dict(settings)
        config._validate_and_adjust_timeouts(adjusted)
        assert accepts(**settings) == (adjusted == settings), settings


@pytest.mark.ci
def test_the_default_overrun_is_the_time_to_reload_the_members_of_etcd(real):
    client = object.__new__(real("dcs.etcd3").Etcd3Client)
    client.username = client._token = None
    client._allow_redirect, client._use_proxies, client._cluster_version = True, False, (3, 4)
    for retry_timeout, servers in product(range(3, 25), (1, 3)):
        client.set_read_timeout(retry_timeout)
        request = client._prepare_common_parameters(servers)
        seconds = servers * (request["retries"] + 1) * request["timeout"].connect_timeout
        model = Patroni(ttl=60, retry_timeout=retry_timeout)
        assert model.overrun_time == ceil(round(seconds, 6)), (retry_timeout, servers)


@pytest.mark.release
def test_the_watchdog_has_patronis_timeout(real):
    modes = ("off", "automatic", "required")
    for mode, ttl, loop_wait, margin in product(modes, (21, 30), range(1, 16), range(-1, 22, 2)):
        settings = {"ttl": ttl, "loop_wait": loop_wait}
        config = settings | {"watchdog": {"mode": mode, "safety_margin": margin}}
        watchdog = real("watchdog.base").Watchdog(config)
        if mode != "off":
            device = watchdog.impl = MagicMock(is_null=False)
            device.get_timeout.side_effect = lambda d=device: d.set_timeout.call_args.args[0]
        settings |= {"retry_timeout": 3, "watchdog_mode": mode, "safety_margin": margin}
        assert accepts(**settings) == watchdog.activate(), settings
        if accepts(**settings):
            seconds = watchdog.impl.get_timeout() if watchdog.is_running else None
            assert Patroni(**settings).watchdog_timeout == seconds, settings


def ha_of(real, model, position, replies, dcs):
    """Patroni's Ha object of n2, after the leader key has expired."""
    types, module = real("dcs"), real("ha")

    def lsn(writes):
        return 16 * MIB + writes * model.write_size

    def fetch(member):
        status = {str(id): status for id, status in replies.items()}.get(member.name)
        if status is None:
            return module._MemberStatus.unknown(member)
        key = "received_location" if status.in_recovery else "location"
        reply = {"xlog": {key: lsn(len(status.wal))}}
        return module._MemberStatus.from_api_response(member, reply)

    patroni = MagicMock(nofailover=False, failover_priority=1)
    patroni.dcs.ttl = model.ttl
    patroni.postgresql.name = "n2"
    patroni.postgresql.is_starting.return_value = False
    patroni.postgresql.is_primary.return_value = False
    patroni.postgresql.last_operation.return_value = lsn(position)
    ha = module.Ha(patroni)
    ha.fetch_nodes_statuses = lambda members: [fetch(member) for member in members]
    config = {
        "synchronous_mode": model.synchronous_mode,
        "maximum_lag_on_failover": model.maximum_lag_on_failover,
    }
    sync = {"leader": str(dcs.leader), "sync_standby": dcs.sync_standby and str(dcs.sync_standby)}
    ha.cluster = types.Cluster(
        "1",
        types.ClusterConfig(1, config, 1),
        None,
        types.Status(lsn(dcs.optime), None, []),
        [types.Member(1, str(id), None, {"api_url": str(id)}) for id in model.processes()],
        None,
        types.SyncState.from_node(1, sync if model.synchronous_mode else None),
        None,
        None,
    )
    module.global_config.update(ha.cluster)
    return ha


@pytest.mark.release
@pytest.mark.parametrize("lag", [0, MIB])
@pytest.mark.parametrize(
    ("synchronous", "leader", "standby"),
    [(False, N1, None), (True, N1, None), (True, N1, N2), (True, N1, N3), (True, N2, N3)],
)
def test_the_leader_race_has_patronis_candidates(real, lag, synchronous, leader, standby):
    model = Patroni(synchronous_mode=synchronous, maximum_lag_on_failover=lag)
    for position, optime, first, third in product(range(3), (0, 2), REPLIES, REPLIES):
        replies = {id: status for id, status in ((N1, first), (N3, third)) if status}
        dcs = Dcs(DCS, leader, optime, standby)
        node = Node(N2, wal=WAL[:position])
        expected = ha_of(real, model, position, replies, dcs).is_healthiest_node()
        assert model.is_healthiest_node(node, replies, dcs) == expected, (node, replies, dcs)
