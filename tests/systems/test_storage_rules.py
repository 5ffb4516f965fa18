"""Each image and role keeps its data where its Dockerfile and its start script say."""

from posixpath import dirname

import pytest
import yaml

from tests.support.systems import audited, write
from tests.tiers.markers import marked

HIDDEN = "storage/hidden-volume"
NO_VOLUME = "storage/no-volume"
TEMPORARY = "storage/temporary-directory"
SHARED = "storage/shared-directory"

KRAFT = {
    "KAFKA_NODE_ID": "#",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@h1:9093,2@h2:9093,3@h3:9093",
}
BROKER = {"KAFKA_BROKER_ID": "#", "KAFKA_ZOOKEEPER_CONNECT": "zk:2181"}
LOGS = "/var/lib/kafka/data"
ZOO = {
    "ZOO_MY_ID": "#",
    "ZOO_SERVERS": "server.1=h1:2888:3888 server.2=h2:2888:3888 server.3=h3:2888:3888",
}
ZOO_LIST = "h1:2888:3888;h2:2888:3888;h3:2888:3888"
MONGOD = "mongod --replSet rs --bind_ip_all"
INITIATE = """rs.initiate({_id: "rs", members: [
  {_id: 0, host: "h1"}, {_id: 1, host: "h2"}, {_id: 2, host: "h3"}]})
"""
BITNAMI_SET = {"MONGODB_REPLICA_SET_MODE": "primary", "MONGODB_ADVERTISED_HOSTNAME": "h#"}
SEARCH = {"discovery.seed_hosts": "h1,h2,h3", "cluster.initial_master_nodes": "h1,h2,h3"}
ZEN = {"discovery.zen.ping.unicast.hosts": "h1,h2,h3", "discovery.zen.minimum_master_nodes": "2"}
ETCD = {
    "ETCD_NAME": "h#",
    "ETCD_INITIAL_CLUSTER": "h1=http://h1:2380,h2=http://h2:2380,h3=http://h3:2380",
    "ETCD_INITIAL_ADVERTISE_PEER_URLS": "http://h#:2380",
    "ETCD_LISTEN_PEER_URLS": "http://0.0.0.0:2380",
}
AGENT = "agent -server -bootstrap-expect=3 -retry-join=h1"
REDIS = "redis-server --cluster-enabled yes --appendonly yes"
PEERS = "n1-h1:40911;n2-h2:40911;n3-h3:40911"
DLEDGER = (
    f"brokerName=b\nenableDLegerCommitLog=true\ndLegerGroup=b\ndLegerPeers={PEERS}\n"
    "dLegerSelfId=n#\n"
)
CONTROLLER = f"controllerDLegerGroup=c\ncontrollerDLegerPeers={PEERS}\ncontrollerDLegerSelfId=n#\n"


def containers(image, environment=None, command=None, *, settings=None, count=3):
    """Return a function from mount points to files. `#` stands for a server's number."""

    def files(*targets, source="v#-{}"):
        service = {"image": image, "hostname": "h#", "environment": environment or {}}
        service["volumes"] = [f"{source.format(n)}:{path}" for n, path in enumerate(targets)]
        found = {"init.js": INITIATE} if "mongod " in (command or "") else {}
        if command:
            service["command"] = command
        if settings:
            service["volumes"].append(f"./h#.conf:{settings[0]}")
        services = {}
        for n in "123"[:count]:
            services[f"h{n}"] = yaml.safe_load(yaml.safe_dump(service).replace("#", n))
            if settings:
                found[f"h{n}.conf"] = settings[1].replace("#", n)
        return found | {"compose.yml": yaml.safe_dump({"services": services}, width=200)}

    return files


def rocketmq(program, text, release="5.3.1"):
    command = f"sh {program} -c /etc/my.conf"
    return containers(f"apache/rocketmq:{release}", None, command, settings=("/etc/my.conf", text))


