"""The settings in the stock files of Kafka's releases."""

from splitbrain.configuration.distributions import BaseImage, Distribution, abridged
from splitbrain.spec.releases import Release

_COMMON = """
    num.network.threads=3 num.io.threads=8 num.partitions=1 offsets.topic.replication.factor=1
    transaction.state.log.replication.factor=1 transaction.state.log.min.isr=1
    #log.flush.interval.messages=10000 #log.flush.interval.ms=1000 log.retention.hours=168
"""
_BROKER = "inter.broker.listener.name=PLAINTEXT advertised.listeners=PLAINTEXT://localhost:9092"
#: The KRaft files: roles, id, listeners and the name of the log directory.
_KRAFT = {
    "server": (
        "broker,controller",
        1,
        f"PLAINTEXT://:9092,CONTROLLER://:9093 {_BROKER}",
        "combined",
    ),
    "broker": ("broker", 2, f"PLAINTEXT://localhost:9092 {_BROKER}", "broker"),
    "controller": ("controller", 1, "CONTROLLER://:9093", "controller"),
}
_WITH_ZOOKEEPER = {
    "config/server.properties": abridged(
        "broker.id=0 #listeners=PLAINTEXT://:9092 #advertised.listeners=PLAINTEXT://your.host.name:9092"
        f" log.dirs=/tmp/kafka-logs {_COMMON} zookeeper.connect=localhost:2181"
    ),
    "config/zookeeper.properties": abridged(
        "dataDir=/tmp/zookeeper clientPort=2181 maxClientCnxns=0"
    ),
}
_CONFLUENT = {
    path.replace("config/", "/etc/kafka/"): text.replace("/tmp/", "/var/lib/").replace("-logs", "")
    for path, text in _WITH_ZOOKEEPER.items()
}


def _files(release: Release) -> dict[str, str]:
    files = dict(_WITH_ZOOKEEPER) if release < (4,) else {}
    if release >= (2, 8):
        for name, (roles, id, listeners, logs) in _KRAFT.items():
            if release[:2] == (3, 9) and name != "server":
                continue  # Their quorum settings are not known.
            folder, quorum = (
                ("config/kraft", "voters=1@")
                if release < (4,)
                else ("config", "bootstrap.servers=")
            )
            files[f"{folder}/{name}.properties"] = abridged(
                f"process.roles={roles} node.id={id} controller.quorum.{quorum}localhost:9093"
                f" listeners={listeners} controller.listener.names=CONTROLLER"
                f" log.dirs=/tmp/kraft-{logs}-logs {_COMMON}"
            )
    return files


def in_opt(release: Release) -> BaseImage:
    """Describe an image that has the release in /opt/kafka."""
    return BaseImage(stock={f"/opt/kafka/{path}": text for path, text in _files(release).items()})


DISTRIBUTION = Distribution(
    r"kafka_2\.[\d.]+-([\d.]+)",
    "bin/kafka-run-class.sh",
    _files,
    edited=r"^(?:zookeeper\.connect=(?!localhost:2181$)|controller\.quorum\.\S*=(?!(?:1@)?localhost:9093$)"
    r"|broker\.id=(?!0$)|node\.id=(?![12]$)|default\.replication|min\.insync|unclean)",
    # Confluent 8 has KRaft files, and only packages for Scala 2.13.
    packages={r"confluent-(?:platform-oss|community|kafka)-2\.1[12](?:[-=.].*)?": _CONFLUENT},
)
