"""The reader's own files and command output, which the manual's commands assume, by page."""

from tests.support.places import ROOT
from tests.support.readme import programs

_KAFKA = """process.roles=broker,controller
node.id=1
controller.quorum.voters=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://kafka1:9092,CONTROLLER://kafka1:9093
log.dirs=/var/lib/kafka
default.replication.factor=3
min.insync.replicas=2
"""
_ZOOKEEPER = "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\nclientPort=2181\n" + "".join(
    f"server.{n}=zk{n}:2888:3888\n" for n in "123"
)
_ETCD = """name: e1
data-dir: /var/lib/etcd
listen-peer-urls: http://0.0.0.0:2380
initial-advertise-peer-urls: http://e1:2380
initial-cluster: e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380
"""
_CLUSTER_NODES = "".join(
    f"{master * 40} 192.0.2.{master}:6379@16379 master - 0 0 {master} connected {slots}\n"
    f"{replica * 40} 192.0.2.{replica}:6379@16379 slave {master * 40} 0 0 {master} connected\n"
    for master, replica, slots in zip("123", "456", ("0-99", "100-199", "200-16383"), strict=True)
)
_CLUSTER_COMPOSE = """services:
  node:
    image: redis:8.0
    command: redis-server --cluster-enabled yes --appendonly yes
    deploy: {replicas: 6}
"""
_MANIFEST = """apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata: {name: logs}
spec: {version: 8.15.0, nodeSets: [{name: default, count: 3}]}
"""

#: The system whose recommended deployment is in `deploy/`, and beside the page's other files.
DEPLOYMENTS = {
    **{name: name for name in ("consul", "etcd", "eureka", "kafka", "rocketmq", "zookeeper")},
    "check-my-cluster": "etcd",
    "kraft": "kafka",
    "redis-sentinel": "redis",
}
_CHART = {
    "chart/Chart.yaml": "apiVersion: v2\nname: logs\nversion: 1.0.0\n",
    "chart/values.yaml": "replicas: 3\nimage: {tag: 7.17.0}\n",
    "chart/templates/all.yaml": _MANIFEST,
    "production.yaml": "replicas: 3\n",
}
FILES = {
    "README": programs(),
    "consul": {
        "etc/consul.d/consul.hcl": 'server = true\nbootstrap_expect = 3\ndata_dir = "/opt/consul"\n'
        'retry_join = ["c1", "c2", "c3"]\n'
    },
    "audit-input": {"rendered/all.yaml": _MANIFEST, **_CHART},
    "etcd": {"etc/etcd/etcd.conf.yml": _ETCD},
    "kafka": {"server.properties": _KAFKA, "producer.properties": "acks=all\n"},
    "kraft": {"server.properties": _KAFKA},
    "redis-cluster": {
        "redis.conf": "cluster-enabled yes\nappendonly yes\n",
        "nodes.conf": _CLUSTER_NODES,
        "compose.yml": _CLUSTER_COMPOSE,
    },
    "redis-sentinel": {
        "redis.conf": "replicaof 172.28.0.10 6379\n",
        "sentinel.conf": "sentinel resolve-hostnames yes\nsentinel monitor orders 172.28.0.10 6379 2\n"
        + "".join(f"sentinel known-sentinel orders s{n} 26379 {n * 40}\n" for n in "23"),
    },
    "rocketmq": {
        "broker-a.properties": "brokerName=broker-a\nbrokerId=0\nbrokerRole=SYNC_MASTER\n",
        "broker-a-s.properties": "brokerName=broker-a\nbrokerId=1\nbrokerRole=SLAVE\n",
    },
    "zookeeper": dict.fromkeys(
        ("etc/zookeeper/zoo.cfg", "zk1.cfg", "zk2.cfg", "zk3.cfg"), _ZOOKEEPER
    ),
}
#: The output of the command that is piped into splitbrain.
STDIN = {
    page: (ROOT / "tests/systems" / file).read_text()
    for page, file in {
        "check-my-cluster": "output/etcd-two-down-table.txt",
        "consul": "output/consul-healthy-table.txt",
        "elasticsearch": "elasticsearch/files/nodes.json",
        "elasticsearch-zen2": "output/opensearch-healthy.txt",
        "etcd": "output/etcd-healthy.txt",
        "kafka": "output/kafka-healthy.txt",
        "kraft": "output/kraft-healthy.txt",
        "mongodb": "output/mongodb-healthy.txt",
        "redis-cluster": "output/cluster-healthy.txt",
        "redis-sentinel": "output/sentinel-healthy.txt",
        "zookeeper": "output/zookeeper-healthy.txt",
    }.items()
}
#: The file in which the reader saves the page's Python blocks.
PROGRAMS = dict.fromkeys(["SKILL", "your-own-model"], "election.py")