#: The deployment, its data directories, and whether the image declares a VOLUME at the first.
IMAGES = {
    "mongo": (containers("mongo:8.0", None, MONGOD), ["/data/db"], True),
    "mongo shard": (containers("mongo:8.0", None, f"{MONGOD} --shardsvr"), ["/data/db"], True),
    "mongo config": (
        containers("mongo:8.0", None, f"{MONGOD} --configsvr"),
        ["/data/configdb"],
        True,
    ),
    "mongo config by file": (
        containers(
            "mongo:8.0",
            None,
            f"{MONGOD} -f /etc/my.conf",
            settings=("/etc/my.conf", "sharding:\n  clusterRole: configsvr\n"),
        ),
        ["/data/configdb"],
        True,
    ),
    "mongo config with dbpath": (
        containers("mongo:8.0", None, f"{MONGOD} --configsvr --dbpath /data/db"),
        ["/data/db"],
        True,
    ),
    "percona": (
        containers("percona/percona-server-mongodb:8.0", None, MONGOD),
        ["/data/db"],
        True,
    ),
    "percona config": (
        containers("percona/percona-server-mongodb:8.0", None, f"{MONGOD} --configsvr"),
        ["/data/configdb"],
        False,
    ),
    "bitnami mongodb": (
        containers("bitnami/mongodb:8.0", BITNAMI_SET, count=1),
        ["/bitnami/mongodb/data/db"],
        False,
    ),
    "bitnami mongodb config": (
        containers(
            "bitnami/mongodb-sharded:8.0",
            BITNAMI_SET | {"MONGODB_SHARDING_MODE": "configsvr"},
            count=1,
        ),
        ["/bitnami/mongodb/data/db"],
        False,
    ),
    "apache kafka": (containers("apache/kafka:3.9.0", KRAFT), ["/tmp/kafka-logs"], False),
    "apache kafka without variables": (
        containers("apache/kafka:3.9.0", count=1),
        ["/tmp/kraft-combined-logs"],
        False,
    ),
    "apache kafka with log.dirs": (
        containers("apache/kafka:3.9.0", KRAFT | {"KAFKA_LOG_DIRS": LOGS}),
        [LOGS],
        True,
    ),
    "apache kafka-native": (
        containers("apache/kafka-native:3.9.0", KRAFT | {"KAFKA_LOG_DIRS": LOGS}),
        [LOGS],
        False,
    ),
    "cp-kafka": (containers("confluentinc/cp-kafka:7.8.0", KRAFT), [LOGS], True),
    "cp-server": (containers("confluentinc/cp-server:7.8.0", KRAFT), [LOGS], True),
    "cp-enterprise-kafka": (
        containers("confluentinc/cp-enterprise-kafka:5.5.0", BROKER),
        [LOGS],
        True,
    ),
    "cp-kafka metadata": (
        containers(
            "confluentinc/cp-kafka:7.8.0",
            KRAFT | {"KAFKA_LOG_DIRS": "/logs", "KAFKA_METADATA_LOG_DIR": LOGS},
        ),
        [LOGS, "/logs"],
        True,
    ),
    "confluent-local": (
        containers("confluentinc/confluent-local:7.8.0", count=1),
        ["/tmp/kraft-combined-logs"],
        False,
    ),
    "confluent-local with log.dirs": (
        containers("confluentinc/confluent-local:7.8.0", {"KAFKA_LOG_DIRS": LOGS}, count=1),
        [LOGS],
        True,
    ),
    "bitnami kafka": (containers("bitnami/kafka:3.9", BROKER), ["/bitnami/kafka/data"], False),
    "debezium kafka": (
        containers("debezium/kafka:2.7", {"BROKER_ID": "#", "ZOOKEEPER_CONNECT": "zk:2181"}),
        ["/kafka/data"],
        True,
    ),
    "wurstmeister kafka": (containers("wurstmeister/kafka", BROKER), ["/kafka"], True),
    "fabric kafka": (containers("hyperledger/fabric-kafka", BROKER), ["/tmp/kafka-logs"], False),
    "fast-data-dev": (containers("lensesio/fast-data-dev", count=1), ["/data"], True),
    "spotify kafka": (containers("spotify/kafka", count=1), ["/tmp/kafka-logs"], False),
    "zookeeper": (containers("zookeeper:3.9", ZOO), ["/data", "/datalog"], True),
    "fabric zookeeper": (
        containers("hyperledger/fabric-zookeeper", ZOO),
        ["/data", "/datalog"],
        True,
    ),
    "bitnami zookeeper": (
        containers("bitnami/zookeeper:3.9", {"ZOO_SERVER_ID": "#", "ZOO_SERVERS": ZOO_LIST}),
        ["/bitnami/zookeeper/data"],
        False,
    ),
    "cp-zookeeper": (
        containers(
            "confluentinc/cp-zookeeper:7.8.0",
            {"ZOOKEEPER_SERVER_ID": "#", "ZOOKEEPER_SERVERS": ZOO_LIST},
        ),
        ["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        True,
    ),
    "debezium zookeeper": (
        containers("debezium/zookeeper:2.7", count=1),
        ["/zookeeper/data", "/zookeeper/txns"],
        True,
    ),
    "wonderland zookeeper": (
        containers("digitalwonderland/zookeeper", count=1),
        ["/var/lib/zookeeper"],
        True,
    ),
    "wurstmeister zookeeper": (
        containers("wurstmeister/zookeeper", count=1),
        ["/opt/zookeeper-3.4.13/data"],
        True,
    ),
    "elasticsearch": (
        containers("elasticsearch:8.17.0", SEARCH),
        ["/usr/share/elasticsearch/data"],
        False,
    ),
    "elasticsearch 5": (
        containers("elasticsearch:5.6", None, " ".join(f"-E{k}={v}" for k, v in ZEN.items())),
        ["/usr/share/elasticsearch/data"],
        True,
    ),
    "opensearch": (
        containers("opensearchproject/opensearch:2.19.0", SEARCH),
        ["/usr/share/opensearch/data"],
        False,
    ),
    "bitnami elasticsearch": (
        containers("bitnami/elasticsearch:8.17.0", {"ELASTICSEARCH_CLUSTER_HOSTS": "h1,h2,h3"}),
        ["/bitnami/elasticsearch/data"],
        False,
    ),
    "bitnami elasticsearch with a list": (
        containers(
            "bitnami/elasticsearch:8.17.0",
            {"ELASTICSEARCH_CLUSTER_HOSTS": "h1,h2,h3", "ELASTICSEARCH_DATA_DIR_LIST": "/d/1;/d/2"},
        ),
        ["/d/1", "/d/2"],
        False,
    ),
    "etcd": (containers("quay.io/coreos/etcd:v3.5.17", ETCD), ["/var/lib/etcd"], False),
    "etcd with wal-dir": (
        containers(
            "quay.io/coreos/etcd:v3.5.17", ETCD | {"ETCD_DATA_DIR": "/d", "ETCD_WAL_DIR": "/e/wal"}
        ),
        ["/e/wal", "/d"],
        False,
    ),
    "bitnami etcd": (containers("bitnami/etcd:3.5", ETCD), ["/bitnami/etcd/data"], False),
    "consul": (containers("hashicorp/consul:1.20", None, AGENT), ["/consul/data"], True),
    "progrium consul": (
        containers("progrium/consul", None, AGENT.removeprefix("agent ")),
        ["/data"],
        True,
    ),
    "bitnami consul": (
        containers("bitnami/consul:1", {"CONSUL_BOOTSTRAP_EXPECT": "3", "CONSUL_RETRY_JOIN": "h1"}),
        ["/bitnami/consul"],
        False,
    ),
    "redis": (containers("redis:7.4", None, REDIS), ["/data"], True),
    "valkey": (containers("valkey/valkey:8.0", None, REDIS), ["/data"], True),
    "redis with nodes.conf elsewhere": (
        containers("redis:7.4", None, f"{REDIS} --cluster-config-file /state/nodes.conf"),
        ["/data", "/state"],
        True,
    ),
    "redis-stack": (
        containers("redis/redis-stack-server", {"REDIS_ARGS": REDIS.partition(" ")[2]}),
        ["/data"],
        False,
    ),
    "bitnami redis-cluster": (
        containers("bitnami/redis-cluster:7.4", {"REDIS_NODES": "h1 h2 h3"}),
        ["/bitnami/redis/data"],
        False,
    ),
    "rocketmq broker": (rocketmq("mqbroker", DLEDGER), ["/home/rocketmq/store"], False),
    "rocketmq broker with its log elsewhere": (
        rocketmq("mqbroker", f"{DLEDGER}storePathDLedgerCommitLog=/log\n"),
        ["/home/rocketmq/store", "/log"],
        False,
    ),
    "rocketmq controller": (
        rocketmq("mqcontroller", CONTROLLER),
        ["/home/rocketmq/DLedgerController"],
        False,
    ),
}


@pytest.fixture
def findings(tmp_path_factory):
    def read(files):
        clusters = audited(write(tmp_path_factory.mktemp("files"), files))
        assert clusters
        assert not [problem for cluster in clusters for problem in cluster.problems]
        found = (d for c in clusters for check in c.checks for d in check.spec.diagnostics)
        return {d.rule for d in found if d.rule.startswith("storage/")}

    return read


@pytest.mark.release
@pytest.mark.parametrize("name", marked(IMAGES, ci=["mongo shard", "fabric kafka", "valkey"]))
def test_each_data_directory_needs_a_volume(name, findings):
    files, directories, is_declared = IMAGES[name]
    assert findings(files(*directories)) == set()
    for missing in directories:
        others = [path for path in directories if path != missing]
        assert findings(files(*others)) == {NO_VOLUME}
    first, *others = directories
    if dirname(first) != "/":
        assert findings(files(dirname(first), *others)) == ({HIDDEN} if is_declared else set())


@pytest.mark.ci
@pytest.mark.parametrize(
    ("release", "used", "unused"),
    [("5.1.4", "Dledger", "DLedger"), ("5.2.0", "DLedger", "Dledger")],
)
def test_the_folder_of_a_rocketmq_controller_was_renamed_in_5_2(findings, release, used, unused):
    files = rocketmq("mqcontroller", CONTROLLER, release)
    assert findings(files(f"/home/rocketmq/{used}Controller")) == set()
    assert findings(files(f"/home/rocketmq/{unused}Controller")) == {NO_VOLUME}


@pytest.mark.ci
def test_a_directory_below_the_volume_of_an_image_is_hidden_too(findings):
    files = containers("apache/kafka:3.9.0", KRAFT | {"KAFKA_LOG_DIRS": f"{LOGS}/logs/"})
    assert findings(files("/var/lib/kafka")) == {HIDDEN}
    assert findings(files("/var/lib/kafka", LOGS)) == set()
    assert findings(files("/var/lib/kafka", f"{LOGS}/logs")) == set()


def test_a_hidden_volume_is_not_shared(findings):
    files = containers("apache/kafka:3.9.0", KRAFT | {"KAFKA_LOG_DIRS": LOGS})
    assert findings(files("/var/lib/kafka", source="all")) == {HIDDEN}
    assert findings(files(LOGS, source="all")) == {SHARED}


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("", set()),
        ("VOLUME /logs /srv/etcd", {HIDDEN}),
        ('ENV DATA=/srv/etcd\nVOLUME ["$DATA"]', {HIDDEN}),
        ("VOLUME /srv", set()),
    ],
)
def test_a_dockerfile_declares_volumes(lines, expected, findings):
    files = containers("IMAGE", ETCD | {"ETCD_DATA_DIR": "/srv/etcd"})("/srv")
    files["compose.yml"] = files["compose.yml"].replace("image: IMAGE", "build: .")
    files["Dockerfile"] = f"FROM quay.io/coreos/etcd:v3.5.17\n{lines}\n"
    assert findings(files) == expected


