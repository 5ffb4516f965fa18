"""Pairs of a harmful deployment and a sound one like it, by the start of their finding."""

import yaml

IDS = (1, 2, 3)
ZOO = "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\nclientPort=2181\n"
SWARM = {"placement": {"constraints": ["node.role == worker"]}}


def compose(services):
    return {"compose.yml": yaml.dump({"services": services})}


def workload(name, container, kind="StatefulSet", replicas=3, cluster_ip="None", **spec):
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": name, **container}]}}
    spec |= {"serviceName": name} if kind == "StatefulSet" else {}
    spec |= {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}
    head = {"metadata": {"name": name}}
    service = {"selector": labels, "clusterIP": cluster_ip}
    objects = [
        {"apiVersion": "apps/v1", "kind": kind, **head, "spec": spec},
        {"apiVersion": "v1", "kind": "Service", **head, "spec": service},
    ]
    return yaml.dump_all(objects, explicit_start=True)


def env(variables):
    return [{"name": name, "value": value} for name, value in variables.items()]


def zookeeper_variables(id, host="zk{}", own=None):
    hosts = {n: own if own and n == id else host.format(n) for n in IDS}
    servers = " ".join(f"server.{n}={hosts[n]}:2888:3888;2181" for n in IDS)
    return {"ZOO_MY_ID": str(id), "ZOO_SERVERS": servers}


def zookeeper(host="zk{}", own=None, **keys):
    return compose(
        {
            f"zk{n}": {"image": "zookeeper:3.9", "environment": zookeeper_variables(n, host, own)}
            | keys
            for n in IDS
        }
    )


def zookeeper_pods(cluster_ip, tag="3.9"):
    containers = {n: {"image": f"zookeeper:{tag}", "env": env(zookeeper_variables(n))} for n in IDS}
    texts = (workload(f"zk{n}", containers[n], "Deployment", 1, cluster_ip) for n in IDS)
    return {"zk.yaml": "".join(texts)}


def zookeeper_files(*lines):
    servers = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in IDS)
    return {f"zk{n}/zoo.cfg": f"{ZOO}{servers}{line}\n" for n, line in zip(IDS, lines, strict=True)}


def elasticsearch(settings=None, seeds="es1,es2,es3", last="7.17.9", **keys):
    common = {"discovery.seed_hosts": seeds, "cluster.initial_master_nodes": "es1,es2,es3"}
    return compose(
        {
            f"es{n}": {
                "image": f"elasticsearch:{last if n == 3 else '7.17.9'}",
                "environment": {"node.name": f"es{n}", **common, **(settings or {})},
                **keys,
            }
            for n in IDS
        }
    )


def elasticsearch_files(seeds, last=""):
    common = f"discovery.seed_hosts: [{seeds}]\ncluster.initial_master_nodes: [es1, es2, es3]\n"
    return {
        f"n{n}/elasticsearch.yml": f"node.name: es{n}\nnetwork.host: 10.0.0.{n}\n{common}"
        + last * (n == 3)
        for n in IDS
    }


def elasticsearch_pods(path="/", cluster_ip="None", kind="readinessProbe"):
    settings = {"discovery.seed_hosts": "es", "cluster.initial_master_nodes": "es-0,es-1,es-2"}
    probe = {"httpGet": {"path": path, "port": 9200}}
    container = {"image": "elasticsearch:7.17.9", "env": env(settings), kind: probe}
    return {"es.yaml": workload("es", container, cluster_ip=cluster_ip)}


def multicast(ports):
    return compose({"es": {"image": "elasticsearch:1.7", "ports": ports}})


def kafka_files(*lines):
    common = "zookeeper.connect=z1:2181,z2:2181,z3:2181\n"
    return {
        f"k{n}/server.properties": f"broker.id={n}\n{common}{line}\n"
        for n, line in enumerate(lines, 1)
    }


