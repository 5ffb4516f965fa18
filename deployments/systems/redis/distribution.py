"""The stock settings files of the packages and archives, which provisioning scripts edit."""

from collections.abc import Mapping

from splitbrain.configuration.distributions import ABRIDGED, Distribution
from splitbrain.spec.releases import EVER, Release, release_of

_SERVER = """protected-mode yes
port 6379
tcp-backlog 511
timeout 0
tcp-keepalive 300
loglevel notice
databases 16
stop-writes-on-bgsave-error yes
rdbcompression yes
dbfilename dump.rdb
# replicaof <masterip> <masterport>
# masterauth <master-password>
replica-serve-stale-data yes
replica-read-only yes
replica-priority 100
# min-replicas-to-write 3
# min-replicas-max-lag 10
# replica-announce-ip 5.5.5.5
# replica-announce-port 1234
# requirepass foobared
# maxclients 10000
# maxmemory <bytes>
# maxmemory-policy noeviction
appendonly no
appendfilename "appendonly.aof"
# appendfsync always
appendfsync everysec
# appendfsync no
no-appendfsync-on-rewrite no
# cluster-enabled yes
# cluster-config-file nodes-6379.conf
# cluster-node-timeout 15000
# cluster-replica-validity-factor 10
# cluster-migration-barrier 1
# cluster-require-full-coverage yes
# cluster-replica-no-failover no
# cluster-announce-ip 10.1.1.5
# cluster-announce-port 6379
# cluster-announce-bus-port 6380
"""
STOCK_MONITOR = "mymaster 127.0.0.1 6379 2"
_SENTINEL = f"""port 26379
# sentinel announce-ip <ip>
# sentinel announce-port <port>
sentinel monitor {STOCK_MONITOR}
# sentinel auth-pass <master-name> <password>
sentinel down-after-milliseconds mymaster 30000
sentinel parallel-syncs mymaster 1
sentinel failover-timeout mymaster 180000
"""
_ARCHIVE = 'daemonize no\npidfile /var/run/redis_6379.pid\nlogfile ""\ndir {}\n'
_PACKAGE = """daemonize yes
pidfile /run/redis/redis-server.pid
logfile /var/log/redis/redis-server.log
dir /var/lib/redis
"""


def _server(release: Release, paths: str) -> str:
    text = _SERVER.replace("replica", "slave") if release < (5,) else _SERVER
    if release < (6, 2):
        text += "bind 127.0.0.1\nsupervised no\nsave 900 1\nsave 300 10\nsave 60 10000\n"
    else:
        text += 'bind 127.0.0.1 -::1\n# supervised auto\n# save ""\n'
    return ABRIDGED + paths + text


def _sentinel(paths: str) -> str:
    return ABRIDGED + paths + _SENTINEL


def _archive(release: Release) -> Mapping[str, str]:
    files = {
        "redis.conf": _server(release, _ARCHIVE.format("./")),
        "sentinel.conf": _sentinel(_ARCHIVE.format("/tmp")),
    }
    return files if release >= (3, 2) else {}


class _WithValkey(Distribution):
    """Valkey's archives and packages have the files of Redis under its own names."""

    def contents(self, folder: str) -> Mapping[str, str]:
        if not folder.startswith("valkey"):
            return super().contents(folder)
        files = super().contents(folder.replace("valkey", "redis"))
        version = self.version(folder)
        names = {"redis": "valkey"}
        if not version or release_of(version) >= (8,):
            names |= _SINCE_VALKEY_8
        return {_renamed(path, names): _renamed(text, names) for path, text in files.items()}


def _renamed(text: str, names: Mapping[str, str]) -> str:
    for old, new in names.items():
        text = text.replace(old, new)
    return text


_SINCE_VALKEY_8 = {
    "<masterip> <masterport>": "<primary_ip> <primary_port>",
    "masterauth <master-password>": "primaryauth <primary-password>",
}
_INSTALLED = _server(EVER, _PACKAGE)
DISTRIBUTION = _WithValkey(
    r"(?:redis|valkey)-(\d[\d.]+|stable)",
    "runtest-sentinel",
    _archive,
    edited=r"^(?:sentinel monitor=(?!\[mymaster, 127\.0\.0\.1, 6379, 2\])|port=(?!2?6379$)"
    r"|cluster-enabled|replicaof|slaveof)",
    packages={
        "redis-server": {"/etc/redis/redis.conf": _INSTALLED},
        "redis": {"/etc/redis/redis.conf": _INSTALLED, "/etc/redis.conf": _INSTALLED},
        "redis-sentinel": {"/etc/redis/sentinel.conf": _sentinel(_PACKAGE)},
    },
)