def test_bitnami_redis_with_a_file_without_dir_writes_to_the_root(findings):
    own = ("/opt/bitnami/redis/mounted-etc/redis.conf", "cluster-enabled yes\nappendonly yes\n")
    files = containers("bitnami/redis-cluster:7.4", settings=own)
    assert findings(files("/data", "/bitnami")) == {NO_VOLUME}


def test_controllers_share_a_store(findings):
    files = rocketmq("mqcontroller", f"{CONTROLLER}controllerStorePath=/store\n")
    assert findings(files("/store", source="all")) == {SHARED}


KAFKA_FILE = (
    "node.id=#\nprocess.roles=broker,controller\n"
    "controller.quorum.voters=1@h1:9093,2@h2:9093,3@h3:9093\n"
)
ZOO_FILE = "clientPort=2181\ninitLimit=5\nsyncLimit=2\n" + ZOO["ZOO_SERVERS"].replace(" ", "\n")
ETCD_FILE = (
    f"name: h#\ninitial-cluster: {ETCD['ETCD_INITIAL_CLUSTER']}\n"
    "listen-peer-urls: http://0.0.0.0:2380\ninitial-advertise-peer-urls: http://h#:2380\n"
)
MASTER = "brokerName=b#\nbrokerId=0\nbrokerRole=SYNC_MASTER\n"
#: A settings file of three machines, in which `@@` stands for a directory.
SETTINGS = {
    "dbPath": ("mongod.conf", "replication:\n  replSetName: rs\nstorage:\n  dbPath: @@\n"),
    "log.dirs": ("server.properties", f"{KAFKA_FILE}log.dirs=/srv/a,@@\n"),
    "log.dir": ("server.properties", f"{KAFKA_FILE}log.dir=@@\n"),
    "metadata.log.dir": ("server.properties", f"{KAFKA_FILE}log.dirs=/a\nmetadata.log.dir=@@\n"),
    "dataDir": ("zoo.cfg", f"{ZOO_FILE}\ndataDir=@@\n"),
    "dataLogDir": ("zoo.cfg", f"{ZOO_FILE}\ndataDir=/srv/a\ndataLogDir=@@\n"),
    "data-dir": ("etcd.yml", f"{ETCD_FILE}data-dir: @@\n"),
    "wal-dir": ("etcd.yml", f"{ETCD_FILE}data-dir: /srv/a\nwal-dir: @@\n"),
    "data_dir": (
        "consul.hcl",
        'server = true\nbootstrap_expect = 3\nretry_join = ["h1", "h2", "h3"]\ndata_dir = "@@"\n',
    ),
    "path.data": ("elasticsearch.yml", f"node.name: h#\n{yaml.safe_dump(SEARCH)}path.data: @@\n"),
    "dir": ("redis.conf", "cluster-enabled yes\nappendonly yes\ndir @@\n"),
    "dir without nodes.conf": (
        "redis.conf",
        "cluster-enabled yes\ncluster-config-file /srv/nodes.conf\nappendonly yes\ndir @@\n",
    ),
    "cluster-config-file": ("redis.conf", "cluster-enabled yes\ncluster-config-file @@/n.conf\n"),
    "storePathRootDir": ("broker.conf", f"{DLEDGER}storePathRootDir=@@\n"),
    "storePathDLedgerCommitLog": ("broker.conf", f"{DLEDGER}storePathDLedgerCommitLog=@@\n"),
    "storePathCommitLog": ("broker.conf", f"{MASTER}storePathCommitLog=@@\n"),
    "storePathEpochFile": (
        "broker.conf",
        "brokerName=b\nenableControllerMode=true\ncontrollerAddr=c:9878\nstorePathEpochFile=@@/e\n",
    ),
    "controllerStorePath": ("controller.conf", f"{CONTROLLER}controllerStorePath=@@\n"),
}