def kafka(advertised, **variables):
    return compose(
        {
            f"k{n}": {
                "image": "confluentinc/cp-kafka:7.5.0",
                "ports": [f"909{n}:9092"],
                "environment": {
                    "KAFKA_BROKER_ID": n,
                    "KAFKA_ZOOKEEPER_CONNECT": "zk:2181",
                    "KAFKA_INTER_BROKER_LISTENER_NAME": "IN",
                    "KAFKA_LISTENERS": "IN://:29092,OUT://:9092",
                    "KAFKA_ADVERTISED_LISTENERS": f"IN://k{n}:29092,OUT://{advertised.format(n)}",
                    **variables,
                },
            }
            for n in IDS
        }
    )


def sentinel(option):
    return {
        "sentinel.conf": f"sentinel monitor m 192.0.2.1 6379 2\n{option}\n",
        "redis.conf": "port 6379\nreplicaof 192.0.2.1 6379\nreplica-announce-ip replica1\n",
    }


def redis_cluster(line):
    return {"redis.conf": f"cluster-enabled yes\n{line}\n"}


def redis_containers(fixed):
    return compose(
        {
            f"r{n}": {
                "image": "redis:7.2",
                "command": "redis-server --cluster-enabled yes",
                "volumes": [f"./r{n}:/data"],
                "networks": {"net": {"ipv4_address": f"10.0.0.{n}"} if fixed else {}},
            }
            for n in range(1, 7)
        }
    )


def eureka(instance):
    client = {"service-url": {"defaultZone": "http://a:8761/eureka/,http://b:8761/eureka/"}}
    settings = {"client": client, "instance": instance, "server": {"registry-sync-retries": 5}}
    return {"application.yml": yaml.dump({"eureka": settings})}


def mongodb(host="m{}", settings="", options=("", "", "")):
    members = ",".join(f"{{_id: {n}, host: '{host.format(n)}:27017'}}" for n in IDS)
    services = {
        f"m{n}": {"image": "mongo:7.0", "command": f"mongod --replSet rs {option}"}
        for n, option in zip(IDS, options, strict=True)
    }
    script = f"rs.initiate({{_id: 'rs', members: [{members}], settings: {{{settings}}}}})"
    return {**compose(services), "init.js": script}


def consul(option, ports=("8300:8300", "8301:8301")):
    command = f"agent -server -bootstrap-expect 3 -retry-join 192.0.2.2 {option}"
    return compose({"c": {"image": "hashicorp/consul:1.20", "command": command, "ports": [*ports]}})


def etcd(option="", scheme="http", last=""):
    members = ",".join(f"e{n}={scheme}://e{n}:2380" for n in IDS)
    common = f"--listen-peer-urls {scheme}://0.0.0.0:2380 --initial-cluster {members} {option}"
    return compose(
        {
            f"e{n}": {
                "image": "quay.io/coreos/etcd:v3.5.17",
                "command": f"etcd --name e{n} --initial-advertise-peer-urls {scheme}://e{n}:2380"
                f" {common} {last * (n == 3)}",
            }
            for n in IDS
        }
    )


def etcd_with_a_fourth(state):
    def member(n):
        members = ",".join(f"e{m}=http://e{m}:2380" for m in range(1, max(n, 3) + 1))
        return (
            f"ETCD_NAME=e{n}\nETCD_INITIAL_CLUSTER={members}\n"
            f"ETCD_INITIAL_CLUSTER_STATE={state if n == 4 else 'new'}\n"
        )

    return {f"e{n}/etcd.conf": member(n) for n in (*IDS, 4)}


def zookeeper_run(options):
    def run(n):
        variables = " ".join(f"-e '{k}={v}'" for k, v in zookeeper_variables(n).items())
        return f"docker run -d --name zk{n} {options} {variables} zookeeper:3.9\n"

    return {"run.sh": "".join(map(run, IDS))}


def bitnami_mongodb(options):
    common = "--name db -e MONGODB_REPLICA_SET_MODE=primary -v $PWD/data:/bitnami/mongodb/data"
    return {"run.sh": f"docker run {common} {options} bitnami/mongodb:7.0\n"}


def fabric_kafka(directory):
    script = "/docker-entrypoint.sh /opt/kafka/bin/kafka-server-start.sh"
    container = {
        "image": "hyperledger/fabric-kafka:0.4.15",
        "command": ["sh", "-c", f"{script} /opt/kafka/config/server.properties"],
        "env": env({"KAFKA_ZOOKEEPER_CONNECT": "zk:2181", "KAFKA_LOG_DIRS": directory}),
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/kafka"}],
    }
    claims = [{"metadata": {"name": "data"}}]
    return {"kafka.yaml": workload("kafka", container, volumeClaimTemplates=claims)}