def on_machines(setting, directory):
    name, text = SETTINGS[setting]
    files = {f"h{n}/{name}": text.replace("#", n).replace("@@", directory) for n in "123"}
    return files | ({"init.js": INITIATE} if name == "mongod.conf" else {})


@pytest.mark.ci
@pytest.mark.parametrize("setting", SETTINGS)
def test_a_directory_in_tmp_is_reported(setting, findings):
    assert findings(on_machines(setting, "/srv/data")) == set()
    assert findings(on_machines(setting, "/tmp/data")) == {TEMPORARY}


@pytest.mark.ci
def test_the_default_directory_of_kafka_is_in_tmp(findings):
    files = {f"h{n}/server.properties": KAFKA_FILE.replace("#", n) for n in "123"}
    assert findings(files) == {TEMPORARY}


@pytest.mark.ci
@pytest.mark.parametrize(
    "setting",
    [
        *("dbPath", "log.dirs", "log.dir", "metadata.log.dir", "path.data", "data_dir", "wal-dir"),
        *("dataLogDir", "storePathRootDir", "storePathDLedgerCommitLog", "controllerStorePath"),
        "storePathCommitLog",
    ],
)
def test_a_directory_in_memory_does_not_survive_a_restart(setting, tmp_path):
    def is_lost(directory):
        files = on_machines(setting, directory)
        clusters = audited(write(tmp_path / directory.strip("/"), files))
        specs = [check.spec for cluster in clusters for check in cluster.checks]
        return any("tmpfs" in str(spec.parameters.get("ephemeral")) for spec in specs)

    assert is_lost("/dev/shm/data")
    assert not is_lost("/srv/data")