def single(image, command, *volumes):
    return compose({"db": {"image": image, "command": command, "volumes": list(volumes)}})


def mongod(*volumes):
    script = {"init.js": "rs.initiate({_id: 'rs', members: [{_id: 0, host: 'db:27017'}]})"}
    return single("mongo:7.0", "mongod --replSet rs", *volumes) | script


def broker(*volumes):
    return single("apache/rocketmq:5.3.1", "sh mqbroker -n ns:9876", *volumes)


def rocketmq_pair(*ports):
    command = "sh mqbroker -c /b.conf"
    common = "brokerName=a\nbrokerIP2=192.0.2.1\n"
    services = {
        name: {
            "image": "apache/rocketmq:5.3.1",
            "command": command,
            "volumes": [f"./{name}.conf:/b.conf"],
            "ports": list(ports),
        }
        for name in ("master", "slave")
    }
    slave = f"{common}brokerId=1\nbrokerRole=SLAVE\n"
    return compose(services) | {"master.conf": f"{common}brokerId=0\n", "slave.conf": slave}


PEERS = ["2181:2181", "2888:2888", "3888:3888"]
SEEDS = "10.0.0.1, 10.0.0.2, 10.0.0.3"
AWARE = {"cluster.routing.allocation.awareness.attributes": "zone"}
AUTHORIZER = "kafka.security.authorizer.AclAuthorizer"
ACLS = f"authorizer.class.name={AUTHORIZER}"
#: The start of the finding, a deployment that has it, and one that does not.
CASES = {
    "warning: in a Swarm, the service names": (
        zookeeper(own="0.0.0.0", deploy=SWARM),
        zookeeper(own="0.0.0.0", deploy=SWARM | {"endpoint_mode": "dnsrr"}),
    ),
    "warning: the nodes meet at their hosts' addresses, but port 3888": (
        zookeeper("192.0.2.{}", "0.0.0.0", ports=PEERS[:2]),
        zookeeper("192.0.2.{}", "0.0.0.0", ports=PEERS),
    ),
    "error: zoo1 is listed, but no container": (
        zookeeper("zoo{}"),
        zookeeper("zoo{}", ports=PEERS),
    ),
    "error: a server's own line names a Service": (zookeeper_pods(""), zookeeper_pods("None")),
    "warning: before 3.4.7": (zookeeper_pods("None", "3.4.6"), zookeeper_pods("None", "3.4.14")),
    "warning: sslQuorum differs": (
        zookeeper_files("sslQuorum=true", "", ""),
        zookeeper_files("sslQuorum=false", "", ""),
    ),
    "warning: jute.maxbuffer differs": (
        zookeeper_files("jute.maxbuffer=9000000", "", ""),
        zookeeper_files("jute.maxbuffer=9000000", *["jute.maxbuffer=${SIZE}"] * 2),
    ),
    "warning: cluster.fault_detection.leader_check.timeout is 500ms": (
        elasticsearch({"cluster.fault_detection.leader_check.timeout": "500ms"}),
        elasticsearch({"cluster.fault_detection.leader_check.timeout": "1m"}),
    ),
    "warning: a data node lacks the awareness attribute zone": (
        elasticsearch(AWARE),
        elasticsearch(AWARE | {"node.attr.zone": "a"}),
    ),
    "warning: gateway.recover_after_data_nodes needs all 3": (
        elasticsearch({"gateway.recover_after_data_nodes": 3}),
        elasticsearch({"gateway.recover_after_data_nodes": 2}),
    ),
    "warning: the nodes run versions 7.10.2 and 7.17.9": (
        elasticsearch(last="7.10.2"),
        elasticsearch(last="7.17.3"),
    ),
    "warning: discovery.seed_hosts lists one of 3": (elasticsearch(seeds="es1"), elasticsearch()),
    "error: in discovery.seed_hosts each node lists only itself": (
        elasticsearch_files("127.0.0.1"),
        elasticsearch_files(SEEDS),
    ),
    "warning: no address in discovery.seed_hosts": (
        elasticsearch_files(SEEDS.replace(".0.0.", ".0.1.")),
        elasticsearch_files(SEEDS),
    ),
    "warning: discovery.seed_hosts leads to 10.0.0.3:9300": (
        elasticsearch_files(SEEDS.replace(",", ":9300,") + ":9300", "transport.port: 9301"),
        elasticsearch_files(SEEDS.replace(",", ":9300,") + ":9301", "transport.port: 9301"),
    ),
    "warning: none of these nodes has a data role": (
        elasticsearch({"node.data": "false"}),
        elasticsearch(),
    ),
    "warning: the election port of server.3 differs": (
        zookeeper_files("server.3=zk3:2888:3889", "", ""),
        zookeeper_files(*["server.3=zk3:2888:3889"] * 3),
    ),
    "warning: another server lists server.1 as 0.0.0.0": (
        zookeeper_files(*["server.1=0.0.0.0:2888:3888"] * 3),
        zookeeper_files(*(f"server.{n}=0.0.0.0:2888:3888" for n in IDS)),
    ),
    "warning: zookeeper.connect lists one server": (
        kafka_files(
            *(f"listeners=PLAINTEXT://10.0.0.{n}:9092\nzookeeper.connect=10.0.0.1" for n in IDS)
        ),
        kafka_files(*(f"listeners=PLAINTEXT://10.0.0.{n}:9092" for n in IDS)),
    ),
    "warning: advertised.listeners is not set and would have 0.0.0.0": (
        kafka_files("listeners=PLAINTEXT://0.0.0.0:9092"),
        kafka_files("listeners=PLAINTEXT://:9092"),
    ),
    "warning: no listener is PLAINTEXT": (
        kafka_files("listeners=SSL://:9093"),
        kafka_files("listeners=SSL://:9093\nsecurity.inter.broker.protocol=SSL"),
    ),
    "warning: down-after-milliseconds is 600000": (
        sentinel("sentinel down-after-milliseconds m 600000"),
        sentinel("sentinel down-after-milliseconds m 60000"),
    ),
    "warning: the node chooses among all its addresses": (
        elasticsearch({"network.host": "0.0.0.0"}, network_mode="host"),
        elasticsearch({"network.host": "_eth0_"}, network_mode="host"),
    ),
    "error: the readiness probe needs a quorum": (
        elasticsearch_pods("/_cluster/health"),
        elasticsearch_pods("/_cluster/health?local=true"),
    ),
    "warning: the liveness probe needs a quorum": (
        elasticsearch_pods("/_cluster/health", kind="livenessProbe"),
        elasticsearch_pods("/", kind="livenessProbe"),
    ),
    "warning: cluster.initial_master_nodes lists only this node": (
        elasticsearch({"cluster.initial_master_nodes": "es1"}),
        elasticsearch(),
    ),
    "warning: the nodes meet at their hosts' addresses, but port 10912": (
        rocketmq_pair("10911:10911"),
        rocketmq_pair("10911:10911", "10912:10912"),
    ),
    "warning: the Service es sends": (elasticsearch_pods(cluster_ip=""), elasticsearch_pods()),
    "warning: the nodes find each other only by multicast": (
        multicast(["54328:54328"]),
        multicast(["9200:9200"]),
    ),
    "warning: an authorizer is on without super.users": (
        kafka_files(*[ACLS] * 3),
        kafka_files(*[f"{ACLS}\nsuper.users=User:broker"] * 3),
    ),
    "warning: an authorizer is on": (
        kafka("localhost:909{}", KAFKA_AUTHORIZER_CLASS_NAME=AUTHORIZER),
        kafka(
            "localhost:909{}", KAFKA_AUTHORIZER_CLASS_NAME=AUTHORIZER, KAFKA_SUPER_USERS="User:a"
        ),
    ),
    "warning: election-timeout differs between nodes (1000, 5000)": (
        etcd(last="--election-timeout 5000"),
        etcd("--election-timeout 5000"),
    ),
    "error: the peer listener uses https without": (
        etcd(scheme="https"),
        etcd("--peer-auto-tls", "https"),
    ),
    "warning: peer-client-cert-auth rejects": (
        etcd("--peer-auto-tls --peer-client-cert-auth", "https"),
        etcd("--peer-auto-tls", "https"),
    ),
    "warning: the server joins other machines": (consul(""), consul("-advertise 192.0.2.1")),
    "warning: the nodes meet at their hosts' addresses, but port 8300": (
        consul("-advertise 192.0.2.1", ["8301:8301"]),
        consul("-advertise 192.0.2.1"),
    ),
    "warning: only some brokers have broker.rack": (
        kafka_files("broker.rack=a", "broker.rack=b", ""),
        kafka_files("broker.rack=a", "broker.rack=b", "broker.rack=c"),
    ),
    "warning: message.max.bytes exceeds socket.request.max.bytes": (
        kafka_files("message.max.bytes=200000000"),
        kafka_files("message.max.bytes=20000000"),
    ),
    "warning: the inter-broker listener is localhost": (
        kafka_files("listeners=PLAINTEXT://localhost:9092"),
        kafka_files("listeners=PLAINTEXT://:9092"),
    ),
    "warning: several brokers advertise localhost:9092": (
        kafka("localhost:9092"),
        kafka("localhost:909{}"),
    ),
    "warning: a broker advertises localhost:19091, but is published on port 9091": (
        kafka("localhost:1909{}"),
        kafka("localhost:909{}"),
    ),
    "warning: replica-announce-ip is a host name": (
        sentinel(""),
        sentinel("sentinel resolve-hostnames yes"),
    ),
    "note: with cluster-replica-validity-factor 10, a replica that was out of contact for about 50": (
        redis_cluster("cluster-node-timeout 5000"),
        redis_cluster("cluster-node-timeout 5000\ncluster-slave-validity-factor 0"),
    ),
    "warning: nodes.conf records the containers' IP": (
        redis_containers(fixed=False),
        redis_containers(fixed=True),
    ),
    "warning: leases are renewed every 60 s but expected every 30 s": (
        eureka({"leaseRenewalIntervalInSeconds": 60}),
        eureka({"leaseRenewalIntervalInSeconds": 10}),
    ),
    "warning: a lease lasts 20 s": (
        eureka({"lease-expiration-duration-in-seconds": 20}),
        eureka({"lease-expiration-duration-in-seconds": 60}),
    ),
    "error: mongo1 is listed, but no container": (mongodb("mongo{}"), mongodb("shop-m{}-1")),
    "warning: electionTimeoutMillis is 500": (
        mongodb(settings="electionTimeoutMillis: 500"),
        mongodb(settings="electionTimeoutMillis: 5000"),
    ),
    "error: only some members have a key file": (
        mongodb(options=("--keyFile /k", "", "")),
        mongodb(options=("--keyFile /k",) * 3),
    ),
    "error: only some members have a key": (
        mongodb(options=("--keyFile /k", "", "")),
        mongodb(options=("--keyFile /k --clusterAuthMode x509", *["--clusterAuthMode x509"] * 2)),
    ),
    "warning: e4 has the state new": (etcd_with_a_fourth("new"), etcd_with_a_fourth("existing")),
    "error: the nodes are listed by name": (zookeeper_run(""), zookeeper_run("--network zk")),
    "warning: MONGODB_ADVERTISED_HOSTNAME is the container's name": (
        bitnami_mongodb("-e MONGODB_ADVERTISED_HOSTNAME=db"),
        bitnami_mongodb("-e MONGODB_ADVERTISED_HOSTNAME=db --hostname db"),
    ),
    "warning: the member is listed under its container's generated": (
        bitnami_mongodb("--network n"),
        bitnami_mongodb("--network n -e MONGODB_ADVERTISED_HOSTNAME=db"),
    ),
    "warning: the member is listed under its container's": (
        mongod("./db:/data/db") | {"init.js": "rs.initiate()"},
        mongod("./db:/data/db"),
    ),
    "warning: the data directory is on no named volume": (mongod(), mongod("./db:/data/db")),
    "warning: the data directory is on no named": (broker(), broker("./s:/home/rocketmq/store")),
}
